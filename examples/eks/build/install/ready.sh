#!/bin/sh
# Waits until the devices, volumes, services and gateways of this bundle work, and requests each exposed port.
# It changes nothing. A failure names the object and prints its events.
#
# Usage: ready.sh [--timeout SECONDS] [--only nodes|addons|devices|infrastructure] [--changed HOSTS] [-]
# With `-`, it also waits for the nodes whose names are on standard input.
# With --changed, missing devices are only a warning on hosts that are not in this list of names and pool/NAME.
# shellcheck disable=SC2016 # The templates of kubectl have their own variables.
# shellcheck disable=SC2154 # The generated part sets `unreachable` and `workload_namespaces`.
# shellcheck disable=SC2317 # `check` calls the state functions by name.
set -eu
timeout=1800 only='' nodes='' changed='*'
while [ $# -gt 0 ]; do
  case $1 in
    --timeout) timeout=${2:?} && shift ;;
    --only) only=${2?} && shift ;;
    --changed) changed=${2?} && shift ;;
    -) nodes=$(cat) ;;
    *) sed -n '5,7s/^# //p' "$0" >&2 && exit 2 ;;
  esac
  shift
done
case $timeout in *[!0-9]*) echo "ready.sh: --timeout needs a number of seconds, not $timeout" >&2 && exit 2 ;; esac
case $only in '' | nodes | addons | devices | infrastructure) ;; *) echo "ready.sh: --only needs nodes, addons, devices or infrastructure, not $only" >&2 && exit 2 ;; esac
# A DaemonSet is never ready while one of its hosts is down.
if [ -s "${AIC_LEFT_OUT:-}" ]; then
  echo 'Not checked: readiness, because the rollout has left out a host. After its repair, run install/ready.sh.'
  exit
fi
# install.sh has left out the workloads that wait for a job whose Secret is missing.
again=ready.sh
if [ -n "${AIC_PLAN:-}" ] && [ -e "$AIC_PLAN/postponed" ]; then only=${only:-infrastructure} again=install.sh; fi
here=$(dirname "$0")
# shellcheck source=/dev/null
. "$here/context.sh"
fix_context
work=$(mktemp -d) && trap 'rm -rf "$work"; release_context' EXIT
: >"$work/ok"

k() { kubectl --request-timeout=30s --namespace "$namespace" "$@"; }
# fields OBJECT JSONPATH: sets $a to $f from the values that | separates.
fields() {
  if ! values=$(answer_of k get "$1" -o "jsonpath=$2"); then
    case $values in
      *Forbidden*) echo 'unchecked you may not read it' ;;
      *) echo "waiting $values" | tr '\n' ' ' ;;
    esac
    return 1
  fi
  IFS='|' read -r a b c d e f <<END
$values
END
}

# Each state function prints `ok`, `waiting` or `unchecked`, and a description.
pods() {
  fields "$1" '{.metadata.generation}|{.status.observedGeneration}|{.spec.replicas}{.status.desiredNumberScheduled}|{.status.readyReplicas}{.status.numberReady}|{.status.updatedReplicas}{.status.updatedNumberScheduled}|{.spec.updateStrategy.type}' || return 0
  if [ "$a" != "$b" ] || [ "${d:-0}" -lt "$c" ]; then
    echo "waiting ${d:-0} of $c pods are ready"
  elif [ "$c" = 0 ]; then
    case $1 in daemonset*) echo ok ;; *) echo 'unchecked it has no replicas' ;; esac
  elif [ "$f" != OnDelete ] && { [ "${e:-0}" -lt "$c" ] || has_old_pods "$1"; }; then
    echo 'waiting its pods are not all up to date and ready'
  else
    echo ok
  fi
}
has_old_pods() { case $1 in deployment*) [ "$(k get "$1" -o 'jsonpath={.status.replicas}')" != "$e" ] ;; *) false ;; esac }

volume() {
  fields "$1" '{.status.phase}|{.spec.storageClassName}|{.metadata.annotations.volume\.kubernetes\.io/selected-node}|{.status.conditions[*].type}' || return 0
  if [ "${d#*Resiz}" != "$d" ]; then
    echo 'unchecked its expansion has not finished; if that lasts, stop and start its pods'
  elif [ "$a" = Bound ]; then
    echo ok
  elif [ -n "$c" ]; then
    echo "waiting it is $a"
  else
    case $(answer_of k get "storageclass/$b" -o 'jsonpath={.volumeBindingMode}') in
      WaitForFirstConsumer) echo 'unchecked no scheduled pod uses it yet' ;;
      *Forbidden*) echo "unchecked it is $a, and you may not read whether its class waits for a pod" ;;
      *) echo "waiting it is $a" ;;
    esac
  fi
}

