#!/bin/sh
# Stands in for plan.sh and owned.sh, whose Go templates the mock of kubectl cannot run. Each command
# makes one call, so the caller must handle its failure.
case ${0##*/}:${1:-} in
  plan.sh:* | owned.sh:check) exec kubectl get --raw /version ;;
  *) exec kubectl "$@" ;;
esac
