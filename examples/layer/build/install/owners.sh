#!/bin/sh
# Decides who owns an object or a Helm release. The other scripts source this file. In a layer, it also
# runs by itself, and exits with 3 if apply.sh would overwrite anything of somebody else's.
#
# Usage: sh owners.sh [--no-workloads]
#        sh owners.sh --mark [--renamed-from DESIGN] [release/NAMESPACE/NAME...]
# Only --mark changes the cluster. Before the check, it gives the design's label to everything with
# the label of DESIGN, and to the named releases if they have none.
# shellcheck disable=SC2016 # The awk programs have their own variables.

mark=aic.local/design
adoption=aic.local/adopted
tab=$(printf '\t')

# Flux removes the fields of managers whose names start with `kubectl`.
marker=--field-manager=aic-owner

case ${HELM_DRIVER:-secret} in
  configmap*) release_store=configmaps ;;
  *) release_store=secrets ;;
esac

# The functions for awk. tables.sh describes the states. A missing label or annotation is `-`.
owner_functions='
function has_word(words, word) { return index(" " words " ", " " word " ") > 0 }
function state_of(owner, manager, how) {
  if (owner == "-") return manager == "aic" ? "earlier" : "foreign"
  if (owner != ENVIRON["design"]) return owner == ENVIRON["former_name"] ? "renamed" : "other"
  return how == "-" ? "ours" : how == "foreign" ? "taken" : "adopted"
}

function group_of(version) { return sub(/\/.*/, "", version) ? version : "" }
function type_of(version, kind) { return tolower(kind) (group_of(version) == "" ? "" : "." group_of(version)) }

# The user may omit the API group of a key.
function short(key,    type) { type = key; sub(/[.\/].*/, "", type); sub(/^[^\/]*/, "", key); return type key }
function is_among(key, words) { return has_word(words, key) || has_word(words, short(key)) }'

has_word() { case " $1 " in *" $2 "*) ;; *) return 1 ;; esac; }

fail() {
  printf '%s\n' "$*" >&2
  exit 1
}

