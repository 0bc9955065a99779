# shellcheck shell=sh
# Asks the cluster for the rows of needs.tsv. plan.sh sources this file.
# shellcheck disable=SC2016 # The awk programs have their own variables.
# shellcheck disable=SC2154 # survey.sh and plan.sh set the variables.

# The columns of the table `unmet`.
name_columns UNMET_CHECK UNMET_KEY UNMET_TEXT UNMET_ADVICE UNMET_DUE UNMET_USERS

functions=$functions'
function is_used_by(users, rows,    words, i) {
  for (i = split(users, words, " "); i > 0; i--) if (words[i] in rows) return 1
  return users == "-"
}'

# Writes the table `unmet`, and a row of `expected` for each missing object.
check_needs() {
  : >"$work/unmet"
  table 'BEGIN { load("objects", objects) } NR > 1 && is_used_by($NEED_USERS, objects)' "$here/needs.tsv" >"$work/needs"

  while IFS=$tab read -r kind namespace name value due users advice _; do
    subject="$kind ${namespace#-}/$name"
    [ "$namespace" != - ] || subject="$kind $name"
    case $due:$kind in
      *:Program) ;;
      manual:*) unchecked "The needs outside Kubernetes, such as exports and DNS records. install/README.md lists them." ;;
      *:API) check_api ;;
      *:Nodes) check_nodes ;;
      *:Handler) check_handler ;;
      *:Reach) check_reach ;;
      *) check_object ;;
    esac
  done <"$work/needs"
}

# unmet CHECK KEY TEXT
unmet() { printf '%s\t%s\t%s\t%s\t%s\t%s\n' "$1" "$2" "$3" "$advice" "$due" "$users" >>"$work/unmet"; }

# A need stops only a change that depends on it now.
report_needs() {
  table 'BEGIN { load("changes", changes) }
    $UNMET_DUE != "addon" {
      stops = $UNMET_DUE == "before" && is_used_by($UNMET_USERS, changes)
      print $UNMET_CHECK, $UNMET_KEY, $UNMET_TEXT, $UNMET_ADVICE, (stops ? "stops" : "waits")
    }' "$work/unmet" >"$work/reported"

  while IFS=$tab read -r check key text advice effect; do
    if [ "$effect" = stops ]; then problem "$check" "$key" "$text" "$advice"; else note "$text $advice"; fi
  done <"$work/reported"
}

check_api() {
  if wanted=$name has kinds '$RESOURCE == ENVIRON["wanted"]'; then return; fi

  echo "$name" >"$work/types"
  require_answers types
  wanted=$name has kinds '$RESOURCE == ENVIRON["wanted"]' || unmet needs "api/$name" "The cluster does not serve $name."
}

print_users() { [ "$users" = - ] || printf ' It is named by %s.' "$(echo "$users" | cut -d ' ' -f 1-3 | sed 's/ /, /g')"; }

check_object() {
  look_up "$value" "$namespace" "$name"
  key=$value/${subject#* }
  case $state in
    unreadable) unchecked "Whether $subject exists, because you may not read it." ;;
    absent)
      [ "$due" != before ] || advice="Create it, or correct the design.$(print_users)"
      unmet needs "$key" "$subject does not exist."
      # A dry run would only repeat that the object is missing.
      type=$value kind=$kind namespace=$namespace name=$name table \
        'BEGIN { print_row(ENVIRON["type"], ENVIRON["kind"], ENVIRON["namespace"], ENVIRON["name"], "-", "absent") }' >>"$work/expected"
      ;;
  esac
}

