# shellcheck shell=sh
# Reads the objects and releases of this bundle, and asks the cluster who owns them. The other
# scripts source this file. It changes nothing in the cluster.
#
# A table is a file in $work with tabs between its cells, and `-` in an empty cell. The tables of
# objects have these columns:
#   1 key, such as deployment.apps/shop/api   2 title   3 type   4 namespace   5 name   6 apiVersion
#   7 design   8 managed-by   9 adoption   10 field managers   11 content   12 unit   13 state
# A unit is a name in contents.tsv. The states are:
#   absent      The cluster has no such object.
#   ours        It has the mark of this design.
#   renamed     It has the mark of this design's former name.
#   earlier     It has only the label of aic 0.7 or older.
#   adopted     It had only that label when it got the mark.
#   taken       It was somebody else's until --adopt named it.
#   other       It has the mark of another design.
#   foreign     It has no sign of aic.
#   unreadable  The user may not read it.
# shellcheck disable=SC2016 # The awk programs have their own variables.
# shellcheck disable=SC2034 # The other scripts read the variables.

set -f

# `read` puts whole objects into this variable, which are too large for the environment.
unset _

tab=$(printf '\t')
mark=aic.local/design
adoption=aic.local/adopted
former_name=''

# Flux removes the fields of managers whose names start with `kubectl`.
marker=--field-manager=aic-owner

here=$(dirname "$0")
here=$(CDPATH='' cd "$here" && pwd)
bundle=${here%/*}
templates=$(cat "$here/objects.tmpl")
design=$(awk -F "$tab" '$1 == "design" { print $2 }' "$here/contents.tsv")
job_kinds=$(awk -F "$tab" '$1 == "job" { printf " %s ", $2 }' "$here/contents.tsv")

fail() {
  printf '%s\n' "$*" >&2
  exit 1
}

use_temporary_directory() {
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  trap 'exit 130' INT TERM
}

print_context() {
  context=$(kubectl config current-context)
  server=$(kubectl config view --minify -o 'jsonpath={.clusters[0].cluster.server}')
  echo "Design $design, kubectl context $context ($server)"
}

# Tables

# table PROGRAM [FILE...]: runs awk on tables. Its functions are in $functions.
table() {
  awk_program=$1
  shift
  design=$design former_name=$former_name job_kinds=$job_kinds work=$work \
    awk -F "$tab" -v OFS="$tab" "$functions $awk_program" "$@"
}

functions='
function path(name) { return ENVIRON["work"] "/" name }
function group_of(version) { return sub(/\/.*/, "", version) ? version : "" }
function kind_of(title) { sub(/ .*/, "", title); return title }
function is_job(title) { return index(ENVIRON["job_kinds"], " " kind_of(title) " ") }
function type_of(version, kind) { return tolower(kind) (group_of(version) == "" ? "" : "." group_of(version)) }

# The user may omit the API group of a key.
function short(key, type) { type = key; sub(/[.\/].*/, "", type); sub(/^[^\/]*/, "", key); return type key }
function is_among(key, words) { words = " " words " "; return index(words, " " key " ") || index(words, " " short(key) " ") }

function state_of(owner, manager, how) {
  if (owner == "-") return manager == "aic" ? "earlier" : "foreign"
  if (owner != ENVIRON["design"]) return owner == ENVIRON["former_name"] ? "renamed" : "other"
  return how == "-" ? "ours" : how == "foreign" ? "taken" : "adopted"
}

# Reads a table into an array of rows, by their first cell.
function load(name, rows,    line, key) {
  while ((getline line <path(name)) > 0) { key = line; sub(/\t.*/, "", key); rows[key] = line }
  close(path(name))
}
function cell(row, number,    cells) { split(row, cells, "\t"); return cells[number] }
'

# keep TABLE PROGRAM: replaces a table with the output of the program.
keep() {
  table "$2" "$work/$1" >"$work/$1.new"
  mv "$work/$1.new" "$work/$1"
}

documents() { table '{ print "---"; print $11 }' "$@"; }

# output TEMPLATE: the option of kubectl that prints each object with a template of objects.tmpl.
output() {
  printf -- '--output=go-template=%s{{if eq .kind "List"}}{{range .items}}{{template "%s" .}}{{end}}{{else}}{{template "%s" .}}{{end}}' \
    "$templates" "$1" "$1"
}

# Turns the rows of objects.tmpl into a table of objects. Kustomize gives a namespace to every kind
# that it does not know, so the API server decides which objects have one.
identify() {
  unit=${1:--} default_namespace=$default_namespace table '
    BEGIN { load("kinds", kinds) }
    $1 == "pod" { print; next }
    {
      type = type_of($1, $2)
      if (type in kinds) $3 = cell(kinds[type], 3) == "false" ? "-" : $3 == "-" ? ENVIRON["default_namespace"] : $3
      name = ($3 == "-" ? "" : $3 "/") $4
      print type "/" name, $2 " " name, type, $3, $4, $1, $5, $6, $7, $8, $9, ENVIRON["unit"], state_of($5, $6, $7)
    }'
}

