#!/bin/bash
# Replaces `helm upgrade --install`: applies the chart in $AIC_STORAGE/charts with the bundle's values.
set -euo pipefail

release=$3
case $release in
  rook-ceph | local-path-provisioner | csi-driver-nfs) ;;
  *) echo "not installed in the lab: $release" && exit ;;
esac

options=()
while [ $# -gt 0 ]; do
  case $1 in
    --namespace) namespace=$2 ;;
    --values) options+=(--values "$2") ;;
  esac
  shift
done

# The CRDs are those of the pinned Rook version, so the API server validates the newer fields too.
if [ "$release" = rook-ceph ]; then
  kubectl apply --server-side -f "$AIC_STORAGE/crds"
  options+=(--set crds.enabled=false)
fi

"$REAL_HELM" template "$release" "$AIC_STORAGE/charts/$release" --namespace "$namespace" "${options[@]}" |
  kubectl apply --server-side --namespace "$namespace" -f -
