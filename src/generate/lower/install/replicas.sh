#!/bin/sh
# Passes the number of replicas between this bundle and its autoscalers, without changing it.
# Run it before you apply or push the workloads. It is safe to run again.
set -eu
# shellcheck source=/dev/null
. "$(dirname "$0")/context.sh"
fix_context

# resource API_VERSION KIND: prints the name of a kind for kubectl.
resource() {
  echo "$2.${1%/*}"
}

# hand_over API_VERSION KIND NAMESPACE NAME: the bundle no longer sets the number. Without another
# manager, the API server would reset it to 1.
hand_over() {
  case $served in *" ${1%/*}/"*) ;; *) return 0 ;; esac
  replicas=$(if_exists kubectl get "$(resource "$1" "$2")" "$4" --namespace "$3" \
    -o 'jsonpath={.spec.replicas}')
  [ -n "$replicas" ] || return 0

  kubectl apply --server-side --field-manager=aic-hand-over -f - <<END
apiVersion: $1
kind: $2
metadata: { namespace: "$3", name: "$4" }
spec: { replicas: $replicas }
END
}

# take_back API_VERSION KIND NAMESPACE NAME: lets the bundle set the number without a conflict.
take_back() {
  # shellcheck disable=SC2016 # The variables belong to the template.
  managers=$(if_exists kubectl get "$(resource "$1" "$2")" "$4" --namespace "$3" \
    --show-managed-fields -o 'go-template={{range $index, $entry := .metadata.managedFields}}
      {{- $index}} {{.manager}} {{.subresource}}{{"\n"}}{{end}}')

  # A later entry goes first, so that the other indexes stay valid.
  operations=$(printf '%s\n' "$managers" | awk '$2 == "aic-hand-over" || $3 == "scale" {
    path = "/metadata/managedFields/" $1
    test = "{\"op\": \"test\", \"path\": \"" path "/manager\", \"value\": \"" $2 "\"}"
    all = test ", {\"op\": \"remove\", \"path\": \"" path "\"}" (all ? ", " all : "")
  } END { print all }')
  [ -n "$operations" ] || return 0

  kubectl patch "$(resource "$1" "$2")" "$4" --namespace "$3" --type json --patch "[$operations]"
}

# delete_ours TYPE NAMESPACE NAME: deletes an object if it has this design's label.
delete_ours() {
  here=$(dirname "$0")
  if [ -e "$here/owned.sh" ]; then
    sh "$here/owned.sh" delete "$1/$2/$3"
    return
  fi

  # A layer has no owned.sh.
  design=$(awk '$1 == "design" { print $2 }' "$here/contents.tsv")
  kubectl delete "$1" --namespace "$2" --field-selector "metadata.name=$3" --selector "aic.local/design=$design"
}

# keep_autoscaler API_VERSION KIND NAMESPACE NAME KEPT: deletes the generated autoscalers of an
# object, except that of the kind KEPT. It leaves the user's own autoscalers alone.
keep_autoscaler() {
  for autoscaler in HorizontalPodAutoscaler ScaledObject; do
    [ "$autoscaler" != "$5" ] || continue
    case $autoscaler:$served in ScaledObject:*' keda.sh/'* | Horizontal*) ;; *) continue ;; esac
    if ! manager=$(answer_of if_exists kubectl get "$autoscaler" "$4" --namespace "$3" \
      -o 'jsonpath={.metadata.labels.app\.kubernetes\.io/managed-by}'); then
      case $manager in *Forbidden*) ;; *) echo "$manager" >&2 && exit 1 ;; esac
      echo "Not checked: whether $4 still has a $autoscaler, because you may not read it."
    fi
    [ "$manager" = aic ] || continue

    # The autoscaler can write the number until it is gone, and only it shows that work is left.
    [ "$5" != none ] || take_back "$@"
    delete_ours "$(echo "$autoscaler" | tr '[:upper:]' '[:lower:]')" "$3" "$4"
    [ "$5" != none ] || take_back "$@"
  done
}

served=$(kubectl api-versions)
served=" $(printf '%s\n' "$served" | tr '\n' ' ')"