# condition OBJECT PATH: the conditions at the JSONPath must all be True.
condition() {
  fields "$1" "{$2.status}|{$2.message}" || return 0
  case $a in '' | *False* | *Unknown*) echo "waiting ${b:-its controller has not reported a status}" ;; *) echo ok ;; esac
}
ready() { condition "$1" '.status.conditions[?(@.type=="Ready")]'; }
available() { condition "$1" '.status.conditions[?(@.type=="Available")]'; }
programmed() { condition "$1" '.status.conditions[?(@.type=="Programmed")]'; }
route() {
  state=$(condition "$1" '.status.parents[*].conditions[?(@.type=="Accepted")]')
  if [ "$state" = ok ]; then condition "$1" '.status.parents[*].conditions[?(@.type=="ResolvedRefs")]'; else echo "$state"; fi
}
operator() { fields "$1" '{.status.state}' || return 0; if [ "$a" = ready ]; then echo ok; else echo "waiting its state is ${a:-unknown}"; fi; }

# A job counts as ready when its containers have started. One that waits in its queue or for busy nodes is only listed.
job() {
  if ! state=$(fields "$1" '{.metadata.name}'); then
    case $state in *NotFound*) echo 'unchecked it was not submitted, or it has finished and is deleted' ;; *) echo "$state" ;; esac
    return
  fi
  fields "$1" '{.metadata.uid}|{.spec.suspend}{.spec.runPolicy.suspend}|{.metadata.labels.kueue\.x-k8s\.io/queue-name}|{.status.conditions[?(@.status=="True")].type} {.status.state.phase} {.status.jobDeploymentStatus}|{.status.rayClusterName}|{.spec.queue}' || return 0

  case "$d" in
    *Complete* | *Succeeded*) echo ok ;;
    *Failed* | *Aborted*) failed_job "$1" ;;
    *) if [ "$b" = true ]; then suspended_job "$a" "$c"; else job_pods "$1" "$e" "$f" "$d"; fi ;;
  esac
}

# A job that `after` names must complete. Only a GitOps controller submits a missing one.
completed() {
  if ! state=$(fields "$1" '{.metadata.name}'); then
    case $state in *NotFound*) grep -q 'kubernetes/workloads.*controller' "$here/contents.tsv" || state='unchecked it was not submitted' ;; esac
    echo "$state"
    return
  fi
  fields "$1" '{.status.conditions[?(@.status=="True")].type}' || return 0
  case $a in
    *Complete*) echo ok ;;
    *Fail*) echo "waiting it has failed; see \`kubectl -n $namespace describe $1\`" ;;
    *) echo 'waiting it has not completed' ;;
  esac
}
exists() { if fields "$1" '{.metadata.name}'; then echo ok; fi; }

# suspended_job UID QUEUE: Kueue writes its reason into the job's Workload.
suspended_job() {
  [ -n "$2" ] || { echo 'unchecked it is suspended' && return; }
  reason=$(k get workloads.kueue.x-k8s.io --selector "kueue.x-k8s.io/job-uid=$1" \
    -o 'jsonpath={range .items[*].status.conditions[?(@.type=="QuotaReserved")]}{.reason}: {.message}{end}' 2>/dev/null) || reason=''
  case $reason in
    Inadmissible*) echo "waiting queue $2 cannot admit it: ${reason#*: }" ;;
    *) echo "unchecked queue $2 holds it${reason:+: ${reason#*: }}" ;;
  esac
}

# The failure of an older job says nothing about this run.
failed_job() {
  fields "$1" '{.metadata.creationTimestamp}' || return 0
  state=unchecked
  if [ "$(printf '%s\n' "$AIC_BEGAN" "$a" | sort | head -n 1)" = "$AIC_BEGAN" ]; then state=waiting; fi
  echo "$state it has failed; see \`kubectl -n $namespace describe $1\`"
}