# Queries

# Writes the table `kinds`, with the type, the resource and whether it has namespaces.
discover() {
  # The command also fails if only an aggregated API is down.
  kubectl api-resources --no-headers >"$work/resources" 2>"$work/discovery" || [ -s "$work/resources" ] ||
    fail "The cluster does not answer: $(tail -n 1 "$work/discovery")"
  table '{
    count = split($0, words, " ")
    group = group_of(words[count - 2])
    print type_of(words[count - 2], words[count]), words[1] (group == "" ? "" : "." group), words[count - 1]
  }' "$work/resources" >"$work/kinds"

  kubectl api-versions >"$work/versions"
  default_namespace=$(kubectl config view --minify -o 'jsonpath={.contexts[0].context.namespace}')
  default_namespace=${default_namespace:-default}
}

resource_of() { wanted=$1 table '$1 == ENVIRON["wanted"] { print $2 }' "$work/kinds"; }

# query FILE ARGUMENT...: saves the output of `kubectl get`. Sets $is_readable, and fails for any
# error except a missing right.
query() {
  answer_file=$1 is_readable=yes
  shift
  kubectl get "$@" >"$answer_file" 2>"$work/error" </dev/null && return
  grep -q Forbidden "$work/error" || fail "The cluster does not answer: $(tail -n 1 "$work/error")"
  is_readable=''
}

# may VERB RESOURCE NAMESPACE: whether the user has a right. kubectl also exits with 1 for an error.
may() {
  if [ ! -e "$work/rights" ]; then
    : >"$work/rights"
    if kubectl auth can-i '*' '*' --all-namespaces >/dev/null 2>&1; then echo all >"$work/rights"; fi
  fi
  if grep -qxF -e all -e "yes $*" "$work/rights"; then return 0; fi
  if grep -qxF "no $*" "$work/rights"; then return 1; fi

  scope=--namespace=$3
  [ "$3" != - ] || scope=--all-namespaces
  verdict=$(kubectl auth can-i "$1" "$2" "$scope" 2>"$work/error" </dev/null) || true
  case $verdict in
    yes | no | 'no '*) echo "${verdict%% *} $*" >>"$work/rights" ;;
    *) fail "Your rights were not checked: $(tail -n 1 "$work/error")" ;;
  esac
  [ "$verdict" = yes ]
}

# The bundle's objects

# render TYPE NAME SOURCE REPOSITORY VERSION: prints the manifests of a row of contents.tsv.
render() {
  case $1 in
    directory) kubectl kustomize "$bundle/$2" ;;
    file) cat "$bundle/$2" ;;
    overlay) kubectl kustomize "$here/$2" ;;
    remote) kubectl kustomize "$4//$3?ref=$5" ;;
    definitions)
      case $4 in
        oci://*) helm template "$2" "$4/$3" --version "$5" ;;
        *) helm template "$2" "$3" --repo "$4" --version "$5" ;;
      esac
      ;;
  esac
}

# read_manifests UNIT FILE: prints the table of the objects in a file, each with the mark.
read_manifests() {
  grep -q '^kind:' "$2" || return 0
  kubectl label --local --overwrite -f "$2" "$mark=$design" "$(output whole)" >"$work/rows" </dev/null
  identify "$1" <"$work/rows"
}

# read_units TABLE: writes the table `wanted` from rows of contents.tsv.
read_units() {
  : >"$work/wanted"
  while IFS=$tab read -r form unit _ chart repository version _; do
    case $form in directory | file | overlay | remote | definitions) ;; *) continue ;; esac
    render "$form" "$unit" "$chart" "$repository" "$version" >"$work/manifests" </dev/null
    read_manifests "$unit" "$work/manifests" >>"$work/wanted"
  done <"$work/$1"
}

# Writes the table `objects`: the rows of `wanted` with their owners in the cluster. The table
# `live` has the cluster's version of each.
read_owners() {
  # An object can be read in any version that the cluster serves.
  table 'BEGIN { load("kinds", kinds); load("versions", versions) }
    $3 in kinds { print $1, $3, $4, $5, ($6 in versions ? $11 : "-") }' "$work/wanted" >"$work/served"
  : >"$work/unreadable"
  : >"$work/found"

  table '$5 != "-" { print "---"; print $5 }' "$work/served" >"$work/documents"
  is_readable=yes
  if [ -s "$work/documents" ]; then
    query "$work/found" --ignore-not-found --show-managed-fields -f "$work/documents" "$(output settings)"
  fi
  if [ -n "$is_readable" ]; then keep served '$5 == "-"'; else : >"$work/found"; fi

  while IFS=$tab read -r key type namespace name _; do
    query "$work/one" "$type" "$name" --namespace "$namespace" --ignore-not-found --show-managed-fields "$(output settings)"
    [ -n "$is_readable" ] || printf '%s\n' "$key" >>"$work/unreadable"
    cat "$work/one" >>"$work/found"
  done <"$work/served"
  identify <"$work/found" >"$work/live"

  table 'BEGIN { load("live", live); load("unreadable", unreadable) } {
    $13 = $1 in unreadable ? "unreadable" : $1 in live ? cell(live[$1], 13) : "absent"
    $7 = cell(live[$1], 7); $9 = cell(live[$1], 9); $10 = cell(live[$1], 10)
    if ($7 == "") $7 = $9 = $10 = "-"
    print
  }' "$work/wanted" >"$work/objects"
}

