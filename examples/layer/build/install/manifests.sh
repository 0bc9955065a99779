# shellcheck shell=sh
# Reads the objects of a layer and of its charts, and finds them in the cluster. apply.sh and owners.sh
# source this file. Only mark_objects changes the cluster.
# shellcheck disable=SC2016 # The awk programs have their own variables.
# shellcheck disable=SC2034,SC2154 # owners.sh reads and sets the variables.

# Writes the table `kinds`, with a served version of each type and whether it has namespaces.
find_kinds() {
  kubectl get --raw "$(raw_path /apis)" >"$work/groups" 2>"$work/error" </dev/null || fail_to_read
  # The command also fails if only an aggregated API is down.
  kubectl api-resources --no-headers >"$work/resources" 2>"$work/error" </dev/null || grep -q Namespace "$work/resources" || fail_to_read
  owners_awk '{ n = split($0, word, " "); print type_of(word[n - 2], word[n]), word[n - 2], word[n - 1] }' "$work/resources" >"$work/kinds"
}

# Writes $work/documents, which names the wanted objects in any version that the cluster serves. A kind
# that it does not serve has no objects, unless its API is only silent, as that of a new CRD is at first.
name_served_objects() {
  for pause in 2 5 0; do
    find_kinds
    : >"$work/documents"
    silent=$(owners_awk 'FILENAME ~ /groups$/ { groups = groups $0; next }
      FILENAME ~ /kinds$/ { served[$1] = $2; answers[group_of($2)] = 1; next }
      { type = type_of($1, $2); file = ENVIRON["work"] "/documents" }
      type in served { printf "---\n{apiVersion: %s, kind: %s, metadata: {namespace: \"%s\", name: \"%s\"}}\n", served[type], $2, $3, $4 >file }
      !(group_of($1) in answers) && index(groups, "\"" group_of($1) "/") { print $1; exit }' "$work/groups" "$work/kinds" "$work/wanted")
    [ -n "$silent" ] || return 0
    sleep $pause
  done
  fail "The cluster does not answer: the API $silent is registered, but not available."
}

# Writes the table `objects` from $work/manifests and from the cluster. on_objects names its columns.
survey_manifests() {
  identity='{.apiVersion}{"\t"}{.kind}{"\t"}{.metadata.namespace}{"\t"}{.metadata.name}{"\t"}'
  : >"$work/objects"
  grep -Eq '(^|[{ ,])"?kind"?:' "$work/manifests" || return 0
  kubectl label --local --overwrite -f "$work/manifests" "$mark=$design" >"$work/wanted" </dev/null \
    -o "jsonpath=$identity"'{.metadata.annotations.aic\.local/source}{"\t"}{@}{"\n"}'

  name_served_objects

  # With a single file, kubectl would print no object if any is missing.
  : >"$work/nothing"
  : >"$work/live"
  if [ -s "$work/documents" ]; then
    by_helm='{.metadata.annotations.meta\.helm\.sh/release-namespace}/{.metadata.annotations.meta\.helm\.sh/release-name}'
    query "$work/live" -f "$work/documents" -f "$work/nothing" \
      -o "jsonpath={range .items[*]}$identity$by_helm"'{"\t"}{.metadata.labels.aic\.local/design}{"\n"}{end}'
    require_readable
  fi

  # The API server decides whether an object has a namespace, and kubectl supplies a missing one.
  owners_awk '{ type = type_of($1, $2) }
    FILENAME ~ /kinds$/ { is_global[$1] = $3 == "false"; next }
    FILENAME ~ /live$/ { releases[type, $3, $4] = $5; owners[type, $3, $4] = $6 == "" ? "-" : $6; found_in[type, $4] = $3; next }
    {
      namespace = is_global[type] || $3 == "" ? found_in[type, $4] : $3
      owner = owners[type, namespace, $4]
      print type, $2, namespace, $4, (owner == "" ? "absent" : state_of(owner, "-", "-")), owner, releases[type, namespace, $4], $5, $6
    }' "$work/kinds" "$work/live" "$work/wanted" >"$work/objects"
}

# on_objects PROGRAM: runs awk on the table `objects`. `release` is NAMESPACE/NAME from Helm's annotations,
# `source` is the object's declaration in the design, and `content` is the wanted object as JSON.
on_objects() {
  owners_awk 'function is_job() { return has_word(ENVIRON["job_kinds"], kind) }
    { type = $1; kind = $2; namespace = $3; name = $4; state = $5; owner = $6; release = $7; source = $8; content = $9 }
    { place = (namespace == "" ? "" : namespace "/") name; key = type "/" place }
    '"$1" "$work/objects"
}

# mark_objects CONDITION
mark_objects() {
  on_objects "$1"' { print type, (namespace == "" ? "-" : namespace), name }' >"$work/marks"
  while read -r marked_type marked_namespace marked_name; do set_mark "$marked_type" "$marked_namespace" "$marked_name"; done <"$work/marks"
}

# render_chart NAME NAMESPACE ARGUMENT...: a chart can depend on the cluster's version and APIs.
render_chart() {
  find_kinds
  kubectl get --raw "$(raw_path /version)" >"$work/version" 2>"$work/error" </dev/null || fail_to_read
  server_version=$(sed -n 's/.*"gitVersion": *"\([^"]*\)".*/\1/p' "$work/version")
  apis=$(awk '{ printf "%s%s,%s/%s", (NR > 1 ? "," : ""), $(NF - 2), $(NF - 2), $NF }' "$work/resources")
  rendered_name=$1 rendered_namespace=$2
  shift 2
  helm template "$rendered_name" "$@" --namespace "$rendered_namespace" --values "install/$rendered_name/values.yaml" \
    --kube-version "$server_version" --api-versions "$apis" >"$work/chart" 2>"$work/error" </dev/null || return
  # Helm prints other text before the YAML documents.
  sed -n '/^---$/,$p' "$work/chart" >"$work/manifests"
}

# survey_chart_crds NAME NAMESPACE SOURCE...: surveys the directories crds/, which Helm prints before the templates.
survey_chart_crds() {
  render_chart "$@" || fail "The chart $1 cannot be rendered: $(cat "$work/error")"
  first_template=$(sed -n '/^# Source: /{p;q;}' "$work/manifests")
  render_chart "$@" --include-crds || fail "The chart $1 cannot be rendered: $(cat "$work/error")"
  end=${first_template:-none} awk '$0 == ENVIRON["end"] { exit } { print }' "$work/manifests" >"$work/crds"
  mv "$work/crds" "$work/manifests"
  survey_manifests
}

# for_each_unit COMMAND: runs it for each row of contents.tsv that apply.sh applies. The arguments are
# those of Helm for the row's chart.
for_each_unit() {
  while IFS=$tab read -r form unit unit_namespace chart repository version installer role existing _ <&4; do
    case $installer:$form:$unit in test:* | *:directory:"$left_out") continue ;; esac
    if is_skipped "$unit"; then continue; fi
    case $repository in
      -) "$1" "./install/${chart#./}" ;;
      oci://*) "$1" "$repository/$chart" --version "$version" ;;
      *) "$1" "$chart" --repo "$repository" --version "$version" ;;
    esac
  done 4<"$here/contents.tsv"
}

# survey_unit SOURCE...: surveys a row that is not a release.
survey_unit() {
  case $form in
    directory) kubectl kustomize "$unit" ;;
    overlay) kubectl kustomize "install/$unit" ;;
    remote) kubectl kustomize "$repository//$chart?ref=$version" ;;
    definitions) helm template "$unit" "$@" --include-crds ;;
  esac >"$work/manifests"
  survey_manifests
}
