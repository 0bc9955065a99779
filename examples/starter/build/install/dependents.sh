# shellcheck shell=sh
# Finds what a deletion would take with it. owned.sh and uninstall.sh source this file.
#
# In a table of origins, the content has these words: the UID, the deletion time, the UID,
# apiVersion, kind and name of the owner, the Helm release, the certificate, the original, and the
# instance label.
# shellcheck disable=SC2016 # The awk programs have their own variables.
# shellcheck disable=SC2154 # survey.sh sets the variables.

# Callers list the keys of the releases, StatefulSets and Secrets that are ours or were ours.
creators=''

# list_origins TABLE RESOURCES SCOPE: fails if the user may not list the objects.
list_origins() {
  query "$work/rows" "$2" "$3" --show-managed-fields "$(output origin)"
  [ -n "$is_readable" ] || return
  identify <"$work/rows" >"$work/$1" || exit
}

# Removes the rows of the table `origins` that Kubernetes or one of our objects has created.
drop_created() {
  creators=$creators table '
    function was_created_by(kind, name) { return is_among(kind "/" $4 "/" name, ENVIRON["creators"]) }
    function is_from_kubernetes() {
      return $3 ~ /^event/ || origin[9] != "-" ||
        $3 == "endpoints" && ($8 == "aic" || $10 !~ tools) ||
        $3 == "lease.coordination.k8s.io" && $10 !~ tools ||
        $3 == "serviceaccount" && $5 ~ /^(default|builder|deployer)$/ && $10 !~ tools ||
        $3 == "configmap" && $5 ~ /^(kube-root-ca|openshift-service-ca)\.crt$/ ||
        $3 ~ /^rolebinding/ && $5 ~ /^system:/ && $10 !~ tools
    }
    # Anybody can copy a name or a label, so these count only if no other program has written the object.
    function is_only_from_controllers() { return $10 ~ /^,([A-Za-z]+:(helm|helm-controller|kube-controller-manager|kube-scheduler|k3s|csi-[a-z]+),)+$/ }
    function is_named_after_creator(    words, i, name, is_release) {
      for (i = split(ENVIRON["creators"], words, " "); i > 0; i--) {
        name = words[i]; sub(/.*\//, "", name)
        is_release = words[i] == "release/" $4 "/" name
        if (is_release && $3 ~ /^(secret|configmap)$/ && index($5, "sh.helm.release.v1." name ".v") == 1) return 1

        # An operator generates the certificate of its webhook.
        if (is_release && $3 == "secret" && index($5, name "-") == 1 && $5 ~ /webhook|admission/ && $10 !~ tools) return 1

        if (!is_only_from_controllers()) continue
        if (is_release && origin[10] == name) return 1
        if (short(words[i]) == "statefulset/" $4 "/" name && $3 == "persistentvolumeclaim" && $5 ~ ("-" name "-[0-9]+$")) return 1
      }
    }
    BEGIN { tools = ":(kubectl|helm|kustomize-controller|argocd)" }
    { split($11, origin, " ") }
    origin[2] != "-" || is_from_kubernetes() || is_named_after_creator() { next }
    $13 == "foreign" && (was_created_by("release", origin[7]) || was_created_by("certificate.cert-manager.io", origin[8]) || was_created_by($3, $5)) { next }
    { print }' "$work/origins" >"$work/remaining"
}

# follow_owners: replaces each row of `remaining` that has an owner with that owner, up to the top.
# An object whose owner is gone is about to be collected.
follow_owners() {
  for _ in 1 2 3 4 5 6; do
    table 'BEGIN { while ((getline line <path("origins")) > 0) { split(cell(line, 11), origin, " "); known[origin[1]] = 1 } }
      { split($11, origin, " ") }
      origin[3] != "-" && !(origin[3] in known) && !seen[origin[3]]++ { print type_of(origin[4], origin[5]), $4, origin[6] }' \
      "$work/remaining" >"$work/parents"
    table '{ split($11, origin, " ") } origin[3] == "-"' "$work/remaining" >>"$work/roots"
    [ -s "$work/parents" ] || return 0

    : >"$work/origins"
    while IFS=$tab read -r parent_type parent_namespace parent_name; do
      look_up "$parent_type" "$parent_namespace" "$parent_name"
      [ "$state" != unreadable ] || fail "Nothing was deleted, because you may not read $parent_type $parent_name."
      cat "$work/object" >>"$work/origins"
    done <"$work/parents"
    drop_created
  done
}

# Writes the table `roots`: the objects in `origins`, or their owners, that nothing of ours has created.
find_roots() {
  : >"$work/roots"
  drop_created
  follow_owners
}

# find_contents NAMESPACE: writes the tables `origins` and `roots` for all objects of a namespace.
# It fails if some of them cannot be listed.
find_contents() {
  if [ ! -e "$work/deletable" ]; then
    # The metrics APIs have nothing that can be deleted.
    if ! kubectl api-resources --namespaced --verbs list,delete -o name >"$work/deletable" 2>"$work/error" </dev/null; then
      failed=$(tr ' ' '\n' <"$work/error" | grep -E '^[a-z0-9.-]+/v[0-9a-z]+:$' | grep -v 'metrics\.k8s\.io/') || true
      if [ ! -s "$work/deletable" ] || [ -n "$failed" ]; then
        fail "Nothing was deleted, because an API does not answer: $(tail -n 1 "$work/error")"
      fi
    fi
  fi

  resources=$(grep -v '^events' "$work/deletable" | paste -s -d , -) || exit
  list_origins origins "$resources" "--namespace=$1" || return
  cp "$work/origins" "$work/contents" || exit
  find_roots
}

# find_instances CRD: writes the table `roots` for the objects of a CRD.
find_instances() {
  : >"$work/roots"
  cut -f 2 "$work/kinds" | grep -qxF "$1" || return 0
  list_origins origins "$1" --all-namespaces || fail "Nothing was deleted, because you may not list all $1."
  find_roots
}

# read_release NAMESPACE NAME: writes the table `parts`, with the objects that Helm would delete.
read_release() {
  helm get manifest "$2" --namespace "$1" >"$work/manifests" </dev/null
  outer_namespace=$default_namespace default_namespace=$1
  read_manifests "$2" "$work/manifests" >"$work/parts"
  default_namespace=$outer_namespace
}

# others_among STATES: prints the titles of up to five `roots` that are not in `parts`, and whose
# state does not match the pattern.
others_among() {
  states=$1 table 'BEGIN { load("parts", parts) }
    $13 !~ "^(" ENVIRON["states"] ")$" && !($1 in parts) && !seen[$1]++ && ++count <= 5 { text = text ", " $2 }
    END { if (count) print substr(text, 3) (count > 5 ? " and " (count - 5) " more" : "") }' "$work/roots"
}

# find_users_of_definitions STATES: sets $users to the other people's objects of the CRDs in `parts`.
find_users_of_definitions() {
  users=''
  table '$3 ~ /^customresourcedefinition/ { print $5 }' "$work/parts" >"$work/definitions"
  while read -r definition; do
    find_instances "$definition"
    users=$(others_among "$1")
    [ -z "$users" ] || return 0
  done <"$work/definitions"
}

# delete_object TYPE NAMESPACE NAME [OPTION...]
delete_object() {
  doomed_type=$1 doomed_namespace=$2 doomed_name=$3
  shift 3
  case $doomed_type in
    # Kueue's finalizer keeps these objects for as long as a queue refers to their name.
    resourceflavor.kueue.x-k8s.io | topology.kueue.x-k8s.io)
      kubectl delete "$doomed_type" "$doomed_name" --ignore-not-found --wait=false </dev/null
      if ! kubectl patch "$doomed_type" "$doomed_name" --type merge --patch '{"metadata": {"finalizers": null}}' 2>"$work/error" </dev/null; then
        grep -q NotFound "$work/error" || fail "$(cat "$work/error")"
      fi
      ;;
    *)
      [ "$doomed_namespace" = - ] || set -- --namespace "$doomed_namespace" "$@"
      kubectl delete "$doomed_type" "$doomed_name" --ignore-not-found "$@" </dev/null
      ;;
  esac
}
