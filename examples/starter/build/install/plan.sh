#!/bin/sh
# Compares this bundle with the cluster, and fails if it must not be installed there. It changes
# nothing, except with --mark and between the steps of install.sh. Rollouts also call this script.
#
# Usage: plan.sh [OPTION...]
#   --adopt OBJECT       Take over an object or a release, such as service/shop/api or release/monitoring/grafana.
#   --skip CHECK         Skip rights, needs, nodes, dry-run or pods. CHECK:OBJECT skips it for one object.
#   --no-workloads       Leave out kubernetes/workloads.
#   --gpu-test           Include the objects of the GPU test.
#   --mark               If the plan passes, mark the adopted objects and those of the former name.
#   --renamed-from NAME  The design had this name.
#   --recreate OBJECT    A later step deletes this object, so try its creation instead of its update.
#   --earlier OBJECT     The deployed revision has this object or release, which aic 0.7 left without a mark.
# AIC_ADOPT and AIC_SKIP_CHECKS can list further values of --adopt and --skip.
# shellcheck disable=SC2016 # The awk programs have their own variables.
set -eu
# shellcheck source=SCRIPTDIR/survey.sh
. "$(dirname "$0")/survey.sh"
# shellcheck source=SCRIPTDIR/needs.sh
. "$here/needs.sh"
# shellcheck source=SCRIPTDIR/dry-run.sh
. "$here/dry-run.sh"

usage() {
  [ $# = 0 ] || echo "plan.sh: $*" >&2
  sed -n '5,14s/^# //p' "$0" >&2
  exit 2
}

# install.sh keeps the tables in AIC_PLAN, and continues with `--before UNIT` and `--mark-only`.
adopt=${AIC_ADOPT:-} skip=${AIC_SKIP_CHECKS:-} earlier='' recreated='' left_out=installer/test marks='' step=''
while [ $# -gt 0 ]; do
  case $1 in
    --adopt | --skip | --renamed-from | --earlier | --recreate | --before) [ $# -gt 1 ] || usage "$1 needs a value" ;;
  esac
  case $1 in
    --adopt) adopt="$adopt $2" && shift ;;
    --skip) skip="$skip $2" && shift ;;
    --renamed-from) former_name=$2 && shift ;;
    --earlier) earlier="$earlier $2" && shift ;;
    --recreate) recreated="$recreated $2" && shift ;;
    --before) step=$2 && shift ;;
    --no-workloads) left_out="$left_out kubernetes/workloads" ;;
    --gpu-test) left_out=${left_out#installer/test} ;;
    --mark) marks=after ;;
    --mark-only) marks=only ;;
    *) usage "unknown option $1" ;;
  esac
  shift
done

adopt=$(printf '%s' "$adopt" | tr ',\n' '  ') skip=$(printf '%s' "$skip" | tr ',\n' '  ')
export adopt earlier recreated left_out
for check in $skip; do
  case ${check%%:*} in
    rights | needs | nodes | dry-run | pods) ;;
    *) usage "there is no check named ${check%%:*}" ;;
  esac
done

# Results

note() { printf '%s\n' "$1" >>"$work/notes"; }
unchecked() { printf '%s\n' "$1" >>"$work/unchecked"; }

# problem CHECK KEY TEXT ADVICE
problem() {
  brief=$(printf '%s' "$2" | sed 's|^\([^./]*\)[^/]*|\1|')
  case " $skip " in
    *" $1 "* | *" $1:$2 "* | *" $1:$brief "*) unchecked "Skipped: $3" ;;
    *) printf '%s\t%s\t%s\n' "$3" "$4" "$1" >>"$work/problems" ;;
  esac
}

# lacks_right VERB RESOURCE NAMESPACE UNIT
lacks_right() {
  place=" in namespace $3"
  [ "$3" != - ] || place=''
  problem rights "$2" "You may not $1 $2$place." "The step for $4 needs this right."
}

is_controlled() { unit=$1 table '$2 == ENVIRON["unit"] && $7 == "controller" { found = 1 } END { exit !found }' "$work/units"; }

# print_list HEADING TABLE
print_list() {
  [ -s "$work/$2" ] || return 0
  printf '\n%s\n' "$1"
  table '!seen[$1]++ { print "  " $1; if ($2 != "") print "    " $2 }' "$work/$2"
}

