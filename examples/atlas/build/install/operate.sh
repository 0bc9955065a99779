#!/bin/sh
# Checks and changes the nodes of a running cluster. `aic rollout` and the playbooks call this script.
# Every command can be repeated. A wait fails after AIC_TIMEOUT seconds (default: 1800).
#
# Usage: operate.sh COMMAND [ARGUMENT...]
#   skip-down HOST...            Cordon the nodes that are down, and offer to fence them. The file AIC_LEFT_OUT records
#                                them, so that the later commands of a rollout leave them out.
#   left-out                     Print how to finish the nodes in AIC_LEFT_OUT.
#   etcd [HOST...]               Wait until etcd keeps its quorum without the hosts, or until all members are healthy.
#   storage HOST...              Wait until Ceph and Longhorn can serve all data without the hosts.
#   checkpoints SECONDS HOST...  Wait until each job on the hosts has written its next checkpoint.
#                                NAMESPACE/PREFIX in place of the hosts selects pods by name.
#   cordon HOST...               Cordon the nodes.
#   drain HOST...                Offer to fence the nodes that are down. Then cordon and drain all of them.
#   detach HOST...               Cordon the nodes, and delete their pods that have a secondary network.
#   release-gpus HOST...         Cordon the nodes, and delete their pods that have a GPU or a claim, except DaemonSets.
#   no-functions NAMESPACE HOST...  Wait until the SR-IOV operator has removed the hosts' virtual functions and RDMA mode.
#   blocks                       Wait until nv-ipam has given each node a block of the current size.
#   fence HOST                   If the node is down and you confirm that it is off, release its pods and volumes.
#   rebooted HOST...             Wait until the drained nodes have rebooted and are Ready.
#   uncordon HOST...             Wait until the nodes are Ready, and undo this script's cordons, `fence` and `ceph-recover`.
#                                A rollout's script and `driver` keep the cordon of a node that a person has drained.
#   driver [HOST...]             Drain the nodes, restart the NVIDIA driver and check its version. Without
#                                hosts, do this for one node after another. It includes `skip-down`.
#   old-driver HOST              Run `driver` only if the node has a driver pod with an old version.
#   mig-manager HOST             Restart the MIG manager of the node, so that it reads a changed layout.
#   partitioned HOST             Wait until the MIG manager has applied the node's layout.
#   describe HOST                Print what a removal deletes.
#   down HOST                    Wait until the node is no longer Ready.
#   evacuate HOST                Move the Longhorn replicas and the Ceph data to other hosts.
#   leave HOST                   Drain the node, move its data and remove its etcd member.
#   forget HOST                  Delete the Node of a host that has left, and is off or reset.
#   replace HOST...              Remove the etcd members and Nodes of hosts that are down.
#   drop-members HOST...         Remove those of the etcd members that are down.
#   longhorn-admit HOST...       Undo `evacuate`, so that Longhorn stores replicas on the hosts again.
#   longhorn-replicas CLASS COUNT  Raise the number of replicas of the existing volumes of a StorageClass.
#   retain CLASS                 Keep the volumes of a StorageClass if their PVCs are deleted, except those of single pods.
#   ceph-keep-group NAME         Let a CephFilesystemSubVolumeGroup be deleted without its directory.
#   ceph-monitors                Replace Ceph monitors that share a rack, if there is a rack for each monitor.
#   ceph-move HOST...            Move the hosts in the CRUSH map to the racks and zones of their Node labels.
#   ceph-osds HOST=COUNT...      Make Rook look for new disks, and wait until each host has COUNT running OSDs.
#   ceph-clean                   Wait until Rook has applied its objects, and all placement groups are clean.
#   ceph-evacuate-disks HOST NAME...  Move the data off disks. NAME is a name in /dev/disk/by-aic, or osd.ID.
#   ceph-purge-disks HOST        Delete the host's OSDs that have the CRUSH weight 0. Pull their disks first.
#   ceph-recover HOST...         Mark the OSDs of lost hosts as out, and wait until Ceph serves all data.
#   spread-dns                   Run CoreDNS on two nodes, if all its pods are on one.
#   refused                      List the workloads and ServiceAccounts that the admission policy would restrict.
#   stop-jobs NAMESPACE [QUEUE]  Run `owned.sh stop-jobs`. Without a queue, stop the jobs of each queue in a namespace.
# shellcheck disable=SC2016 # The containers expand their own variables.
# shellcheck disable=SC2317 # The last line calls the functions by name.
set -eu
timeout=${AIC_TIMEOUT:-1800}
mark=aic.local/drained-at-boot
restarting=aic.local/restarting-driver
recovered=aic.local/recovered-from
fence=node.kubernetes.io/out-of-service
drivers=app.kubernetes.io/component=nvidia-driver
monitor_labels='app=rook-ceph-mon,!mon_canary'
# These commands do not get the hosts that a rollout has left out.
batch_actions='do_drain do_release_gpus do_no_functions do_rebooted do_uncordon do_mig_manager do_partitioned'

fail() {
  echo "operate.sh: $*" >&2
  exit 1
}

# shellcheck disable=SC2086 # The variable can contain options.
kube() { ${AIC_KUBECTL:-kubectl} "$@" </dev/null; }
k() { kube --request-timeout=30s "$@"; }
field() { if_exists k get node "$1" -o "jsonpath=$2"; }

# As in context.sh, which the playbooks do not send.
if_exists() {
  { read_error=$("$@" 2>&1 >&3) && return; } 3>&1
  case $read_error in *'Error from server (NotFound): '*'" not found'*) return 0 ;; esac

  printf '%s\n' "$read_error" >&2
  return 1
}

# rows TEMPLATE ARGUMENT...: prints one line for each object.
rows() {
  template=$1
  shift
  k get "$@" -o "jsonpath={range .items[*]}$template{'\n'}{end}"
}

# among WORD WORDS
among() {
  for word in $2; do
    [ "$word" != "$1" ] || return 0
  done
  return 1
}

ready_nodes() {
  all=$(rows '{.metadata.name} {.status.conditions[?(@.type=="Ready")].status}' nodes)
  echo "$all" | awk '$2 == "True" { printf "%s ", $1 }'
}

# Waiting

# attempt COMMAND...: sets $code and $output. Inside `if` or before `||`, a function would continue
# after a failed query.
attempt() {
  set +e
  output=$(
    set -e
    "$@" 2>&1
  )
  code=$?
  set -e
}

# Ends an attempt with the reason for waiting.
not_yet() {
  echo "$*"
  exit 1
}

# await COMMAND...: repeats a check that prints why it fails.
await() {
  began=$(date +%s)
  last=''
  attempt "$@"
  while [ $code != 0 ]; do
    now=$(date +%s)
    [ $((now - began)) -lt "$timeout" ] || fail "stopped after $timeout s, because $output"
    [ "$output" = "$last" ] || echo "Waiting, because $output"
    last=$output
    sleep 5
    attempt "$@"
  done
  [ -z "$output" ] || echo "$output"
}

# Deleting. Kubernetes and operators create these objects, so they lack the mark that gate.sh requires.

# start_deletion RESOURCE OPTION...: prints the objects that `kubectl get` selects, and deletes each by
# its UID. RESOURCE is a plural.
start_deletion() {
  selected=$(rows '{.metadata.uid} {.apiVersion} {.kind} {.metadata.name} {.metadata.namespace}' "$@")
  [ -n "$selected" ] || return 0
  echo "$selected" | awk 'BEGIN { print "Delete:" } { print "  " $3 " " (NF > 4 ? $5 "/" : "") $4 }'

  echo "$selected" | while read -r uid api _ name place; do
    if [ "$api" = v1 ]; then api=api/v1; else api=apis/$api; fi
    if refusal=$(delete_by_uid "/$api${place:+/namespaces/$place}/${1%%.*}/$name" "$uid" 2>&1); then continue; fi

    # A controller can be quicker.
    remaining=$(rows '{.metadata.uid}' "$@")
    ! among "$uid" "$remaining" || fail "$1 $name is still there: $refusal"
  done
}

