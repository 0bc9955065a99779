# shellcheck shell=sh
# Lets the API server judge the objects of a plan and their pods, without storing them. plan.sh
# sources this file.
#
# A dry run needs everything that it names. The tables `untried-objects` and `untried-pods` have the
# rows that must wait, and the table `pending` has what the later steps will create or change.
# shellcheck disable=SC2016 # The awk programs have their own variables.
# shellcheck disable=SC2154 # survey.sh and plan.sh set the variables.

# submit apply|share|create|pods TABLE: appends the accepted objects to the table `accepted`, and the server's
# warnings to `warnings`. The table `refused` gets the key and the reason of each other object.
submit() {
  [ -s "$work/$2" ] || return 0
  if submit_together "$1" "$work/$2"; then return; fi

  while IFS= read -r row; do
    printf '%s\n' "$row" >"$work/single"
    if submit_together "$1" "$work/single"; then continue; fi

    reason=$(sed -e '/^Warning: /d' -e 's/^Error from server[^:]*: //' -e 's/^error when creating "[^"]*": //' "$work/error")
    printf '%s\t%s\n' "${row%%"$tab"*}" "$(printf '%s' "$reason" | tr '\t\n' '  ')" >>"$work/refused"
  done <"$work/$2"
}

submit_together() {
  documents "$2" >"$work/documents" || exit
  case $1 in
    apply) set -- apply --server-side --force-conflicts ;;
    share) set -- apply --server-side ;;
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
  reason=$1 table 'index(ENVIRON["reason"], "\"" $5 "\" not found") || index(ENVIRON["reason"], "name " $5 " was found") { found = 1 }
    END { exit !found }' "$work/pending"
}

has_pending_addon() { grep -Eq '^(release|customresourcedefinition|subscription\.operators)' "$work/pending"; }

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
    lacks_namespace = ("namespace/" $4) in pending && cell(pending["namespace/" $4], 13) == "absent"
    print ($3 in kinds && $6 in versions ? lacks_namespace ? "later" : "now" : "unserved"), $0
  }' "$work/untried-objects" >"$work/sorted"

  for list in untried-objects to-apply to-create refused; do : >"$work/$list"; done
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
    row=$(key=$key table '$1 == ENVIRON["key"] { print; exit }' "$work/tried")
    judge_object "$row" "$reason" || printf '%s\n' "$row" >>"$work/untried-objects"
  done <"$work/refused"
}

# fields ROW: sets a variable for each cell.
fields() {
  IFS=$tab read -r key title type namespace _ api_version _ _ _ _ _ unit state <<END
$1
END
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
    case $state in
      absent | unreadable) request=create ;;
      *) request='' missing_right=change ;;
    esac
  else
    request=apply
  fi
  case $state in
    absent | unreadable) may create "$resource" "$namespace" || request='' missing_right=create ;;
  esac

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

# Somebody may have changed a field of our object, which then belongs to them.
find_conflicts() {
  table '$7 == "script" && $8 != "force" { print $2 }' "$work/units" >"$work/sharing"
  table 'BEGIN { load("accepted", accepted); load("sharing", sharing) }
    $1 in accepted && $12 in sharing && $13 ~ /^(ours|renamed|earlier|adopted)$/' "$work/changes" >"$work/to-share"
  : >"$work/refused"
  submit share to-share

  while IFS=$tab read -r key reason; do
    fields "$(key=$key table '$1 == ENVIRON["key"]' "$work/to-share")"
    conflicts=${reason%%Please review*}

    # replicas.sh takes this field from an autoscaler.
    case $conflicts in *' 1 conflict'*.spec.replicas*) if [ -e "$here/replicas.sh" ]; then continue; fi ;; esac
    text="Somebody else has changed $title: ${conflicts#*: }"
    advice="Make the same change in the design, or overwrite it with: sh install/owned.sh apply $unit --new-jobs --force-conflicts"

    # install.sh applies every object, but a rollout may leave this one alone.
    if [ -n "${AIC_PLAN:-}" ]; then problem dry-run "$key" "$text" "$advice"; else note "$text $advice"; fi
  done <"$work/refused"
}

# Pods

