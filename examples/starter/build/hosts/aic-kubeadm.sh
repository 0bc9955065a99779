#!/bin/sh
# Installs containerd and Kubernetes, and runs kubeadm. Every command can be repeated.
# With --check, a command changes nothing and succeeds if it has nothing to do.
#
# Usage: aic-kubeadm [--check] COMMAND [ARGUMENT...]
# shellcheck disable=SC2317 # The last line calls the functions by name.
set -eu
state=/var/lib/aic
etc=/etc/kubernetes
patches=$etc/aic/patches
export KUBECONFIG=$etc/admin.conf

fail() { echo "aic-kubeadm: $*" >&2 && exit 1; }
has() { command -v "$1" >/dev/null; }
case $(uname -m) in aarch64) arch=arm64 ;; *) arch=amd64 ;; esac

# download URL CHECKSUM_URL: prints the path of the verified file.
download() {
  file=$state/downloads/${1##*/}
  mkdir -p $state/downloads
  curl -fsSL --retry 3 -o "$file" "$1" || fail "cannot download $1"
  curl -fsSL --retry 3 "$2" | grep -q "$(sha256sum "$file" | cut -d ' ' -f 1)" || fail "$1 does not match $2"
  echo "$file"
}

release_of() {
  case $1 in
    kubeadm) kubeadm version -o short ;;
    kubelet) kubelet --version ;;
    kubectl) kubectl version --client ;;
  esac 2>/dev/null | grep -o 'v1\.[0-9.]*' | head -n 1
}