# delete_by_uid PATH UID: kubectl has no option for a precondition.
delete_by_uid() {
  # shellcheck disable=SC2086 # The variable can contain options.
  printf '{"apiVersion": "v1", "kind": "DeleteOptions", "preconditions": {"uid": "%s"}, "propagationPolicy": "Background"}\n' "$2" |
    ${AIC_KUBECTL:-kubectl} --request-timeout=30s delete --raw "$server_path$1" -f - >/dev/null
}

are_deleted() {
  remaining=$(rows '{.metadata.uid}' "$@")
  echo "$selected" | while read -r uid _ noun name _; do
    ! among "$uid" "$remaining" || not_yet "$noun $name is still terminating"
  done
}

# delete_selected RESOURCE OPTION...: also waits until the objects are gone.
delete_selected() {
  start_deletion "$@"
  [ -n "$selected" ] || return 0

  await are_deleted "$@"
  echo 'These objects were deleted.'
}

# delete_named RESOURCE NAME [NAMESPACE]
delete_named() { delete_selected "$1" --field-selector "metadata.name=$2" ${3:+-n "$3"}; }

# Hosts that are down

# down_nodes HOST...: prints the hosts that have a Node, but are not Ready.
down_nodes() {
  all=$(rows '{.metadata.name} {.status.conditions[?(@.type=="Ready")].status}' nodes)
  echo "$all" | awk -v hosts=" $* " 'NF && $2 != "True" && index(hosts, " " $1 " ") { print $1 }'
}

# offer_fence HOST: sets $is_fenced. A machine that still writes to a volume would damage it, so no
# option or variable can give this answer.
offer_fence() {
  taints=$(field "$1" '{.spec.taints[*].key}')
  is_fenced=yes
  if among $fence "$taints"; then return; fi

  printf 'Node %s is down, and its pods keep their volumes. Is the machine switched off? [y/N] ' "$1"
  read -r answer || { answer='' && echo; }
  if among "$answer" 'y Y yes'; then
    k taint node "$1" --overwrite "$fence=nodeshutdown:NoExecute"
    return
  fi

  is_fenced=''
  echo "To release the pods of $1, switch it off, and run \`sh install/operate.sh fence $1\`."
}

do_fence() {
  down=$(down_nodes "$1")
  [ -n "$down" ] || return 0

  offer_fence "$1"
  [ -n "$is_fenced" ] || fail "switch $1 off, and repeat this command"
}

explain_left_out() {
  echo "Node $1 was down, so it is cordoned and lacks this change. After its repair, run in the bundle:"
  folder=$(dirname "$0")
  if [ -e "$folder/../ansible/site.yml" ]; then
    echo "  (cd ansible && ansible-playbook upgrade.yml --limit $1)"
    echo "  (cd ansible && ansible-playbook site.yml --skip-tags addons --limit $1)"
  else
    echo "  # Do the steps by hand that the plan lists for $1."
  fi
  echo "  sh install/operate.sh old-driver $1"
  echo "  sh install/operate.sh uncordon $1"
}

# The cordon keeps pods away from a host that returns without the change.
leave_out() {
  if among "$1" "$left_out"; then return; fi
  do_cordon "$1"
  offer_fence "$1"

  left_out="$left_out $1"
  [ -z "${AIC_LEFT_OUT:-}" ] || echo "$1" >>"$AIC_LEFT_OUT"
  explain_left_out "$1"
}

leave_out_down() {
  down=$(down_nodes "$@")
  for lost in $down; do
    leave_out "$lost"
  done
}

do_skip_down() {
  leave_out_down "$@"
  [ -z "$left_out" ] || [ -n "${AIC_LEFT_OUT:-}" ] || echo "Omit these hosts from the next commands:$left_out"
}

do_left_out() {
  for lost in $left_out; do
    explain_left_out "$lost"
  done
}

# with_remaining FUNCTION HOST...: calls the function with the hosts that are not left out, if there are any.
with_remaining() {
  callee=$1
  shift
  for candidate; do
    shift
    among "$candidate" "$left_out" || set -- "$@" "$candidate"
  done
  [ $# = 0 ] || "$callee" "$@"
}

# unless_down HOST COMMAND...
unless_down() {
  down=$(down_nodes "$1")
  if [ -n "$down" ]; then
    echo "Node $1 is down."
    return
  fi
  shift
  "$@"
}

# await_on HOST COMMAND...: as `await`, but leaves the host out if it fails during the wait.
await_on() {
  if among "$1" "$left_out"; then return; fi
  await unless_down "$@"
  case $output in *"Node $1 is down.") leave_out "$1" ;; esac
}

# etcd

# Prints k3s, rke2 or nothing.
rancher() {
  versions=$(rows '{.status.nodeInfo.kubeletVersion}' nodes -l node-role.kubernetes.io/control-plane)
  case $versions in
    *+k3s*) echo k3s ;;
    *+rke2*) echo rke2 ;;
  esac
}

etcdctl() {
  pod=$1 pki=/etc/kubernetes/pki/etcd
  shift
  k -n kube-system exec "etcd-$pod" -- etcdctl --cacert $pki/ca.crt --cert $pki/healthcheck-client.crt \
    --key $pki/healthcheck-client.key "$@"
}

# members_from_etcd HOSTS: asks the etcd pod of the first host that answers.
members_from_etcd() {
  for host in $1; do
    among "$host" "$ready" || continue
    list=$(etcdctl "$host" member list) || continue

    # This command also fails if a member is down, so only its text shows whether it has run.
    health=$(etcdctl "$host" endpoint health --cluster 2>&1) || true
    case $health in
      *' is healthy'* | *' is unhealthy'*) ;;
      *) fail "cannot read the health of etcd: $health" ;;
    esac

    echo "$list" | while IFS=', ' read -r id state name _ client _; do
      [ "$state" = started ] || name=$id client=none
      case $health in
        *"$client is healthy"*) echo "$name healthy $id" ;;
        *) echo "$name down $id" ;;
      esac
    done
    return
  done
  fail 'no etcd member answers'
}

# One failed request must not make a member count as down, because `drop-members` would remove it.
reaches_etcd() {
  case $1 in
    *:*) server="https://[$1]:6443" ;;
    *) server=https://$1:6443 ;;
  esac
  for _ in 1 2 3; do
    if k --server "$server" get --raw /readyz/etcd >/dev/null; then
      return 0
    fi
  done
  return 1
}

members_from_nodes() {
  removal="{.metadata.annotations.etcd\\.${kind:-none}\\.cattle\\.io/removed-node-name}"
  nodes=$(rows "{.metadata.name} {.status.addresses[?(@.type=='InternalIP')].address} removed=$removal" \
    nodes -l node-role.kubernetes.io/control-plane)
  [ -n "$nodes" ] || return 0
  [ -n "$kind" ] || echo 'Not checked: etcd itself. Each Ready control plane node counts as a member.' >&2

  echo "$nodes" | while read -r name addresses; do
    [ -z "${addresses##*removed=}" ] || continue
    if ! among "$name" "$ready"; then
      echo "$name down"
    elif [ -z "$kind" ] || reaches_etcd "${addresses%% *}"; then
      echo "$name healthy"
    else
      echo "$name down"
    fi
  done
}

# Prints the name, `healthy` or `down`, and the ID of each member. Without kubeadm's etcd pods, the
# control plane nodes stand for the members.
members() {
  kind=$(rancher)
  ready=$(ready_nodes)
  pods=$(rows '{.spec.nodeName}' pods -n kube-system -l component=etcd)

  if [ -z "$kind" ] && [ -n "$pods" ]; then
    members_from_etcd "$pods"
  else
    members_from_nodes
  fi
}

