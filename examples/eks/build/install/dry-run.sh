# shellcheck shell=sh
# Lets the API server judge the objects of a plan and their pods, without storing them. plan.sh
# sources this file.
#
# A dry run needs everything that it names. The tables `untried-objects` and `untried-pods` have the
# rows that must wait, and the table `pending` has what the later steps will create or change.
# shellcheck disable=SC2016 # The awk programs have their own variables.
# shellcheck disable=SC2154 # survey.sh and plan.sh set the variables.

# submit apply|share|helm|create|pods TABLE: appends the accepted objects to the table `accepted`, and the server's
# warnings to `warnings`. The table `refused` gets the key and the reason of each other object.
submit() {
  [ -s "$work/$2" ] || return 0
  if submit_together "$1" "$work/$2"; then return; fi

  while IFS= read -r row; do
    printf '%s\n' "$row" >"$work/single"
    if submit_together "$1" "$work/single"; then continue; fi
    if grep -Eq '^(Unable to connect to|The connection to) the server' "$work/error"; then fail_to_read; fi

    reason=$(sed -e '/^Warning: /d' -e 's/^Error from server[^:]*: //' -e 's/^error when creating "[^"]*": //' "$work/error")
    printf '%s\t%s\n' "${row%%"$tab"*}" "$(printf '%s' "$reason" | tr '\t\n' '  ')" >>"$work/refused"
  done <"$work/$2"
}

submit_together() {
  documents "$2" >"$work/documents" || exit
  case $1 in
    apply) set -- apply --server-side --force-conflicts ;;
    share) set -- apply --server-side ;;
    helm) set -- apply --server-side --field-manager=helm ;;
    create) set -- create ;;
    pods) set -- create --validate=false ;;
  esac
  kubectl "$@" --dry-run=server -f "$work/documents" "$(output settings)" >"$work/rows" 2>"$work/error" </dev/null || return
  identify <"$work/rows" >>"$work/accepted" || exit
  sed -n 's/^Warning: //p' "$work/error" >>"$work/warnings" || exit
}

# Whether a refusal says that something is missing which a later step or an operator creates.
awaits_pending() {
  case $1 in *'serviceaccount "default" not found'* | *'status unknown for quota'*) return 0 ;; esac
  reason=$1 has pending 'index(ENVIRON["reason"], "\"" $NAME "\" not found") || index(ENVIRON["reason"], "name " $NAME " was found")'
}

has_pending_addon() { has pending 'is_release() || is_definition() || $TYPE ~ /^subscription\.operators/'; }

# judge CHECK KEY SUBJECT REASON: records a refusal. It fails if a later attempt can succeed.
judge() {
  case $4 in
    *'exceeded quota'*)
      note "The quota has no room for $3 now: $4"
      return
      ;;
    *'does not support dry run'*)
      unchecked "The dry run of $3: $4"
      return
      ;;
    *'failed calling webhook'*) if grep -q "^release$tab" "$here/contents.tsv"; then return 1; fi ;;
  esac
  if awaits_pending "$4"; then return 1; fi

  problem "$1" "$2" "The cluster refuses $3: $4" "Change the design, or ask the cluster's administrator."
}

# Objects

# Tries the rows of `untried-objects` whose kind and namespace exist.
try_objects() {
  [ -s "$work/untried-objects" ] || return 0
  table 'BEGIN { load("kinds", kinds); load("versions", versions); load("pending", pending) } {
    lacks_namespace = cell(pending["namespace/" $NAMESPACE], STATE) == "absent"
    print ($TYPE in kinds && $API_VERSION in versions ? lacks_namespace ? "later" : "now" : "unserved"), $0
  }' "$work/untried-objects" >"$work/sorted"

  clear_tables untried-objects to-apply to-create refused
  while IFS=$tab read -r when row; do
    case $when in
      later) printf '%s\n' "$row" >>"$work/untried-objects" ;;
      unserved) report_unserved "$row" ;;
      now) choose_request "$row" ;;
    esac
  done <"$work/sorted"

  submit apply to-apply
  submit create to-create
  cat "$work/to-apply" "$work/to-create" >"$work/tried"

  while IFS=$tab read -r key reason; do
    row=$(key=$key table '$KEY == ENVIRON["key"] { print; exit }' "$work/tried")
    judge_object "$row" "$reason" || printf '%s\n' "$row" >>"$work/untried-objects"
  done <"$work/refused"
}

