# shellcheck shell=sh
# Reads the objects and releases of this bundle, and asks the cluster who owns them. The other
# scripts source this file. It changes nothing in the cluster.
# shellcheck disable=SC2016 # The awk programs have their own variables.
# shellcheck disable=SC2034 # The other scripts read the variables.

set -f

# `read` puts whole objects into this variable, which are too large for the environment.
unset _

# shellcheck source=SCRIPTDIR/owners.sh
. "$(dirname "$0")/owners.sh"
open_bundle "$(dirname "$0")"
# shellcheck source=SCRIPTDIR/tables.sh
. "$here/tables.sh"

former_name=''

# The resources that run pods.
workload_resources='@WORKLOADS@'

templates=$(cat "$here/objects.tmpl")

# output TEMPLATE: the option of kubectl that prints each object with a template of objects.tmpl.
output() {
  printf -- '--output=go-template=%s{{if eq .kind "List"}}{{range .items}}{{template "%s" .}}{{end}}{{else}}{{template "%s" .}}{{end}}' \
    "$templates" "$1" "$1"
}

# identify [UNIT [NAMESPACE]]: turns the rows of objects.tmpl into a table of objects. Kustomize gives
# a namespace to every kind that it does not know, so the API server decides which objects have one.
identify() {
  row_unit=${1:--} row_namespace=${2:-$default_namespace} table '
    BEGIN { load("kinds", kinds) }
    $1 == "pod" { print; next }
    {
      version = $1; kind = $2; namespace = $3; name = $4; owner = $5; manager = $6; how = $7
      type = type_of(version, kind)
      if (type in kinds && cell(kinds[type], IS_NAMESPACED) == "false") namespace = "-"
      else if (type in kinds && namespace == "-") namespace = ENVIRON["row_namespace"]

      place = (namespace == "-" ? "" : namespace "/") name
      others = substr($0, length($1 $2 $3 $4) + 5)
      print type "/" place, kind " " place, type, namespace, name, version, others, ENVIRON["row_unit"], state_of(owner, manager, how)
    }'
}

# Discovery

# The columns of the table `kinds`. RESOURCE is a name for kubectl, such as deployments.apps.
name_columns KIND_TYPE RESOURCE IS_NAMESPACED SERVED_VERSION IS_DELETABLE

# Writes the tables `kinds` and `versions`. The table `stale` has the registered API versions that do
# not answer, which kubectl omits without an error.
discover() {
  kubectl get --raw "$(raw_path /apis)" >"$work/groups" 2>"$work/error" </dev/null || fail_to_read
  grep -q APIGroupList "$work/groups" || fail 'The cluster does not answer: /apis is not a list of API groups.'

  # The command can also fail if only an aggregated API is down.
  kubectl api-resources --no-headers -o wide >"$work/resources" 2>"$work/error" </dev/null || [ -s "$work/resources" ] || fail_to_read
  table '{
    split($0, words, " ")
    scope = words[3] ~ /^(true|false)$/ ? 3 : 4
    version = words[scope - 1]
    resource = words[1] (group_of(version) == "" ? "" : "." group_of(version))
    print type_of(version, words[scope + 1]), resource, words[scope], version, ($0 ~ /[[ ,]delete[] ,]/ && $0 ~ /[[ ,]list/ ? "true" : "false")
  }' "$work/resources" >"$work/kinds"
  has kinds '$KIND_TYPE == "namespace"' || fail 'The cluster does not answer: its core API is missing.'

  kubectl api-versions >"$work/versions" 2>"$work/error" </dev/null || fail_to_read
  tr ',' '\n' <"$work/groups" | sed -n 's/.*"groupVersion": *"\([^"]*\)".*/\1/p' >"$work/registered"
  table 'BEGIN { load("versions", versions) } !($1 in versions) && !seen[$1]++' "$work/registered" >"$work/stale"

  default_namespace=$(kubectl config view -o "jsonpath={.contexts[?(@.name == '$AIC_CONTEXT')].context.namespace}")
  default_namespace=${default_namespace:-default}
}