# job_selector OBJECT RAY_CLUSTER
job_selector() {
  case $1 in
    job.batch/*) echo "batch.kubernetes.io/job-name=${1#*/}" ;;
    job.batch.volcano.sh/*) echo "volcano.sh/job-name=${1#*/}" ;;
    jobset* | trainjob*) echo "jobset.sigs.k8s.io/jobset-name=${1#*/}" ;;
    rayjob*) echo "ray.io/cluster=${2:-${1#*/}}" ;;
    *) echo "training.kubeflow.org/job-name=${1#*/}" ;;
  esac
}

# job_pods OBJECT RAY_CLUSTER VOLCANO_QUEUE PHASE
job_pods() {
  if ! all=$(answer_of k get pods --selector "$(job_selector "$1" "$2")" \
    -o 'jsonpath={range .items[*]}{.metadata.name}|{.metadata.labels.batch\.kubernetes\.io/job-name}|{.metadata.annotations.batch\.kubernetes\.io/job-completion-index}|{.status.phase} {..waiting.reason}|{.spec.nodeName}|{.status.conditions[?(@.type=="PodScheduled")].message}{"\n"}{end}'); then
    case $all in *Forbidden*) echo 'unchecked you may not list its pods' ;; *) echo "waiting $all" ;; esac
    return
  fi
  [ -n "$all" ] || { job_without_pods "$@" && return; }

  lost=$(printf '%s\n' "$all" | unreplaced_pod)
  [ -z "$lost" ] || { echo "waiting pod $lost has failed, and has no replacement" && return; }

  all=$(printf '%s\n' "$all" | cut -d '|' -f 4- | sed '/^Failed /d')
  pending=$(printf '%s\n' "$all" | sed -n 's/^[^|]*||/ /p' | head -n 1)
  unstarted=$(printf '%s\n' "$all" | sed -e '/^Running |/d' -e '/^Succeeded /d' -e 's/ *|.*//' | head -n 1)
  case $pending in
    *[Qq]ueue*[Qq]uota* | *[Qq]uota*[Qq]ueue* | *OverLimit* | *OverQuota*) echo "unchecked its queue holds it:$pending" ;;
    ?*) unscheduled_job "$1" "$(job_selector "$1" "$2")" "$all" "$pending" ;;
    *) if [ -z "$unstarted" ]; then echo ok; else echo "waiting a pod has not started: $unstarted"; fi ;;
  esac
}