# stop_at_problems TEXT: the text says what has changed so far.
stop_at_problems() {
  [ -s "$work/problems" ] || return 0
  count=$(table '!seen[$1]++ { count++ } END { print count " problem" (count > 1 ? "s" : "") }' "$work/problems")
  print_list "$1, because of $count:" problems >&2

  checks=$(table '$3 != "owners" && !seen[$3]++ { printf " --skip %s", $3 }' "$work/problems")
  [ -z "$checks" ] || printf '\nIf a check is wrong for this cluster, skip it with%s.\n' "$checks" >&2
  exit 1
}

# Owners

# A GitOps controller owns an add-on through the object that has the add-on's name.
leave_addons_to_controller() {
  table '$12 ~ /^install\/(flux|argocd)/ && kind_of($2) ~ /^(HelmRelease|Kustomization|Application)$/ && $13 ~ /^(ours|renamed|earlier|adopted|taken)$/ { print $5 }' \
    "$work/objects" >"$work/delivered"
  keep units 'BEGIN { load("delivered", delivered) } !($2 in delivered)'
  keep objects 'BEGIN { load("delivered", delivered) } !($12 in delivered)'
}

# The objects of manifests had no label before aic 0.8. One of them counts as ours only beside other
# objects of such a release, and if it was applied as we apply it, with the same content.
recognize_manifests() {
  grep -q "${tab}earlier\$" "$work/objects" || return 0
  table '$13 == "foreign" && $8 != "aic" && $10 ~ /,Apply:(kubectl|kustomize-controller|argocd-controller),/' \
    "$work/objects" >"$work/candidates"
  table '!is_job($2)' "$work/candidates" >"$work/to-apply"
  submit apply to-apply

  keep objects 'BEGIN { load("candidates", candidates); load("accepted", accepted); load("live", live) }
    $1 in candidates && (is_job($2) || is_among($1, ENVIRON["earlier"]) || $1 in accepted && cell(accepted[$1], 11) == cell(live[$1], 11)) { $13 = "earlier" }
    { print }'
  : >"$work/accepted"
}

# same_values NAMESPACE NAME: lets Helm print both versions, so that the formatting does not count.
same_values() {
  [ -e "$here/$2/values.yaml" ] || return
  mkdir -p "$work/chart/templates" || exit
  echo '{apiVersion: v2, name: values, version: 0.0.0}' >"$work/chart/Chart.yaml"
  echo 'values: {{ toJson .Values }}' >"$work/chart/templates/values.yaml"

  helm get values "$2" --namespace "$1" -o yaml >"$work/values.yaml" </dev/null || exit
  deployed_values=$(helm template values "$work/chart" --values "$work/values.yaml" </dev/null) || exit
  planned_values=$(helm template values "$work/chart" --values "$here/$2/values.yaml" </dev/null) || exit
  [ "$deployed_values" = "$planned_values" ]
}

# Whether an unmarked release is from one of our bundles.
is_earlier_release() {
  case " $earlier " in *" $key "*) if grep -q "${tab}earlier\$" "$work/objects"; then return; fi ;; esac
  [ "$repository" = - ] || grep -qxF "CHART: $chart" "$work/metadata" || return
  if grep -q "^namespace/$namespace$tab.*${tab}earlier\$" "$work/objects"; then return; fi

  same_values "$namespace" "$name" || return
  grep -q "${tab}earlier\$" "$work/objects" && return
  grep -Eq "$tab(ours|adopted)\$" "$work/objects" && [ "${planned_values##*values: }" != '{}' ]
}

is_release_current() {
  grep -qx 'STATUS: deployed' "$work/metadata" && same_values "$namespace" "$name" || return
  if [ "$repository" != - ]; then
    grep -qxF "VERSION: $version" "$work/metadata"
    return
  fi

  # A local chart can change without a new version.
  deployed=$(helm get manifest "$name" --namespace "$namespace" </dev/null) || exit
  planned=$(helm template "$name" "$here/$chart" --namespace "$namespace" --values "$here/$name/values.yaml" \
    --no-hooks --is-upgrade 2>/dev/null </dev/null) || return
  [ "$deployed" = "$planned" ]
}

# Appends a row for each release to `objects`. Its content says whether the release changes.
read_releases() {
  while IFS=$tab read -r form name namespace chart repository version _; do
    [ "$form" = release ] || continue
    key=release/$namespace/$name content=changed
    look_up_release "$namespace" "$name"

    case $state in
      absent | unreadable) ;;
      *)
        helm get metadata "$name" --namespace "$namespace" >"$work/metadata" </dev/null
        if [ "$state" = foreign ] && is_earlier_release; then state=earlier; fi
        if is_release_current; then content=unchanged; fi
        ;;
    esac
    printf '%s\tRelease %s\trelease\t%s\t%s\t-\t%s\t-\t-\t-\t%s\t%s\t%s\n' \
      "$key" "$namespace/$name" "$namespace" "$name" "$owner" "$content" "$name" "$state" >>"$work/releases"
  done <"$work/units"
  cat "$work/releases" >>"$work/objects"
}