# require_answers TABLE: fails if the cluster may have a type of the first column, although `kinds`
# lacks it. The API of a new CRD is silent for a moment.
require_answers() {
  for pause in 2 5 0; do
    silent=$(table '
      BEGIN {
        load("kinds", kinds); load("stale", stale); load("registered", registered)
        for (type in kinds) { known[short(type)] = 1; answering[group_of(cell(kinds[type], SERVED_VERSION))] = 1 }
        for (version in registered) if (version in stale || !(group_of(version) in answering)) doubtful[group_of(version)] = version
      }
      $1 in kinds || $1 in known { next }
      { group = $1; sub(/^[^.]*\.?/, "", group) }
      group in doubtful { print doubtful[group]; exit }

      # A type without a group can be in any of them.
      group == "" { for (version in stale) if (version !~ /metrics\.k8s\.io\//) { print version; exit } }' "$work/$1")
    [ -n "$silent" ] || return 0
    [ "$pause" != 0 ] || fail "The cluster does not answer: the API $silent is registered, but not available."

    sleep "$pause"
    discover
  done
}

resource_of() { wanted=$1 table '$KIND_TYPE == ENVIRON["wanted"] { print $RESOURCE }' "$work/kinds"; }

# served_workloads: prints the resources of the cluster that run pods, with commas between them.
served_workloads() {
  wanted=$workload_resources table 'has_word(ENVIRON["wanted"], $RESOURCE) { printf "%s%s", (count++ ? "," : ""), $RESOURCE }' "$work/kinds"
}

# Queries

# list_objects TABLE TEMPLATE ARGUMENT...: writes the objects that the user may list, and sets $is_readable.
list_objects() {
  listed_table=$1 listed_output=$(output "$2")
  shift 2
  query "$work/rows" "$@" --show-managed-fields "$listed_output"
  identify <"$work/rows" >"$work/$listed_table"
}

# can_i ARGUMENT...: sets $verdict. kubectl exits with 1 both for "no" and for an error.
can_i() {
  verdict=$(kubectl auth can-i "$@" 2>"$work/error" </dev/null) || true
  case $verdict in
    yes) ;;
    no | 'no '*) return 1 ;;
    *) fail "Your rights were not checked: $(tail -n 1 "$work/error")" ;;
  esac
}

is_administrator() {
  if [ ! -e "$work/rights" ]; then
    : >"$work/rights"
    if can_i '*' '*' --all-namespaces; then echo all >"$work/rights"; fi
  fi
  grep -qx all "$work/rights"
}

# may VERB RESOURCE NAMESPACE: whether the user has a right.
may() {
  if is_administrator || grep -qxF "yes $*" "$work/rights"; then return 0; fi
  if grep -qxF "no $*" "$work/rights"; then return 1; fi

  scope=--namespace=$3
  [ "$3" != - ] || scope=--all-namespaces
  can_i "$1" "$2" "$scope" || verdict=no
  echo "$verdict $*" >>"$work/rights"
  [ "$verdict" = yes ]
}

# The bundle's objects

# with_chart CHART REPOSITORY VERSION COMMAND OPTION...: COMMAND has Helm's words before the chart.
# shellcheck disable=SC2086 # The command has several words.
with_chart() {
  chart_source=$1 chart_repository=$2 chart_version=$3 chart_command=$4
  shift 4
  case $chart_repository in
    -) helm $chart_command "$here/$chart_source" "$@" ;;
    oci://*) helm $chart_command "$chart_repository/$chart_source" --version "$chart_version" "$@" ;;
    *) helm $chart_command "$chart_source" --repo "$chart_repository" --version "$chart_version" "$@" ;;
  esac </dev/null
}

# render FORM NAME CHART REPOSITORY VERSION: prints the manifests of a row of contents.tsv.
render() {
  case $1 in
    directory) kubectl kustomize "$bundle/$2" ;;
    file) cat "$bundle/$2" ;;
    overlay) kubectl kustomize "$here/$2" ;;
    remote) kubectl kustomize "$4//$3?ref=$5" ;;
    definitions) with_chart "$3" "$4" "$5" "template $2" ;;
  esac
}

