#!/bin/sh
# Connects Argo CD to this bundle. It is safe to run again.
set -eu
cd "$(dirname "$0")"

root=@ROOT@

usage() {
  cat <<END
Usage: connect.sh REPOSITORY [REVISION]
Adds a health check to argocd-cm and applies the root Application, in the current kubectl context.
  REPOSITORY  The URL of the Git repository that contains the bundle.
  REVISION    A branch or tag. The default is HEAD.
END
}

if [ "${1-}" = --help ]; then
  usage
  exit
fi
if [ $# -lt 1 ] || [ $# -gt 2 ]; then
  usage >&2
  exit 2
fi
repository=$1 revision=${2-HEAD}

# Both values become part of a sed command and of YAML strings.
for value in "$repository" "$revision"; do
  case $value in
    '' | -* | *[!A-Za-z0-9._~:/@+%=-]*)
      echo "connect.sh: '$value' must consist of letters, digits and ._~:/@+%=-" >&2
      exit 2
      ;;
  esac
done

objects=$(sed -e "s|@REPOSITORY@|$repository|g" -e "s|@REVISION@|$revision|g" root.yaml)
phase=$(kubectl get applications.argoproj.io "$root" --namespace argocd --ignore-not-found \
  -o 'jsonpath={.status.operationState.phase}')

kubectl patch configmap argocd-cm --namespace argocd --type merge --patch-file health.yaml
printf '%s\n' "$objects" | kubectl apply --server-side --force-conflicts -f -

# A running sync keeps its old settings through all of its retries. A JSON patch can test the phase,
# so a sync that has ended in the meantime stays as it is.
if [ "$phase" = Running ]; then
  kubectl patch applications.argoproj.io "$root" --namespace argocd --type json --patch '[
    {"op": "test", "path": "/status/operationState/phase", "value": "Running"},
    {"op": "replace", "path": "/status/operationState/phase", "value": "Terminating"}
  ]' || echo 'The previous sync was not stopped. It may have ended by itself.' >&2
fi