# unscheduled_job OBJECT SELECTOR PODS MESSAGE: PODS has lines of PHASE|NODE|MESSAGE.
unscheduled_job() {
  # Free resources do not help a pod that has another obstacle, such as a missing volume.
  blocked=$(printf '%s\n' "$3" | sed -n '/Insufficient /!s/^[^|]*||/ /p' | head -n 1)
  [ -z "$blocked" ] || { echo "waiting a pod is not scheduled:$blocked" && return; }

  unstarted=$(printf '%s\n' "$3" | sed -e '/^[^|]*||/d' -e '/^Running |/d' -e '/^Succeeded /d' -e 's/ *|.*//' | head -n 1)
  [ -z "$unstarted" ] || { echo "waiting a pod has not started: $unstarted" && return; }

  # The scheduler says "Insufficient" both for a busy node and for a node that is too small.
  if ! demands=$(answer_of k get pods --selector "$2" --field-selector status.phase!=Failed,status.phase!=Succeeded \
    -o "go-template=$demands_template"); then
    echo "waiting $demands"
    return
  fi
  obstacle=$(printf '%s\n' "$demands" | sed -n 's/^|//p' | sort -u | while read -r demand; do
    # The pods of a plain Job can run one after another. Other jobs need all their pods at once.
    count=1
    case $1 in job.batch/*) ;; *) count=$(printf '%s\n' "$demands" | cut -d '|' -f 2- | grep -cxF -- "$demand") ;; esac
    why_no_fit "$count" "$demand"
  done | head -n 1)
  echo "${obstacle:-unchecked it waits for resources that other pods use}:$4"
}

# Prints NODE|SELECTOR|TERMS|REQUESTS|TOLERATIONS for each pod. TERMS has a label selector and a `;` for each
# term of the node affinity. The API server has already added the settings of the RuntimeClass to the pod.
demands_template='{{range .items}}{{with .spec}}{{or .nodeName ""}}|
  {{- range $key, $value := .nodeSelector}},{{$key}}={{$value}}{{end}}|
  {{- range .affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms}}
    {{- range .matchExpressions}},{{if eq .operator "DoesNotExist"}}!{{end}}{{.key}}
      {{- if eq .operator "Gt"}}>{{index .values 0}}
      {{- else if eq .operator "Lt"}}<{{index .values 0}}
      {{- else if .values}} {{if eq .operator "NotIn"}}not{{end}}in ({{range $i, $value := .values}}{{if $i}},{{end}}{{$value}}{{end}})
      {{- end}}
    {{- end}};
  {{- else}};{{end}}|
  {{- range .containers}}{{range $name, $amount := .resources.requests}} sum:{{$name}}:{{$amount}}{{end}}{{end}}
  {{- range .initContainers}}{{$is_sidecar := .restartPolicy}}
    {{- range $name, $amount := .resources.requests}} {{if $is_sidecar}}sum{{else}}max{{end}}:{{$name}}:{{$amount}}{{end}}
  {{- end}}
  {{- range $name, $amount := .overhead}} sum:{{$name}}:{{$amount}}{{end}}
  {{- range $name, $amount := .resources.requests}} max:{{$name}}:{{$amount}}{{end}}|
  {{- range .tolerations}} {{or .key "*"}}:{{if eq (or .operator "") "Exists"}}*{{else}}{{or .value ""}}{{end}}:{{or .effect "*"}}{{end}}
{{- end}}{{"\n"}}{{end}}'

# why_no_fit COUNT SELECTOR|TERMS|REQUESTS|TOLERATIONS: prints a state, unless COUNT such pods fit on the empty nodes.
why_no_fit() {
  IFS='|' read -r labels terms requests tolerations <<END
$2
END
  if ! selected=$(selected_nodes "$labels" "$terms"); then
    case $selected in
      *Forbidden*) echo 'unchecked a pod is not scheduled, and you may not list nodes to see whether it fits' ;;
      *) echo "waiting $(printf '%s\n' "$selected" | tail -n 1)" ;;
    esac
    return
  fi

  room=$(printf '%s\n' "$selected" | requests=$requests tolerations=$tolerations awk "$quantities$count_room")
  if [ "$room" = 0 ]; then
    echo 'waiting a pod fits on no node, even without other pods'
  elif [ "$room" -lt "$1" ]; then
    echo "waiting only $room of $1 pods fit on the nodes, even without other pods"
  fi
}

# selected_nodes SELECTOR TERMS: prints NAME|CORDONED|TAINTS|ALLOCATABLE for the nodes of each term.
selected_nodes() {
  printf '%s' "$2" | tr ';' '\n' | while read -r term; do
    selector=$1$term
    answer_of k get nodes --selector "${selector#,}" \
      -o 'jsonpath={range .items[*]}{.metadata.name}|{.spec.unschedulable}|{range .spec.taints[*]}{.key}:{.value}:{.effect} {end}|{.status.allocatable}{"\n"}{end}' || exit
  done
}

# Reads the lines of `selected_nodes`, and prints how many pods fit on these nodes.
count_room='
function is_tolerated(taint, parts, i, own) {
  split(taint, parts, ":")
  if (parts[3] == "PreferNoSchedule") return 1
  for (i = 1; i in tolerations; i++) {
    split(tolerations[i], own, ":")
    if (matches(own[1], parts[1]) && matches(own[2], parts[2]) && matches(own[3], parts[3])) return 1
  }
  return 0
}

function matches(pattern, text) { return pattern == "*" || pattern "" == text "" }

BEGIN {
  FS = "|"
  split(ENVIRON["tolerations"], tolerations, " ")
  split(ENVIRON["requests"], requests, " ")
  for (i = 1; i in requests; i++) {
    split(requests[i], request, ":")
    name = request[2]
    amount = number(request[3])
    if (request[1] == "sum") amount = sum[name] += amount
    if (amount > needed[name] + 0) needed[name] = amount
  }
}

NF && !seen[$1]++ {
  split($3 ($2 == "true" ? "node.kubernetes.io/unschedulable::NoSchedule" : ""), taints, " ")
  for (i = 1; i in taints; i++) if (!is_tolerated(taints[i])) next

  parse($4)
  pods = found["pods"]
  for (name in needed) if (needed[name] > 0 && found[name] / needed[name] < pods) pods = found[name] / needed[name]

  # Sums of millicores have rounding errors.
  room += int(pods + 1e-9)
}

END { print room + 0 }'

# Reads lines of POD|JOB|INDEX|PHASE, and prints a failed pod that has no replacement.
# A Job keeps a failed pod beside its replacement, which has the same index. Other controllers delete the pod.
unreplaced_pod() {
  awk -F '|' '{ rank = $2 == "" ? $1 : $2 "/" $3 }
    $4 ~ /^Failed / { failed[rank] = $1; next }
    { replaced[rank] = 1 }
    END { for (rank in failed) if (!(rank in replaced)) { print failed[rank]; exit } }'
}

job_without_pods() {
  # The Jobs of a JobSet have its name as their prefix.
  reason=$(k get events --field-selector type=Warning --sort-by .lastTimestamp \
    -o 'jsonpath={range .items[*]}{.involvedObject.kind} {.involvedObject.name} {.message}{"\n"}{end}' 2>/dev/null |
    awk -v name="${1#*/}" '$1 != "Pod" && ($2 == name || index($2, name "-") == 1) { $1 = $2 = ""; last = substr($0, 3) } END { print last }')

  case $3:$4:$reason in
    *'exceeded quota'*) echo "unchecked the quota holds it: $reason" ;;
    ?*:*Pending*:*) echo "unchecked queue $3 holds it${reason:+: $reason}" ;;
    *:*:) echo 'waiting its controller has created no pod' ;;
    *) echo "waiting its controller cannot create a pod: $reason" ;;
  esac
}

