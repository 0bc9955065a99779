
# select_nodes POOL HOST…: the design does not name these hosts, so the pool's selector finds their nodes.
selections=''
select_nodes() {
  selector=$(cat "$1.selector")
  shift
  matches=$(kubectl get nodes -l "$selector" -o name)
  [ -n "$matches" ] || echo "no node has the labels $selector" >&2
  selections=$(printf '%s\nhosts %s\n%s\n' "$selections" "$*" "$matches")
}
# SELECTIONS

# A matching node gets the object of the host with its name, or else the lines that those hosts have in common.
nodes=$(printf '%s\n---\n%s\n---\n' "$selections" "${nodes:?}" | awk '
  /^hosts / { first = $2; size[first] = NF - 1; for (i = 2; i <= NF; i++) group[$i] = first; next }
  /^node\// { selected[substr($0, 6)] = first; next }
  /^  name: / { name = $2; gsub(/"/, "", name); $0 = "NAME" }
  $0 != "---" { text = text $0 "\n"; next }
  name != "" { object[name] = text }
  { name = text = "" }

  function write(node, host, is_common,    n, i, lines) {
    n = split(object[host], lines, "\n")
    for (i = 1; i < n; i++) {
      if (lines[i] == "NAME") printf "  name: \"%s\"\n", node
      else if (!is_common || count[host, lines[i]] >= size[host]) print lines[i]
    }
    print "---"
  }
  END {
    for (host in group) for (i = split(object[host], lines, "\n"); i > 0; i--) count[group[host], lines[i]]++
    for (host in object) if (!(host in group)) write(host, host, 0)
    for (node in selected) {
      if (!(node in object) || (node in group) && group[node] != selected[node]) write(node, selected[node], 1)
      else if (node in group) write(node, node, 0)
    }
  }')