# has_quorum stop|remove HOSTS
has_quorum() {
  list=$(members)
  echo "$list" | awk -v action="$1" -v hosts=" $2 " '
    NF { all++; if (index(hosts, " " $1 " ")) chosen++; else if ($2 == "healthy") left++; else down = down " " $1 }
    END {
      if (hosts == "  ") is_safe = down == ""
      else if (action == "remove") is_safe = !chosen || 2 * left > all - chosen
      # One or two members cannot keep a quorum during a restart.
      else is_safe = !chosen || 2 * left > all || all <= 2 && down == ""
      if (is_safe) exit
      if (hosts != "  ") printf "without%sthe control plane would lose its quorum. ", hosts
      if (down != "") printf "These etcd members are down:%s. Start or replace them first.", down
      exit 1
    }'
}

do_etcd() { await has_quorum stop "$*"; }

# find_member HOST: sets $list, and the member's $health and $id. Both are empty if it is no member.
find_member() {
  list=$(members)
  row=$(echo "$list" | awk -v host="$1" '$1 == host')
  read -r _ health id <<END
$row
END
}

is_no_member() {
  find_member "$1"
  [ -z "$health" ] || not_yet "etcd still has the member $row"
}

remove_member() {
  kind=$(rancher)
  find_member "$1"
  [ -n "$health" ] || return 0
  await has_quorum remove "$1"

  if [ -n "$kind" ]; then
    k annotate node "$1" --overwrite "etcd.$kind.cattle.io/remove=true"
  elif [ -n "$id" ]; then
    other=$(echo "$list" | awk -v host="$1" '$1 != host && $2 == "healthy" { print $1; exit }')
    # A removed leader can drop the reply, so the member list decides.
    etcdctl "$other" member remove "$id" || true
  else
    return 0
  fi
  await is_no_member "$1"
}

# Removes only those of the hosts' etcd members that are down, because etcd then accepts no new member.
do_drop_members() {
  for old; do
    find_member "$old"
    [ "$health" != down ] || remove_member "$old"
  done
}

# Ceph and Longhorn

# namespaces RESOURCE: prints the namespaces that have such objects.
namespaces() {
  definition=$(if_exists k get crd "$1" -o name)
  [ -n "$definition" ] || return 0

  found=$(rows '{.metadata.namespace}' "$1" -A)
  echo "$found" | sort -u
}

# find_storage LONGHORN_RESOURCE: sets $rooks and $longhorn to their namespaces.
find_storage() {
  rooks=$(namespaces cephclusters.ceph.rook.io)
  longhorn=$(namespaces "$1.longhorn.io")
}

ceph() {
  k -n "$rook" exec deploy/rook-ceph-operator -- ceph "$@" --connect-timeout=10 "--conf=/var/lib/rook/$rook/$rook.config"
}

osds() {
  found=$(rows '{.metadata.labels.ceph-osd-id} {.spec.template.spec.nodeSelector.kubernetes\.io/hostname}' \
    deployments -n "$rook" -l app=rook-ceph-osd)
  echo "$found" | awk -v hosts=" $1 " '$2 && index(hosts, " " $2 " ") { print $1 }'
}

# ceph_allows ok-to-stop|safe-to-destroy HOSTS
ceph_allows() {
  ids=$(osds "$2")
  [ -n "$ids" ] || return 0

  # shellcheck disable=SC2086 # Each ID is an argument.
  if ! answer=$(ceph osd "$1" $ids 2>&1); then
    answer=$(echo "$answer" | tail -n 2)
    not_yet "Ceph needs the OSDs of $2: $answer"
  fi
}

# has_replicas stop|survive|move HOSTS: whether each Longhorn volume has enough replicas on other hosts.
has_replicas() {
  ready=$(ready_nodes)
  disks=$(rows 'disk|{.metadata.name}|{.spec.disks.*.allowScheduling}' nodes.longhorn.io -A)
  volumes=$(rows 'volume|{.metadata.name}|{.spec.numberOfReplicas}' volumes.longhorn.io -A)
  replicas=$(rows 'replica|{.spec.volumeName}|{.spec.nodeID}|{.spec.healthyAt}|{.spec.failedAt}' replicas.longhorn.io -A)
  policy=$(k get settings.longhorn.io -A --field-selector metadata.name=node-drain-policy -o 'jsonpath={.items[*].value}')

  printf '%s\n' "$disks" "$volumes" "$replicas" | awk -F '|' -v policy="${policy:-block-if-contains-last-replica}" -v action="$1" -v hosts=" $2 " -v ready=" $ready" '
    function is_other(host) { return !index(hosts, " " host " ") && index(ready, " " host " ") }
    $1 == "disk" && $3 ~ /true/ && is_other($2) { room++ }
    $1 == "volume" { wanted[$2] = $3 }
    $1 == "replica" && $4 && index(hosts, " " $3 " ") { held[$2] = 1 }
    $1 == "replica" && $4 && !$5 && is_other($3) { left[$2]++ }
    END {
      for (volume in held) {
        needed = action != "stop" || wanted[volume] > 1 || policy == "block-if-contains-last-replica"
        if (action == "move" && room > 1) needed = wanted[volume] < room ? wanted[volume] : room
        if (left[volume] < needed) short = short " " volume
      }
      if (short != "") { print "these Longhorn volumes have too few healthy replicas on other hosts:" short; exit 1 }
    }'
}

do_storage() {
  find_storage volumes
  for rook in $rooks; do
    await ceph_allows ok-to-stop "$*"
  done
  [ -z "$longhorn" ] || await has_replicas stop "$*"
}

await_data() { [ -n "${AIC_ACCEPT_DATA_LOSS:-}" ] || await "$@"; }

evacuate_longhorn() {
  known=$(if_exists k -n "$namespace" get nodes.longhorn.io "$1" -o name)
  [ -n "$known" ] || return 0

  among "$1" "$ready" || await_data has_replicas survive "$1"
  k -n "$namespace" patch nodes.longhorn.io "$1" --type merge -p '{"spec":{"allowScheduling":false,"evictionRequested":true}}'
  if among "$1" "$ready"; then
    await_data has_replicas move "$1"
  fi
}

evacuate_ceph() {
  ids=$(osds "$1")
  for id in $ids; do
    ceph osd out "$id"
  done
  # These OSDs must stay out, also if the host returns.
  delete_selected configmaps -n "$rook" -l "$recovered=$1"

  if among "$1" "$ready"; then
    await_data ceph_allows safe-to-destroy "$1"
  else
    await_data ceph_allows ok-to-stop "$1"
  fi
}

# The data of a host that is down cannot move, but other hosts must have it.
do_evacuate() {
  find_storage nodes
  ready=$(ready_nodes)
  for namespace in $longhorn; do
    evacuate_longhorn "$1"
  done
  for rook in $rooks; do
    evacuate_ceph "$1"
  done
}

# The webhook refuses the patch while Longhorn reads the node's disks.
admit_host() {
  k -n "$namespace" patch nodes.longhorn.io "$1" --type merge -p '{"spec":{"allowScheduling":true,"evictionRequested":false}}' ||
    not_yet "Longhorn does not accept node $1 yet"
}

do_longhorn_admit() {
  find_storage nodes
  for namespace in $longhorn; do
    for host; do
      await admit_host "$host"
    done
  done
}

