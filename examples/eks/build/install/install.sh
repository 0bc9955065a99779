#!/bin/sh
# Installs the add-ons and manifests of this bundle with kubectl and Helm. It first shows a plan, and
# stops if that finds a problem. It is safe to run again.
set -eu
here=$(dirname "$0")
# shellcheck source=/dev/null
. "$here/context.sh"

usage() {
  cat <<END
Usage: install.sh [OPTION...]
  --plan          Compare the bundle with the cluster, and change nothing.
  --yes           Do not ask for confirmation.
  --adopt OBJECT  Take over or overwrite what the plan names. Repeat the option for each.
  --skip CHECK    Skip the plan's check of rights, needs, nodes, charts, dry-run or pods.
  --uninstall     Remove what this design owns, after showing it. Data and the pod network stay.
  --list          List the steps and exit.
  --gpu-test      Test one GPU and the rails of each pool before the workloads start.
  --no-workloads  Do not apply kubernetes/workloads.
  --no-wait       Do not run ready.sh, which waits until everything works.
END
}

refuse_option() {
  usage >&2
  exit 2
}

check_programs() {
  while IFS=$(printf '\t') read -r kind _ program _; do
    if [ "$kind" = Program ] && ! command -v "$program" >/dev/null; then
      echo "install.sh needs $program on the PATH" >&2
      exit 2
    fi
  done <"$here/needs.tsv"
}

confirmed='' list='' gpu_test='' workloads=yes wait=yes only_plan='' uninstall=''
while [ $# -gt 0 ]; do
  case $1 in
    --yes) confirmed=yes ;;
    --plan) only_plan=yes ;;
    --uninstall) uninstall=yes ;;
    --list) list=yes ;;
    --gpu-test) gpu_test=yes ;;
    --no-workloads) workloads='' ;;
    --no-wait) wait='' ;;
    --adopt | --skip)
      [ $# -gt 1 ] || refuse_option
      if [ "$1" = --adopt ]; then
        export AIC_ADOPT="${AIC_ADOPT:-} $2"
      else
        export AIC_SKIP_CHECKS="${AIC_SKIP_CHECKS:-} $2"
      fi
      shift
      ;;
    --check-programs)
      check_programs
      exit
      ;;
    --help)
      usage
      exit
      ;;
    *) refuse_option ;;
  esac
  shift
done

if [ -n "$uninstall" ]; then
  if [ -n "$list$gpu_test" ] || [ -z "$workloads" ]; then refuse_option; fi
  check_programs
  if [ -n "$only_plan" ]; then exec sh "$here/uninstall.sh" --plan; fi
  exec sh "$here/uninstall.sh" ${confirmed:+--yes}
fi

# A webhook can refuse connections for a short time after its operator is ready. With the exit code
# 3, owned.sh has found somebody else's object or has given up a wait.
retry() {
  for delay in 5 15 40; do
    if "$@"; then return; else code=$?; fi
    [ $code != 3 ] || return $code
    sleep $delay
  done
  "$@"
}

# Runs the dry runs that had to wait for the earlier steps.
plan_before() { sh plan.sh --before "$1" || { current='' && exit 1; }; }

# is_outdated RELEASE: whether the plan has announced and checked its upgrade. Sets $description.
# shellcheck disable=SC2034 # Only the step of a chart reads it.
is_outdated() {
  if [ ! -e "$AIC_PLAN/description-$1" ]; then
    echo "$1 is up to date."
    return 1
  fi
  description=$(cat "$AIC_PLAN/description-$1") || exit
}

# step TITLE [CONDITION]: prints the progress, and fails if the step must be skipped.
number=0 current=''
step() {
  number=$((number + 1)) current=$1
  echo "[$number/15] $1$([ -n "${2-yes}" ] || echo ' (skipped)')"
  [ -z "$list" ] && [ -n "${2-yes}" ]
}

explain() {
  [ -n "$current" ] || return 0
  case $current in Wait*) ;; *) sh ready.sh --timeout 0 --only addons || true ;; esac
  echo "Step $number failed: $current. Fix the cause and run install.sh again." >&2
}

if [ -z "$list" ]; then
  check_programs
  fix_context
  cd "$here"
  AIC_PLAN=$(mktemp -d)
  export AIC_PLAN
  trap '[ $? = 0 ] || explain; rm -rf "$AIC_PLAN"; release_context' EXIT
  trap 'exit 130' INT TERM

  set -- ${gpu_test:+--gpu-test}
  [ -n "$workloads" ] || set -- "$@" --no-workloads
  sh plan.sh "$@"
  [ -z "$only_plan" ] || exit 0

  echo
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
  sh plan.sh --mark-only
fi

if step 'Apply kubernetes/namespaces'; then
  plan_before kubernetes/namespaces
  retry sh owned.sh apply kubernetes/namespaces
fi