# open_bundle DIRECTORY: takes the bundle's directory install/.
open_bundle() {
  here=$(CDPATH='' cd "$1" && pwd)
  bundle=${here%/*}
  design=$(awk -F "$tab" '$1 == "design" { print $2 }' "$here/contents.tsv")
  job_kinds=$(awk -F "$tab" '$1 == "job" { printf " %s", $2 }' "$here/contents.tsv")
  # shellcheck source=SCRIPTDIR/context.sh
  . "$here/context.sh"
}

# start DIRECTORY: fixes the cluster. If the directory for the tables is empty, a temporary one is used.
start() {
  fix_context
  work=$1
  [ -z "$work" ] || return 0

  work=$(mktemp -d)
  trap 'rm -rf "$work"; release_context' EXIT
  trap 'exit 130' INT TERM
}

print_context() { echo "Design $design, kubectl context ${AIC_CONTEXT:-not known} (${AIC_SERVER:-the cluster of this pod})"; }
fail_to_read() { fail "The cluster does not answer: $(tail -n 1 "$work/error")"; }

# query FILE ARGUMENT...: saves the output of `kubectl get`, and sets $is_readable. An object is absent
# only if the API server names it: --ignore-not-found would also accept the error page of a proxy.
query() {
  answer_file=$1 is_readable=yes
  shift
  kubectl get "$@" >"$answer_file" 2>"$work/error" </dev/null && return

  outcome=$(awk '
    /^Error from server \(NotFound\): [^ ]* "[^"]*" not found$/ { absent = 1; next }
    /^Error from server \(Forbidden\)/ { forbidden = 1; next }
    /^(Error from server|error: |Unable to connect|The connection to)/ { failed = 1 }
    END { print (failed ? "failed" : forbidden ? "forbidden" : absent ? "absent" : "failed") }' "$work/error") || exit
  case $outcome in
    forbidden) is_readable='' ;;
    failed) fail_to_read ;;
  esac
}

# query_records FILE NAMESPACE NAME OPTION...: Helm keeps a record of each revision of a release.
query_records() {
  case ${HELM_DRIVER:-secret} in
    secret* | configmap*) ;;
    *) fail "The owners of Helm releases cannot be checked with HELM_DRIVER=$HELM_DRIVER." ;;
  esac
  records_file=$1 records_namespace=$2 records_selector=owner=helm,name=$3
  shift 3
  query "$records_file" "$release_store" --namespace "$records_namespace" --selector "$records_selector" "$@"
}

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

# Only a layer uses the rest, together with manifests.sh.

is_skipped() { has_word "${AIC_SKIP_CHARTS:-}" "$1"; }
is_adopted() { has_word "${AIC_ADOPT:-}" "$1"; }
require_readable() { [ -n "$is_readable" ] || fail "An owner is not known: $(grep Forbidden "$work/error")"; }

owners_awk() {
  owners_program=$1
  shift
  design=$design former_name='' job_kinds=$job_kinds work=$work awk -F "$tab" -v OFS="$tab" "$owner_functions
$owners_program" "$@"
}

# find_release NAMESPACE NAME: sets $release_state from the newest record.
find_release() {
  query_records "$work/records" "$1" "$2" \
    -o 'jsonpath={range .items[*]}{.metadata.labels.version}{"\t"}{.metadata.labels.aic\.local/design}{"\n"}{end}'
  require_readable
  release_state=$(owners_awk '$1 + 0 >= newest { newest = $1 + 0; owner = $2 }
    END { print (NR ? state_of(owner == "" ? "-" : owner, "-", "-") : "absent") }' "$work/records")
}

# The check. Each function adds its findings to the file `conflicts`.

check_unit() {
  case $form in
    directory | overlay | remote | definitions) check_objects "$@" ;;
    release) check_release "$@" ;;
    taint) check_taint ;;
  esac >>"$work/conflicts"
}

check_objects() {
  survey_unit "$@"
  form=$form unit=$unit existing=$existing on_objects '
    BEGIN { is_addon = ENVIRON["form"] != "directory" }
    state == "absent" || state == "ours" || kind == "Node" || kind == "Namespace" && is_addon { next }
    kind != "Namespace" && is_among(key, ENVIRON["AIC_ADOPT"]) { next }
    {
      split(source, part, ".")
      declaration = source == "" ? "the object" : "`" part[1] " " part[2] "`"
      print "\n" kind " " place (state == "other" ? " belongs to the design " owner : " exists, and this design did not create it") ". apply.sh would overwrite it."

      if (kind == "Namespace") print "  To keep it, set `namespace = \"...\"` in " declaration " to a namespace that you create, which the bundle then only uses."
      else if (kind == "PriorityClass") print "  To keep it, add `existing = [priority_classes]` to the cluster."
      else if (ENVIRON["existing"] != "-" && part[1] != "queue") print "  To keep it, add `existing = [" ENVIRON["existing"] "]` to the cluster."
      else if (!is_addon) print "  To keep it, rename " declaration "."
      if (is_addon) print "  If you install this add-on yourself, pass --skip-chart " ENVIRON["unit"] "."
      print (kind == "Namespace" ? "  It cannot be adopted, because the bundle would restrict all of its pods." : "  To overwrite it, pass --adopt " short(key) ".")
    }'
}

check_release() {
  find_release "$unit_namespace" "$unit"
  if [ "$release_state" = ours ] || is_adopted "release/$unit_namespace/$unit"; then return; fi

  case $release_state in
    foreign) printf '\n%s\n' "The release $unit_namespace/$unit exists, and this design did not install it. apply.sh would replace its chart and all of its values." ;;
    other) printf '\n%s\n' "The release $unit_namespace/$unit belongs to another design. apply.sh would replace its chart and all of its values." ;;
    *)
      find_taken_parts "$@"
      [ -s "$work/taken" ] || return 0
      printf '\n%s\n' "The chart $unit has objects that exist, and this design did not create them. apply.sh would overwrite or fail at:"
      cat "$work/taken"
      ;;
  esac

  if [ "$release_state" = absent ] && grep -q 'nfd\.k8s-sigs\.io$' "$work/taken"; then
    echo '  If you have only Node Feature Discovery, add `existing = [node_feature_discovery]` to the cluster.'
  fi
  [ "$existing" = - ] || echo "  To keep your installation as it is, add \`existing = [$existing]\` to the cluster."
  echo "  If you install the chart yourself with install/$unit/values.yaml, pass --skip-chart $unit."
  echo "  To overwrite it, pass --adopt release/$unit_namespace/$unit."
}

# find_taken_parts SOURCE...: writes the file `taken` for a chart without a release. It lists the CRDs of
# others, or else the other objects that Helm would refuse.
find_taken_parts() {
  # A chart can need the API of an earlier step, and then shows only its directory crds/.
  render_chart "$unit" "$unit_namespace" "$@" --include-crds || helm show crds "$@" >"$work/manifests"
  survey_manifests

  # A rollout can move objects from another release of this design.
  on_objects 'release ~ /.\/./ && !seen[release]++ { print release }' >"$work/releases"
  own_releases=''
  while read -r place; do
    own_releases="$own_releases $(find_release "${place%/*}" "${place#*/}"; [ "$release_state" != ours ] || echo "$place")"
  done <"$work/releases"

  own=$own_releases this=$unit_namespace/$unit on_objects '
    state == "absent" || state == "ours" || has_word(ENVIRON["own"], release) { next }
    kind == "CustomResourceDefinition" { crds = crds "    " kind " " place "\n"; next }
    release != ENVIRON["this"] && !index(content, "\"helm.sh/hook\":") { others = others "    " kind " " place "\n" }
    END { printf "%s", (crds != "" ? crds : others) }' >"$work/taken"
}