do_longhorn_replicas() {
  find_storage volumes
  volumes=$(rows '{.spec.storageClassName}|{.spec.csi.driver}|{.spec.csi.volumeHandle}' persistentvolumes)
  volumes=$(echo "$volumes" | awk -F '|' -v class="$1" '$1 == class && $2 == "driver.longhorn.io" { print $3 }')

  for volume in $volumes; do
    count=$(k -n "$longhorn" get volumes.longhorn.io "$volume" -o 'jsonpath={.spec.numberOfReplicas}')
    [ "$count" -lt "$2" ] || continue
    k -n "$longhorn" patch volumes.longhorn.io "$volume" --type merge -p "{\"spec\":{\"numberOfReplicas\":$2}}"
  done
}

# A pod owns the PVC of its scratch space.
do_retain() {
  claims=$(rows '{.spec.storageClassName}|{.spec.volumeName}|{.metadata.ownerReferences[0].kind}' persistentvolumeclaims --all-namespaces)
  volumes=$(echo "$claims" | awk -F '|' -v class="$1" '$1 == class && $3 != "Pod" { print $2 }')

  for volume in $volumes; do
    k patch persistentvolume "$volume" --type merge -p '{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}'
  done
}

do_ceph_keep_group() {
  if_exists k -n rook-ceph patch cephfilesystemsubvolumegroups.ceph.rook.io "$1" --type merge -p '{"metadata":{"finalizers":null}}'
}

forget_data() {
  for namespace in $longhorn; do
    start_deletion replicas.longhorn.io -n "$namespace" -l "longhornnode=$1"
    await delete_named nodes.longhorn.io "$1" "$namespace"
  done

  for rook in $rooks; do
    ids=$(osds "$1")
    for id in $ids; do
      await ceph osd purge "$id" --yes-i-really-mean-it
      delete_named deployments "rook-ceph-osd-$id" "$rook"
    done
  done
}

# Changes to Ceph

# in_ceph COMMAND...: runs the command for each namespace that has a CephCluster.
in_ceph() {
  rooks=$(namespaces cephclusters.ceph.rook.io)
  for rook in $rooks; do
    "$@"
  done
}

# rook_has_applied KINDS
rook_has_applied() {
  states=$(rows '{.kind}/{.metadata.name} {.metadata.generation} {.status.observedGeneration} {.status.phase}' "$1" -n "$rook")
  late=$(echo "$states" | awk 'NF && ($2 != $3 || $4 != "Ready") { printf " %s", $1 }')
  [ -z "$late" ] || not_yet "Rook has not applied$late; see the log of $rook/rook-ceph-operator"
}

# groups_are STATE: whether all placement groups have the state.
groups_are() {
  summary=$(ceph pg stat)
  others=$(echo "${summary%%;*}" | awk -v state="$1" 'BEGIN { RS = "[:,]" } NR > 1 && ($2 !~ state || $2 ~ /stale/) { printf " %s", $2 }')
  [ -z "$others" ] || not_yet "placement groups are$others"
}

# The OSDs report their placement groups every five seconds, so one answer can precede a change.
groups_stay() {
  groups_are "$1"
  sleep 10
  groups_are "$1"
}

do_ceph_clean() {
  in_ceph await rook_has_applied cephclusters,cephblockpools,cephfilesystems,cephobjectstores
  in_ceph await groups_stay 'active.clean'
}

# Prints the ID, `up` or `down`, `in` or `out`, and the UUID of each OSD.
osd_states() {
  dump=$(ceph osd dump)
  echo "$dump" | awk '$1 ~ /^osd\./ { print substr($1, 5), $2, $3, $NF }'
}

# record_osd HOST UUID: a ConfigMap outlives the Node, and a UUID is not reused as an ID is.
record_osd() {
  # shellcheck disable=SC2086 # The variable can contain options.
  printf '{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "aic-osd-%s", "labels": {"%s": "%s"}}}\n' "$2" "$recovered" "$1" |
    ${AIC_KUBECTL:-kubectl} --request-timeout=30s -n "$rook" apply --server-side -f - >/dev/null
}

# An OSD that is already out gets no record. Either someone wants it out, or Ceph marks it as in when it starts.
mark_out() {
  ids=$(osds "$1")
  states=$(osd_states)
  for id in $ids; do
    uuid=$(echo "$states" | awk -v id="$id" '$1 == id && $3 == "in" { print $4 }')
    [ -n "$uuid" ] || continue
    record_osd "$1" "$uuid"
    ceph osd out "$id"
  done
}

recover_from() {
  for host; do
    mark_out "$host"
  done
  await groups_stay active
}

# find_osd RECORD: sets $id and $state. Both are empty if the OSD has been purged.
find_osd() {
  states=$(osd_states)
  row=$(echo "$states" | awk -v record="$1" '"aic-osd-" $4 == record')
  read -r id state _ <<END
$row
END
}

# has_started RECORD DEADLINE: the OSD of a failed disk never starts.
has_started() {
  find_osd "$1"
  now=$(date +%s)
  [ "$state" != down ] || [ "$now" -ge "$2" ] || not_yet "osd.$id has not started"
}

# mark_in RECORD DEADLINE
mark_in() {
  await has_started "$@"
  find_osd "$1"
  if [ "$state" = down ]; then
    echo "osd.$id is down, so it stays out. Replace its disk, or repeat this command after it has started."
    return
  fi

  [ -z "$id" ] || ceph osd in "$id"
  delete_named configmaps "$1" "$rook"
}

undo_recovery() {
  records=$(rows '{.metadata.name} {.metadata.labels.aic\.local/recovered-from}' configmaps -n "$rook" -l "$recovered")
  records=$(echo "$records" | awk -v hosts=" $* " '$2 && index(hosts, " " $2 " ") { print $1 }')
  [ -n "$records" ] || return 0

  now=$(date +%s)
  deadline=$((now + timeout / 6))
  for record in $records; do
    mark_in "$record" "$deadline"
  done
}

# Ceph starts no recovery by itself if a whole rack, or more than a quarter of the OSDs, is down.
do_ceph_recover() {
  ready=$(ready_nodes)
  for host; do
    ! among "$host" "$ready" || fail "node $host is Ready. For a failed disk, run \`ceph-evacuate-disks $host osd.ID\`;" \
      'see "Replace a failed Ceph disk" in `aic explain storage-drivers`. To move all its data, run `evacuate`'
  done
  in_ceph recover_from "$@"
}

# Rook reads these labels only when it creates an OSD. It replaces the dots in CRUSH names.
move_host() {
  template='{.metadata.labels.kubernetes\.io/hostname} root=default'
  for level in region zone; do
    template="$template $level={.metadata.labels.topology\\.kubernetes\\.io/$level}"
  done
  for level in datacenter room pod pdu row rack chassis; do
    template="$template $level={.metadata.labels.topology\\.rook\\.io/$level}"
  done

  labels=$(k get node "$1" -o "jsonpath=$template")
  location=$(echo "$labels" | awk '{ gsub(/\./, "-"); for (i = 1; i <= NF; i++) if ($i !~ /=$/) print $i }')
  # shellcheck disable=SC2086 # Each level is an argument.
  ceph osd crush move $location
}

do_ceph_move() {
  for host; do
    in_ceph move_host "$host"
  done
}

# lacking_osds HOST=COUNT...: prints the hosts that have fewer OSDs that are up.
lacking_osds() {
  tree=$(ceph osd tree)
  for entry; do
    echo "$tree" | awk -v host="${entry%=*}" -v count="${entry#*=}" '
      BEGIN { name = host; gsub(/\./, "-", name) }
      $1 < 0 { is_inside = $3 == "host" && $4 == name }
      is_inside && $1 >= 0 && / up / { found++ }
      END { if (found < count + 0) printf " %s (%d of %d)", host, found, count }'
  done
}

has_osds() {
  lacking=$(lacking_osds "$@")
  [ -z "$lacking" ] || not_yet "OSDs are missing on$lacking; see the logs of the rook-ceph-osd-prepare pods"
}

