#!/bin/sh
# Coordinates the renewal of certificates on the control plane hosts. AIC_KUBECTL is the kubectl command.
#
# Usage: aic-renewal COMMAND
#   lock [--no-check] Wait until no other host renews, and check that the other hosts are healthy.
#   unlock [CHECKS]   Wait until this host's API server has passed consecutive checks, and let the next host renew.
#   report NODE TIME  Record when the certificates of a node expire. Prometheus reads this Lease.
#   report-snapshot   Record in another Lease that this host has saved an etcd snapshot.
# shellcheck disable=SC2317 # The last line calls the functions by name.
set -eu

fail() {
  echo "aic-renewal: $*" >&2
  exit 1
}

has() { command -v "$1" >/dev/null; }

# api_at ADDRESS ARGUMENT...: the shared address can be on a host that is restarting.
api_at() {
  server=https://$1:6443
  shift
  # shellcheck disable=SC2086 # The command has options.
  ${AIC_KUBECTL:-kubectl} --server "$server" --tls-server-name kubernetes --request-timeout=20s -n kube-system "$@"
}

api() { api_at 127.0.0.1 "$@"; }

# lease NAME HOLDER TIME [VERSION]
lease() {
  renewed=$(date -u -d "$3" +%Y-%m-%dT%H:%M:%S.000000Z)
  echo "apiVersion: coordination.k8s.io/v1"
  echo "kind: Lease"
  echo "metadata: {name: $1${4:+, resourceVersion: \"$4\"}}"
  echo "spec: {holderIdentity: '$2', renewTime: '$renewed'}"
}

# Sets $holder, $since and $version, which are empty if no host has the lock.
read_lock() {
  lock=$(api get lease aic-renewal --ignore-not-found \
    -o 'jsonpath={.spec.holderIdentity} {.spec.renewTime} {.metadata.resourceVersion}')
  read -r holder since version <<END
$lock
END
}

# Requests the lock if it is free. A lock that is an hour old belongs to a host that has failed.
request_lock() {
  verb=create
  if [ -n "$holder" ]; then
    now=$(date +%s)
    taken=$(date -d "$since" +%s)
    [ $((now - taken)) -ge 3600 ] || return 0
    verb=replace
  fi

  # The API server refuses the request if another host was faster.
  object=$(lease aic-renewal "$host" now "$version")
  echo "$object" | api $verb -f - || echo "aic-renewal: did not get the lock" >&2
}

check_other_hosts() {
  nodes=$(api get nodes -l node-role.kubernetes.io/control-plane \
    -o 'jsonpath={range .items[*]}{.metadata.name} {.status.addresses[?(@.type=="InternalIP")].address}{"\n"}{end}')
  [ -n "$nodes" ] || fail "the cluster lists no control plane node"

  while read -r name address _; do
    [ "$name" != "$host" ] || continue
    case $address in
      *:*) address="[$address]" ;;
    esac
    if ! api_at "$address" get --raw /readyz </dev/null >/dev/null; then
      api delete lease aic-renewal
      fail "the API server or etcd on $name is not healthy, so this host does not restart"
    fi
  done <<END
$nodes
END
}

do_lock() {
  tries=0
  read_lock
  until [ "$holder" = "$host" ]; do
    [ $((tries += 1)) -le 180 ] || fail "waited 30 minutes for the Lease aic-renewal${holder:+, which $holder holds}"
    request_lock
    read_lock
    [ "$holder" = "$host" ] || sleep 10
  done

  [ "${1:-}" = --no-check ] || check_other_hosts
}

do_unlock() {
  tries=0 successes=0
  while :; do
    if error=$(api get --raw /readyz 2>&1); then
      [ $((successes += 1)) -lt "${1:-1}" ] || break
    else
      successes=0
      [ $((tries += 1)) -lt 60 ] || fail "the API server is not ready; if etcd has no quorum, renew the other hosts: $error"
    fi
    sleep 10
  done

  read_lock
  [ "$holder" != "$host" ] || api delete lease aic-renewal
}

# apply_lease NAME HOLDER TIME
apply_lease() {
  object=$(lease "$@")
  echo "$object" | api apply --server-side --force-conflicts -f - >/dev/null
}

do_report() { apply_lease "aic-certificates-$1" "$1" "$2"; }

do_report_snapshot() { apply_lease "aic-snapshot-$host" "$host" now; }

action=do_$(echo "${1:-}" | tr - _)
has "$action" || fail 'unknown command; see the top of this script'
shift
host=$(uname -n)
"$action" "$@"
