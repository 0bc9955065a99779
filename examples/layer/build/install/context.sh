# shellcheck shell=sh
# Keeps a script, and every program that it starts, on the cluster that was current at its start.

# fix_context: copies the current context into a private kubeconfig, and sets $AIC_CONTEXT and
# $AIC_SERVER. A script that sets its own trap for EXIT must call release_context in it.
private_config=''
fix_context() {
  # A preference can cancel a deletion, and Helm's variables would override the context.
  export KUBERC=off
  unset HELM_KUBECONTEXT HELM_KUBEAPISERVER HELM_KUBECAFILE HELM_KUBETOKEN HELM_KUBEASUSER HELM_KUBEASGROUPS \
    HELM_KUBEINSECURE_SKIP_TLS_VERIFY HELM_KUBETLS_SERVER_NAME HELM_NAMESPACE

  AIC_BEGAN=${AIC_BEGAN:-$(date -u +%Y-%m-%dT%H:%M:%SZ)}
  export AIC_BEGAN

  # The script that started this one has done it.
  if [ -n "${AIC_KUBECONFIG:-}" ] && [ "$AIC_KUBECONFIG" = "${KUBECONFIG:-}" ]; then return; fi

  AIC_CONTEXT='' AIC_SERVER=''
  AIC_USER_KUBECONFIG=$(absolute_paths "${KUBECONFIG:-}")
  export AIC_USER_KUBECONFIG
  command -v kubectl >/dev/null || return 0
  if ! AIC_CONTEXT=$(answer_of kubectl config current-context); then
    # A pod has no context, and kubectl then uses its ServiceAccount.
    case $AIC_CONTEXT in *'current-context is not set'*) AIC_CONTEXT='' && return ;; esac
    echo "The kubectl context is not known: $AIC_CONTEXT" >&2
    exit 1
  fi

  private_config=$(mktemp)
  trap release_context EXIT
  trap 'exit 130' INT TERM
  whole_config=$(kubectl config view --minify --flatten "--context=$AIC_CONTEXT")

  # Credentials stay in the user's files, where a login can renew them. kubectl prints them last.
  user_configs=${KUBECONFIG:-${HOME:-}/.kube/config}
  if [ -n "${KUBECONFIG:-}" ] || [ -e "$user_configs" ]; then
    whole_config=$(printf '%s\n' "$whole_config" | sed '/^users:/,$d')
  fi
  printf '%s\n' "$whole_config" >"$private_config"

  AIC_SERVER=$(sed -n 's/^    server: //p' "$private_config")
  KUBECONFIG=$private_config:$(absolute_paths "$user_configs")
  export AIC_CONTEXT AIC_SERVER KUBECONFIG AIC_KUBECONFIG="$KUBECONFIG"
}

release_context() { [ -z "$private_config" ] || rm -f "$private_config"; }

# raw_path PATH: kubectl's option --raw drops the path of a server's URL, which selects the cluster
# behind a proxy such as Rancher.
raw_path() {
  server_address=${AIC_SERVER#*://}
  server_address=${server_address%/}
  printf '%s' "${server_address#"${server_address%%/*}"}$1"
}

# answer_of COMMAND...: prints the command's standard output, and its standard error only if it fails.
# A credential plugin or a wrapper can print notices at any time.
answer_of() {
  { notices=$("$@" 2>&1 >&3) && return; } 3>&1
  printf '%s\n' "$notices"
  return 1
}

# if_exists COMMAND...: runs `kubectl get` for one object, and prints nothing if the API server says that
# it is absent. The option --ignore-not-found would also accept the error page of a proxy.
if_exists() {
  { read_error=$("$@" 2>&1 >&3) && return; } 3>&1
  case $read_error in *'Error from server (NotFound): '*'" not found'*) return 0 ;; esac

  printf '%s\n' "$read_error" >&2
  return 1
}

# The scripts change their directory.
absolute_paths() {
  printf '%s\n' "$1" | directory=$PWD awk -F : -v OFS=: '{
    for (i = 1; i <= NF; i++) if ($i ~ /^[^\/]/) $i = ENVIRON["directory"] "/" $i
    print
  }'
}