# Rook looks for disks only after a change of the CephCluster, and when the operator starts.
add_osds() {
  await rook_has_applied cephclusters
  for entry; do
    ids=$(osds "${entry%=*}")
    created=$(echo "$ids" | wc -w)
    if [ "$created" -lt "${entry#*=}" ]; then
      start_deletion pods -n "$rook" -l app=rook-ceph-operator
      break
    fi
  done
  await has_osds "$@"
}

do_ceph_osds() { in_ceph add_osds "$@"; }

# osd_of_disk HOST NAME
osd_of_disk() {
  ids=$(osds "$1")
  if among "${2#osd.}" "$ids"; then
    echo "${2#osd.}"
    return
  fi

  for id in $ids; do
    match=$(k -n "$rook" exec "deploy/rook-ceph-osd-$id" -c osd -- sh -c '[ ! "$0" -ef "$1" ] || echo same' \
      "/dev/disk/by-aic/$2" "/var/lib/ceph/osd/ceph-$id/block") || fail "osd.$id does not answer; name the disk as osd.ID"
    [ -z "$match" ] || { echo "$id" && return; }
  done
  fail "no OSD on $1 uses the disk $2; if you have already pulled it, continue with ceph-purge-disks"
}

is_empty() {
  answer=$(ceph osd safe-to-destroy "$1" 2>&1) || not_yet "Ceph needs osd.$1: $answer"
}

# Unlike `ceph osd out`, a weight of 0 also lowers the host's weight, so the data moves only once.
evacuate_disks() {
  host=$1 chosen=''
  shift
  for disk; do
    id=$(osd_of_disk "$host" "$disk")
    chosen="$chosen $id"
  done

  for id in $chosen; do
    ceph osd crush reweight "osd.$id" 0
  done
  for id in $chosen; do
    await is_empty "$id"
  done
}

do_ceph_evacuate_disks() { in_ceph evacuate_disks "$@"; }

# The Deployment goes last, so that a second run finds an OSD that Ceph has already purged.
purge_disks() {
  ids=$(osds "$1")
  tree=$(ceph osd tree)
  weighted=$(echo "$tree" | awk '{ for (i = 3; i <= NF; i++) if ($i == "osd." $1 && $(i - 1) > 0) print $1 }')

  for id in $ids; do
    ! among "$id" "$weighted" || continue
    await is_empty "$id"
    k -n "$rook" scale deployment "rook-ceph-osd-$id" --replicas=0
    await ceph osd purge "$id" --yes-i-really-mean-it
    delete_named deployments "rook-ceph-osd-$id" "$rook"
  done
}

do_ceph_purge_disks() { in_ceph purge_disks "$1"; }

# Prints a monitor that shares its rack, if there is a rack for each monitor. Prefers a stopped monitor.
surplus_monitor() {
  hosts=$(rows '{.spec.storage.nodes[*].name}' cephclusters -n "$rook")
  nodes=$(rows 'node {.metadata.name} {.metadata.labels.topology\.rook\.io/rack}' nodes)
  monitors=$(rows 'monitor {.spec.template.spec.nodeSelector.kubernetes\.io/hostname} {.metadata.labels.mon} {.status.readyReplicas}' \
    deployments -n "$rook" -l "$monitor_labels")

  printf '%s\n' "$nodes" "$monitors" | awk -v hosts=" $hosts " '
    $1 == "node" { rack[$2] = $3; if ($3 != "" && index(hosts, " " $2 " ")) racks[$3] = 1 }
    $1 == "monitor" {
      if (rack[$2] in first) surplus = $4 ? first[rack[$2]] : $3
      else first[rack[$2]] = $3
      count++
    }
    END { for (name in racks) count--; if (count <= 0) print surplus }'
}

# A monitor is pinned to its host. If the new anti-affinity forbids that host, Rook waits and replaces nothing.
release_monitors() {
  reasons=$(rows '{.metadata.labels.mon} {.status.conditions[?(@.type=="PodScheduled")].reason}' pods -n "$rook" -l "$monitor_labels")
  blocked=$(echo "$reasons" | awk '$2 == "Unschedulable" { print $1 }')
  for monitor in $blocked; do
    k -n "$rook" patch deployment "rook-ceph-mon-$monitor" -p '{"spec":{"template":{"spec":{"affinity":{"podAntiAffinity":null}}}}}' >/dev/null
  done
}

# Rook replaces a monitor that is missing from Ceph's map at its next health check.
spread_monitors() {
  surplus=$(surplus_monitor)
  [ -z "$surplus" ] || release_monitors
  rook_has_applied cephclusters

  wanted=$(rows '{.spec.mon.count}' cephclusters -n "$rook")
  deployed=$(rows '{.metadata.labels.mon}' deployments -n "$rook" -l "$monitor_labels")
  count=$(echo "$deployed" | wc -w)
  [ "$count" -eq "$wanted" ] || not_yet "Rook has $count of $wanted monitors"

  status=$(ceph mon stat)
  quorum=$(echo "${status##*quorum }" | tr , ' ')
  for monitor in $deployed; do
    among "$monitor" "$quorum $surplus" || not_yet "monitor $monitor is not in the quorum"
  done
  [ -n "$surplus" ] || return 0

  ceph mon remove "$surplus"
  not_yet "Rook has not yet replaced monitor $surplus in another rack"
}

do_ceph_monitors() { in_ceph await spread_monitors; }

# Checkpoints

without_checkpoint='If the job hangs, repeat the command or the rollout with AIC_CHECKPOINT_TIMEOUT=0. The job then loses its work since the last checkpoint.'

# listing NAMESPACE/POD: prints a checksum of the checkpoint files, or `ended`.
listing() {
  phase=$(if_exists k -n "${1%/*}" get pod "${1#*/}" -o 'jsonpath={.status.phase}')
  if [ "$phase" != Running ]; then
    echo ended
    return
  fi

  # The directory is missing until the first checkpoint.
  files=$(k -n "${1%/*}" exec "${1#*/}" -- sh -c 'ls -lRn --full-time "$AIC_CHECKPOINT_DIR" 2>&1 || true') ||
    fail "the files of pod $1 cannot be listed. $without_checkpoint"
  sum=$(echo "$files" | cksum)
  echo "${sum%% *}"
}

# has_checkpoint NAMESPACE/POD LISTING: a checkpoint is complete when its files have stopped changing.
has_checkpoint() {
  current=$(listing "$1")
  [ "$current" != ended ] || return 0
  [ "$current" != "$2" ] || not_yet "pod $1 has written no new checkpoint. $without_checkpoint"

  sleep "${AIC_CHECKPOINT_QUIET:-30}"
  later=$(listing "$1")
  [ "$later" = "$current" ] || not_yet "pod $1 is writing a checkpoint"
}

