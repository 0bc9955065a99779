#!/bin/sh
# Applies this bundle to the cluster of kubectl's current context. It first checks that it would
# overwrite nothing of anybody else's. It is safe to run again. The steps are at the end.
#
# Usage: sh apply.sh [OPTION...]
#   --check            Only check, and change nothing.
#   --no-workloads     Do not apply kubernetes/workloads.
#   --only CHART       Install or upgrade this chart, and nothing else.
#   --skip-chart NAME  Leave out a chart that you install yourself, with install/NAME/values.yaml.
#   --adopt OBJECT     Overwrite an object, release or taint that the check names.
# The last two can be repeated. AIC_SKIP_CHARTS and AIC_ADOPT can list their values, with spaces.
# shellcheck disable=SC2016 # The awk programs have their own variables.
set -euf
# shellcheck source=SCRIPTDIR/owners.sh
. "$(dirname "$0")/install/owners.sh"
open_bundle "$(dirname "$0")/install"
# shellcheck source=SCRIPTDIR/manifests.sh
. "$here/manifests.sh"
# shellcheck source=SCRIPTDIR/helm.sh
. "$here/helm.sh"

refuse() {
  echo "apply.sh: $1. See sh apply.sh --help." >&2
  exit 2
}

only_check='' no_workloads='' only_chart=''
while [ $# -gt 0 ]; do
  case $1:${2:--} in
    --only:-* | --skip-chart:-* | --adopt:-*) refuse "the option $1 needs a value" ;;
    --skip-chart:*) export AIC_SKIP_CHARTS="${AIC_SKIP_CHARTS:-} $2" && shift ;;
    --adopt:*) export AIC_ADOPT="${AIC_ADOPT:-} $2" && shift ;;
    --only:*) only_chart=$2 no_workloads=--no-workloads && shift ;;
    --check:*) only_check=yes ;;
    --no-workloads:*) no_workloads=$1 ;;
    --help:*) exec sed -n '5,11s/^# //p' "$0" ;;
    *) refuse "unknown option $1" ;;
  esac
  shift
done

is_partial() { [ -n "$only_chart" ]; }
! is_partial || [ -f "$here/$only_chart/values.yaml" ] || refuse "this bundle has no chart $only_chart"

start ''
cd "$bundle"
sh install/owners.sh ${no_workloads:+"$no_workloads"}
[ -z "$only_check" ] || exit 0

# namespace NAME CHARTS [LABEL=VALUE...]: creates the namespace of these charts, unless it exists.
namespace() {
  name=$1 is_needed=''
  for user in $(echo "$2" | tr , ' '); do is_left_out "$user" || is_needed=yes; done
  [ -n "$is_needed" ] || return 0
  shift 2

  query "$work/level" namespace "$name" -o 'jsonpath=level={.metadata.labels.pod-security\.kubernetes\.io/enforce}'
  require_readable
  if [ ! -s "$work/level" ]; then
    kubectl create namespace "$name" --dry-run=client -o yaml >"$work/new"
    kubectl label --local -f "$work/new" -o yaml "$mark=$design" "$@" >"$work/labelled"
    kubectl create -f "$work/labelled"
    return
  fi

  level=$(sed 's/^level=//' "$work/level")
  needed=$(printf '%s\n' "$@" | sed -n 's|^pod-security.kubernetes.io/enforce=||p')
  [ "${needed:-$level}" = "$level" ] || echo "Namespace $name keeps its Pod Security level (${level:-the default}), although its charts need $needed."
}

# require TYPE NAMESPACE NAME COMMAND: stops if an object that only you can create is missing.
require() {
  if is_partial; then return; fi
  query "$work/required" "$1" "$3" --namespace "$2" -o name
  require_readable
  [ -s "$work/required" ] || fail "The $1 $2/$3 is missing. Create it with your own values, and run apply.sh again: $4"
}

# apply DIRECTORY: applies a kustomization.
apply() {
  if is_partial; then return; fi
  echo "Applying $1"
  kubectl kustomize "$1" >"$work/manifests"
  apply_manifests
}

# Applies $work/manifests with the design's label. The check has shown that the objects are ours.
apply_manifests() {
  survey_manifests
  # Controllers edit jobs, so applying one again would fail or run it again.
  on_objects 'is_job() && state != "absent" { print kind " " place " was submitted earlier. To run it again or to change it, delete it first." }'
  mark_objects 'is_job() && state != "absent" && state != "ours"'
  write_objects 'state == "absent" || !is_job() && (kind != "Namespace" || state == "ours")'
}

# write_objects CONDITION: an operator's webhook or API can be unavailable for a moment after its start.
write_objects() {
  on_objects "$1"' { print content }' >"$work/documents"
  [ -s "$work/documents" ] || return 0
  for pause in 5 15 40 0; do
    code=0
    kubectl apply --server-side --force-conflicts -f - <"$work/documents" 2>"$work/error" || code=$?
    cat "$work/error" >&2
    if [ $code = 0 ] || [ $pause = 0 ] || ! grep -Eq 'failed calling webhook|no matches for kind' "$work/error"; then return $code; fi
    echo "Trying again in $pause seconds."
    sleep $pause
  done
}

stop_before_workloads() { [ -z "$no_workloads" ] || exit 0; }

is_partial || sh kubernetes/nodes/apply.sh
is_partial || sh kubernetes/nodes/taints.sh
namespace gpu-operator gpu-operator pod-security.kubernetes.io/enforce=privileged
namespace nvidia-network-operator network-operator pod-security.kubernetes.io/enforce=privileged
namespace jobset-system jobset pod-security.kubernetes.io/enforce=privileged
namespace kueue-system kueue pod-security.kubernetes.io/enforce=privileged
apply kubernetes/namespaces
chart gpu-operator gpu-operator '--wait' gpu-operator --repo https://helm.ngc.nvidia.com/nvidia --version v26.7.3
apply kubernetes/runtime
chart network-operator nvidia-network-operator '--wait' network-operator --repo https://helm.ngc.nvidia.com/nvidia --version 26.10.1
apply kubernetes/network
is_partial || kubectl wait --for=create crd/ippools.nv-ipam.nvidia.com --timeout=20m
apply kubernetes/rails
chart jobset jobset-system '--wait --force-conflicts --keep-secret=jobset-webhook-server-cert' oci://registry.k8s.io/jobset/charts/jobset --version 0.13.1
chart kueue kueue-system '--wait' oci://registry.k8s.io/kueue/charts/kueue --version 0.21.2
apply kubernetes/scheduling
apply kubernetes/policy
stop_before_workloads
apply kubernetes/workloads
