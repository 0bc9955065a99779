#!/bin/sh
# Removes what this design owns, after showing it. Data, the pod network, adopted objects and
# whatever others use all stay. `install.sh --uninstall` calls this script.
#
# Usage: uninstall.sh [--yes | --plan]
# shellcheck disable=SC2016 # The awk programs have their own variables.
set -eu
# shellcheck source=SCRIPTDIR/survey.sh
. "$(dirname "$0")/survey.sh"
# shellcheck source=SCRIPTDIR/dependents.sh
. "$here/dependents.sh"

mode=${1:-}
case $mode in '' | --yes | --plan) ;; *) sed -n '5s/^# //p' "$0" >&2 && exit 2 ;; esac

# The table `kept` has the key and the reason of everything that stays. The first reason counts.
stays() { printf '%s\t%s\n' "$1" "$2" >>"$work/kept"; }
is_kept() { cut -f 1 "$work/kept" | grep -qxF "$1"; }

# keep_where CONDITION REASON: the condition is about a row of `objects`.
keep_where() {
  reason=$2 table 'BEGIN { load("volumes", volumes); load("classes", classes); load("holders", holders); load("kept", kept) }
    '"$1"' { print $1, ENVIRON["reason"] }' "$work/objects" >"$work/more"
  cat "$work/more" >>"$work/kept"
}