# Prints one running pod for each checkpoint directory on the hosts, or under NAMESPACE/PREFIX.
checkpoint_writers() {
  ready=$(ready_nodes)
  pods=$(rows '{.spec.nodeName} {.metadata.namespace} {.metadata.name} {.spec.containers[0].env[?(@.name=="AIC_CHECKPOINT_DIR")].value}' \
    pods -A --field-selector status.phase=Running)
  echo "$pods" | awk -v hosts=" $* " -v ready=" $ready" '
    BEGIN { prefix = hosts; gsub(/ /, "", prefix) }
    { is_selected = index(hosts, " " $1 " ") || index($2 "/" $3, prefix) == 1 && prefix ~ /\// }
    $4 && is_selected && index(ready, " " $1 " ") && !seen[$2, $4]++ { print $2 "/" $3 }'
}

do_checkpoints() {
  timeout=${AIC_CHECKPOINT_TIMEOUT:-$1}
  shift
  if [ "$timeout" = 0 ]; then
    echo 'Not checked: checkpoints.'
    return
  fi

  writers=$(checkpoint_writers "$@")
  listings=''
  for pod in $writers; do
    before=$(listing "$pod")
    listings="$listings $pod=$before"
  done

  for entry in $listings; do
    await has_checkpoint "${entry%=*}" "${entry#*=}"
  done
}

# Draining

# is_by_hand FUNCTION...: whether a person has run one of these commands. Only a rollout sets AIC_LEFT_OUT.
is_by_hand() { [ -z "${AIC_LEFT_OUT:-}" ] && among "$action" "$*"; }

# Records the boot ID, and who else has cordoned the node: `held` is a person with this script, and
# `cordoned` is anybody without it.
mark_drained() {
  state=$(k get node "$1" -o 'jsonpath={.status.nodeInfo.bootID} {.spec.unschedulable}')
  record=${state% *}
  if [ "${state#* }" = true ]; then
    drained=$(boot_at_drain "$1")
    case $drained in
      '') record=$record,cordoned ;;
      # A reboot since the person's drain must not count as that of a later step.
      *,held) if is_by_hand do_cordon do_drain; then record=$drained; else record=$record,held; fi ;;
      *) record=$drained ;;
    esac
  fi

  if is_by_hand do_cordon do_drain; then
    case $record in *,*) ;; *) record=$record,held ;; esac
  fi
  k annotate node "$1" --overwrite "$mark=$record" >/dev/null
}

do_cordon() {
  for host; do
    mark_drained "$host"
  done
  k cordon "$@"
}

# Without the fence, the pods of a host that is down would use up their whole grace period.
do_drain() {
  down=$(down_nodes "$@")
  for host in $down; do
    offer_fence "$host"
  done
  do_cordon "$@"

  for host; do
    set -- --ignore-daemonsets --delete-emptydir-data "--timeout=${timeout}s"
    ! among "$host" "$down" || set -- "$@" --force --disable-eviction --skip-wait-for-delete-timeout=1
    kube drain "$host" "$@"
  done
}

# Prints NAMESPACE/NAME for each pod of a host that can hold an address on a secondary network.
attached_pods() {
  all=$(rows '{"pod "}{.metadata.namespace}/{.metadata.name} {.metadata.annotations.k8s\.v1\.cni\.cncf\.io/networks}' \
    pods --all-namespaces --field-selector "spec.nodeName=$1,status.phase!=Succeeded,status.phase!=Failed")
  echo "$all" | awk '$1 == "pod" && NF > 2 { print $2 }'
}

# Prints NAMESPACE/NAME for each pod of a host that has a GPU from either allocator.
gpu_pods() {
  all=$(rows '{"pod "}{.metadata.namespace}/{.metadata.name} owner={.metadata.ownerReferences[0].kind} {.spec.resourceClaims} {..limits}' \
    pods --all-namespaces --field-selector "spec.nodeName=$1,status.phase!=Succeeded,status.phase!=Failed")
  echo "$all" | awk '$1 == "pod" && $3 != "owner=DaemonSet" && /"resourceClaim|\/(gpu|mig-)[^" ]*":/ { print $2 }'
}

# has_none LIST HOST
has_none() {
  pods=$("$1" "$2")
  [ -z "$pods" ] || not_yet "$2 still has these pods (remove their DaemonSet, if they have one): $pods"
}

# stop_pods LIST HOST...: all pods that the function LIST prints must be down at once, which an
# eviction under a PodDisruptionBudget would never allow.
stop_pods() {
  list=$1
  shift

  # Only the fence ends the pods of a host that is down.
  down=$(down_nodes "$@")
  for host in $down; do
    pods=$("$list" "$host")
    [ -z "$pods" ] || do_fence "$host"
  done
  do_cordon "$@"

  for host; do
    pods=$("$list" "$host")
    for pod in $pods; do
      start_deletion pods -n "${pod%/*}" --field-selector "metadata.name=${pod#*/},spec.nodeName=$host"
    done
  done
  for host; do
    await has_none "$list" "$host"
  done
}

do_detach() { stop_pods attached_pods "$@"; }
do_release_gpus() { stop_pods gpu_pods "$@"; }

has_no_functions() {
  state=$(if_exists k -n "$1" get sriovnetworknodestate "$2" \
    -o 'jsonpath={.spec.interfaces}{.spec.system.rdmaMode}{.status.interfaces[*].numVfs}{.status.syncStatus}')
  [ "${state:-Succeeded}" = Succeeded ] || not_yet "the SR-IOV operator has not reset $2"
}

do_no_functions() {
  namespace=$1
  shift
  for host; do
    await has_no_functions "$namespace" "$host"
  done
}

# Prints the last 16 bits of an address.
low_bits() {
  case $1 in
    *:*) echo $((0x0${1##*:})) ;;
    *) echo "$1" | awk -F. '{ print $3 * 256 + $4 }' ;;
  esac
}

has_current_blocks() {
  pools=$(rows '{.metadata.name} {.spec.perNodeBlockSize} {.status.allocations[*].startIP} / {.status.allocations[*].endIP}' \
    ippools.nv-ipam.nvidia.com -n nvidia-network-operator)

  # nv-ipam writes all blocks of a pool at once, so the first block is enough. A pool without nodes has none.
  pools=$(echo "$pools" | awk 'NF > 3 { print $1, $2, $3, $((NF + 5) / 2) }')
  while read -r pool size start end; do
    [ -n "$pool" ] || continue
    start=$(low_bits "$start")
    end=$(low_bits "$end")
    [ $(((end - start + 1 - size) % 65536)) = 0 ] || not_yet "IPPool $pool still has its old blocks"
  done <<END
$pools
END
}

do_blocks() { await has_current_blocks; }

boot_at_drain() { field "$1" '{.metadata.annotations.aic\.local/drained-at-boot}'; }

# is_ready HOST...: whether at least one of the nodes is Ready.
is_ready() {
  ready=$(ready_nodes)
  for candidate; do
    if among "$candidate" "$ready"; then return; fi
  done
  not_yet "node $1 is not Ready${AIC_LEFT_OUT:+. To continue without it, pass --skip-down $1 to the rollout}"
}

is_down() {
  ready=$(ready_nodes)
  if among "$1" "$ready"; then
    not_yet "node $1 is still Ready; switch its machine off"
  fi
}

has_rebooted() {
  is_ready "$1"
  current=$(field "$1" '{.status.nodeInfo.bootID}')
  drained=$(boot_at_drain "$1")
  [ -n "$drained" ] || not_yet "node $1 was not drained, so its last boot is unknown"
  [ "$current" != "${drained%,*}" ] || not_yet "node $1 has not rebooted"
}

do_down() { await is_down "$1"; }

do_rebooted() {
  for host; do
    await has_rebooted "$host"
  done
}

return_node() {
  drained=$(boot_at_drain "$1")
  taints=$(field "$1" '{.spec.taints[*].key}')

  if among $fence "$taints"; then
    k taint node "$1" "$fence-"
  fi
  if [ "${drained#*,}" = held ] && ! is_by_hand do_uncordon; then
    echo "Node $1 was drained by hand. To return it, run \`sh install/operate.sh uncordon $1\`."
  elif [ -n "$drained" ]; then
    [ "${drained#*,}" = cordoned ] || k uncordon "$1"
    k annotate node "$1" "$mark-" >/dev/null
  fi
}

# The nodes return as they become Ready, so a failed node keeps no other node cordoned.
return_nodes() {
  while [ $# -gt 0 ]; do
    await is_ready "$@"
    ready=$(ready_nodes)
    for host; do
      shift
      if among "$host" "$ready"; then return_node "$host"; else set -- "$@" "$host"; fi
    done
  done
}

do_uncordon() {
  return_nodes "$@"
  in_ceph undo_recovery "$@"
}

# NVIDIA driver

# Sets $namespace, $pod and $daemon_set of a host's driver pod, and the $version that its owner
# requests. $pod is empty if the host has no such pod.
find_driver() {
  found=$(rows '{.metadata.namespace} {.metadata.name} {.metadata.ownerReferences[0].name}' pods -A -l $drivers \
    --field-selector "spec.nodeName=$1")
  read -r namespace pod daemon_set <<END
$found
END
  [ -n "$pod" ] || return 0

  owner=$(k -n "$namespace" get daemonset "$daemon_set" -o 'jsonpath={.metadata.ownerReferences[0].kind}/{.metadata.ownerReferences[0].name}')
  version=$(k get "$owner" -o 'jsonpath={.spec.driver.version}{.spec.version}')
}

has_template() {
  find_driver "$1"
  [ -n "$pod" ] || not_yet "node $1 has no driver pod"

  images=$(k -n "$namespace" get daemonset "$daemon_set" -o 'jsonpath={.spec.template.spec.containers[*].image}')
  case $images in
    *":$version"*) ;;
    *) not_yet "the GPU Operator has not set driver $version in DaemonSet $daemon_set" ;;
  esac
}