# binaries RELEASE PROGRAM...: keeps preinstalled programs of the right release.
check_binaries() {
  release=$1 && shift
  for program; do [ "$(release_of "$program")" = "$release" ] || return 1; done
}
do_binaries() {
  wanted=$1 && shift
  for name; do
    ! check_binaries "$wanted" "$name" || continue
    path=$(command -v "$name" || echo "/usr/local/bin/$name")
    [ "$path" = "/usr/local/bin/$name" ] || fail "$path is not $wanted; upgrade or remove its package"
    url=${AIC_KUBERNETES_URL:-https://dl.k8s.io/release}/$wanted/bin/linux/$arch/$name
    file=$(download "$url" "$url.sha256")
    install "$file" "$path.new" && mv "$path.new" "$path" && rm "$file"
  done
}

# The containerd package of Docker disables the CRI plugin.
uses_systemd_cgroups() {
  dump=$(containerd config dump 2>/dev/null) && echo "$dump" | grep -q 'SystemdCgroup = true' &&
    ! echo "$dump" | grep -q '^disabled_plugins = .*cri.[],]'
}
check_services() { systemctl is-enabled --quiet kubelet && systemctl is-active --quiet containerd && uses_systemd_cgroups; }
# services CONTAINERD RUNC: keeps a preinstalled containerd, and its configuration if it is usable.
do_services() {
  if ! has runc; then
    url=${AIC_RUNC_URL:-https://github.com/opencontainers/runc/releases/download}/v$2
    file=$(download "$url/runc.$arch" "$url/runc.sha256sum")
    install "$file" /usr/local/sbin/runc && rm "$file"
  fi
  if ! systemctl cat containerd >/dev/null 2>&1; then
    if ! has containerd; then
      url=${AIC_CONTAINERD_URL:-https://github.com/containerd/containerd/releases/download}/v$1/containerd-static-$1-linux-$arch.tar.gz
      file=$(download "$url" "$url.sha256sum")
      tar -C /usr/local -xzf "$file" && rm "$file"
    fi
    cat >/etc/systemd/system/containerd.service <<END
[Unit]
After=network.target dbus.service
[Service]
Type=notify
ExecStart=$(command -v containerd)
Delegate=yes
KillMode=process
Restart=always
OOMScoreAdjust=-999
[Install]
WantedBy=multi-user.target
END
  fi
  if ! uses_systemd_cgroups; then
    toml=/etc/containerd/config.toml
    mkdir -p /etc/containerd/conf.d
    [ ! -e $toml ] || cp -n $toml $toml.before-aic
    pause=$(kubeadm config images list --kubernetes-version "$(release_of kubeadm)" | grep /pause:)
    containerd config default | sed -E -e 's/SystemdCgroup = false/SystemdCgroup = true/' \
      -e 's|^imports = .*|imports = ["/etc/containerd/conf.d/*.toml"]|' \
      -e 's|^( *config_path = ).*|\1"/etc/containerd/certs.d"|' \
      -e "s#^( *(sandbox_image|sandbox) = ).*#\\1\"$pause\"#" >$toml
    uses_systemd_cgroups || fail "a file in /etc/containerd/conf.d overrides SystemdCgroup = true; correct or remove it"
  fi
  systemctl cat kubelet >/dev/null 2>&1 || cat >/etc/systemd/system/kubelet.service <<END
[Unit]
Wants=network-online.target
After=network-online.target containerd.service
ConditionPathExists=/var/lib/kubelet/config.yaml
StartLimitIntervalSec=0
[Service]
EnvironmentFile=-/var/lib/kubelet/kubeadm-flags.env
ExecStart=$(command -v kubelet) --config=/var/lib/kubelet/config.yaml --kubeconfig=$etc/kubelet.conf --bootstrap-kubeconfig=$etc/bootstrap-kubelet.conf \$KUBELET_KUBEADM_ARGS
Restart=always
RestartSec=10
[Install]
WantedBy=multi-user.target
END
  # The kubeadm installation guide requires permissive mode.
  if has getenforce && [ "$(getenforce)" = Enforcing ]; then
    setenforce 0 && sed -i 's/^SELINUX=enforcing$/SELINUX=permissive/' /etc/selinux/config
  fi
  systemctl daemon-reload
  systemctl restart containerd
  systemctl enable containerd kubelet
}

# Generates the key that encrypts Secrets. An existing key is never replaced.
do_encryption_key() {
  [ ! -e $etc/aic/encryption.yaml ] || return 0
  key=$(head -c 32 /dev/urandom | base64)
  (umask 077 && sed -f - $etc/aic/encryption.template >$etc/aic/encryption.new) <<END
s|KEY_IS_MADE_ON_THE_HOST|$key|
END
  mv $etc/aic/encryption.new $etc/aic/encryption.yaml
}

# kube-vip [KUBECONFIG_NAME]: admin.conf has no permissions until `kubeadm init` has finished.
do_kube_vip() {
  [ -e $etc/aic/kube-vip.yaml ] || { rm -f $etc/manifests/kube-vip.yaml; return; }
  mkdir -p $etc/manifests
  sed -E "s#( path: $etc/)admin.conf#\\1${1:-admin.conf}#" $etc/aic/kube-vip.yaml >$etc/aic/kube-vip.new
  mv $etc/aic/kube-vip.new $etc/manifests/kube-vip.yaml
}

# The marker lets an interrupted kubeadm continue without `kubeadm reset`, which would delete data.
check_joined() { [ -e $etc/kubelet.conf ] && [ ! -e $state/joining ]; }
begin() { mkdir -p $state && touch $state/joining; }
finish() { release_of kubeadm >$state/kubeadm-release && rm $state/joining; }

# Prints the path of a copy of join.yaml that has this host's planned address. Otherwise,
# kubeadm advertises the address of the default route.
join_configuration() {
  awk -v address="${AIC_ADDRESS:-}" '
    !(address && /^ *advertiseAddress:/) { print }
    address && sub(/localAPIEndpoint:$/, "") { printf "%s  advertiseAddress: \"%s\"\n", $0, address }' \
    $etc/aic/join.yaml >$etc/aic/join-host.yaml
  echo $etc/aic/join-host.yaml
}

# kubeadm requires an empty directory, also if it is the root of a file system.
clear_etcd_directory() { rmdir /var/lib/etcd/lost+found 2>/dev/null || true; }

do_init() {
  clear_etcd_directory
  if [ ! -e $state/joining ]; then
    ! curl -ks --noproxy '*' --max-time 10 -o /dev/null "$1/livez" ||
      fail "$1 is already serving a cluster; check the design's endpoint, and that its control plane hosts are reachable"
    kubeadm init phase preflight --config $etc/aic/init.yaml
  fi
  begin
  do_kube_vip super-admin.conf
  kubeadm init --config $etc/aic/init.yaml --skip-phases=preflight --skip-token-print
  do_kube_vip
  [ ! -e $etc/aic/kube-vip.yaml ] || until kubectl get --raw /readyz; do sleep 5; done
  finish
}

do_join() {
  clear_etcd_directory
  config=$(join_configuration)
  [ -e $state/joining ] || kubeadm join phase preflight --config "$config"
  begin
  do_kube_vip
  skip=preflight
  [ ! -e $etc/kubelet.conf ] || { skip=$skip,kubelet-start && systemctl start kubelet; }
  kubeadm join --config "$config" --skip-phases=$skip
  finish
  rm $etc/aic/discovery.conf
}

# credentials worker|server|key: prints the files that another host needs, for `aic-host unpack`.
do_credentials() {
  role=$1 && set --
  if [ "$role" != key ]; then
    sh $etc/aic/discovery.sh >/dev/null
    set -- $etc/aic/discovery.conf
  fi
  if [ "$role" = server ]; then
    set -- "$@" $etc/pki/ca.* $etc/pki/sa.* $etc/pki/front-proxy-ca.*
    [ ! -e $etc/pki/etcd/ca.key ] || set -- "$@" $etc/pki/etcd/ca.*
  fi
  [ "$role" = worker ] || [ ! -e $etc/aic/encryption.yaml ] || set -- "$@" $etc/aic/encryption.yaml
  aic-host pack "$@"
}

# The member has left etcd, or the whole control plane is reset.
do_reset() {
  ! has kubeadm || kubeadm reset --force --skip-phases=remove-etcd-member --cri-socket unix:///run/containerd/containerd.sock
  aic-host erase /var/lib/etcd
  rm -f $state/renewing $etc/aic/encryption.yaml $etc/aic/encryption.template $etc/aic/discovery.conf
  aic-host forget
}

do_kubelet() {
  kubeadm upgrade node phase kubelet-config --patches $patches
  aic-host restart-kubelet kubelet
}

# changed_since_start PID FILE
changed_since_start() { [ -e "$2" ] && [ "$(stat -c %Y "$2")" -ge $(($(date +%s) - $(ps -o etimes= -p "$1") - 1)) ]; }

# Regenerates the static pods from the ClusterConfiguration in the cluster. The API server reads its
# audit policy only when it starts.
do_control_plane() {
  before=$(cksum $etc/manifests/kube-apiserver.yaml)
  kubeadm upgrade node phase control-plane --patches $patches --certificate-renewal=false
  if [ "$before" = "$(cksum $etc/manifests/kube-apiserver.yaml)" ] && pid=$(pgrep -ox kube-apiserver) &&
    changed_since_start "$pid" $etc/aic/audit-policy.yaml; then
    kill "$pid"
    while [ -d "/proc/$pid" ]; do sleep 2; done
  fi
}

check_upgrade() { [ "$(cat $state/kubeadm-release 2>/dev/null)" = "$1" ]; }
# save_snapshot FILE: the pod of etcd can write only to its data directory.
save_snapshot() {
  kubectl -n kube-system exec "etcd-$(uname -n)" -- etcdctl --command-timeout=10m --dial-timeout=1m \
    --cacert $etc/pki/etcd/ca.crt --cert $etc/pki/etcd/healthcheck-client.crt \
    --key $etc/pki/etcd/healthcheck-client.key snapshot save "/var/lib/etcd/aic-$$.db"
  mv "/var/lib/etcd/aic-$$.db" "$1"
}
do_snapshot() { mkdir -p /var/backups && save_snapshot "/var/backups/aic-before-$1-$(date +%Y%m%d%H%M%S).db"; }

# backup DIRECTORY
do_backup() {
  save_snapshot "$1/snapshot"
  archive=$1/keys.tar && set -- $etc/pki/ca.* $etc/pki/sa.* $etc/pki/front-proxy-ca.* $etc/pki/etcd/ca.*
  [ ! -e $etc/aic/encryption.yaml ] || set -- "$@" $etc/aic/encryption.yaml
  tar -Pcf "$archive" "$@"
}
# restore DIRECTORY: `init` then starts etcd with this host as its only member. The higher revision
# makes the kubelets of running workers read their objects again.
do_restore() {
  clear_etcd_directory
  [ -e $state/joining ] || kubeadm init phase preflight --config $etc/aic/init.yaml
  begin
  [ ! -e $etc/manifests/etcd.yaml ] || return 0
  tar -Pxf "$1/keys.tar"
  image=$(kubeadm config images list --config $etc/aic/init.yaml | grep '/etcd:')
  root=$state/etcd-image && mkdir -p $root /var/lib/etcd
  mountpoint -q $root || ctr --namespace k8s.io images mount "$image" $root
  for program in $root/usr/local/bin/etcdutl $root/bin/etcdutl $root/usr/local/bin/etcdctl $root/bin/etcdctl; do
    [ ! -f "$program" ] || break
  done
  case ${AIC_ADDRESS:?set it to the address of this host} in *:*) peer="https://[$AIC_ADDRESS]:2380" ;; *) peer=https://$AIC_ADDRESS:2380 ;; esac
  rm -rf /var/lib/etcd/restored /var/lib/etcd/member
  "$program" snapshot restore "$1/snapshot" --data-dir /var/lib/etcd/restored --name "$AIC_HOST" \
    --initial-cluster "$AIC_HOST=$peer" --initial-advertise-peer-urls "$peer" --bump-revision 1000000000 --mark-compacted
  mv /var/lib/etcd/restored/member /var/lib/etcd/ && rmdir /var/lib/etcd/restored
  ctr --namespace k8s.io images unmount --rm $root
}

# Prints the first expiry among the certificates that kubeadm can renew.
expiry() {
  kubeadm certs check-expiration --config $etc/aic/init.yaml -o 'jsonpath={.certificates[*].expirationDate}' |
    tr ' ' '\n' | grep '^2' | sort | head -n 1 | grep .
}
own_api() { kubectl --server https://127.0.0.1:6443 --tls-server-name kubernetes --request-timeout=20s -n kube-system "$@"; }
# lease NAME TIME
lease() {
  printf -- '---\n{apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: %s}, spec: {holderIdentity: "%s", renewTime: "%s"}}\n' \
    "$1" "$(uname -n)" "$(date -u -d "$2" +%Y-%m-%dT%H:%M:%S.000000Z)"
}
# One host renews at a time. A lock that is an hour old belongs to a host that has failed.
lock() {
  until lease aic-renewal now | own_api create -f - 2>/dev/null; do
    held=$(own_api get lease aic-renewal --ignore-not-found -o 'jsonpath={.spec.holderIdentity} {.spec.renewTime}')
    [ "${held% *}" != "$(uname -n)" ] || return 0
    [ -z "$held" ] || [ $(($(date +%s) - $(date -d "${held#* }" +%s))) -lt 3600 ] || own_api delete lease aic-renewal
    sleep 10
  done
}
# certificates DAYS: renews the certificates if one expires within DAYS. etcd reads new ones by itself.
do_certificates() {
  check_joined || return 0
  end=$(expiry) || fail 'cannot read the certificates'
  left=$(($(date -d "$end" +%s) - $(date +%s)))
  if [ $left -lt $(($1 * 86400)) ] || [ -e $state/renewing ]; then
    # Expired certificates cannot reach the API server.
    if [ $left -gt 0 ] && [ ! -e $state/renewing ]; then lock; fi
    touch $state/renewing
    kubeadm certs renew all --config $etc/aic/init.yaml
    pids=$(pgrep -f "^[^ ]*kube-(apiserver|controller-manager|scheduler) .*=$etc/" || true; pgrep -x kube-vip || true)
    for pid in $pids; do kill "$pid"; done
    for pid in $pids; do while [ -d "/proc/$pid" ]; do sleep 2; done; done
    tries=0
    until own_api get --raw /readyz >/dev/null 2>&1; do
      [ $((tries += 1)) -lt 120 ] || fail 'the API server is not ready; if etcd has no quorum, renew the other hosts'
      sleep 5
    done
    rm $state/renewing
    [ "$(own_api get lease aic-renewal --ignore-not-found -o 'jsonpath={.spec.holderIdentity}')" != "$(uname -n)" ] ||
      own_api delete lease aic-renewal
    end=$(expiry)
  fi
  # Prometheus reads the expiry from this Lease.
  lease "aic-certificates-$(uname -n)" "$end" | own_api apply --server-side --force-conflicts -f - >/dev/null
  echo "The certificates are valid until $end."
}

# upgrade RELEASE apply|node
do_upgrade() {
  do_binaries "$1" kubeadm
  # Only a configuration file can set the timeout, and kubeadm does not accept --patches with it.
  cat >$etc/aic/upgrade.yaml <<END
apiVersion: kubeadm.k8s.io/v1beta4
kind: UpgradeConfiguration
$2: {patches: {directory: $patches}}
timeouts: {upgradeManifests: "${AIC_UPGRADE_TIMEOUT:-5m}"}
END
  if [ "$2" = apply ]; then
    ignored=${AIC_UPGRADE_IGNORE:-}
    # kubeadm runs the CoreDNS checks even if the add-on is disabled, and they fail without a Corefile.
    corefile=$(kubectl -n kube-system get configmap coredns --ignore-not-found -o name)
    [ -n "$corefile" ] || ignored=CoreDNSUnsupportedPlugins,CoreDNSMigration${ignored:+,$ignored}
    # kubeadm first waits 15 seconds for a test Job. After a restart of the API server, the
    # controller manager and the scheduler can need minutes to return.
    errors=$etc/aic/upgrade.log tries=0
    until kubeadm upgrade apply "$1" --yes --config $etc/aic/upgrade.yaml --ignore-preflight-errors="$ignored" 2>$errors; do
      if ! grep -q 'ERROR CreateJob' $errors || [ $((tries += 1)) -gt 12 ]; then cat $errors >&2 && exit 1; fi
      sleep 15
    done
    cat $errors >&2 && rm $errors
  else
    kubeadm upgrade node --config $etc/aic/upgrade.yaml
  fi
  mkdir -p $state && echo "$1" >$state/kubeadm-release
}

do_running_release() { "/proc/$(systemctl show --property MainPID --value kubelet)/exe" --version 2>/dev/null || kubelet --version; }
# A kubelet of a new minor version can recreate the static pods some seconds after it starts.
api_server_is_stable() { pid=$(pgrep -ox kube-apiserver) && sleep 60 && kubectl get --raw /readyz && [ -d "/proc/$pid" ]; }
# The marker makes the next run repeat the step if this one is interrupted.
check_upgrade_kubelet() { [ "$(do_running_release)" = "Kubernetes $1" ] && [ ! -e $state/upgrading-kubelet ]; }
do_upgrade_kubelet() {
  mkdir -p $state && touch $state/upgrading-kubelet
  do_binaries "$1" kubelet kubectl
  aic-host restart-kubelet kubelet
  [ ! -e $etc/manifests/kube-apiserver.yaml ] || until api_server_is_stable; do sleep 5; done
  rm $state/upgrading-kubelet
}

mode="do"
[ "${1:-}" != --check ] || { mode=check && shift; }
action=${mode}_$(echo "${1:-}" | tr - _)
has "$action" || fail "unknown command; see hosts/README.md in the bundle"
shift
"$action" "$@"