# Writes the table `objects`, in the order of the installation and without what is absent.
read_installation() {
  table 'NR > 1 && $7 != "-"' "$here/contents.tsv" >"$work/units"
  read_units units
  read_owners

  while IFS=$tab read -r form name namespace _; do
    [ "$form" = release ] || continue
    look_up_release "$namespace" "$name"
    printf 'release/%s\tRelease %s\trelease\t%s\t%s\t-\t%s\t-\t-\t-\t-\t%s\t%s\n' \
      "$namespace/$name" "$namespace/$name" "$namespace" "$name" "$owner" "$name" "$state" >>"$work/objects"
  done <"$work/units"

  table 'BEGIN { while ((getline line <path("units")) > 0) position[cell(line, 2)] = ++count }
    $13 != "absent" && !($13 == "unreadable" && $12 ~ /^acceptance\//) { print position[$12], NR, $0 }' "$work/objects" >"$work/unsorted"
  sort -k 1,1n -k 2,2n "$work/unsorted" | cut -f 3- >"$work/objects"

  creators=$(table '$13 == "ours" && $3 ~ /^(release|statefulset.apps|certificate.cert-manager.io)$/ { printf "%s ", $1 }' "$work/objects")
  creators=$creators$(table '$10 != "-" { count = split($10, names, " "); for (i = 1; i <= count; i++) printf " secret/%s/%s", $3, names[i] }' "$work/units")
}

# A GitOps controller would restore each deleted object.
stop_under_controller() {
  units=$(table '$12 ~ /^install\/(flux|argocd)/ && $13 != "foreign" && $13 != "other" && kind_of($2) ~ /^(Kustomization|Application)$/ { print "  " $2 }' "$work/objects")
  [ -z "$units" ] || fail "Nothing was removed, because a GitOps controller applies this bundle:
$units
Detach the controller first, without pruning. \`aic explain uninstall\` has the steps."
}

# Writes the tables `volumes` (the namespaces with PVCs), `classes` (the StorageClasses, drivers and
# provisioners in use) and `holders` (the objects whose deletion would delete a PVC).
read_volumes() {
  : >"$work/classes"
  if ! list_origins claims persistentvolumeclaims --all-namespaces; then
    : >"$work/claims"
    echo unknown >"$work/classes"
    table '$4 != "-" && !seen[$4]++ { print $4 }' "$work/objects" >"$work/namespaces"
    while read -r namespace; do
      list_origins more persistentvolumeclaims "--namespace=$namespace" || continue
      cat "$work/more" >>"$work/claims"
    done <"$work/namespaces"
  fi
  table '{ print $4 }' "$work/claims" >"$work/volumes"

  query "$work/rows" persistentvolumeclaims,persistentvolumes --all-namespaces \
    -o 'jsonpath={range .items[*]}{.spec.storageClassName} {.spec.csi.driver} {.metadata.annotations.pv\.kubernetes\.io/provisioned-by} {end}'
  [ -n "$is_readable" ] || echo unknown >>"$work/classes"
  tr -s ' ' '\n' <"$work/rows" | sed '/^$/d' >>"$work/classes"

  # An ephemeral volume belongs to its pod, and has no lasting data.
  table '{ split($11, origin, " ") } origin[3] != "-" && origin[5] != "Pod"' "$work/claims" >"$work/level"
  : >"$work/holders"
  for _ in 1 2 3 4; do
    table '{ split($11, origin, " ") } origin[3] != "-" && !seen[origin[3]]++ { print type_of(origin[4], origin[5]), $4, origin[6] }' \
      "$work/level" >"$work/parents"
    : >"$work/level"
    while IFS=$tab read -r type namespace name; do
      look_up "$type" "$namespace" "$name"
      cat "$work/object" >>"$work/level"
    done <"$work/parents"
    cat "$work/level" >>"$work/holders"
  done
}

keep_data() {
  keep_where 'kind_of($2) ~ /^(PersistentVolume(Claim)?|VolumeSnapshot(Content)?|ObjectBucketClaim)$/' 'It holds data.'
  keep_where '$1 in holders' 'Its deletion would delete a volume.'
  keep_where '$3 == "namespace" && $5 in volumes' 'It has volumes.'
  keep_where 'kind_of($2) ~ /^(StorageClass|CSIDriver)$/ && ($5 in classes || "unknown" in classes)' 'A volume may use it.'

  # Buckets have no volume, so a storage cluster always stays.
  keep_where '$3 ~ /\.ceph\.rook\.io$/' 'It is a part of a storage cluster.'
  table 'BEGIN { load("kept", kept) } $1 in kept && kind_of($2) == "StorageClass" && match($11, /"provisioner": "[^"]*/) {
    print substr($11, RSTART + 16, RLENGTH - 16) }
    $3 ~ /\.ceph\.rook\.io$/ { print "csi.ceph.com" }' "$work/objects" >"$work/more"
  cat "$work/more" >>"$work/classes"
}

# Prints why a release must stay, if it must.
judge_release() {
  case $role in
    network) echo 'It provides the pod network.' && return ;;
    storage:*)
      if grep -qF -e "${role#storage:}" -e unknown "$work/classes"; then echo 'A volume may need this driver.' && return; fi
      ;;
  esac

  reason=$(table 'BEGIN { load("holders", holders); load("classes", classes); load("volumes", volumes) }
    kind_of($2) ~ /^PersistentVolume(Claim)?$/ || $1 in holders || $3 == "namespace" { print "Helm would delete " $2 " with it."; exit }
    kind_of($2) ~ /^(StorageClass|CSIDriver)$/ && ($5 in classes || "unknown" in classes) { print "A volume may use its " $2 "."; exit }' "$work/parts")
  if [ -n "$reason" ]; then echo "$reason" && return; fi

  find_users_of_definitions ours
  [ -z "$users" ] || echo "Others use its CRDs: $users."
}

# Helm never deletes the CRDs in a chart's directory crds/, but their objects need the operator.
add_definitions_of_chart() {
  helm get all "$name" --namespace "$namespace" </dev/null >"$work/manifests" \
    --template '{{range .Release.Chart.CRDObjects}}{{printf "\n---\n%s" .File.Data}}{{end}}'
  read_manifests "$name" "$work/manifests" >"$work/lasting"
  cat "$work/lasting" >>"$work/parts"
  table '{ print $1, $2, "Helm does not delete the CRDs that a chart has in crds/." }' "$work/lasting" >>"$work/leftovers"
}

keep_addons() {
  while IFS=$tab read -r form name namespace _ _ _ _ role _; do
    if [ "$form" = release ]; then
      key=release/$namespace/$name
      grep -q "^$key$tab.*${tab}ours\$" "$work/objects" || continue
      read_release "$namespace" "$name"
      add_definitions_of_chart
      judge_release >"$work/reason" </dev/null
      [ ! -s "$work/reason" ] || stays "$key" "$(cat "$work/reason")"
    elif [ "$role" = network ]; then
      keep_where "\$12 == \"$name\"" 'The pod network needs it.'
    fi
  done <"$work/units"

  table '$3 ~ /^customresourcedefinition/ && $13 == "ours"' "$work/objects" >"$work/own-definitions"
  while IFS= read -r row; do
    printf '%s\n' "$row" >"$work/parts"
    find_users_of_definitions ours
    [ -z "$users" ] || stays "${row%%"$tab"*}" "Others use it: $users."
  done <"$work/own-definitions"

  # A driver also needs its settings, its credentials and the other add-ons in its namespace.
  table 'BEGIN { load("kept", kept); while ((getline line <path("units")) > 0) if (cell(line, 8) ~ /^storage:/) drivers[cell(line, 2)] = 1 }
    $3 == "release" && $1 in kept && $5 in drivers || $1 in kept && $3 ~ /\.ceph\.rook\.io$/ { print $4 }' "$work/objects" >"$work/volumes"
  keep_where '$4 in volumes && $4 != "kube-system"' 'It belongs to a storage that stays.'
  if [ -s "$work/volumes" ]; then
    keep_where '$12 == "kubernetes/storage" && kind_of($2) !~ /^(StorageClass|SnapshotSchedule)$/' 'It belongs to a storage that stays.'
  fi
}

keep_namespaces() {
  table 'BEGIN { load("kept", kept) } $1 in kept { print $4 }' "$work/objects" >"$work/volumes"
  keep_where '$3 == "namespace" && $5 in volumes' 'It has objects that stay.'

  table 'BEGIN { load("kept", kept) } $3 == "namespace" && !($1 in kept) { print $5 }' "$work/objects" >"$work/namespaces"
  : >"$work/parts"
  while read -r name; do
    if ! find_contents "$name"; then
      stays "namespace/$name" 'You may not list all of its objects.'
      continue
    fi
    others=$(others_among ours)
    [ -z "$others" ] || stays "namespace/$name" "It has objects that this design did not create: $others."
  done <"$work/namespaces"

  # Such a namespace allows privileged pods, and only this policy restricts them.
  if table 'BEGIN { load("kept", kept) } $3 == "namespace" && $1 in kept && $13 != "taken" && index($11, "/admission\": \"aic-tenants\"") { found = 1 }
    END { exit !found }' "$work/objects"; then
    keep_where 'kind_of($2) ~ /^ValidatingAdmissionPolicy/ && $5 == "aic-tenants"' 'It guards a namespace that stays.'
  fi
}

decide() {
  for list in kept leftovers; do : >"$work/$list"; done
  read_volumes
  keep_where '$13 ~ /^(earlier|adopted|taken)$/' 'It was adopted, so this design may not have created it.'
  keep_where '$13 ~ /^(foreign|other)$/' 'It does not belong to this design.'
  keep_where '$13 == "unreadable"' 'Its owner is not checked, because you may not read it.'
  keep_data
  keep_addons
  keep_namespaces

  # Later units go first, and namespaces last, because they have the records of the releases.
  table 'BEGIN { load("kept", kept) } !($1 in kept) { rows[++count] = $0 }
    END { for (last = 0; last < 2; last++) for (i = count; i > 0; i--) if ((cell(rows[i], 3) == "namespace") == last) print rows[i] }' \
    "$work/objects" >"$work/doomed"
}

print_decision() {
  print_context
  if [ -s "$work/doomed" ]; then echo 'Remove:'; else echo 'There is nothing to remove.'; fi
  table '{ print "  " $2 }' "$work/doomed"
  if grep -q '^sriovnetwork' "$work/doomed"; then
    echo 'The SR-IOV operator reboots the nodes of the pools to undo their settings.'
  fi

  table 'BEGIN { load("objects", objects) } !seen[$1]++ { print $1, cell(objects[$1], 2), $2 }' "$work/kept" >"$work/staying"
  table 'BEGIN { load("objects", objects); while ((getline line <path("objects")) > 0) ours[cell(line, 3) == "namespace" ? cell(line, 5) : cell(line, 4)] = 1 }
    !($1 in objects) && $4 in ours { print $1, $2, "It holds data." }' "$work/claims" >>"$work/staying"
  cat "$work/leftovers" >>"$work/staying"
  ! grep -q "^nodes$tab" "$work/units" || printf 'nodes\tThe nodes, with their labels, taints and software\tPods and volumes can depend on them.\n' >>"$work/staying"

  [ ! -s "$work/staying" ] || echo 'Keep:'
  table '!($3 in lists) { order[++count] = $3 } { lists[$3] = lists[$3] "\n    " $2 }
    END { for (i = 1; i <= count; i++) print "  " order[i] lists[order[i]] }' "$work/staying"
}

remove() {
  while IFS=$tab read -r _ _ type namespace name _; do
    case $type in
      release) helm uninstall "$name" --namespace "$namespace" --wait </dev/null ;;
      # An operator must remove its finalizers before its release is uninstalled.
      *) delete_object "$type" "$namespace" "$name" "--timeout=${AIC_TIMEOUT:-1800}s" ;;
    esac
  done <"$work/doomed"

  if grep -q "^nodes$tab" "$work/units" && may patch nodes -; then
    kubectl label nodes --selector "$mark=$design" "$mark-" >/dev/null
  fi
}

use_temporary_directory
discover
read_installation
stop_under_controller
decide
print_decision
if [ "$mode" = --plan ] || [ ! -s "$work/doomed" ]; then exit; fi

if [ "$mode" != --yes ]; then
  printf 'Remove these from this context? [y/N] '
  read -r answer || answer=''
  case $answer in y | Y | yes) ;; *) fail 'Nothing was removed.' ;; esac
fi
remove
echo "The design $design is uninstalled."