has_driver() {
  find_driver "$1"
  [ -n "$pod" ] || not_yet "node $1 has no driver pod"
  state=$(k -n "$namespace" get pod "$pod" -o 'jsonpath={.status.conditions[?(@.type=="Ready")].status}')
  [ "$state" = True ] || not_yet "driver pod $namespace/$pod is not ready"

  running=$(k -n "$namespace" exec "$pod" -c nvidia-driver-ctr -- nvidia-smi --query-gpu=driver_version --format=csv,noheader)
  running=$(echo "$running" | sort -u)
  case $running. in
    "$version".*) echo "Node $1 runs driver $running." ;;
    *) not_yet "node $1 runs driver $running, not $version" ;;
  esac
}

restart_pod() {
  find_driver "$1"
  [ -n "$pod" ] || return 0

  start_deletion pods --field-selector "metadata.name=$pod" -n "$namespace"
  await_on "$1" are_deleted pods --field-selector "metadata.name=$pod" -n "$namespace"
}

finish_restart() {
  do_uncordon "$@"
  k annotate node "$@" "$restarting-" >/dev/null
}

# The annotation stays until the end, so that `old-driver` can finish a node that has failed or was left out.
restart_drivers() {
  leave_out_down "$@"
  for node; do
    await_on "$node" has_template "$node"
  done
  k annotate node "$@" --overwrite "$restarting=true" >/dev/null
  with_remaining do_drain "$@"
  already_left_out=$left_out

  for node; do
    with_remaining restart_pod "$node"
  done
  for node; do
    await_on "$node" has_driver "$node"
  done

  leave_out_down "$@"
  with_remaining finish_restart "$@"

  # A driver that crashes its hosts must not reach the next batch.
  [ "$left_out" = "$already_left_out" ] ||
    fail "these nodes went down during the restart:${left_out#"$already_left_out"}. If the driver is not the cause, repeat this command"
}

do_driver() {
  served=$(rows '{.spec.nodeName}' pods -A -l $drivers)
  [ -n "$served" ] || fail 'no node has a driver pod of the GPU Operator'
  if [ $# = 0 ]; then
    for next in $served; do
      restart_drivers "$next"
    done
    return
  fi

  chosen=''
  for node; do
    if among "$node" "$served"; then
      chosen="$chosen $node"
    else
      echo "Node $node has no NVIDIA driver pod." >&2
    fi
  done
  # shellcheck disable=SC2086 # Node names have no spaces.
  [ -z "$chosen" ] || restart_drivers $chosen
}

do_old_driver() {
  unfinished=$(field "$1" '{.metadata.annotations.aic\.local/restarting-driver}')
  if [ -n "$unfinished" ]; then
    restart_drivers "$1"
    return
  fi

  find_driver "$1"
  [ -n "$pod" ] || return 0
  images=$(k -n "$namespace" get pod "$pod" -o 'jsonpath={.spec.containers[*].image}')
  case $images in
    *":$version"*) ;;
    *) restart_drivers "$1" ;;
  esac
}

do_mig_manager() { delete_selected pods -A -l app=nvidia-mig-manager --field-selector "spec.nodeName=$1"; }

is_partitioned() {
  state=$(field "$1" '{.metadata.labels.nvidia\.com/mig\.config\.state}')
  [ "$state" = success ] || not_yet "the MIG state of node $1 is ${state:-not set}; see the log of its nvidia-mig-manager pod"
}

do_partitioned() { await is_partitioned "$1"; }

# Removing hosts

# Exits with 3 if the cluster does not know the host. The first line has its address and state.
do_describe() {
  attempt members
  [ $code = 0 ] || fail "the API server or etcd does not answer; without a quorum, restore a backup: $output"

  find_member "$1"
  address=$(field "$1" '{.status.addresses[?(@.type=="InternalIP")].address}')
  if [ -z "$address$health" ]; then
    echo "The cluster has no node and no etcd member named $1." >&2
    exit 3
  fi
  attempt has_quorum remove "$1"
  [ $code = 0 ] || fail "$output"

  ready=$(ready_nodes)
  find_storage nodes
  volumes=$(rows '{.spec.claimRef.namespace}/{.spec.claimRef.name} {.spec.nodeAffinity.required.nodeSelectorTerms[*].matchExpressions[*].values[*]}' pv)

  address=${address%% *} state=ready role=server
  among "$1" "$ready" || state=down
  [ -n "$health" ] || role=worker
  echo "${address:-none} $state $role"
  echo "Node $1, its pods and their emptyDir data"
  [ -z "$health" ] || echo "The etcd member $1, which is $health"
  [ -z "$longhorn$rooks" ] || echo 'Its Longhorn replicas and Ceph OSDs, when other hosts have their data'
  echo "$volumes" | awk -v host="$1" 'NF == 2 && $2 == host && $1 != "/" { print "The access to PVC " $1 ", whose only copy is on this host" }'
}

do_leave() {
  await has_quorum remove "$1"

  node=$(field "$1" '{.metadata.name}')
  if [ -n "$node" ]; then
    k cordon "$1"
    do_evacuate "$1"
    do_drain "$1"
  fi
  remove_member "$1"
}

delete_node() {
  delete_named leases "aic-certificates-$1" kube-system
  delete_named leases "aic-snapshot-$1" kube-system
  delete_named nodes "$1"

  node=$(field "$1" '{.metadata.name}')
  [ -z "$node" ] || fail "node $1 has registered again; switch its machine off"
}

do_forget() {
  find_storage nodes
  delete_node "$1"
  forget_data "$1"
}

do_replace() {
  nodes=$(rows '{.metadata.name}' nodes)
  list=$(members)
  known=$(printf '%s\n' "$nodes" "$list" | awk '{ print $1 }')

  for old; do
    among "$old" "$known" || continue
    await is_down "$old"
    remove_member "$old"
    delete_node "$old"
  done
}

# Cluster DNS

# Prints the node and the name of each CoreDNS pod that is Ready and not terminating.
dns_pods() {
  all=$(rows '{.status.conditions[?(@.type=="Ready")].status}{.metadata.deletionTimestamp} {.spec.nodeName} {.metadata.name}' \
    pods -n kube-system -l k8s-app=kube-dns)
  echo "$all" | awk '$1 == "True" { print $2, $3 }'
}

# Deletes one of two pods on the same node. Its anti-affinity then prefers any other node.
is_dns_spread() {
  pods=$(dns_pods)
  count=$(echo "$pods" | awk 'NF { count++ } END { print count + 0 }')
  [ "$count" -gt 1 ] || not_yet "$count of 2 CoreDNS pods are Ready"

  nodes=$(echo "$pods" | awk '!seen[$1]++ { count++ } END { print count }')
  [ "$nodes" = 1 ] || return 0

  start_deletion pods -n kube-system --field-selector "metadata.name=${pods##* }" >/dev/null
  not_yet "the CoreDNS pods share node ${pods%% *}"
}