report_unserved() {
  fields "$1"
  if has_pending_addon || [ -n "$step" ] || is_controlled "$unit"; then
    printf '%s\n' "$1" >>"$work/untried-objects"
    return
  fi
  problem dry-run "$key" "The cluster does not serve ${title%% *} in $api_version, which $title needs." \
    "Install its operator, or correct \`kubernetes\` and \`existing\` in the design."
}

is_recreated() {
  [ -n "$recreated" ] || return
  key=$key table 'BEGIN { exit !is_among(ENVIRON["key"], ENVIRON["recreated"]) }'
}

# Server-side apply needs the right to patch. A user who lacks it can still create a new object.
choose_request() {
  fields "$1"
  resource=$(resource_of "$type")
  if is_recreated; then state=absent; fi

  if [ "$state" = unreadable ] || is_recreated || ! may patch "$resource" "$namespace"; then
    if is_unseen "$state"; then request=create; else request='' missing_right=change; fi
  else
    request=apply
  fi
  if is_unseen "$state" && ! may create "$resource" "$namespace"; then request='' missing_right=create; fi

  if [ -n "$request" ]; then
    printf '%s\n' "$1" >>"$work/to-$request"
  elif is_controlled "$unit"; then
    unchecked "The dry runs of $resource, which only the GitOps controller may $missing_right."
  else
    lacks_right "$missing_right" "$resource" "$namespace" "$unit"
  fi
}

