
# select_nodes SELECTOR HOST…: the design does not name these hosts, and their objects are equal.
selections=''
select_nodes() {
  selector=$1
  shift
  matches=$(kubectl get nodes -l "$selector" -o name)
  [ -n "$matches" ] || echo "no node has the labels $selector" >&2
  selections=$(printf '%s\nhosts %s\n%s\n' "$selections" "$*" "$matches")
}
# SELECTIONS

# Replaces the objects of those hosts with one copy per matching node. A named node keeps its own object.
nodes=$(printf '%s\n---\n%s\n---\n' "$selections" "${nodes:?}" | awk '
  /^hosts / { first = $2; for (i = 2; i <= NF; i++) unnamed[$i] = 1; next }
  /^node\// { source[substr($0, 6)] = first; next }
  /^  name: / { name = $2; gsub(/"/, "", name); start = text; text = ""; next }
  $0 != "---" { text = text $0 "\n"; next }
  name != "" { before[name] = start; after[name] = text }
  { name = text = "" }
  END {
    for (name in before) if (!(name in unnamed)) source[name] = name
    for (name in source) printf "%s  name: \"%s\"\n%s---\n", before[source[name]], name, after[source[name]]
  }')

