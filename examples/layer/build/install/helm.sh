# shellcheck shell=sh
# Installs and upgrades charts with Helm 3 or 4. apply.sh sources this file.
# shellcheck disable=SC2016 # The awk programs have their own variables.
# shellcheck disable=SC2154 # apply.sh and owners.sh set the variables.

is_left_out() { is_skipped "$1" || [ "${only_chart:-$1}" != "$1" ]; }

# chart NAME NAMESPACE OPTIONS SOURCE...: SOURCE has Helm's arguments for the chart. The options are:
#   --wait              Wait until the chart's pods are ready.
#   --client-side       The chart renders a null, which a server-side apply refuses.
#   --force-conflicts   The operator rewrites a field that the chart sets.
#   --keep-secret=NAME  The chart empties this Secret, which has the certificate of a webhook.
chart() {
  if is_left_out "$1"; then return; fi
  release=$1 release_namespace=$2 chart_options=$3
  shift 3

  find_release "$release_namespace" "$release"
  describe_source "$@"
  if [ "$release_state" = ours ] && is_current "$@"; then
    echo "The release $release is up to date."
    return
  fi

  echo "Installing the chart $release"
  upgrade_crds "$@"
  choose_helm_options
  save_secret
  helm_code=0
  # shellcheck disable=SC2086 # The options are several words.
  helm upgrade --install "$release" "$@" --namespace "$release_namespace" --values "install/$release/values.yaml" \
    --labels "$mark=$design" --description "$description" --skip-crds --timeout 20m $helm_options || helm_code=$?
  restore_secret
  return $helm_code
}

# definitions NAME SOURCE...: applies a chart that has only CRDs, without a release.
definitions() {
  if is_left_out "$1"; then return; fi
  echo "Applying the CRDs of $1"
  helm template "$@" --include-crds >"$work/manifests"
  apply_manifests
}

# describe_source SOURCE...: sets $description, which Helm stores with the release. A local chart can
# change without a new version, so its files count.
describe_source() {
  echo "$*" >"$work/source"
  case $1 in ./*) find "$1" -type f -exec cksum {} + >>"$work/source" ;; esac
  description="aic source $(LC_ALL=C sort "$work/source" | cksum | cut -d ' ' -f 1)"
}

# is_current SOURCE...: whether the release is deployed with this chart and these values.
is_current() {
  deployed=$(helm get all "$release" --namespace "$release_namespace" \
    --template '{{.Release.Info.Status}} {{.Release.Chart.Metadata.Version}} {{.Release.Info.Description}}') || exit
  case $deployed in
    "deployed "*" $description") ;;
    "deployed "*" aic source "*) return 1 ;;
    # Somebody has run Helm directly, so only the version identifies the chart.
    "deployed "*) has_word "$*" "--version $(echo "$deployed" | cut -d ' ' -f 2)" || return ;;
    *) return 1 ;;
  esac

  helm get values "$release" --namespace "$release_namespace" -o json >"$work/values" || exit
  deployed_values=$(as_json "$work/values") || exit
  wanted_values=$(as_json "install/$release/values.yaml") || exit
  [ "$deployed_values" = "$wanted_values" ]
}

# as_json FILE: lets kubectl print Helm values with sorted keys and without comments.
as_json() {
  awk 'BEGIN { print "apiVersion: v1\nkind: Values\nmetadata: {name: values}\nvalues:" } !/^(---|null|\{\})$/ { print "  " $0 }' "$1" |
    kubectl label --local -f - unused=label -o 'jsonpath={.values}'
}

# upgrade_crds SOURCE...: Helm never upgrades a chart's directory crds/.
upgrade_crds() {
  survey_chart_crds "$release" "$release_namespace" "$@"
  writable='state == "absent" || state == "ours"'
  if is_adopted "release/$release_namespace/$release"; then writable=1; fi

  on_objects '!('"$writable"') { print kind " " place " stays as it is, because it does not belong to this design." }'
  write_objects "$writable"

  on_objects 'kind == "CustomResourceDefinition" && state == "absent" { print key }' >"$work/created"
  [ -s "$work/created" ] || return 0
  # kubectl gives up at once on a CRD that has no conditions yet.
  for pause in 1 2 5 10; do
    if xargs kubectl wait --for=condition=Established --timeout=1m <"$work/created" >/dev/null 2>"$work/error"; then return; fi
    sleep $pause
  done
  fail "The API server does not serve the new CRDs: $(cat "$work/error")"
}

# Sets $helm_options to those that this version of Helm has.
choose_helm_options() {
  helm_help=$(helm upgrade --help)
  helm_options='' is_forced=''
  if has_word "$chart_options" --wait; then helm_options=--wait; fi
  if has_word "$chart_options" --force-conflicts || [ "${chart_options#*--keep-secret=}" != "$chart_options" ]; then is_forced=yes; fi

  if is_adopted "release/$release_namespace/$release"; then
    is_forced=yes
    case $helm_help in *--take-ownership*) helm_options="$helm_options --take-ownership" ;; esac
  fi

  # Helm 3 always applies on the client side, where there are no conflicts.
  case $helm_help in *--server-side*) ;; *) return ;; esac
  if has_word "$chart_options" --client-side; then
    helm_options="$helm_options --server-side=false"
  elif [ -n "$is_forced" ]; then
    helm_options="$helm_options --server-side=true --force-conflicts"
  fi
}

save_secret() {
  secret_data=''
  case $chart_options in *--keep-secret=*) secret=${chart_options#*--keep-secret=} ;; *) return 0 ;; esac
  secret=${secret%% *}
  secret_data=$(if_exists kubectl get secret "$secret" --namespace "$release_namespace" -o 'jsonpath={.data}')
}

# The data passes through standard input, so that no process list shows it.
restore_secret() {
  [ -n "$secret_data" ] || return 0
  printf '{"data":%s}' "$secret_data" |
    kubectl patch secret "$secret" --namespace "$release_namespace" --type merge --patch-file /dev/stdin
}
