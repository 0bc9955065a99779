# shellcheck shell=sh
# Names the columns and states of the tables with which the scripts work. survey.sh sources this file
# after owners.sh.
#
# A table is a file in $work with tabs between its cells, and `-` in an empty cell. In awk, $STATE is
# the cell of the column STATE.
# shellcheck disable=SC2016 # The awk programs have their own variables.
# shellcheck disable=SC2034,SC2154 # The other scripts read and set the variables.

functions=$owner_functions'
function path(name) { return ENVIRON["work"] "/" name }
function cell(row, column,    cells) { split(row, cells, "\t"); return cells[column] }

# Reads a table into an array of rows, by their first cell or by another column.
function load(name, rows, column,    line) {
  while ((getline line <path(name)) > 0) rows[cell(line, column ? column : 1)] = line
  close(path(name))
}'

# name_columns NAME...: numbers the names from 1.
name_columns() {
  column_number=0
  for column_name; do
    column_number=$((column_number + 1))
    functions="$functions
BEGIN { $column_name = $column_number }"
  done
}

# The columns of contents.tsv, and of the table `units`.
name_columns FORM UNIT_NAME UNIT_NAMESPACE CHART REPOSITORY VERSION INSTALLER ROLE EXISTING

# The columns of needs.tsv.
name_columns NEED_KIND NEED_NAMESPACE NEED_NAME NEED_VALUE NEED_DUE NEED_USERS NEED_ADVICE NEED_SOURCE NEED_COMMAND

# The columns of every table of objects. A Helm release also has such a row.
#   KEY        deployment.apps/shop/api, or release/monitoring/grafana
#   TITLE      Deployment shop/api
#   DESIGN     The value of the mark
#   MANAGERS   ,Apply:kubectl,Update:k3s,
#   PARENTS    For each owner reference: UID APIVERSION KIND NAME;
#   RELEASE    NAMESPACE/NAME from Helm's annotations
#   LIFETIME   `hook` or `keep`, if Helm leaves the object behind. `stay`: only an upgrade deletes it
#   STAMP      What owned.sh applied it from: the checksum of a job, or the release of a chart's CRD
#   UNIT       A name in contents.tsv
name_columns KEY TITLE TYPE NAMESPACE NAME API_VERSION DESIGN MANAGED_BY ADOPTION MANAGERS \
  UID DELETION PARENTS RELEASE LIFETIME STAMP CONTENT UNIT STATE

# fields ROW: sets a variable for the cells that the scripts read.
fields() {
  IFS=$tab read -r key title type namespace name api_version owner _ _ _ uid _ _ _ _ _ _ unit state <<END
$1
END
}

# The states of an object are:
#   absent      The cluster has no such object.
#   unreadable  The user may not read it.
#   ours        It has the mark of this design.
#   renamed     It has the mark of this design's former name.
#   earlier     It has only the label of aic 0.7 or older.
#   adopted     It had only that label when it got the mark.
#   taken       It was somebody else's until --adopt named it.
#   other       It has the mark of another design.
#   foreign     It has no sign of aic.
owned_states='ours renamed earlier adopted taken'
foreign_states='other foreign'
unseen_states='absent unreadable'

is_owned() { has_word "$owned_states" "$1"; }
is_foreign() { has_word "$foreign_states" "$1"; }
is_unseen() { has_word "$unseen_states" "$1"; }

functions=$functions'
function is_owned(state) { return has_word("'$owned_states'", state) }
function is_foreign(state) { return has_word("'$foreign_states'", state) }
function is_unseen(state) { return has_word("'$unseen_states'", state) }

# These predicates are about the current row of a table of objects.
function is_kind(pattern,    kind) { kind = $TITLE; sub(/ .*/, "", kind); return kind ~ ("^(" pattern ")$") }
function is_job(    kind) { kind = $TITLE; sub(/ .*/, "", kind); return has_word(ENVIRON["job_kinds"], kind) }
function is_tried_for_hotfixes() { return is_kind("Deployment|StatefulSet|DaemonSet|Service|ConfigMap") || $API_VERSION !~ /^(v1|apps\/|batch\/|policy\/)|\.k8s\.io\// }
function is_release() { return $TYPE == "release" }
function is_definition() { return is_kind("CustomResourceDefinition") }
function is_volume() { return is_kind("PersistentVolume(Claim)?") }
function holds_data() { return is_volume() || is_kind("VolumeSnapshot(Content)?|ObjectBucketClaim") }
function limits_pods() { return is_kind("(Cilium)?NetworkPolicy|ResourceQuota|LimitRange") }
function is_delivery() { return $UNIT ~ /^install\/(flux|argocd)/ && is_kind("HelmRelease|Kustomization|Application") }
function was_applied_like_ours() { return $MANAGERS ~ /,Apply:(kubectl|kustomize-controller|argocd-controller),/ }

# A job is only ever created, so one that cannot be read is safe.
function blocks_apply() { return is_foreign($STATE) || $STATE == "unreadable" && !is_job() }

# Inserts a field, or an annotation, into the metadata in a cell CONTENT.
function with_metadata(content, field,    end) {
  end = index(content, "\"metadata\": {") + length("\"metadata\": {")
  return substr(content, 1, end - 1) field "," substr(content, end)
}
function with_stamp(content, value,    field, opening, end) {
  field = "\"aic.local/applied-from\": \"" value "\""
  opening = "\"metadata\": {\"annotations\": "
  end = index(content, "\"metadata\": {") + length(opening)

  if (substr(content, end - length(opening), length(opening)) != opening) return with_metadata(content, "\"annotations\": {" field "}")
  if (substr(content, end, 4) == "null") return substr(content, 1, end - 1) "{" field "}" substr(content, end + 4)
  return substr(content, 1, end) field "," substr(content, end + 1)
}

# Prints a row for something that kubectl has not described.
function print_row(type, kind, namespace, name, unit, state, uid, owner, content,    place) {
  place = (namespace == "-" ? "" : namespace "/") name
  print type "/" place, kind " " place, type, namespace, name, "-", (owner == "" ? "-" : owner), "-", "-", "-",
    (uid == "" ? "-" : uid), "-", "-", "-", "-", "-", (content == "" ? "-" : content), unit, state
}'

# table PROGRAM [FILE...]: runs awk on tables, with the names and functions above.
table() {
  awk_program=$1
  shift
  design=$design former_name=$former_name job_kinds=$job_kinds work=$work \
    awk -F "$tab" -v OFS="$tab" "$functions
$awk_program" "$@"
}

# rewrite TABLE PROGRAM: replaces a table with the output of the program.
rewrite() {
  table "$2" "$work/$1" >"$work/$1.new"
  mv "$work/$1.new" "$work/$1"
}

# has TABLE CONDITION: whether a row meets the condition.
has() {
  first_match=$(table "$2 { print 1; exit }" "$work/$1") || exit
  [ -n "$first_match" ]
}

clear_tables() { for cleared; do : >"$work/$cleared"; done; }

documents() { table '{ print "---"; print $CONTENT }' "$@"; }
