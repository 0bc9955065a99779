#!/bin/sh
# Installs the add-ons and manifests of this bundle with kubectl and Helm. It is safe to run again.
set -eu
here=$(dirname "$0")
cd "$here"

usage() {
  cat <<END
Usage: install.sh [OPTION...]
  --yes           Do not ask for confirmation.
  --list          List the steps and exit.
  --gpu-test      Run a test job on one GPU of each pool before the workloads start.
  --no-workloads  Do not apply kubernetes/workloads.
  --no-wait       Do not run ready.sh, which waits until everything works.
END
}

check_programs() {
  for program in @PROGRAMS@; do
    if ! command -v "$program" >/dev/null; then
      echo "install.sh needs $program on the PATH" >&2
      exit 2
    fi
  done
}

confirmed='' list='' gpu_test='' workloads=yes wait=yes
for option; do
  case $option in
    --yes) confirmed=yes ;;
    --list) list=yes ;;
    --gpu-test) gpu_test=yes ;;
    --no-workloads) workloads='' ;;
    --no-wait) wait='' ;;
    --check-programs)
      check_programs
      exit
      ;;
    --help)
      usage
      exit
      ;;
    *)
      usage >&2
      exit 2
      ;;
  esac
done

# A webhook can refuse connections for a short time after its operator is ready.
retry() {
  for delay in 5 15 40; do
    if "$@"; then
      return
    fi
    sleep $delay
  done
  "$@"
}

# step TITLE [CONDITION]: prints the progress, and fails if the step must be skipped.
number=0 current=''
step() {
  number=$((number + 1)) current=$1
  echo "[$number/@TOTAL@] $1$([ -n "${2-yes}" ] || echo ' (skipped)')"
  [ -z "$list" ] && [ -n "${2-yes}" ]
}

explain() {
  case $current in Wait*) ;; *) sh ready.sh --timeout 0 --only addons || true ;; esac
  echo "Step $number failed: $current. Fix the cause and run install.sh again." >&2
}

if [ -z "$list" ]; then
  check_programs
  context=$(kubectl config current-context)
  server=$(kubectl config view --minify -o 'jsonpath={.clusters[0].cluster.server}')
  echo "Cluster design:  @CLUSTER@"
  echo "kubectl context: $context ($server)"
  if [ -z "$confirmed" ]; then
    printf 'Install into this context? [y/N] '
    read -r answer || answer=''
    case $answer in
      y | Y | yes) ;;
      *)
        echo 'Nothing was installed.'
        exit 1
        ;;
    esac
  fi
  trap '[ $? = 0 ] || explain' EXIT
fi
