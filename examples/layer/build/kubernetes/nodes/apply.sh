#!/bin/sh
# Applies labels (and the Rook annotation) to nodes that have joined. Idempotent. Requires kubectl and cluster-admin access.
# Skips other nodes: applying would create the Node, and the kubelet ignores registerWithTaints if its Node already exists.
# With names as arguments, it labels only those nodes, and sets no taint.
set -eu
here=$(dirname "$0")
cd "$here"

joined=$(kubectl get nodes -o name "$@")
nodes=$(kubectl kustomize .)
# The list goes through standard input: BSD awk rejects newlines in -v, and a variable has a size limit.
patches=$(printf '%s\n---\n%s\n---\n' "$joined" "$nodes" | awk -v named=$# '
  /^node\// { known[substr($0, 6)] = 1; next }
  /^  name: / { name = $2; gsub(/"/, "", name) }
  $0 != "---" { document = document $0 "\n"; next }
  name in known { printf "%s---\n", document }
  name != "" && !(name in known) && !named { print "not joined yet: " name >"/dev/stderr" }
  { delete known[name]; document = name = "" }
  END { for (name in known) print "not in the design: " name >"/dev/stderr" }')

printf '%s\n' "$patches" | kubectl apply --server-side --field-manager=aic-nodes -f -