judge_object() {
  fields "$1"

  # The API server reports a name or a port in use only after admission has accepted the object.
  case $2 in *'already exists'* | *'already allocated'*) if is_recreated; then return; fi ;; esac

  case $state:$2 in
    unreadable:*'already exists'*)
      unchecked "The owner of $title, which exists and stays as it is."
      return
      ;;
  esac

  # A new version of an operator can accept what its old version refuses.
  case $api_version in
    *.k8s.io/* | v1 | apps/* | batch/* | policy/* | autoscaling/*) ;;
    *) if has_pending_addon; then return 1; fi ;;
  esac
  judge dry-run "$key" "$title" "$2"
}

# Writes the table `applied`, with the objects that a later step applies.
find_applied() {
  table 'is_applied_later($UNIT) { print $KEY }' "$work/objects" >"$work/applied"

  # A rollout applies single workloads and files.
  for part in $applies; do
    if part=$part has units '$UNIT_NAME == ENVIRON["part"]'; then continue; fi
    if [ -d "$bundle/$part" ]; then form='directory'; elif [ -f "$bundle/$part" ]; then form='file'; else continue; fi

    render "$form" "$part" >"$work/manifests" </dev/null
    read_manifests "$part" "$work/manifests" >>"$work/applied"
  done
}

# Somebody may have changed a field of our object, which then belongs to them.
find_conflicts() {
  table 'BEGIN { load("accepted", accepted); load("units", units, UNIT_NAME) }
    cell(units[$UNIT], INSTALLER) != "script" || cell(units[$UNIT], ROLE) == "force" { next }
    $KEY in accepted && is_owned($STATE) && $STATE != "taken" && !is_among($KEY, ENVIRON["adopt"])' "$work/changes" >"$work/to-share"
  : >"$work/refused"
  submit share to-share
  [ -s "$work/refused" ] || return 0

  find_applied
  while IFS=$tab read -r key reason; do
    fields "$(key=$key table '$KEY == ENVIRON["key"]' "$work/to-share")"
    conflicts=${reason%%Please review*}

    if is_taken_from_autoscaler; then continue; fi
    text="Somebody else has changed $title: ${conflicts#*: }"
    advice="Make the same change in the design, or overwrite it with --adopt $(short_key "$key")."
    if key=$key has applied '$KEY == ENVIRON["key"]'; then problem dry-run "$key" "$text" "$advice"; else note "$text $advice"; fi
  done <"$work/refused"
}

# Whether only the number of replicas conflicts, which replicas.sh takes from all of its managers.
is_taken_from_autoscaler() {
  [ -e "$here/replicas.sh" ] && grep -Eq "^keep_autoscaler [^ ]* ${title%% *} $namespace $name none\$" "$here/replicas.sh" || return
  other_fields=$(printf '%s\n' "$conflicts" | sed 's/ \.spec\.replicas//g') || exit
  case $other_fields in "$conflicts" | *' .'* | *'with "kubectl"'*) return 1 ;; esac
}

# Writes the table `edited`: the jobs that were submitted with other settings.
find_edited_jobs() {
  table 'is_job() && !is_unseen($STATE) && !is_among($KEY, ENVIRON["recreated"])' "$work/objects" >"$work/jobs"
  clear_tables edited unstamped refused
  while IFS= read -r row; do
    stamp=$(printf '%s\n' "$row" | table '{ print $STAMP }' -)
    case $stamp in
      -) printf '%s\n' "$row" >>"$work/unstamped" ;;
      "$(checksum_of_job "$row")") ;;
      *) printf '%s\n' "$row" >>"$work/edited" ;;
    esac
  done <"$work/jobs"

  # Another program has submitted these. If a controller has changed them too, an edit cannot be told.
  submit share unstamped
  table 'BEGIN { load("accepted", accepted); load("refused", refused); load("objects-live", live) }
    $KEY in accepted { if (cell(accepted[$KEY], CONTENT) != cell(live[$KEY], CONTENT)) print >>path("edited"); next }
    refused[$KEY] ~ /immutable/ || refused[$KEY] ~ /conflicts? with "kubectl"/ { print >>path("edited"); next }
    { print "Whether " $TITLE " was edited since it was submitted." }' "$work/unstamped" >>"$work/unchecked"
}

# Pods

# The columns of the table `untried-pods`. The first four describe the pod's owner, as in a table of objects.
name_columns KEY TITLE TYPE NAMESPACE ACCOUNT PRIORITY_CLASS RUNTIME_CLASS POD_METADATA POD_VOLUMES POD_FIELDS POD_UNIT

# read_pods TABLE: writes the table `untried-pods`.
read_pods() {
  : >"$work/untried-pods"
  table '$NAMESPACE != "-" && index($CONTENT, "\"containers\": [")' "$work/$1" >"$work/owners"
  [ -s "$work/owners" ] || return 0

  documents "$work/owners" >"$work/documents"
  kubectl label --local --overwrite -f "$work/documents" "$mark=$design" "$(output pods)" >"$work/rows" </dev/null
  identify <"$work/rows" >"$work/templates"
  table 'BEGIN { load("owners", owners) }
    $1 != "pod" { key = $KEY; owner = $KEY OFS $TITLE OFS $TYPE OFS $NAMESPACE; claims = $CONTENT; next }
    {
      sub(/^pod/, owner)
      $POD_VOLUMES = claims $POD_VOLUMES
      $POD_UNIT = cell(owners[key], UNIT)
    }

    # Kueue adds a gate to the pods of a queued workload, and admission policies look for it.
    index(owners[key], "kueue.x-k8s.io/queue-name\":") && !index($POD_FIELDS, "\"schedulingGates\"") {
      $POD_FIELDS = $POD_FIELDS "schedulingGates: [{name: \"kueue.x-k8s.io/topology\"}],"
    }
    { print }' "$work/templates" >"$work/untried-pods"
}

# Tries the rows of `untried-pods` whose namespace exists. If a pod names something that is still
# missing, a pod without that name finds most refusals before anything has changed.
try_pods() {
  [ -s "$work/untried-pods" ] || return 0
  mv "$work/untried-pods" "$work/waiting-pods"
  clear_tables untried-pods creatable refused

  while IFS= read -r row; do
    IFS=$tab read -r key title _ namespace _ <<END
$row
END
    if namespace=$namespace has pending '$KEY == "namespace/" ENVIRON["namespace"] && $STATE == "absent"'; then
      printf '%s\n' "$row" >>"$work/untried-pods"
    elif may create pods "$namespace"; then
      printf '%s\n' "$row" >>"$work/creatable"
    else
      read_warnings "$key" "$title" "$namespace"
    fi
  done <"$work/waiting-pods"

  # The key of a row is its number, its name is its owner's key, and its state says which names the pod lacks.
  table 'BEGIN { load("pending", pending); load("objects", objects) }
    function named(field, name, key) {
      if (name == "-") return ""
      if (cell(pending[key], STATE) == "absent") { omitted = omitted "|" field; return "" }
      return field "Name: \"" name "\", "
    }

    # Policies often treat bare pods differently. A webhook would look for an owner that is a controller.
    function owner(name,    kind) {
      if ($TYPE == "pod") return ""
      kind = $TITLE; sub(/ .*/, "", kind)
      kind = kind == "Deployment" ? "ReplicaSet" : kind ~ /^(CronJob|JobSet|TrainJob)$/ ? "Job" : kind == "LeaderWorkerSet" ? "StatefulSet" : kind
      version = kind ~ /Set$/ ? "apps/v1" : kind == "Job" ? "batch/v1" : cell(objects[$KEY], API_VERSION)
      return "ownerReferences: [{apiVersion: " version ", kind: " kind ", name: \"" name "\", uid: dry-run}], "
    }
    {
      omitted = ""
      names = named("serviceAccount", $ACCOUNT, "serviceaccount/" $NAMESPACE "/" $ACCOUNT) \
        named("priorityClass", $PRIORITY_CLASS, "priorityclass.scheduling.k8s.io/" $PRIORITY_CLASS) \
        named("runtimeClass", $RUNTIME_CLASS, "runtimeclass.node.k8s.io/" $RUNTIME_CLASS)
      name = $KEY; sub(/.*\//, "", name)
      pod = "{apiVersion: v1, kind: Pod, metadata: {generateName: \"" name "-\", namespace: \"" $NAMESPACE "\", " owner(name) $POD_METADATA "}, " \
        "spec: {" names "volumes: [" $POD_VOLUMES "], " $POD_FIELDS "}}"

      $NAME = $KEY; $KEY = NR; $CONTENT = pod; $STATE = omitted == "" ? "-" : substr(omitted, 2)
      print
    }' "$work/creatable" >"$work/pods"
  submit pods pods

  table 'BEGIN { load("refused", refused) } { print $KEY, $TITLE, $TYPE, $NAMESPACE, $NAME, $STATE, ($KEY in refused ? cell(refused[$KEY], 2) : "-") }' \
    "$work/pods" >"$work/verdicts"
  while IFS=$tab read -r number title type namespace key omitted reason; do
    judge_pod || sed -n "${number}p" "$work/creatable" >>"$work/untried-pods"
  done <"$work/verdicts"
}