# is_allowed CIDR...: whether this machine, with the address that it uses for the API server, is in an IPv4 range.
is_allowed() {
  [ $# -gt 0 ] || return 0
  server=$(kubectl config view --minify -o 'jsonpath={.clusters[0].cluster.server}')
  own=$(curl -ks --noproxy '*' --max-time 5 -o /dev/null -w '%{local_ip}' "$server" || true)
  echo "$own $*" | awk 'function number(text) { split(text, p, "[./]"); return ((p[1] * 256 + p[2]) * 256 + p[3]) * 256 + p[4] }
    { for (i = 2; i <= NF; i++) if ($1 $i !~ /:/) { net = number($i); size = 1; for (bit = p[5]; bit < 32; bit++) size *= 2; found += int(net / size) == int(number($1) / size) } }
    END { exit !found }'
}

# request OBJECT SCHEME HOST PORT PREFIX HEALTH CIDR...: OBJECT has the address. HOST can be empty.
request() {
  fields "$1" '{.status.addresses[0].value}{.status.loadBalancer.ingress[0].ip}|{.status.loadBalancer.ingress[0].hostname}' || return 0
  address=${a:-$b}
  [ -n "$address" ] || address=$(kubectl get services --all-namespaces --selector "gateway.networking.k8s.io/gateway-name=${1#*/}" \
    -o 'jsonpath={.items[*].status.loadBalancer.ingress[0].ip}' 2>/dev/null | cut -d ' ' -f 1)
  [ -n "$address" ] || { echo "waiting $1 has no address" && return; }
  case $address in *:*) address="[$address]" ;; esac
  scheme=$2 host=$(echo "${3:-$address}" | sed 's/^\*/any/') port=$4 prefix=$5 health=$6 && shift 6
  url=$scheme://$host$prefix
  [ "$scheme" != tcp ] || url=$host:$port
  [ "$host" = "$address" ] || url="$url (point this name to $address)"
  answer=$(curl -ksg --noproxy '*' --connect-timeout 5 --max-time "$([ "$scheme" = tcp ] && echo 6 || echo 20)" -o /dev/null \
    -w '%{http_code} %{num_connects}' --connect-to "::$address:$port" "$(echo "$scheme" | sed s/tcp/http/)://$host:$port${health:-$prefix/}" || true)
  case $scheme:$answer in
    tcp:*' 1') echo "ok $url accepts connections" ;;
    http*:[23]*) echo "ok $url" ;;
    http*:401*) echo "ok $url asks for credentials" ;;
    *) if ! is_allowed "$@"; then
      echo "unchecked $url accepts only $*, and this machine is outside"
    else
      case ${health:+health}:$answer in
        *:000*) echo "$unreachable $url does not answer from this machine" ;;
        *:403* | :4*) echo "unchecked $url answers with status ${answer% *}" ;;
        *) echo "waiting $url answers with status ${answer% *}" ;;
      esac
    fi ;;
  esac
}