# look_up TYPE NAMESPACE NAME: writes the object's row to the table `object`, and sets $state.
look_up() {
  state=absent
  : >"$work/object"
  wanted=$1 table '$1 == ENVIRON["wanted"] || short($1) == ENVIRON["wanted"] { print $1; exit }' "$work/kinds" >"$work/type"
  [ -s "$work/type" ] || return 0

  query "$work/one" "$1" "$3" --namespace "$2" --ignore-not-found --show-managed-fields "$(output origin)"
  identify <"$work/one" >"$work/object"
  [ ! -s "$work/object" ] || state=$(cut -f 13 "$work/object")
  [ -n "$is_readable" ] || state=unreadable
}

# An adopted namespace has other people's pods, so the bundle must not restrict all of its pods.
# This removes the Namespace and its quotas from `objects`, and narrows its network policies.
spare_neighbors() {
  : >"$work/shared"
  table '$3 == "namespace" && $13 == "taken" { print $5 }' "$work/objects" >>"$work/shared"

  policies='$8 == "aic" && kind_of($2) ~ /^((Cilium)?NetworkPolicy|ResourceQuota|LimitRange)$/'
  table "$policies"' && !seen[$4]++ { print $4 }' "$work/objects" >"$work/restricted"
  while read -r namespace; do
    if grep -q "^namespace/$namespace$tab" "$work/objects"; then continue; fi
    look_up namespace - "$namespace"
    [ "$state" != taken ] || echo "$namespace" >>"$work/shared"
  done <"$work/restricted"
  [ -s "$work/shared" ] || return 0

  table 'BEGIN { load("shared", shared) } $4 in shared && kind_of($2) ~ /NetworkPolicy$/ && '"$policies" "$work/objects" >"$work/wide"
  : >"$work/narrow"
  while IFS= read -r row; do
    selector=podSelector
    case $row in cilium*) selector=endpointSelector ;; esac
    printf '%s\n' "$row" | documents - >"$work/documents"
    kubectl patch --local -f "$work/documents" --type merge "$(output whole)" \
      --patch "{\"spec\": {\"$selector\": {\"matchLabels\": {\"app.kubernetes.io/managed-by\": \"aic\"}}}}" >"$work/rows" </dev/null
    identify <"$work/rows" >>"$work/narrow"
  done <"$work/wide"

  keep objects 'BEGIN { load("shared", shared); load("narrow", narrow) }
    $1 in narrow { $11 = cell(narrow[$1], 11); print; next }
    !($3 == "namespace" && $5 in shared || $4 in shared && '"$policies"')'
}

# Helm releases

case ${HELM_DRIVER:-secret} in
  configmap*) release_store=configmaps ;;
  *) release_store=secrets ;;
esac

# look_up_release NAMESPACE NAME: sets $state and $owner from the labels of the newest revision.
look_up_release() {
  case ${HELM_DRIVER:-secret} in
    secret* | configmap*) ;;
    *) fail "The owners of Helm releases cannot be checked with HELM_DRIVER=$HELM_DRIVER." ;;
  esac

  query "$work/revisions" "$release_store" --namespace "$1" --selector "owner=helm,name=$2" \
    -o 'jsonpath={range .items[*]}{.metadata.labels.version}{"\t"}{.metadata.labels.aic\.local/design}{"\t"}{.metadata.labels.aic\.local/adopted}{"\n"}{end}'
  newest=$(table '$1 + 0 >= revision { revision = $1 + 0; owner = $2 == "" ? "-" : $2; how = $3 == "" ? "-" : $3 }
    END { print (NR ? state_of(owner, "-", how) " " owner : "absent -") }' "$work/revisions")
  state=${newest% *} owner=${newest#* }
  [ -n "$is_readable" ] || state=unreadable
}

# Marks

# set_mark TYPE NAMESPACE NAME [ADOPTION]: makes this design the owner of an object or a release.
set_mark() {
  if [ "$1" = release ]; then
    kubectl label "$release_store" --namespace "$2" --selector "owner=helm,name=$3" --overwrite \
      "$mark=$design" ${4:+"$adoption=$4"} >/dev/null </dev/null
    return
  fi

  # One request sets both, so that an interruption cannot turn an adopted object into an owned one.
  annotations=${4:+", \"annotations\": {\"$adoption\": \"$4\"}"}
  kubectl patch "$1" "$3" --namespace "$2" "$marker" --type merge \
    --patch "{\"metadata\": {\"labels\": {\"$mark\": \"$design\"}$annotations}}" >/dev/null </dev/null
}