# read_pods TABLE: writes the table `untried-pods`. Its columns are the key, title, type and
# namespace of the pod's owner, the three names that admission looks up, the metadata, the volumes
# and the other fields of the pod, and the unit.
read_pods() {
  : >"$work/untried-pods"
  table '$4 != "-" && index($11, "\"containers\": [")' "$work/$1" >"$work/owners"
  [ -s "$work/owners" ] || return 0

  documents "$work/owners" >"$work/documents"
  kubectl label --local --overwrite -f "$work/documents" "$mark=$design" "$(output pods)" >"$work/rows" </dev/null
  identify <"$work/rows" >"$work/templates"
  table 'BEGIN { load("owners", owners) }
    $1 != "pod" { key = $1; owner = $1 OFS $2 OFS $3 OFS $4; claims = $11; unit = cell(owners[key], 12); next }

    # Kueue adds a gate to the pods of a queued workload, and admission policies look for it.
    index(owners[key], "kueue.x-k8s.io/queue-name\":") && !index($7, "\"schedulingGates\"") {
      $7 = $7 "schedulingGates: [{name: \"kueue.x-k8s.io/topology\"}],"
    }
    { print owner, $2, $3, $4, $5, claims $6, $7, unit }' "$work/templates" >"$work/untried-pods"
}

# Tries the rows of `untried-pods` whose namespace exists. If a pod names something that is still
# missing, a pod without that name finds most refusals before anything has changed.
try_pods() {
  [ -s "$work/untried-pods" ] || return 0
  mv "$work/untried-pods" "$work/waiting-pods"
  for list in untried-pods creatable refused; do : >"$work/$list"; done

  while IFS= read -r row; do
    IFS=$tab read -r key title _ namespace _ <<END
$row
END
    if grep -q "^namespace/$namespace$tab.*${tab}absent\$" "$work/pending"; then
      printf '%s\n' "$row" >>"$work/untried-pods"
    elif may create pods "$namespace"; then
      printf '%s\n' "$row" >>"$work/creatable"
    else
      read_warnings "$key" "$title" "$namespace"
    fi
  done <"$work/waiting-pods"

  # The key of a row is its number, and its state says which names the pod lacks.
  table 'BEGIN { load("pending", pending) }
    function named(field, name, key) {
      if (name == "-") return ""
      if (key in pending && cell(pending[key], 13) == "absent") { omitted = omitted "|" field; return "" }
      return field "Name: \"" name "\", "
    }
    {
      omitted = ""
      names = named("serviceAccount", $5, "serviceaccount/" $4 "/" $5) \
        named("priorityClass", $6, "priorityclass.scheduling.k8s.io/" $6) named("runtimeClass", $7, "runtimeclass.node.k8s.io/" $7)
      name = $1; sub(/.*\//, "", name)
      pod = "{apiVersion: v1, kind: Pod, metadata: {generateName: \"" name "-\", namespace: \"" $4 "\", " $8 "}, " \
        "spec: {" names "volumes: [" $9 "], " $10 "}}"
      print NR, $2, $3, $4, $1, "v1", "-", "-", "-", "-", pod, $11, (omitted == "" ? "-" : substr(omitted, 2))
    }' "$work/creatable" >"$work/pods"
  submit pods pods

  table 'BEGIN { load("refused", refused) } { print $1, $2, $3, $4, $5, $13, ($1 in refused ? cell(refused[$1], 2) : "-") }' \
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
  if namespace=$namespace table '
    $1 == "namespace/" ENVIRON["namespace"] || kind_of($2) ~ /^(SecurityContextConstraints|MutatingAdmissionPolicy)$/ { found = 1 }
    $4 == ENVIRON["namespace"] && (kind_of($2) == "LimitRange" || kind_of($2) == "ResourceQuota" && $13 != "absent") { found = 1 }
    kind_of($2) ~ /^ValidatingAdmissionPolicy/ && $13 != "absent" { found = 1 }
    END { exit !found }' "$work/pending"; then
    return 1
  fi

  # The generated policies have judged the workload, and expect the fields that its controller adds.
  if [ "$type" != pod ] && reason=$reason table '
    kind_of($2) == "ValidatingAdmissionPolicy" && $12 != "kubernetes/workloads" &&
      index(ENVIRON["reason"], "Policy \047" $5 "\047") { found = 1 }
    END { exit !found }' "$work/objects"; then
    unchecked "The exact pods of $title, because their controller adds the queue."
    return
  fi

  judge pods "$key" "a pod of $title" "$(printf '%s' "$reason" | sed 's/^[^:]* is \(forbidden\): //')"
}

# read_warnings KEY TITLE NAMESPACE: without the right to create pods, only Pod Security speaks for
# them, in the warnings about their owner.
read_warnings() {
  unchecked "The pods in namespace $3, because you may not create pods there. Their workloads were tried instead."
  key=$1 table '$1 == ENVIRON["key"]' "$work/objects" >"$work/single"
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