# read_manifests UNIT FILE [NAMESPACE]: prints the table of the objects in a file, each with the mark.
read_manifests() {
  grep -Eq '(^|[{ ,])"?kind"?:' "$2" || return 0
  kubectl label --local --overwrite -f "$2" "$mark=$design" "$(output whole)" >"$work/rows" </dev/null
  identify "$1" "${3:-}" <"$work/rows"
}

# Whether plan.sh can do without the unit: it needs a download, and no later step applies or renames it.
is_dispensable() {
  case $form in overlay | remote | definitions) ;; *) return 1 ;; esac
  case " ${applies:-everything} " in *' everything '* | *' infrastructure '* | *" $unit "*) return 1 ;; esac
  [ -z "$former_name" ]
}

# read_units: writes the table `wanted` from the table `units`.
read_units() {
  : >"$work/wanted"
  while IFS=$tab read -r form unit _ chart repository version _; do
    case $form in directory | file | overlay | remote | definitions) ;; *) continue ;; esac
    if ! is_dispensable; then
      render "$form" "$unit" "$chart" "$repository" "$version" >"$work/manifests" </dev/null
    elif ! render "$form" "$unit" "$chart" "$repository" "$version" >"$work/manifests" 2>/dev/null </dev/null; then
      unchecked "The objects of $unit, which cannot be downloaded. No later step applies them."
      continue
    fi
    read_manifests "$unit" "$work/manifests" >>"$work/wanted"
  done <"$work/units"
}

# read_owners TABLE RESULT [TEMPLATE]: writes the rows of a table with their owners in the cluster. The
# table RESULT-live has the cluster's version of each.
read_owners() {
  owners_output=$(output "${3:-origin}")
  table '!seen[$TYPE]++ { print $TYPE }' "$work/$1" >"$work/types"
  require_answers types

  # An object can be read in any version that the cluster serves.
  table 'BEGIN { load("kinds", kinds); load("versions", versions) } $TYPE in kinds {
    version = $API_VERSION in versions ? $API_VERSION : cell(kinds[$TYPE], SERVED_VERSION)
    kind = $TITLE; sub(/ .*/, "", kind)
    namespace = $NAMESPACE == "-" ? "" : $NAMESPACE
    print "---\n{apiVersion: " version ", kind: " kind ", metadata: {name: \"" $NAME "\", namespace: \"" namespace "\"}}" >path("documents")
    print $KEY, $TYPE, $NAMESPACE, $NAME
  }' "$work/$1" >"$work/served"
  clear_tables unreadable found

  if [ -s "$work/served" ]; then
    # With a single file, kubectl would print no object if any is missing.
    clear_tables nothing
    query "$work/found" --show-managed-fields -f "$work/documents" -f "$work/nothing" "$owners_output"
    [ -n "$is_readable" ] || read_each_owner
  fi
  identify <"$work/found" >"$work/$2-live"

  live=$2-live table 'BEGIN { load(ENVIRON["live"], live); load("unreadable", unreadable) } {
    is_found = split(live[$KEY], found, "\t") > 0
    $DESIGN = "-"
    for (column = DESIGN; is_found && column <= STAMP; column++) if (column != MANAGED_BY && column != LIFETIME) $column = found[column]
    $STATE = $KEY in unreadable ? "unreadable" : is_found ? found[STATE] : "absent"
    print
  }' "$work/$1" >"$work/$2"
}

read_each_owner() {
  : >"$work/found"
  while IFS=$tab read -r served_key served_type served_namespace served_name; do
    query "$work/one" "$served_type" "$served_name" --namespace "$served_namespace" --show-managed-fields "$owners_output"
    [ -n "$is_readable" ] || printf '%s\n' "$served_key" >>"$work/unreadable"
    cat "$work/one" >>"$work/found"
  done <"$work/served"
}