# needs KIND NAMESPACE NAME COMMAND: an object that only the user can create.
missing=' '
needs() {
  namespace=$2
  if ! found=$(if_exists k get "$1/$3" -o name 2>"$work/error"); then
    grep -q Forbidden "$work/error" || { cat "$work/error" >&2 && exit 1; }
    printf '  %s %s/%s: you may not read it\n' "$1" "$2" "$3" >>"$work/unchecked"
    return
  fi
  [ -n "$found" ] || { missing="$missing$2/$3 " && printf '  %s\n' "$4" >>"$work/missing"; }
}

# check TITLE NEEDS NAMESPACE FUNCTION OBJECT [ARGUMENT...]
check() {
  title=$1 needed=$2 namespace=$3 && shift 3
  ! grep -qxF -- "$title" "$work/ok" || return 0
  state=$("$@" | tr '\n' ' ')
  state=${state% }

  # A missing object excuses a failure. A namespace also has pods that work without it.
  for name in $needed; do
    case $missing in *" $name "*) [ "$state" = ok ] || state="unchecked it needs $name" ;; esac
  done
  case $state in
    ok) echo "$title" >>"$work/ok" ;;
    ok\ *) echo "$title" >>"$work/ok" && printf '  %s: %s\n' "$title" "${state#* }" >>"$work/urls" ;;
    unchecked\ *) printf '  %s: %s\n' "$title" "${state#* }" >>"$work/unchecked" ;;
    *) printf '%s|%s|%s: %s\n' "$namespace" "$2" "$title" "${state#* }" >>"$work/waiting" ;;
  esac
}
# object FUNCTION NAMESPACE OBJECT [NEEDS]
object() { check "${3%%[./]*} ${2:+$2/}${3#*/}" "${4:-}" "$2" "$1" "$3"; }
# copied FUNCTION NAMESPACE OBJECT: an object of a manifest can need others that the design does not name.
copied() { check "${3%%[./]*} $2/${3#*/}" '' "$2" without_waiting "$1" "$3"; }
without_waiting() { "$@" | sed '1s/^waiting /unchecked it is not ready yet: /'; }
# addon NAMESPACE [NEEDS]: operators create some of their objects after Helm has finished.
addon() {
  namespace=$1
  names=$(k get deployments,statefulsets,daemonsets,persistentvolumeclaims -o name 2>/dev/null) ||
    { check "namespace $1" '' "$1" pods deployments && return; }
  for item in $names; do
    case $item in persistent*) object volume "$1" "$item" "${2:-}" ;; *) object pods "$1" "$item" "${2:-}" ;; esac
  done
}

# The jobs, Secrets and ConfigMaps of waits.tsv. A job is excused as in `workloads`.
awaited() {
  [ -e "$here/waits.tsv" ] || return 0
  keys=$(awk -F '\t' 'NR > 1 && !seen[$2]++ { print $2 }' "$here/waits.tsv")
  for key in $keys; do
    place=${key#*/}
    case $key in
      job.*)
        own=$(awk -F '\t' -v key=" $key " '$5 == "later" && index(" " $6 " ", key) { print $2 "/" $3 }' "$here/needs.tsv")
        check "completion of job $place" "$own" "${place%/*}" completed "job.batch/${place#*/}"
        ;;
      *) object exists "${place%/*}" "${key%%/*}/${place#*/}" ;;
    esac
  done
}

all_nodes() {
  [ -n "$nodes" ] || return 0
  echo "$nodes" | tr ' ' '\n' >"$work/nodes"
  kubectl get nodes -o 'jsonpath={range .items[*]}{.metadata.name} {.status.conditions[?(@.type=="Ready")].status}{"\n"}{end}' |
    sed -n 's/ True$//p' >"$work/ready" || true
  for node in $(grep -vxFf "$work/ready" "$work/nodes" | head -n 20); do object ready '' "node/$node"; done
}

skip_devices() { printf '  devices of pool %s: %s\n' "$1" "$2" >>"$work/unchecked"; }