if step 'Install node-autoscaler'; then
  plan_before node-autoscaler
  sh owned.sh check release/kube-system/node-autoscaler
  sh owned.sh apply-crds node-autoscaler
  if is_outdated node-autoscaler; then
    helm upgrade --install node-autoscaler cluster-autoscaler --repo https://kubernetes.github.io/autoscaler --version 9.59.0 --namespace kube-system --values node-autoscaler/values.yaml --labels=aic.local/design=train --skip-crds --wait --timeout 20m ${description:+--description "$description"}
  fi
fi

if step 'Install node-feature-discovery'; then
  plan_before node-feature-discovery
  sh owned.sh check release/node-feature-discovery/node-feature-discovery
  sh owned.sh apply-crds node-feature-discovery
  if is_outdated node-feature-discovery; then
    helm upgrade --install node-feature-discovery oci://registry.k8s.io/nfd/charts/node-feature-discovery --version 0.19.0 --namespace node-feature-discovery --values node-feature-discovery/values.yaml --labels=aic.local/design=train --skip-crds --wait --timeout 20m ${description:+--description "$description"}
  fi
fi

if step 'Install gpu-operator'; then
  plan_before gpu-operator
  sh owned.sh check release/gpu-operator/gpu-operator
  sh owned.sh apply-crds gpu-operator
  if is_outdated gpu-operator; then
    helm upgrade --install gpu-operator gpu-operator --repo https://helm.ngc.nvidia.com/nvidia --version v26.7.0 --namespace gpu-operator --values gpu-operator/values.yaml --labels=aic.local/design=train --skip-crds --wait --timeout 20m ${description:+--description "$description"}
  fi
fi

if step 'Apply kubernetes/runtime'; then
  plan_before kubernetes/runtime
  retry sh owned.sh apply kubernetes/runtime
fi

if step 'Apply kubernetes/gpu'; then
  plan_before kubernetes/gpu
  retry sh owned.sh apply kubernetes/gpu
fi

if step 'Install aws-efa-k8s-device-plugin'; then
  plan_before aws-efa-k8s-device-plugin
  sh owned.sh check release/kube-system/aws-efa-k8s-device-plugin
  sh owned.sh apply-crds aws-efa-k8s-device-plugin
  if is_outdated aws-efa-k8s-device-plugin; then
    helm upgrade --install aws-efa-k8s-device-plugin aws-efa-k8s-device-plugin --repo https://aws.github.io/eks-charts --version v0.5.29 --namespace kube-system --values aws-efa-k8s-device-plugin/values.yaml --labels=aic.local/design=train --skip-crds --wait --timeout 20m ${description:+--description "$description"}
  fi
fi

if step 'Install jobset'; then
  plan_before jobset
  sh owned.sh check release/jobset-system/jobset
  sh owned.sh apply-crds jobset
  if is_outdated jobset; then
    data=$(kubectl get secret jobset-webhook-server-cert --namespace jobset-system --ignore-not-found -o 'jsonpath={.data}')
    options=$(helm upgrade --help)
    case $options in *--force-conflicts*) force=yes ;; *) force='' ;; esac
    helm upgrade --install jobset oci://registry.k8s.io/jobset/charts/jobset --version 0.12.0 --namespace jobset-system --values jobset/values.yaml --labels=aic.local/design=train --skip-crds --wait --timeout 20m ${force:+--force-conflicts} ${description:+--description "$description"}
    [ -z "$data" ] || printf '{"data":%s}' "$data" | kubectl patch secret jobset-webhook-server-cert --namespace jobset-system --type merge --patch-file /dev/stdin
  fi
fi

if step 'Install kueue'; then
  plan_before kueue
  sh owned.sh check release/kueue-system/kueue
  sh owned.sh apply-crds kueue
  if is_outdated kueue; then
    helm upgrade --install kueue oci://registry.k8s.io/kueue/charts/kueue --version 0.19.2 --namespace kueue-system --values kueue/values.yaml --labels=aic.local/design=train --skip-crds --wait --timeout 20m ${description:+--description "$description"}
  fi
fi

if step 'Apply kubernetes/scheduling'; then
  plan_before kubernetes/scheduling
  retry sh owned.sh apply kubernetes/scheduling
fi

if step 'Apply kubernetes/policy'; then
  plan_before kubernetes/policy
  retry sh owned.sh apply kubernetes/policy
fi

if step 'Test one GPU of each pool' "$gpu_test"; then
  sh ../acceptance/run.sh smoke
fi

if step 'Test the rails between two hosts of each pool' "$gpu_test"; then
  sh ../acceptance/run.sh rdma
fi

if step 'Apply kubernetes/workloads' "$workloads"; then
  plan_before kubernetes/workloads
  retry sh owned.sh apply kubernetes/workloads --new-jobs
fi

if step 'Wait for volumes, services and gateways' "$wait"; then
  sh ready.sh --only "$([ -n "$workloads" ] || echo infrastructure)"
fi

: "$gpu_test" "$workloads" "$wait"