# Two designs that label one node would remove each other's labels.
read_nodes_of_others() {
  grep -q "^nodes$tab" "$work/units" || return 0
  query "$work/rows" nodes --selector "$mark,$mark notin ($design${former_name:+,$former_name})" "$(output origin)"
  [ -s "$work/rows" ] || return 0

  kubectl kustomize "$bundle/kubernetes/nodes" >"$work/manifests"
  sed -n 's|^  name: "\{0,1\}\([^"]*\).*|node/\1|p' "$work/manifests" >"$work/own"
  find "$bundle/kubernetes/nodes" -name '*.selector' -exec cat {} + >"$work/selectors"
  while read -r selector; do
    kubectl get nodes --selector "$selector" -o name >>"$work/own" </dev/null
  done <"$work/selectors"

  identify kubernetes/nodes <"$work/rows" >"$work/marked"
  table 'BEGIN { load("own", own) } $1 in own' "$work/marked" >>"$work/objects"
}

# Writes the table `marks`, with the arguments of set_mark. Unlabelled objects come first, because
# only the old labels of the others vouch for them.
choose_marks() {
  for word in $adopt; do
    word=$word table 'is_among($1, ENVIRON["word"]) { found = 1 } END { exit !found }' "$work/objects" ||
      note "--adopt $word names nothing in this plan."
  done

  table '
    $13 ~ /^(foreign|other)$/ && is_among($1, ENVIRON["adopt"]) { print 1, $3, $4, $5, "foreign", $2 }
    $13 == "earlier" { print ($8 == "aic" ? 2 : 1), $3, $4, $5, "earlier", $2 }
    $13 == "renamed" { print 2, $3, $4, $5, "-", $2 }' "$work/objects" >"$work/unsorted"
  sort "$work/unsorted" >"$work/marks"
  keep objects '$13 ~ /^(foreign|other)$/ && is_among($1, ENVIRON["adopt"]) { $13 = "taken" } { print }'
}

# The word `namespaces` covers only the namespaces of workloads and queues.
advice_for_namespace() {
  name=$1 table '$1 == "release" && $3 == ENVIRON["name"] { text = $9 == "-" ? "Give the add-on another namespace" : "Add `" $9 "` to `existing`"; exit }
    END { print (text == "" ? "Add `namespaces` to `existing`" : text) }' "$work/units"
}

report_owners() {
  table '$13 ~ /^(foreign|other)$/ || $13 == "unreadable" && !is_job($2) || $13 == "taken" && $3 == "namespace" {
    print $13, short($1), $2, $3, $4, $7, $12 }' "$work/objects" >"$work/collisions"

  while IFS=$tab read -r state key title type namespace owner unit; do
    instead=$(unit=$unit table '$2 == ENVIRON["unit"] && $9 != "-" { print "Add `" $9 "` to `existing`" }' "$work/units")
    [ "$type" != namespace ] || instead=$(advice_for_namespace "${key#*/}")
    [ "$unit" != kubernetes/workloads ] || instead='Rename the workload'
    advice="${instead:-Change the design}, or take it over with --adopt $key."

    case $state in
      foreign) problem owners "$key" "$title exists, and this design did not create it." "$advice" ;;
      other) problem owners "$key" "$title belongs to the design $owner." "$advice If you renamed the design, follow \`aic rollout\`." ;;
      taken) report_adopted_namespace ;;
      unreadable) report_unreadable ;;
    esac
  done <"$work/collisions"

  # No dry run may merge into somebody else's object.
  keep objects '!($13 ~ /^(foreign|other)$/ || $13 == "unreadable" && !is_job($2) || $3 == "node" && $12 == "kubernetes/nodes")'
}

report_adopted_namespace() {
  if grep -q "${tab}controller$tab" "$work/units"; then
    problem owners "$key" "A GitOps controller would replace the labels of $title, and restrict all of its pods." "$instead."
  else
    note "$title is adopted. It keeps its labels and gets no quota, and the network policies select only the pods of aic."
  fi
}

report_unreadable() {
  resource=$(resource_of "$type")
  [ "$type" != release ] || resource=$release_store
  if is_controlled "$unit"; then
    unchecked "The owners of $resource, because you may not read them."
  else
    lacks_right read "$resource" "$namespace" "$unit"
  fi
}