# expect POOL AMOUNTS SELECTOR HOSTS: compares the allocatable devices with the NAME=NUMBER list AMOUNTS.
# It checks the HOSTS, or if there is a label selector, all matching nodes except the HOSTS.
expect() {
  if ! kubectl --request-timeout=60s get nodes --selector "$3" \
    -o 'jsonpath={range .items[*]}{.metadata.name} {.status.allocatable}{"\n"}{end}' >"$work/allocatable" 2>"$work/error"; then
    if grep -q Forbidden "$work/error"; then
      skip_devices "$1" 'you may not list nodes'
      return
    fi
    printf '|nodes|devices of pool %s: %s\n' "$1" "$(tail -n 1 "$work/error")" >>"$work/waiting"
    return
  fi

  printf '%s\n' "$4" | tr ' ' '\n' >"$work/hosts"
  export changed work
  pool=$1 amounts=$2 selector=$3 awk "$quantities$compare_devices" "$work/hosts" "$work/allocatable"
}

quantities='
function number(quantity, amount, power) {
  amount = quantity + 0
  if (quantity ~ /m$/) return amount / 1000
  if (!match(quantity, /[kKMGT]/)) return amount
  for (power = index("KMGT", toupper(substr(quantity, RSTART, 1))); power > 0; power--) amount *= quantity ~ /i$/ ? 1024 : 1000
  return amount
}

# Reads a JSON object of quantities into `found`.
function parse(json, parts, count, i) {
  split("", found)
  count = split(json, parts, "\"")
  for (i = 2; i < count; i += 4) found[parts[i]] = number(parts[i + 2])
}'

compare_devices='
function shown(name, amount) { return name ~ /^hugepages-/ ? sprintf("%.0fMi", amount / 1048576) : amount + 0 }

function differences(text, name, i) {
  for (i = 1; i in names; i++) {
    name = names[i]
    if (name in any_count) { if (found[name] + 0 == 0) text = text "; " name " is missing" }
    else if (found[name] + 0 != planned[name]) text = text "; " name " is " shown(name, found[name]) ", but the plan has " shown(name, planned[name])
  }
  if (text == "") return ""

  # The devices may be advertised under another name.
  for (name in found) if (name ~ /\// && found[name] > 0 && !(name in planned)) text = text "; it also has " found[name] " " name
  return substr(text, 3)
}

function is_changed(node, list) {
  list = " " ENVIRON["changed"] " "
  return list == " * " || index(list, " " node " ") || index(list, " pool/" ENVIRON["pool"] " ")
}

function record(file, line) { print line >>(ENVIRON["work"] "/" file) }

BEGIN {
  count = split(ENVIRON["amounts"], pairs, " ")
  for (i = 1; i <= count; i++) {
    split(pairs[i], pair, "=")
    names[i] = pair[1]
    planned[pair[1]] = pair[2] + 0
    if (pair[2] == "any") any_count[pair[1]] = 1
  }
  has_selector = ENVIRON["selector"] != ""
}

NR == FNR { listed[$1] = 1; hosts++; next }

NF && ($1 in listed) != has_selector {
  seen++
  parse($2)
  text = differences()
  if (text == "") record("equipped", $1)
  else if (!is_changed($1)) record("warnings", "  node " $1 ": " text)
  else if (++failed <= 20) record("waiting", "|node/" $1 "|node " $1 ": " text)
}

END {
  subject = "devices of pool " ENVIRON["pool"] ": "
  if (failed > 20) record("waiting", "|nodes|" subject (failed - 20) " more nodes differ")
  if (has_selector && !seen) record("unchecked", "  " subject "no node matches " ENVIRON["selector"])
  if (!has_selector && seen < hosts) record("unchecked", "  " subject (hosts - seen) " of " hosts " hosts have no Node")
}'

# The pods of an object that are not ready: the name, the restarts and the reason.
unready_pods() {
  case $1 in
    deployment* | statefulset* | daemonset*)
      selector=$(k get "$1" -o 'go-template={{range $key, $value := .spec.selector.matchLabels}}{{$key}}={{$value}},{{end}}' 2>/dev/null) || return 0 ;;
    *job*/*) selector=$(job_selector "$1" "$(k get "$1" -o 'jsonpath={.status.rayClusterName}' 2>/dev/null)") ;;
    leaderworkerset* | ray* | inferenceservice*) selector=app.kubernetes.io/name=${1#*/} ;;
    *) return 0 ;;
  esac
  k get pods --selector "${selector%,}" --sort-by .metadata.creationTimestamp \
    -o 'jsonpath={range .items[*]}{.metadata.name} {.status.conditions[?(@.type=="Ready")].status}. {.status.phase} {.status.containerStatuses[0].restartCount}. {..waiting.reason}{"\n"}{end}' |
    awk '$2 != "True." && $3 != "Succeeded" { print $1, $4 + 0, $5 }'
}
events() {
  k get events --field-selector "involvedObject.name=$1" --sort-by .lastTimestamp --no-headers \
    -o custom-columns=:.type,:.reason,:.message 2>/dev/null | tail -n 6 | sed 's/^/    /'
}
explain() {
  while IFS='|' read -r namespace item text; do
    echo "Not ready: $text"
    events "${item#*/}"
    unready_pods "$item" | tail -n 2 | while read -r pod _ reason; do
      echo "  pod $pod $reason"
      events "$pod"
      k logs "$pod" --all-containers --tail 8 2>/dev/null | sed 's/^/    log: /'
    done
  done <"$work/waiting"
}
# Waiting longer than five minutes does not help a workload whose newest pod crashes or cannot get its image,
# or a job whose pods are refused. A failed job does not recover.
is_stuck() {
  if grep -q ': it has failed;' "$work/waiting"; then return; fi
  [ $(($(date +%s) - began)) -gt 300 ] || return 1
  if grep -q 'its controller cannot create a pod' "$work/waiting"; then return; fi
  while IFS='|' read -r namespace item _; do
    case " $workload_namespaces " in *" $namespace "*) unready_pods "$item" | tail -n 1 ;; esac
  done <"$work/waiting" | awk '$2 >= 5 || $3 ~ /Image|ConfigError/ { found = 1 } END { exit !found }'
}