do_spread_dns() {
  replicas=$(if_exists k -n kube-system get deployment coredns -o 'jsonpath={.spec.replicas}')
  if [ "${replicas:-0}" = 0 ]; then
    echo 'Not checked: cluster DNS, because no Deployment coredns runs.'
    return
  fi

  # A node that is down or cordoned must not stop an installation. CoreDNS tolerates the control plane's taint.
  open=$(rows '{.status.conditions[?(@.type=="Ready")].status} {.spec.taints[?(@.effect!="PreferNoSchedule")].key}' nodes)
  open=$(echo "$open" | awk '/^True *(node-role.kubernetes.io\/control-plane)? *$/ { count++ } END { print count + 0 }')
  if [ "$open" -lt 2 ]; then
    echo 'Cluster DNS stays on one node, because no other node accepts it. Repeat `operate.sh spread-dns` later.'
    return
  fi

  # k3s starts one replica, and keeps a changed number.
  [ "$replicas" != 1 ] || k -n kube-system scale deployment coredns --replicas=2
  await is_dns_spread
}

# Queues

# The resources that run pods.
workload_resources='pods deployments.apps statefulsets.apps replicasets.apps jobs.batch cronjobs.batch leaderworkersets.leaderworkerset.x-k8s.io jobsets.jobset.x-k8s.io trainjobs.trainer.kubeflow.org mpijobs.kubeflow.org pytorchjobs.kubeflow.org rayjobs.ray.io rayclusters.ray.io jobs.batch.volcano.sh daemonsets.apps jaxjobs.kubeflow.org paddlejobs.kubeflow.org tfjobs.kubeflow.org xgboostjobs.kubeflow.org rayservices.ray.io'

# Prints the kinds that create pods and that the cluster serves, with commas.
job_kinds() {
  definitions=$(rows '{.metadata.name}' customresourcedefinitions)
  printf 'cronjobs.batch,jobs.batch,deployments.apps,statefulsets.apps,replicasets.apps'
  for definition in $definitions; do
    case " $workload_resources " in *" $definition "*) printf ',%s' "$definition" ;; esac
  done
}

preview=aic-tenants-preview

# A copy of the policy that judges only dry runs of objects with the label app=$preview.
# Its last validation refuses one name, which shows when the copy is in force.
start_preview() {
  copy=$(sed "s/aic-tenants/$preview/" "$1/admission.policy.yaml")
  # shellcheck disable=SC2086 # The variable can contain options.
  printf '%s\n' "$copy" | ${AIC_KUBECTL:-kubectl} create -f - >/dev/null
  k patch validatingadmissionpolicy "$preview" --type json -p '[
    {"op": "add", "path": "/spec/matchConstraints/namespaceSelector", "value": {}},
    {"op": "add", "path": "/spec/matchConstraints/objectSelector", "value": {"matchLabels": {"app": "'$preview'"}}},
    {"op": "add", "path": "/spec/matchConditions", "value": [{"name": "dry-run", "expression": "request.dryRun"}]},
    {"op": "add", "path": "/spec/validations/-", "value": {"expression": "request.name != \"'$preview'\""}}]' >/dev/null
  await is_previewing
}

is_previewing() {
  answer=$(k -n kube-system create deployment "$preview" --image unused --dry-run=server 2>&1) || true
  case $answer in
    *'denied request'*) ;;
    *) echo "the copy of the policy is not in force: $answer" && return 1 ;;
  esac
}

stop_preview() {
  delete_named validatingadmissionpolicybindings "$preview"
  delete_named validatingadmissionpolicies "$preview"
}

# list_refused NAMESPACE: any error other than a refusal stops the script.
list_refused() {
  answers=$(kube -n "$1" label "$kinds,pods" --all --overwrite --dry-run=server "app=$preview" 2>&1 >/dev/null) && return
  while IFS= read -r answer; do
    case $answer in
      *"$preview"*'denied request: '*) echo "$1: ${answer%%ValidatingAdmissionPolicy*}${answer#*denied request: }" ;;
      Warning:*) ;;
      *) fail "the workloads of namespace $1 were not checked: $answer" ;;
    esac
  done <<END
$answers
END
}

# can_write ACCOUNT ARGUMENT...: kubectl exits with 1 both for "no" and for an error.
can_write() {
  account=$1
  shift
  answer=$(k auth can-i "$@" --as "$account" 2>&1) || true
  case $answer in
    *yes) return 0 ;;
    no | no\ * | *"
no"*) return 1 ;;
    *) fail "the rights of $account were not checked: $answer" ;;
  esac
}

# list_accounts NAMESPACE POLICY_FILE: the ServiceAccounts that the policy treats as users.
list_accounts() {
  subjects='{range .subjects[?(@.kind=="ServiceAccount")]}{.namespace}:{.name} {end}'
  accounts=$(rows "$subjects" rolebindings -n "$1")
  exempt=$(sed -n '/"system:serviceaccount:/p' "$2")
  listed=''
  for own in $accounts; do
    case $own in :*) own=$1$own ;; esac
    own=system:serviceaccount:$own
    if among "$own" "$listed"; then continue; fi
    case $exempt in *"\"$own\""*) continue ;; esac

    for right in create,pods patch,pods delete,jobs.batch create,jobs.batch patch,rayclusters.ray.io; do
      can_write "$own" "${right%,*}" "${right#*,}" -n "$1" || continue
      if can_write "$own" patch "${right#*,}" --all-namespaces; then continue; fi

      echo "$1: ServiceAccount ${own##*:} can ${right%,*} ${right#*,}, and gets the restrictions of a user; see \`aic explain AIC1630\`"
      listed="$listed $own"
      break
    done
  done
}

do_refused() {
  folder=$(dirname "$0")
  folder=$folder/../kubernetes/namespaces
  files=$(grep -l '^    [^ ]*/admission: aic-tenants$' "$folder"/*.yaml)
  kinds=$(job_kinds)
  has_users=$(sed -n '/remove metadata.ownerReferences/p' "$folder/admission.policy.yaml")

  stop_preview
  start_preview "$folder"
  echo 'The policy would refuse these workloads:'
  while IFS= read -r file; do
    file=${file##*/}
    list_refused "${file%.yaml}"
    if [ -z "$has_users" ] || [ ! -e "$folder/../policy/$file" ]; then continue; fi
    roles=$(sed -n '/^kind: Role$/p' "$folder/../policy/$file")
    if [ -n "$roles" ]; then
      list_accounts "${file%.yaml}" "$folder/admission.policy.yaml"
    fi
  done <<END
$files
END
  echo 'End of the list.'
  stop_preview
}

do_stop_jobs() {
  if [ $# = 1 ]; then set -- "$1" '*'; fi
  sh "$(dirname "$0")/owned.sh" stop-jobs "$@"
}

# The playbooks send this script through standard input, and name the cluster in AIC_KUBECTL.
server_path=''
if [ -z "${AIC_KUBECTL:-}" ]; then
  # shellcheck source=/dev/null
  . "$(dirname "$0")/context.sh"
  fix_context
  server_path=$(raw_path '')
fi

action=do_$(echo "${1:-}" | tr - _)
command -v "$action" >/dev/null || fail 'unknown command; see the top of this script'
shift

left_out=''
[ ! -e "${AIC_LEFT_OUT:-}" ] || left_out=$(cat "$AIC_LEFT_OUT")
if [ -n "$left_out" ] && among "$action" "$batch_actions"; then
  with_remaining "$action" "$@"
else
  "$action" "$@"
fi