check_other_rights() {
  while IFS=$tab read -r form name namespace _ _ _ installer role _; do
    case $installer:$form in
      script:nodes) may patch nodes - || lacks_right change nodes - "$name" ;;
      script:release)
        may create "$release_store" "$namespace" || lacks_right create "$release_store" "$namespace" "$name"
        [ "$role" = user ] || may create clusterroles.rbac.authorization.k8s.io - ||
          lacks_right create clusterroles.rbac.authorization.k8s.io - "$name"
        ;;
    esac
  done <"$work/units"

  # An object in a new namespace has no dry run yet.
  table 'BEGIN { load("kinds", kinds) } $3 in kinds && !seen[$3, $4]++ { print cell(kinds[$3], 2), $4, $12 }' \
    "$work/untried-objects" >"$work/later"
  while IFS=$tab read -r resource namespace unit; do
    is_controlled "$unit" || may create "$resource" "$namespace" || lacks_right create "$resource" "$namespace" "$unit"
  done <"$work/later"
}

set_marks() {
  while IFS=$tab read -r _ type namespace name how _; do
    set_mark "$type" "$namespace" "$name" "${how#-}"
  done <"$work/marks"
}

# The objects that leave the bundle also need the mark, or the rollout could not delete them.
mark_deployed_revision() {
  [ -n "$former_name" ] || grep -q "${tab}earlier$tab" "$work/marks" || return 0
  for key in $earlier; do
    type=${key%%/*} name=${key##*/} namespace=${key#*/}
    case $namespace in */*) namespace=${namespace%/*} ;; *) namespace=- ;; esac
    if [ "$type" = release ]; then look_up_release "$namespace" "$name"; else look_up "$type" "$namespace" "$name"; fi

    case $state in
      renamed) set_mark "$type" "$namespace" "$name" ;;
      foreign)
        grep -q "${tab}earlier$tab" "$work/marks" || continue
        [ "$type" = release ] || grep -Eq ',Apply:(kubectl|kustomize-controller|argocd-controller),' "$work/object" || continue
        set_mark "$type" "$namespace" "$name" earlier
        ;;
    esac
  done

  if [ -n "$former_name" ] && may patch nodes -; then
    kubectl label nodes --selector "$mark=$former_name" "$mark=$design" --overwrite "$marker" >/dev/null
  fi
}

# The plan

# Writes the table `changes`: the objects that are new, or that the dry run has not shown to be equal.
find_changes() {
  table 'BEGIN { load("accepted", accepted); load("live", live) }
    $13 ~ /^(absent|unreadable)$/ { print; next }
    $3 == "release" { if ($11 == "changed") print; next }
    is_job($2) && !is_among($1, ENVIRON["recreated"]) { next }
    !($1 in accepted) || cell(accepted[$1], 11) != cell(live[$1], 11)' "$work/objects" >"$work/changes"
}

# Writes the table `pending`: the changes from the unit $step on, and the missing needs.
find_pending() {
  step=$step table 'BEGIN { is_later = ENVIRON["step"] == "" }
    $2 == ENVIRON["step"] { is_later = 1 } is_later { print $2 }' "$work/units" >"$work/later-units"
  table 'BEGIN { load("later-units", later) } $12 in later' "$work/changes" >"$work/pending"
  cat "$work/expected" >>"$work/pending"
}

# summarize VERB TABLE COLUMN: prints the number of rows, and their titles by kind.
summarize() {
  verb=$1 column=$3 table '
    { title = $(ENVIRON["column"]); kind = kind_of(title); sub(/^[^ ]* /, "", title) }
    kind == "Release" { releases++ }
    !(kind in names) { order[++kinds] = kind; names[kind] = title; next }
    { names[kind] = names[kind] ", " title }
    END {
      if (!NR) exit
      text = NR > releases ? (NR - releases) " object" (NR - releases > 1 ? "s" : "") : ""
      if (releases) text = text (text == "" ? "" : " and ") releases " release" (releases > 1 ? "s" : "")
      printf "  %-10s %s\n", ENVIRON["verb"], text
      if (ENVIRON["verb"] != "unchanged") for (i = 1; i <= kinds; i++) print "    " order[i] " " names[order[i]]
    }' "$work/$2"
}

print_plan() {
  table '$13 ~ /^(absent|unreadable)$/' "$work/changes" >"$work/created"
  table '$13 !~ /^(absent|unreadable)$/' "$work/changes" >"$work/changed"
  table 'BEGIN { load("changes", changes); while ((getline line <path("marks")) > 0) marked[cell(line, 6)] = 1 }
    !($1 in changes || $2 in marked)' "$work/objects" >"$work/unchanged"
  table '$5 != "-"' "$work/marks" >"$work/adopted"
  table '$5 == "-"' "$work/marks" >"$work/renamed"

  summarize create created 2
  summarize change changed 2
  summarize adopt adopted 6
  summarize rename renamed 6
  summarize unchanged unchanged 2
  ! grep -q "^nodes$tab" "$work/units" || echo '  label      the nodes in kubernetes/nodes'

  untried=$(cat "$work/untried-objects" "$work/untried-pods" | table '!seen[$1]++ { count++ } END { print count + 0 }')
  later=' install.sh runs each as soon as it can.'
  if grep -q "${tab}controller$tab" "$work/units"; then
    later=''
    note 'install.sh installs only the namespaces, the node labels and the pod network. The GitOps controller applies the rest.'
  fi
  [ "$untried" = 0 ] || unchecked "The dry runs of $untried objects or their pods, which need an earlier step.$later"
  print_list 'Notes:' notes
  print_list 'Not checked:' unchecked
}

plan() {
  print_context
  discover
  table 'NR > 1 && $7 != "-" && !is_among($2, ENVIRON["left_out"]) && !is_among("installer/" $7, ENVIRON["left_out"])' \
    "$here/contents.tsv" >"$work/units"
  for list in accepted refused releases expected; do : >"$work/$list"; done

  read_units units
  read_owners
  leave_addons_to_controller
  recognize_manifests
  read_releases
  read_nodes_of_others
  choose_marks
  report_owners
  spare_neighbors

  # An existing job is never applied again.
  table '$3 != "release" && (!is_job($2) || $13 ~ /^(absent|unreadable)$/ || is_among($1, ENVIRON["recreated"]))' \
    "$work/objects" >"$work/untried-objects"
  table '$13 == "absent" || $3 == "release" && $11 == "changed"' "$work/objects" >"$work/changes"

  check_needs
  find_pending
  try_objects
  find_changes
  find_conflicts
  report_needs
  check_other_rights

  find_pending
  read_pods changes
  try_pods

  print_plan
  stop_at_problems 'Nothing was changed'
}

# The exact pods of a step need its ServiceAccounts, so these are created first.
create_accounts() {
  table '$11 == ENVIRON["step"] { print "serviceaccount/" $4 "/" $5 }' "$work/untried-pods" >"$work/named"
  table 'BEGIN { load("named", named) } $1 in named && $12 == ENVIRON["step"] && $13 == "absent"' "$work/changes" >"$work/accounts"
  [ -s "$work/accounts" ] || return 0

  sh "$here/owned.sh" apply "$step" --only-accounts
  keep changes 'BEGIN { load("accounts", accounts) } $1 in accounts { $12 = "-" } { print }'
}

# Runs the dry runs that the finished steps have made possible.
continue_plan() {
  [ -s "$work/untried-objects" ] || [ -s "$work/untried-pods" ] || return 0
  export step
  create_accounts
  discover
  rm -f "$work/rights"
  find_pending
  cp "$work/untried-objects" "$work/first-objects"
  cp "$work/untried-pods" "$work/first-pods"

  # Admission reads new labels and policies from caches.
  for delay in 2 5 0; do
    : >"$work/problems"
    cp "$work/first-objects" "$work/untried-objects"
    cp "$work/first-pods" "$work/untried-pods"
    try_objects
    try_pods
    [ -s "$work/problems" ] || break
    sleep "$delay"
  done

  table '$12 == ENVIRON["step"] { print "The dry run of " $2 ", which needs this step." }' "$work/untried-objects" >>"$work/unchecked"
  table '$11 == ENVIRON["step"] { print "The exact pods of " $2 ", which need this step or an operator." }' "$work/untried-pods" >>"$work/unchecked"
  keep untried-objects '$12 != ENVIRON["step"]'
  keep untried-pods '$11 != ENVIRON["step"]'
  print_list 'Notes:' notes
  print_list 'Not checked:' unchecked
  [ -s "$work/problems" ] || return 0

  table 'BEGIN { load("later-units", later) } !($12 in later)' "$work/changes" >"$work/done"
  printf '\nThe earlier steps have made these changes:\n' >&2
  summarize changed "done" 2 >&2
  stop_at_problems 'Nothing else was changed'
}

if [ -n "${AIC_PLAN:-}" ]; then work=$AIC_PLAN; else use_temporary_directory; fi
for list in problems notes unchecked; do : >"$work/$list"; done

if [ -n "$step" ]; then
  continue_plan
elif [ "$marks" != only ]; then
  plan
fi
if [ -n "$marks" ]; then
  [ "$marks" = only ] || mark_deployed_revision
  set_marks
fi