unreachable=unchecked
workload_namespaces=research
prerequisites() {
  :
}
addons() {
  addon gpu-operator ''
  addon jobset-system ''
  addon kube-system ''
  addon kueue-system ''
  addon node-feature-discovery ''
}
infrastructure() {
  object operator '' clusterpolicy.nvidia.com/cluster-policy ''
}
devices() {
  expect training 'hugepages-2Mi=10754195456 nvidia.com/gpu=8 vpc.amazonaws.com/efa=32' aic.local/pool=training ''
}
workloads() {
  object job research jobset.jobset.x-k8s.io/llama ''
}

began=$(date +%s)
while :; do
  : >"$work/waiting" && : >"$work/unchecked" && : >"$work/missing"
  : >"$work/warnings"
  : >"$work/equipped"
  all_nodes
  case $only in '' | devices | infrastructure) devices ;; esac
  if [ "$only" != nodes ] && [ "$only" != devices ]; then
    missing=' '
    prerequisites
    addons
    [ "$only" = addons ] || infrastructure
    [ -n "$only" ] || workloads
    [ -n "$only" ] || awaited
  fi
  [ -s "$work/waiting" ] || break
  if [ $(($(date +%s) - began)) -ge "$timeout" ] || is_stuck; then
    explain >&2
    [ "$only" = addons ] || echo 'Fix the cause. To check again, run install/ready.sh.' >&2
    exit 1
  fi
  sleep 5
done

[ "$only" != addons ] || exit 0
case $only in
  nodes | devices) echo '  The add-ons and workloads. To check them, run install/ready.sh.' >>"$work/unchecked" ;;
  infrastructure) echo '  The workloads.' >>"$work/unchecked" ;;
esac
[ -z "$nodes" ] || echo "Ready nodes: $(echo "$nodes" | wc -w | tr -d ' ')."
[ ! -s "$work/equipped" ] || echo "Nodes with their planned devices: $(grep -c '' "$work/equipped")."
[ "$only" = nodes ] || [ "$only" = devices ] || echo "Ready volumes, services and gateways: $(grep -vc '^node ' "$work/ok")."
if [ -s "$work/warnings" ]; then
  echo 'Warning: these unchanged hosts differ from the plan:'
  cat "$work/warnings"
fi
[ ! -s "$work/unchecked" ] || { echo 'Not checked:' && cat "$work/unchecked"; }
[ ! -s "$work/urls" ] || { echo 'Open:' && cat "$work/urls"; }
echo 'Next:'
[ -z "${AIC_USER_KUBECONFIG:-}" ] || echo "  export KUBECONFIG=$AIC_USER_KUBECONFIG"
if [ -s "$work/missing" ]; then
  echo "  # The installation is not finished. Create these objects, then run install/$again."
  cat "$work/missing"
else
  echo '  kubectl get pods --all-namespaces'
  [ ! -e "$here/../acceptance/README.md" ] || echo '  # To test the hardware and the cabling, follow acceptance/README.md.'
fi