# Fails if the pod must be tried again.
judge_pod() {
  case $reason in
    -) [ "$omitted" = - ] ;;
    *' is invalid: '*)
      case $type:$reason in
        *'denied request'* | pod:* | *.apps:* | *.batch:*) judge_refused_pod ;;
        *) unchecked "The pods of $title, because their operator completes the template." ;;
      esac
      ;;
    *) judge_refused_pod ;;
  esac
}

judge_refused_pod() {
  # The omitted name can be the cause.
  if [ "$omitted" != - ]; then
    words=$(printf '%s' "$omitted" | sed -e 's/Class//g' -e 's/serviceAccount/service.?account/')
    if printf '%s' "$reason" | grep -Eiq "$words"; then return 1; fi
  fi

  # So can a setting that a later step replaces.
  if namespace=$namespace has pending '
    $KEY == "namespace/" ENVIRON["namespace"] || is_kind("SecurityContextConstraints|MutatingAdmissionPolicy") ||
    $NAMESPACE == ENVIRON["namespace"] && (is_kind("LimitRange") || is_kind("ResourceQuota") && $STATE != "absent") ||
    is_kind("ValidatingAdmissionPolicy(Binding)?") && $STATE != "absent"'; then
    return 1
  fi

  # The generated policies have judged the workload, and expect the fields that its controller adds.
  if [ "$type" != pod ] && reason=$reason has objects '
    is_kind("ValidatingAdmissionPolicy") && $UNIT != "kubernetes/workloads" && index(ENVIRON["reason"], "Policy \047" $NAME "\047")'; then
    unchecked "The exact pods of $title, because their controller adds the queue."
    return
  fi

  judge pods "$key" "a pod of $title" "$(printf '%s' "$reason" | sed 's/^[^:]* is \(forbidden\): //')"
}

# read_warnings KEY TITLE NAMESPACE: without the right to create pods, only Pod Security speaks for
# them, in the warnings about their owner.
read_warnings() {
  unchecked "The pods in namespace $3, because you may not create pods there. Their workloads were tried instead."
  key=$1 table '$KEY == ENVIRON["key"]' "$work/objects" >"$work/single"
  : >"$work/warnings"
  submit_together apply "$work/single" || submit_together create "$work/single" || return 0
  [ -s "$work/warnings" ] || return 0

  query "$work/level" namespace "$3" -o 'jsonpath={.metadata.labels.pod-security\.kubernetes\.io/enforce}'
  level=$(cat "$work/level")
  while IFS= read -r warning; do
    case $warning in
      "would violate PodSecurity \"$level:"*)
        problem pods "$1" "The cluster would refuse the pods of $2, which $warning" "Change the design, or ask the cluster's administrator."
        ;;
      *) note "The cluster warns about $2: $warning" ;;
    esac
  done <"$work/warnings"
}