# read_nodes SELECTOR JSONPATH: writes the table `nodes`. If $value names nodes, it has only those.
read_nodes() {
  query "$work/nodes" nodes --selector "${1#-}" -o "jsonpath={range .items[*]}{.metadata.name}{'\t'}$2{'\n'}{end}"
  case $value in *node/*) value=$value rewrite nodes 'index(" " ENVIRON["value"] " ", " node/" $1 " ")' ;; esac
}

# The name is a label selector. The value has the words RESOURCE=AMOUNT and node/NAME.
check_nodes() {
  read_nodes "$name" '{.status.allocatable}'
  if [ -z "$is_readable" ]; then
    unchecked "The labels and devices of the nodes, because you may not list nodes."
    return
  fi

  keep_fitting_nodes
  if [ -s "$work/nodes" ]; then
    check_topology_labels
  elif has_autoscaler; then
    note "No node fits these pods yet, but the cluster has an autoscaler. $advice"
  else
    unmet nodes "nodes/$name" "No node has the labels and devices that these pods need."
  fi
}

# A term without a value is a topology label. The scheduler skips each node without that label, so
# the replicas of a spread would all run on the other nodes.
check_topology_labels() {
  terms=$(echo "$name" | awk -F , '{
    for (i = 1; i <= NF; i++) {
      if ($i ~ /[(]/) in_list = 1
      if (in_list || $i ~ /=/) pool = pool "," $i; else labels = labels " " $i
      if ($i ~ /[)]/) in_list = 0
    }
    print pool ";" labels
  }')
  pool_terms=${terms%;*}
  # Pods that select no pool still avoid the control plane.
  case $pool_terms:$value in
    :*node/*) ;;
    :*) pool_terms=',!node-role.kubernetes.io/control-plane' ;;
  esac

  for label in ${terms#*;}; do
    [ "$label" != - ] || continue
    read_nodes "!$label$pool_terms" '{.status.allocatable}'
    keep_fitting_nodes
    [ -s "$work/nodes" ] || continue

    unlabeled=$(table 'NR <= 5 { printf " %s", $1 } NR == 6 { printf " and others" }' "$work/nodes")
    advice='Set that label on every node of the pool.'
    unmet nodes "nodes/$name" "These nodes lack the label $label:$unlabeled."
  done
}

# Keeps the rows of the table `nodes` that have the devices in $value.
keep_fitting_nodes() {
  export value
  rewrite nodes '
    function number(quantity,    amount, power) {
      amount = quantity + 0
      if (!match(quantity, /[kKMGT]/)) return amount
      for (power = index("KMGT", toupper(substr(quantity, RSTART, 1))); power > 0; power--) amount *= quantity ~ /i$/ ? 1024 : 1000
      return amount
    }
    {
      split("", has)
      count = split($2, parts, "\"")
      for (i = 2; i < count; i += 4) has[parts[i]] = number(parts[i + 2])

      fits = 1
      for (i = split(ENVIRON["value"], words, " "); i > 0; i--)
        if (split(words[i], pair, "=") == 2 && has[pair[1]] + 0 < pair[2] + 0) fits = 0
      if (fits) print
    }'
}

has_autoscaler() {
  if has kinds '$RESOURCE == "nodepools.karpenter.sh"'; then return; fi
  query "$work/one" configmap cluster-autoscaler-status --namespace kube-system -o name
  [ -s "$work/one" ]
}

# The value is a label selector. An older kubelet reports no handlers.
check_handler() {
  selector=$value value=''
  read_nodes "$selector" '{.status.runtimeHandlers[*].name}'
  answer=$(handler=$name table '$2 != "" { reported = 1 } index(" " $2 " ", " " ENVIRON["handler"] " ") { found = 1 }
    END { print (found ? "found" : reported ? "missing" : "unknown") }' "$work/nodes")
  case $answer in
    unknown) unchecked "Whether the container runtime has the handler $name, because no node reports its handlers to you." ;;
    missing) unmet needs "handler/$name" "No node of the pool has the runtime handler $name." ;;
  esac
}

# The name selects the nodes that an agent reconfigures. The value has the words node/NAME and the
# selectors of the design's nodes.
check_reach() {
  query "$work/reached" nodes --selector "$name" -o name
  [ -n "$is_readable" ] || unchecked "The nodes outside the design, because you may not list nodes."
  [ -s "$work/reached" ] || return 0

  : >"$work/own"
  for word in $value; do
    case $word in
      node/*) echo "$word" >"$work/one" ;;
      *) query "$work/one" nodes --selector "$word" -o name ;;
    esac
    cat "$work/one" >>"$work/own"
  done

  outside=$(table 'BEGIN { load("own", own) } !($1 in own) { printf " %s", substr($1, 6) }' "$work/reached")
  [ -z "$outside" ] || unmet nodes "nodes/$name" "An add-on would reconfigure nodes outside the design:$outside."
}