check_taint() {
  pool=${role#pool:} taint_key=${unit%%[=:]*}
  if is_adopted "taint/$taint_key"; then return; fi

  list_pool_nodes >"$work/pool"
  kubectl get nodes >"$work/taints" -o 'go-template={{range $node := .items}}{{range .spec.taints}}
    {{- $node.metadata.name}}{{"\t"}}{{.key}}{{"\t"}}{{.effect}}{{"\t"}}{{with .value}}{{.}}{{end}}{{"\n"}}{{end}}{{end}}'
  pool=$pool key=$taint_key effect=${unit##*:} wanted=$unit owners_awk '
    FILENAME ~ /pool$/ { sub(/^node\//, ""); in_pool[$0] = 1; next }
    $1 in in_pool && $2 == ENVIRON["key"] && $3 == ENVIRON["effect"] && (taint = $2 ($4 == "" ? "" : "=" $4) ":" $3) != ENVIRON["wanted"] {
      print (count++ ? "" : "\n") "Node " $1 " has the taint " taint ". apply.sh would replace it with " ENVIRON["wanted"] "."
      effect = $3; gsub(/[A-Z]/, "_&", effect)
      fields = "key = \"" $2 "\"" ($4 == "" ? "" : ", value = \"" $4 "\"") ($3 == "NoSchedule" ? "" : ", effect = " tolower(substr(effect, 2)))
    }
    END {
      if (!count) exit
      print "  To keep it, declare it in `pool " ENVIRON["pool"] "` with `taints { " fields " }`, and remove the other value" \
        (ENVIRON["wanted"] ~ ("=" ENVIRON["pool"] ":") ? " with `taint = false`." : ".")
      print "  To overwrite it, pass --adopt taint/" ENVIRON["key"] "."
    }' "$work/pool" "$work/taints"
}

# The nodes that nodes/apply.sh will label, and those that taints.sh selects already.
list_pool_nodes() {
  files=kubernetes/nodes/$pool
  [ ! -e "$files.yaml" ] || sed -n 's/^  name: "\{0,1\}\([^"]*\).*/\1/p' "$files.yaml"
  [ ! -e "$files.selector" ] || kubectl get nodes --selector "$(cat "$files.selector")" -o name

  wanted=$unit awk '{ gsub(/\047/, "") } $2 == "taint" && $(NF - 1) == ENVIRON["wanted"] {
    if ($4 == "-l") print $5, "selector"; else for (i = 4; i < NF - 1; i++) print $i }' kubernetes/nodes/taints.sh >"$work/targets"
  while read -r target is_selector; do
    if [ -n "$is_selector" ]; then kubectl get nodes --selector "$target" -o name </dev/null; else echo "$target"; fi
  done <"$work/targets"
}

check_skipped_charts() {
  known=$(awk -F "$tab" '$1 ~ /^(release|definitions|remote|overlay)$/ { printf " %s", $2 }' "$here/contents.tsv")
  for skipped in ${AIC_SKIP_CHARTS:-}; do
    has_word "$known" "$skipped" || refuse_usage "The bundle has no chart $skipped to skip. Its charts are:${known:- none}."
  done
}

# Marks

# A release's CRDs come first, so that an interrupted run can be repeated.
mark_crds() {
  has_word "$named" "release/$unit_namespace/$unit" || return 0
  if [ "$form" = release ]; then
    find_release "$unit_namespace" "$unit"
    [ "$release_state" = foreign ] || return 0
    survey_chart_crds "$unit" "$unit_namespace" "$@"
  else
    survey_unit "$@"
  fi
  mark_objects 'state == "foreign" && kind != "Namespace"'
}

mark_releases() {
  for_each_unit mark_crds
  for named_release in $named; do
    place=${named_release#release/}
    if is_skipped "${place#*/}"; then continue; fi
    find_release "${place%/*}" "${place#*/}"
    [ "$release_state" = foreign ] || continue
    set_mark release "${place%/*}" "${place#*/}"
    echo "The release $place now belongs to the design $design."
  done
}

# This includes the objects that leave the bundle, which a rollout could not delete otherwise.
mark_renamed() {
  kubectl api-resources --verbs=list,patch -o name >"$work/all" 2>"$work/error" || [ -s "$work/all" ] || fail_to_read
  kubectl label "$(paste -s -d , "$work/all")" --all-namespaces --selector "$mark=$1" "$mark=$design" --overwrite "$marker"
}

refuse_usage() {
  echo "$1" >&2
  exit 2
}

check_layer() {
  left_out='' is_marking='' old_name='' named=''
  while [ $# -gt 0 ]; do
    case $is_marking:$1:${2:--} in
      *:--no-workloads:*) left_out=kubernetes/workloads ;;
      :--mark:*) is_marking=yes ;;
      yes:--renamed-from:[!-]*) old_name=$2 && shift ;;
      yes:release/?*/?*:*) named="$named $1" ;;
      *) refuse_usage "owners.sh: unexpected argument $1.$(sed -n '4,6s/^# \{0,1\}//p' "$0")" ;;
    esac
    shift
  done

  open_bundle "$(dirname "$0")"
  # shellcheck source=SCRIPTDIR/manifests.sh
  . "$here/manifests.sh"
  check_skipped_charts
  start ''
  cd "$bundle" || exit
  print_context
  [ -z "$old_name" ] || mark_renamed "$old_name"
  [ -z "$named" ] || mark_releases

  for_each_unit check_unit
  if [ -s "$work/conflicts" ]; then
    cat "$work/conflicts" >&2
    printf '\n%s\n' 'Nothing was applied. Edit the design and build it again, or pass these options to apply.sh.' >&2
    if grep -q ' belongs to ' "$work/conflicts"; then echo 'If you have renamed the design, follow `aic rollout`.' >&2; fi
    exit 3
  fi
  echo "The bundle overwrites nothing that belongs to others${AIC_ADOPT:+, except what you have adopted}."
}

if [ "${0##*/}" = owners.sh ]; then
  set -euf
  check_layer "$@"
fi
