# shellcheck shell=sh
# Finds what a deletion would take with it. gate.sh sources this file.
#
# The table `listed` has the objects that may go: the bundle or a release names them, and they have our
# mark. An object that descends from them by owner references goes with them. Any other is a stranger.
# shellcheck disable=SC2016 # The awk programs have their own variables.
# shellcheck disable=SC2154 # survey.sh sets the variables.

functions=$functions'
# What Kubernetes, OpenShift and Helm create in a namespace without an owner reference. An object that a
# person has written does not count.
function comes_with_namespace() {
  if ($LIFETIME == "hook") return !holds_data() && $MANAGERS ~ /^,([A-Za-z]+:(helm|helm-controller|kube-controller-manager|k3s),)+$/
  if ($MANAGERS ~ /:(kubectl|helm|kustomize-controller|argocd)/) return 0

  return $TYPE == "serviceaccount" && $NAME ~ /^(default|builder|deployer)$/ ||
    $TYPE == "configmap" && $NAME ~ /^(kube-root-ca|openshift-service-ca)\.crt$/ ||
    $TYPE == "endpoints" && $MANAGERS ~ /^,Update:(kube-controller-manager|k3s),$/ ||
    is_kind("RoleBinding") && $NAME ~ /^system:(image-pullers|image-builders|deployers)$/ ||
    is_kind("ClusterServiceVersion") && has_word($CONTENT, "olm.copiedFrom")
}'

# read_ancestors TABLE: writes the table `family`, with the rows of a table and all of their owners. An
# owner that is gone has no row, and one that cannot be read has no owner itself.
read_ancestors() {
  cp "$work/$1" "$work/family"
  : >"$work/sought"
  while :; do
    table 'BEGIN { load("family", family, UID); load("listed", listed, UID); load("sought", sought) }
      !($UID in listed) && $PARENTS != "-" {
        for (i = split($PARENTS, parents, ";") - 1; i > 0; i--) {
          split(parents[i], parent, " ")
          uid = parent[1]
          if (!(uid in family || uid in listed || uid in sought || seen[uid]++)) print uid, type_of(parent[2], parent[3]), $NAMESPACE, parent[4]
        }
      }' "$work/family" >"$work/parents"
    [ -s "$work/parents" ] || return 0

    cat "$work/parents" >>"$work/sought"
    while IFS=$tab read -r parent_uid parent_type parent_namespace parent_name; do
      look_up "$parent_type" "$parent_namespace" "$parent_name"
      export parent_uid parent_type parent_name state
      table '$UID == ENVIRON["parent_uid"]
        END {
          load("kinds", kinds); type = ENVIRON["parent_type"]
          if (ENVIRON["state"] == "unreadable" || !(type in kinds)) print_row(type, type, "-", ENVIRON["parent_name"], "-", "unreadable", ENVIRON["parent_uid"])
        }' "$work/object" >>"$work/family"
    done <"$work/parents"
  done
}

# find_strangers TABLE: sets $strangers to the titles of the topmost owners that are not listed. An
# object whose owners are all gone, or that is being deleted, is leaving anyway.
find_strangers() {
  read_ancestors "$1"
  strangers=$(table 'BEGIN { load("listed", listed, UID) }
    $UID in listed || $DELETION != "-" || $PARENTS != "-" || comes_with_namespace() { next }
    !seen[$KEY]++ && ++count <= 5 { text = text ", " $TITLE }
    END { if (count) print substr(text, 3) (count > 5 ? " and " (count - 5) " more" : "") }' "$work/family")
}

# read_contents NAMESPACE: writes the table `contents`, and sets $obstacle if it is incomplete.
read_contents() {
  : >"$work/contents"

  # The metrics APIs store nothing.
  silent=$(grep -v 'metrics\.k8s\.io/' "$work/stale" | head -n 1)
  if [ -n "$silent" ]; then
    obstacle="The API $silent does not answer, so its objects are not known."
    return
  fi

  resources=$(table '$IS_NAMESPACED == "true" && $IS_DELETABLE == "true" && $RESOURCE !~ /^events(\.events\.k8s\.io)?$/ {
    printf "%s%s", (count++ ? "," : ""), $RESOURCE }' "$work/kinds")
  list_objects contents origin "$resources" "--namespace=$1"
  [ -n "$is_readable" ] || obstacle='You may not list all of its objects.'
}

# check_namespace NAME: sets $obstacle if the namespace has a stranger.
check_namespace() {
  # Somebody may have added a CRD, or removed one.
  discover
  read_contents "$1"
  [ -z "$obstacle" ] || return 0

  find_strangers contents
  [ -z "$strangers" ] || obstacle="It has objects that this design did not create, or that stay: $strangers."
}

# check_definition CRD: sets $obstacle if a stranger uses the CRD.
check_definition() {
  if ! wanted=$1 has kinds '$RESOURCE == ENVIRON["wanted"]'; then
    # A CRD that serves no version can still have objects.
    look_up customresourcedefinition.apiextensions.k8s.io - "$1"
    [ "$state" = absent ] || obstacle="The objects of the CRD $1 cannot be listed."
    return
  fi

  list_objects instances origin "$1" --all-namespaces
  if [ -z "$is_readable" ]; then
    obstacle="You may not list all $1."
    return
  fi
  find_strangers instances
  [ -z "$strangers" ] || obstacle="Others use its CRDs: $strangers."
}

# The namespaces of queues allow privileged pods, and only this policy restricts them.
check_tenant_policy() {
  query "$work/guarded" namespaces -o 'jsonpath={range .items[*]}{.metadata.uid}{"\t"}{.metadata.name}{"\t"}{.metadata.labels}{"\n"}{end}'
  guarded=$(table 'BEGIN { load("listed", listed, UID) } !($1 in listed) && index($3, "/admission\":\"aic-tenants\"") { print $2; exit }' "$work/guarded")

  [ -z "$guarded" ] || obstacle="It guards the namespace $guarded, which stays."
  [ -n "$is_readable" ] || obstacle='You may not list the namespaces that it guards.'
}

# check_containers TABLE: sets $obstacle if an object of the table holds or serves a stranger.
check_containers() {
  table 'seen[$KEY]++ { next }
    is_definition() { print "definition", $NAME }
    $TYPE == "namespace" { print "namespace", $NAME }
    is_kind("ValidatingAdmissionPolicy(Binding)?") && $NAME == "aic-tenants" { print "policy", $NAME }' "$work/$1" >"$work/containers"

  while [ -z "$obstacle" ] && IFS=$tab read -r container container_name; do
    case $container in
      definition) check_definition "$container_name" ;;
      namespace) check_namespace "$container_name" ;;
      policy) check_tenant_policy ;;
    esac
  done <"$work/containers"
}