# look_up TYPE NAMESPACE NAME: writes the row of an object or a release to the table `object`, which is
# empty if there is none. Sets $state.
look_up() {
  : >"$work/object"
  is_readable=yes
  if [ "$1" = release ]; then look_up_release "$2" "$3"; else look_up_object "$@"; fi

  state=$(table '{ print $STATE }' "$work/object")
  state=${state:-absent}
  [ -n "$is_readable" ] || state=unreadable
}

look_up_object() {
  if ! wanted=$1 has kinds 'is_among($KIND_TYPE, ENVIRON["wanted"])'; then
    echo "$1" >"$work/types"
    require_answers types
    wanted=$1 has kinds 'is_among($KIND_TYPE, ENVIRON["wanted"])' || return 0
  fi
  list_objects object origin "$1" "$3" --namespace "$2"
}

# look_up_key KEY: the key is TYPE/NAME or TYPE/NAMESPACE/NAME.
look_up_key() {
  key_namespace=${1#*/}
  case $key_namespace in */*) key_namespace=${key_namespace%%/*} ;; *) key_namespace=- ;; esac
  look_up "${1%%/*}" "$key_namespace" "${1##*/}"
}

# An adopted namespace has other people's pods, so the bundle must not restrict all of its pods.
# This removes the Namespace and its quotas from `objects`, and narrows its network policies.
spare_neighbors() {
  table '$TYPE == "namespace" && $STATE == "taken" { print $NAME }' "$work/objects" >"$work/shared"

  table 'BEGIN { load("objects", objects) }
    $MANAGED_BY == "aic" && limits_pods() && !(("namespace/" $NAMESPACE) in objects) && !seen[$NAMESPACE]++ { print $NAMESPACE }' \
    "$work/objects" >"$work/restricted"
  while read -r namespace; do
    look_up namespace - "$namespace"
    [ "$state" != taken ] || echo "$namespace" >>"$work/shared"
  done <"$work/restricted"
  [ -s "$work/shared" ] || return 0

  table 'BEGIN { load("shared", shared) } $NAMESPACE in shared && $MANAGED_BY == "aic" && is_kind("(Cilium)?NetworkPolicy")' \
    "$work/objects" >"$work/wide"
  : >"$work/narrow"
  while IFS= read -r row; do
    selector=podSelector
    case $row in cilium*) selector=endpointSelector ;; esac
    printf '%s\n' "$row" | documents - >"$work/documents"
    kubectl patch --local -f "$work/documents" --type merge "$(output whole)" \
      --patch "{\"spec\": {\"$selector\": {\"matchLabels\": {\"app.kubernetes.io/managed-by\": \"aic\"}}}}" >"$work/rows" </dev/null
    identify <"$work/rows" >>"$work/narrow"
  done <"$work/wide"

  rewrite objects 'BEGIN { load("shared", shared); load("narrow", narrow) }
    $KEY in narrow { $CONTENT = cell(narrow[$KEY], CONTENT); print; next }
    $TYPE == "namespace" && $NAME in shared { next }
    !($NAMESPACE in shared && $MANAGED_BY == "aic" && limits_pods())'
}

# checksum_of_job ROW: a job's controllers change its fields, so only this shows a later edit.
checksum_of_job() {
  printf '%s\n' "$1" | table '{ print substr($CONTENT, index($CONTENT, "},\"spec\": {")) }' - | cksum | cut -d ' ' -f 1
}

# Helm releases

# look_up_release NAMESPACE NAME: a release has the owner and the UID of its newest record.
look_up_release() {
  query_records "$work/rows" "$1" "$2" --show-managed-fields "$(output record)"
  identify <"$work/rows" >"$work/records"
  name=$2 table '
    { split($CONTENT, labels, " ") }
    labels[1] + 0 >= revision { revision = labels[1] + 0; how = labels[2]; owner = $DESIGN; uid = $UID; namespace = $NAMESPACE }
    END { if (NR) print_row("release", "Release", namespace, ENVIRON["name"], ENVIRON["name"], state_of(owner, "-", how), uid, owner) }' \
    "$work/records" >"$work/object"
}

