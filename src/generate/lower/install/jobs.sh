
# documents jobs|new [EXISTING]: filters the output of kustomize. Prints the jobs, or all objects
# that are not among the EXISTING lines of the form Kind/namespace/name.
documents() {
  EXISTING=${2-} awk -v wanted="$1" '
    function flush() {
      job = kind ~ /^(@JOB_KINDS@)$/
      known = index("\n" ENVIRON["EXISTING"] "\n", "\n" kind "/" value["namespace:"] "/" value["name:"] "\n")
      if (text != "" && (wanted == "jobs" ? job : !known)) printf "---\n%s", text
      text = ""
    }
    $0 == "---" { flush(); next }
    /^[a-z]/ { section = $1 }
    /^kind: / { kind = $2 }
    section == "metadata:" && /^  name(space)?: / { value[$1] = $2; gsub(/"/, "", value[$1]) }
    { text = text $0 "\n" }
    END { flush() }'
}

# Applies a directory without the jobs that exist. Their controllers change fields such as
# parallelism, so applying a job again would fail. `retry` turns `set -e` off, so each step returns by itself.
apply_new_jobs() {
  all=$(kubectl kustomize "$1") || return
  jobs=$(printf '%s\n' "$all" | documents jobs) || return
  existing=$(printf '%s\n' "$jobs" | kubectl get --ignore-not-found --no-headers -f - \
    -o 'custom-columns=KIND:.kind,NAMESPACE:.metadata.namespace,NAME:.metadata.name') || return
  existing=$(printf '%s\n' "$existing" | awk 'NF == 3 { print $1 "/" $2 "/" $3 }') || return
  for job in $existing; do
    echo "$job was submitted earlier. To run it again or to change it, delete it first."
  done

  rest=$(printf '%s\n' "$all" | documents new "$existing") || return
  [ -z "$rest" ] || printf '%s\n' "$rest" | kubectl apply --server-side -f -
}