# release_row NAMESPACE NAME [CONTENT]: prints the result of the last look-up, also if it found nothing.
release_row() {
  namespace=$1 name=$2 content=${3:-} state=$state table '{ uid = $UID; owner = $DESIGN }
    END { print_row("release", "Release", ENVIRON["namespace"], ENVIRON["name"], ENVIRON["name"], ENVIRON["state"], uid, owner, ENVIRON["content"]) }' \
    "$work/object"
}

# read_deployed NAMESPACE NAME: writes the table `deployed`, with the objects that a release names.
read_deployed() {
  helm get manifest "$2" --namespace "$1" >"$work/manifests" </dev/null
  read_manifests "$2" "$work/manifests" "$1" >"$work/deployed"
}

# read_deployed_definitions NAMESPACE NAME: writes the table `deployed-definitions`, with the directory
# crds/ of a release's chart.
read_deployed_definitions() {
  helm get all "$2" --namespace "$1" </dev/null >"$work/manifests" \
    --template '{{range .Release.Chart.CRDObjects}}{{printf "\n---\n%s" .File.Data}}{{end}}'
  read_manifests "$2" "$work/manifests" "$1" >"$work/deployed-definitions"
}

# render_release NAME VALUES: writes the tables `rendered` and `rendered-definitions` (the directory crds/)
# for a release of contents.tsv. Sets $render_error.
render_release() {
  wanted=$1 table '$FORM == "release" && $UNIT_NAME == ENVIRON["wanted"]' "$here/contents.tsv" >"$work/unit"
  IFS=$tab read -r _ _ release_namespace chart repository version _ <"$work/unit" || fail "The bundle has no release $1."

  # A chart can depend on the cluster's version and APIs.
  kubectl get --raw "$(raw_path /version)" >"$work/version" 2>"$work/error" </dev/null || fail_to_read
  server_version=$(sed -n 's/.*"gitVersion": *"\([^"]*\)".*/\1/p' "$work/version")
  apis=$(awk '{ scope = $3 ~ /^(true|false)$/ ? 3 : 4; print $(scope - 1) "/" $(scope + 1) }' "$work/resources" |
    cat - "$work/versions" | paste -s -d , -)

  set -- template "$1" --values "$2" --skip-tests --kube-version "$server_version" --api-versions "$apis"
  read_chart with-definitions "$@" --include-crds
  [ -z "$render_error" ] || return 0
  read_chart rendered "$@"
  [ -z "$render_error" ] || return 0

  # Helm prints the additional objects first. A later object can differ too, if its name is random.
  additional=$(($(wc -l <"$work/with-definitions") - $(wc -l <"$work/rendered"))) table '
    BEGIN { load("rendered", rendered) }
    NR <= ENVIRON["additional"] + 0 && !($KEY in rendered)' "$work/with-definitions" >"$work/rendered-definitions"
}

# read_chart TABLE COMMAND NAME OPTION...: lets Helm render the chart that render_release has selected.
# Writes the table, or sets $render_error.
read_chart() {
  render_error='' chart_table=$1 chart_command="$2 $3" chart_release=$3
  shift 3
  if ! with_chart "$chart" "$repository" "$version" "$chart_command" "$@" "--namespace=$release_namespace" >"$work/chart.yaml" 2>"$work/error"; then
    render_error=$(grep -v '^Use --debug' "$work/error" | tr '\t\n' '  ')
    render_error=${render_error:-Helm has failed.}
    return
  fi

  # Helm prints other text around the YAML documents.
  sed -n -e '/^NOTES:$/q' -e '/^MANIFEST:$/d' -e '/^---$/,$p' "$work/chart.yaml" >"$work/manifests"
  read_manifests "$chart_release" "$work/manifests" "$release_namespace" >"$work/$chart_table"
}

functions=$functions'
# Whether a release may update the CRD of the current row. Several charts can have the same CRD.
function is_updated_by(release) {
  return $STATE == "absent" || is_owned($STATE) && ($STAMP == release || $STAMP == "-" && $ADOPTION != "-")
}'
