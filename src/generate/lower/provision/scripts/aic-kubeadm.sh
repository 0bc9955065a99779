#!/bin/sh
# Installs containerd and Kubernetes, and runs kubeadm. Every command can be repeated.
# With --check, a command changes nothing and succeeds if it has nothing to do.
#
# Usage: aic-kubeadm [--check] COMMAND [ARGUMENT...]
# shellcheck disable=SC2317 # The last line calls the functions by name.
set -eu
PATH=$PATH:/opt/aic/bin
state=/var/lib/aic
etc=/etc/kubernetes
patches=$etc/aic/patches
snapshots=/var/backups/aic-etcd
export KUBECONFIG=$etc/admin.conf

fail() {
  echo "aic-kubeadm: $*" >&2
  exit 1
}

has() { command -v "$1" >/dev/null; }

# ask CODE COMMAND...: runs a command whose exit code 0 means yes, and CODE means no. Any other code
# is an error, which a plain `if` would take for a no.
ask() {
  no=$1 answer=0
  shift
  "$@" || answer=$?
  [ $answer = 0 ] || [ $answer = "$no" ] || fail "$1 failed with exit code $answer"
  return $answer
}

# unit_is UNIT PROPERTY VALUE
unit_is() {
  value=$(systemctl show --property "$2" --value "$1") || exit
  [ "$value" = "$3" ]
}

# write_file PATH: replaces a file with standard input in one step.
write_file() {
  cat >"$1.new"
  mv "$1.new" "$1"
}

# Programs

find_architecture() {
  machine=$(uname -m)
  case $machine in
    aarch64) arch=arm64 ;;
    x86_64) arch=amd64 ;;
    *) fail "there are no programs for the architecture $machine" ;;
  esac
}

# download URL CHECKSUM_URL: sets $file to the verified file.
download() {
  file=$state/downloads/${1##*/}
  mkdir -p $state/downloads
  curl -fsSL --retry 3 -o "$file" "$1" || fail "cannot download $1"
  published=$(curl -fsSL --retry 3 "$2") || fail "cannot download $2"

  sum=$(sha256sum "$file")
  case $published in
    *"${sum%% *}"*) ;;
    *) fail "$1 does not match $2" ;;
  esac
}

# install_download PATH
install_download() {
  install "$file" "$1.new"
  rm "$file"
  mv "$1.new" "$1"
}

# Sets $found to the release of a program, or to nothing if it is not installed.
find_release() {
  found=''
  has "$1" || return 0
  case $1 in
    kubeadm) found=$(kubeadm version -o short) ;;
    kubelet) found=$(kubelet --version) ;;
    kubectl) found=$(kubectl version --client) ;;
  esac
  found=${found#*v1.}
  found=v1.${found%%[!0-9.]*}
}

check_binaries() {
  wanted=$1
  shift
  for name; do
    find_release "$name"
    [ "$found" = "$wanted" ] || return 1
  done
}

# binaries RELEASE PROGRAM...: keeps preinstalled programs of the right release.
do_binaries() {
  wanted=$1
  shift
  find_architecture

  for name; do
    find_release "$name"
    [ "$found" != "$wanted" ] || continue
    path=$(command -v "$name" || echo "/usr/local/bin/$name")
    [ "$path" = "/usr/local/bin/$name" ] || fail "$path is not $wanted; upgrade or remove its package"

    url=${AIC_KUBERNETES_URL:-https://dl.k8s.io/release}/$wanted/bin/linux/$arch/$name
    download "$url" "$url.sha256"
    install_download "$path"

    find_release "$name"
    [ "$found" = "$wanted" ] || fail "$name is ${found:-not on the PATH} instead of $wanted"
  done
}

# containerd and the kubelet

# The file $state/installed-PROGRAM has the release and the checksum of a program that this script has
# installed. It is empty while the installation is unfinished.

# Sets $path to the place of the bundle's containerd or runc, and $record to its file in $state.
find_paths() {
  record=$state/installed-$1 path=/usr/local/bin/$1
  [ "$1" != runc ] || path=/usr/local/sbin/runc
}

begin_record() { : >"$state/installed-$1"; }

# finish_record PROGRAM RELEASE
finish_record() {
  find_paths "$1"
  sum=$(sha256sum "$path")
  write_file "$record" <<END
$2 ${sum%% *}
END
}

is_unfinished() { [ -e "$state/installed-$1" ] && [ ! -s "$state/installed-$1" ]; }

# Bundles before 0.13 kept no record, and always installed containerd 2.3.4 and runc 1.4.3. Such a file
# is theirs if it was created between their first download and their last. A file system without
# creation times prints 0, so its programs count as the owner's.
is_from_earlier_bundle() {
  case "$1 $found" in
    'containerd 2.3.4' | 'runc 1.4.3') ;;
    *) return 1 ;;
  esac
  [ -d $state/downloads ] && [ ! -L "$path" ] || return 1

  created=$(stat -c %W "$path") || exit
  period=$(stat -c '%W %Y' $state/downloads) || exit
  [ "${period% *}" -gt 0 ] && [ "$created" -ge "${period% *}" ] && [ "$created" -le "${period#* }" ]
}

# find_origin PROGRAM: sets $origin to bundle, owner, unfinished or absent, and $found to the release.
find_origin() {
  find_paths "$1"
  found='' origin=unfinished
  ! is_unfinished "$1" || return 0
  origin=absent
  program=$(command -v "$1") || return 0

  # /usr/local/sbin can be a link to /usr/local/bin.
  # shellcheck disable=SC3013 # dash, bash and BusyBox have -ef.
  if [ "$program" -ef "$path" ]; then is_in_place=true; else is_in_place=false; fi
  if $is_in_place && [ -e "$record" ]; then
    read -r found recorded <"$record" || fail "cannot read $record"
    sum=$(sha256sum "$path") || exit
    origin=bundle
    [ "${sum%% *}" != "$recorded" ] || return 0
  fi

  # Both programs print their release as the third word.
  version=$("$1" --version) || exit
  read -r _ _ found _ <<END
$version
END
  found=${found#v}
  origin=owner
  if $is_in_place && [ ! -e "$record" ] && is_from_earlier_bundle "$1"; then
    origin=bundle
  fi
}

# is_older RELEASE OTHER: ignores the suffix of a package, as in 1.7.24~ds1.
is_older() {
  ask 1 awk -v found="$1" -v wanted="$2" 'BEGIN {
    split(found, a, "."); split(wanted, b, ".")
    for (i = 1; i <= 3; i++) if (a[i] + 0 != b[i] + 0) exit !(a[i] + 0 < b[i] + 0)
    exit 1
  }'
}

# needs_upgrade PROGRAM RELEASE: an earlier bundle does not take a program back to its older release.
needs_upgrade() {
  find_origin "$1"
  case $origin in
    unfinished) return 0 ;;
    bundle) is_older "$found" "$2" ;;
    *) return 1 ;;
  esac
}

install_runc() {
  url=${AIC_RUNC_URL:-https://github.com/opencontainers/runc/releases/download}/v$1
  download "$url/runc.$arch" "$url/runc.sha256sum"

  begin_record runc
  install_download /usr/local/sbin/runc
  finish_record runc "$1"
}

# The marker makes the next run repeat an extraction that has left only some of the programs.
install_containerd() {
  url=${AIC_CONTAINERD_URL:-https://github.com/containerd/containerd/releases/download}
  url=$url/v$1/containerd-static-$1-linux-$arch.tar.gz
  download "$url" "$url.sha256sum"

  touch $state/unpacking
  begin_record containerd
  tar -C /usr/local -xzf "$file"
  finish_record containerd "$1"
  rm "$file" $state/unpacking
}

write_containerd_unit() {
  program=$(command -v containerd)
  write_file /etc/systemd/system/containerd.service <<END
[Unit]
After=network.target dbus.service
[Service]
Type=notify
ExecStart=$program
Delegate=yes
KillMode=process
Restart=always
OOMScoreAdjust=-999
[Install]
WantedBy=multi-user.target
END
}

write_kubelet_unit() {
  program=$(command -v kubelet) || fail 'the kubelet is not installed'
  write_file /etc/systemd/system/kubelet.service <<END
[Unit]
Wants=network-online.target
After=network-online.target containerd.service
ConditionPathExists=/var/lib/kubelet/config.yaml
StartLimitIntervalSec=0
[Service]
EnvironmentFile=-/var/lib/kubelet/kubeadm-flags.env
ExecStart=$program --config=/var/lib/kubelet/config.yaml --kubeconfig=$etc/kubelet.conf --bootstrap-kubeconfig=$etc/bootstrap-kubelet.conf \$KUBELET_KUBEADM_ARGS
Restart=always
RestartSec=10
[Install]
WantedBy=multi-user.target
END
}

# Preflight also asks on a host that has only the file.
effective_config() {
  if has containerd; then
    containerd config dump
  else
    cat /etc/containerd/config.toml
  fi
}

# The containerd package of Docker disables the CRI plugin.
uses_systemd_cgroups() {
  [ -e /etc/containerd/config.toml ] || return 1
  dump=$(effective_config) || fail 'containerd cannot read its configuration; correct or remove /etc/containerd/config.toml'
  ask 1 awk '/SystemdCgroup = true/ { on = 1 } /^disabled_plugins = .*cri.[],]/ { off = 1 } END { exit !on || off }' <<END
$dump
END
}

# Succeeds if `services` would keep /etc/containerd/config.toml.
check_containerd_config() { uses_systemd_cgroups; }

# Reads a configuration of containerd, and prints the setting that it lacks for NVIDIA's toolkit. The toolkit
# copies the options of the default runtime, runc or crun. Source: NVIDIA/nvidia-container-toolkit, pkg/config/engine.
missing_for_toolkit() {
  awk -v quotes="[\"']" '
    { sub(/#.*/, ""); gsub(quotes, ""); gsub(/[ \t\r]/, "") }
    /^\[.*\]$/ { gsub(/\[|\]/, ""); table = $0 "."; keys[table]; next }
    equals = index($0, "=") {
      key = table substr($0, 1, equals - 1)
      keys[key] = substr($0, equals + 1)
      if (keys[key] ~ /[{,]SystemdCgroup=true[,}]/) keys[key ".SystemdCgroup"] = "true"
    }
    function has(runtime, key) {
      for (key in keys) if (index(key, cri "runtimes." runtime ".") == 1) return 1
    }
    END {
      version = keys["version"] + 0
      plugin = version > 2 ? "io.containerd.cri.v1.runtime" : "io.containerd.grpc.v1.cri"
      cri = "plugins." plugin ".containerd."
      name = keys[cri "default_runtime_name"]
      if (name ~ /^nvidia/ || !has(name)) name = !has("runc") && has("crun") ? "crun" : "runc"

      if (version > 1 && keys[cri "runtimes." name ".options.SystemdCgroup"] == "true") exit
      if (version < 2) printf "version = 2 in the first line, and "
      printf "SystemdCgroup = true under [plugins.\"%s\".containerd.runtimes.%s.options]", plugin, name
      if (!has(name)) printf ", with runtime_type = \"io.containerd.runc.v2\" in its parent table"
    }'
}

# toolkit-config: changes nothing. The toolkit copies the main file, without its imports, into a drop-in that wins.
do_toolkit_config() {
  # `services` replaces such a file.
  uses_systemd_cgroups || return 0

  setting=$(missing_for_toolkit </etc/containerd/config.toml)
  [ -z "$setting" ] || fail "NVIDIA's toolkit reads /etc/containerd/config.toml without its imports, and would turn" \
    "systemd's cgroups off. In that file, set $setting"

  setting=$(printf '%s\n' "$dump" | missing_for_toolkit)
  [ -z "$setting" ] || fail "a file that /etc/containerd/config.toml imports overrides $setting; correct that file"
}

check_toolkit_config() { do_toolkit_config; }

# image_named NAME OPTION...: prints one of kubeadm's images.
image_named() {
  short=$1
  shift
  images=$(kubeadm config images list "$@")
  echo "$images" | grep "/$short:" || fail "kubeadm lists no $short image"
}

configure_containerd() {
  toml=/etc/containerd/config.toml
  mkdir -p /etc/containerd/conf.d
  if [ -e $toml ] && [ ! -e $toml.before-aic ]; then
    cp $toml $toml.before-aic
  fi

  find_release kubeadm
  pause=$(image_named pause --kubernetes-version "$found")
  defaults=$(containerd config default)
  printf '%s\n' "$defaults" | sed -E -e 's/SystemdCgroup = false/SystemdCgroup = true/' \
    -e 's|^imports = .*|imports = ["/etc/containerd/conf.d/*.toml"]|' \
    -e 's|^( *config_path = ).*|\1"/etc/containerd/certs.d"|' \
    -e "s#^( *(sandbox_image|sandbox) = ).*#\\1\"$pause\"#" >$toml.new
  mv $toml.new $toml

  uses_systemd_cgroups || fail "a file in /etc/containerd/conf.d overrides SystemdCgroup = true; correct or remove it"
}

# The kubeadm installation guide requires permissive mode.
relax_selinux() {
  has getenforce || return 0
  selinux=$(getenforce)
  [ "$selinux" = Enforcing ] || return 0

  sed -i 's/^SELINUX=enforcing$/SELINUX=permissive/' /etc/selinux/config
  setenforce 0
}

check_services() {
  [ ! -e $state/configuring-services ] || return 1
  unit_is kubelet UnitFileState enabled || return 1
  unit_is containerd ActiveState active || return 1
  uses_systemd_cgroups
}

# services CONTAINERD RUNC [--keep-selinux]: keeps a preinstalled containerd, and its configuration if it is usable.
do_services() {
  find_architecture
  mkdir -p $state
  touch $state/configuring-services

  if ! has runc || is_unfinished runc; then
    install_runc "$2"
  fi
  if unit_is containerd LoadState not-found; then
    if ! has containerd || [ -e $state/unpacking ]; then
      install_containerd "$1"
    fi
    write_containerd_unit
  fi
  uses_systemd_cgroups || configure_containerd
  if unit_is kubelet LoadState not-found; then
    write_kubelet_unit
  fi
  [ "${3:-}" = --keep-selinux ] || relax_selinux

  systemctl daemon-reload
  systemctl restart containerd
  systemctl enable containerd kubelet

  unit_is containerd ActiveState active || fail 'containerd does not run; see journalctl -u containerd'
  rm $state/configuring-services
}

check_upgrade_runtime() {
  [ ! -e $state/upgrading-runtime ] && ! needs_upgrade containerd "$1" && ! needs_upgrade runc "$2"
}

# upgrade-runtime CONTAINERD RUNC: replaces only the programs that `services` has installed. Drain the node first.
do_upgrade_runtime() {
  find_architecture
  mkdir -p $state
  touch $state/upgrading-runtime

  if needs_upgrade runc "$2"; then
    install_runc "$2"
  fi
  if needs_upgrade containerd "$1" || [ -e $state/unpacking ]; then
    install_containerd "$1"
  fi

  # The old process keeps running if the new program could not start.
  containerd config dump >/dev/null || fail 'containerd cannot read its configuration; correct /etc/containerd/config.toml'
  systemctl restart containerd
  unit_is containerd ActiveState active || fail 'containerd does not run; see journalctl -u containerd'
  rm $state/upgrading-runtime
}

# report_program PROGRAM RELEASE
report_program() {
  find_origin "$1"
  case $origin in
    bundle | owner) is_older "$found" "$2" || return 0 ;;
  esac
  case $origin in
    bundle) echo "upgrades $1 from $found to $2" ;;
    unfinished) echo "finishes the installation of $1 $2" ;;
    owner) echo "keeps the host's own $1 $found, which is older than the bundle's $2; upgrade $program yourself" ;;
  esac
}

# runtime-report CONTAINERD RUNC: changes nothing. Preflight shows its lines.
do_runtime_report() {
  report_program containerd "$1"
  report_program runc "$2"
}

# A preinstalled containerd keeps its own configuration.
imports_logins() {
  has containerd || return 1
  dump=$(containerd config dump) || fail 'containerd cannot read its configuration; registry logins need containerd 2'
  case $dump in
    *certs.d*.auth\]*) ;;
    *) return 1 ;;
  esac
}

check_logins() { [ ! -e $state/loading-logins ] && imports_logins; }

# The marker makes the next run restart containerd, after the administrator has corrected the file.
do_logins() {
  mkdir -p $state
  touch $state/loading-logins
  imports_logins || fail 'containerd ignores the logins; in /etc/containerd/config.toml, add' \
    '/etc/containerd/conf.d/*.toml to "imports", and set "config_path" to /etc/containerd/certs.d'

  systemctl restart containerd
  rm $state/loading-logins
}

has_handler() {
  has containerd || return 1
  dump=$(containerd config dump) || fail 'containerd cannot read its configuration; a kept toolkit needs containerd 2'
  case $dump in
    *runtimes.nvidia\]*) ;;
    *) return 1 ;;
  esac
}

check_handler() { [ ! -e $state/loading-handler ] && has_handler; }

do_handler() {
  mkdir -p $state
  touch $state/loading-handler
  has_handler || fail 'containerd lacks the handler nvidia; in /etc/containerd/config.toml, add /etc/containerd/conf.d/*.toml to "imports"'

  systemctl restart containerd
  rm $state/loading-handler
}

# Joining

# Generates the key that encrypts Secrets. An existing key is never replaced.
do_encryption_key() {
  [ ! -e $etc/aic/encryption.yaml ] || return 0
  umask 077
  new=$etc/aic/encryption.new

  head -c 32 /dev/urandom >$new
  key=$(base64 $new)
  [ ${#key} = 44 ] || fail 'the new key does not have 32 bytes'

  sed -f - $etc/aic/encryption.template >$new <<END
s|KEY_IS_MADE_ON_THE_HOST|$key|
END
  mv $new $etc/aic/encryption.yaml
}

# kube-vip [KUBECONFIG_NAME]: admin.conf has no permissions until `kubeadm init` has finished.
do_kube_vip() {
  if [ ! -e $etc/aic/kube-vip.yaml ]; then
    rm -f $etc/manifests/kube-vip.yaml
    return
  fi

  mkdir -p $etc/manifests
  sed -E "s#( path: $etc/)admin.conf#\\1${1:-admin.conf}#" $etc/aic/kube-vip.yaml >$etc/aic/kube-vip.new
  mv $etc/aic/kube-vip.new $etc/manifests/kube-vip.yaml
}

# The marker lets an interrupted kubeadm continue without `kubeadm reset`, which would delete data.
check_joined() { [ -e $etc/kubelet.conf ] && [ ! -e $state/joining ]; }

begin_join() {
  aic-host note-networks
  mkdir -p $state
  touch $state/joining
}

# finish_join [FILE]: also deletes a file that only the join needs.
finish_join() {
  [ -e $etc/kubelet.conf ] || fail 'kubeadm has not configured the kubelet'
  find_release kubeadm
  echo "$found" >$state/kubeadm-release
  rm $state/joining "$@"
}

# kubeadm requires an empty directory, also if it is the root of a file system.
clear_etcd_directory() {
  [ ! -d /var/lib/etcd/lost+found ] || rmdir /var/lib/etcd/lost+found
}

do_init() {
  clear_etcd_directory
  if [ ! -e $state/joining ]; then
    aic-host no-cluster "$1" "check the design's endpoint, and that its control plane hosts are reachable"
    kubeadm init phase preflight --config $etc/aic/init.yaml
  fi

  begin_join
  do_kube_vip super-admin.conf
  kubeadm init --config $etc/aic/init.yaml --skip-phases=preflight --skip-token-print
  do_kube_vip

  until kubectl get --raw /readyz; do
    sleep 5
  done
  finish_join
}

do_join() {
  clear_etcd_directory

  # Without the planned address, kubeadm advertises the address of the default route.
  config=$etc/aic/join-host.yaml
  awk -v address="${AIC_ADDRESS:-}" '
    !(address && /^ *advertiseAddress:/) { print }
    address && sub(/localAPIEndpoint:$/, "") { printf "%s  advertiseAddress: \"%s\"\n", $0, address }' \
    $etc/aic/join.yaml >$config
  [ -e $state/joining ] || kubeadm join phase preflight --config $config

  begin_join
  do_kube_vip
  skip=preflight
  if [ -e $etc/kubelet.conf ]; then
    skip=$skip,kubelet-start
    systemctl start kubelet
  fi
  kubeadm join --config $config --skip-phases=$skip
  finish_join $etc/aic/discovery.conf
}

# credentials worker|server|key: prints the files that another host needs, for `aic-host unpack`.
do_credentials() {
  role=$1
  set --
  if [ "$role" != key ]; then
    sh $etc/aic/discovery.sh >/dev/null
    set -- $etc/aic/discovery.conf
  fi
  if [ "$role" = server ]; then
    set -- "$@" $etc/pki/ca.* $etc/pki/sa.* $etc/pki/front-proxy-ca.*
    [ ! -e $etc/pki/etcd/ca.key ] || set -- "$@" $etc/pki/etcd/ca.*
  fi
  if [ "$role" != worker ] && [ -e $etc/aic/encryption.yaml ]; then
    set -- "$@" $etc/aic/encryption.yaml
  fi
  aic-host pack "$@"
}

# The member has left etcd, or the whole control plane is reset. The snapshots stay.
do_reset() {
  if has kubeadm; then
    kubeadm reset --force --skip-phases=remove-etcd-member --cri-socket unix:///run/containerd/containerd.sock
  fi
  aic-host erase /var/lib/etcd
  rm -f $etc/aic/encryption.yaml $etc/aic/encryption.template $etc/aic/discovery.conf
  aic-host forget

  [ ! -e $etc/kubelet.conf ] || fail "kubeadm has not removed $etc/kubelet.conf"
}

# Reconfiguration

do_kubelet() {
  kubeadm upgrade node phase kubelet-config --patches $patches
  aic-host restart-kubelet kubelet
}

# processes OPTION...: like pgrep, but succeeds if no process matches.
processes() { ask 1 pgrep "$@" || true; }

# stop_processes PIDS: the kubelet starts their static pods again.
stop_processes() {
  for pid in $1; do
    [ ! -d "/proc/$pid" ] || kill "$pid"
  done
  for pid in $1; do
    while [ -d "/proc/$pid" ]; do
      sleep 2
    done
  done
}

# The API server reads its audit policy only when it starts.
load_audit_policy() {
  [ -e $etc/aic/audit-policy.yaml ] || return 0
  pid=$(processes -ox kube-apiserver)
  [ -n "$pid" ] || return 0

  changed=$(stat -c %Y $etc/aic/audit-policy.yaml)
  age=$(ps -o etimes= -p "$pid")
  now=$(date +%s)
  [ "$changed" -lt $((now - age - 1)) ] || stop_processes "$pid"
}

# Regenerates the static pods from the ClusterConfiguration in the cluster.
do_control_plane() {
  before=$(cksum $etc/manifests/kube-apiserver.yaml)
  kubeadm upgrade node phase control-plane --patches $patches --certificate-renewal=false
  after=$(cksum $etc/manifests/kube-apiserver.yaml)

  [ "$before" != "$after" ] || load_audit_policy
}

# Snapshots

# save_snapshot FILE: the pod of etcd can write only to its data directory.
save_snapshot() {
  host=$(uname -n)
  snapshot=$(mktemp /var/lib/etcd/aic-XXXXXX.db)
  trap 'rm -f "$snapshot" "$snapshot.part"' EXIT

  kubectl -n kube-system exec "etcd-$host" -- etcdctl --command-timeout=10m --dial-timeout=1m \
    --cacert $etc/pki/etcd/ca.crt --cert $etc/pki/etcd/healthcheck-client.crt \
    --key $etc/pki/etcd/healthcheck-client.key snapshot save "$snapshot"
  [ -s "$snapshot" ] || fail 'the etcd snapshot is empty'
  mv "$snapshot" "$1"
}

# etcd appends the SHA-256 digest of its database to a snapshot.
verify_snapshot() {
  computed=$(head -c -32 "$1" | sha256sum)
  stored=$(tail -c 32 "$1" | od -An -v -tx1 | tr -d ' \n')
  [ "${computed%% *}" = "$stored" ] || fail 'the etcd snapshot does not match its checksum'
}

# The archive has the contents of a backup of aic-backup, without encryption.
save_scheduled_snapshot() {
  check_joined || return 0
  umask 077
  install -d -m 700 $snapshots

  # Temporary files that are older than the time limit of aic-snapshot.service belong to a killed run.
  find $snapshots/ /var/lib/etcd/ -maxdepth 1 \( -name '.new.??????' -o -name 'aic-??????.db*' \) -mmin +60 -exec rm -rf {} +
  size=$(stat -c %s /var/lib/etcd/member/snap/db)
  aic-host snapshot-space /var/lib/etcd "$size"
  aic-host snapshot-space $snapshots $((2 * size))

  work=$(mktemp -d $snapshots/.new.XXXXXX)
  trap 'rm -rf "$work"' EXIT
  (do_backup "$work")
  verify_snapshot "$work/snapshot"

  cluster=$(sed -n 's/^clusterName: "\{0,1\}\([^"]*\).*/\1/p' $etc/aic/init.yaml)
  find_release kubeadm
  echo "$cluster $found" >"$work/about"
  aic-host store-snapshot "$work" about keys.tar snapshot
  aic-renewal report-snapshot
}

# snapshot [RELEASE]: the snapshot before an upgrade to RELEASE is not rotated.
do_snapshot() {
  if [ $# = 0 ]; then
    save_scheduled_snapshot
    return
  fi

  now=$(date +%Y%m%d%H%M%S)
  mkdir -p /var/backups
  save_snapshot "/var/backups/aic-before-$1-$now.db"
}

do_erase_snapshots() {
  aic-host erase $snapshots
  rm -f /var/backups/aic-before-*.db
}

# backup DIRECTORY
do_backup() {
  save_snapshot "$1/snapshot"

  archive=$1/keys.tar
  set -- $etc/pki/ca.* $etc/pki/sa.* $etc/pki/front-proxy-ca.* $etc/pki/etcd/ca.*
  [ ! -e $etc/aic/encryption.yaml ] || set -- "$@" $etc/aic/encryption.yaml
  tar -Pcf "$archive" "$@"
}

# Mounts the etcd image at $root, and sets $program to its tool for snapshots.
mount_etcd_image() {
  image=$(image_named etcd --config $etc/aic/init.yaml)
  root=$state/etcd-image
  mkdir -p $root
  ask 32 mountpoint -q $root || ctr --namespace k8s.io images mount "$image" $root

  for program in $root/usr/local/bin/etcdutl $root/bin/etcdutl $root/usr/local/bin/etcdctl $root/bin/etcdctl; do
    [ ! -f "$program" ] || return 0
  done
  fail "$image has neither etcdutl nor etcdctl"
}

# restore DIRECTORY: `init` then starts etcd with this host as its only member. The higher revision
# makes the kubelets of running workers read their objects again.
do_restore() {
  case ${AIC_ADDRESS:?set it to the address of this host} in
    *:*) peer="https://[$AIC_ADDRESS]:2380" ;;
    *) peer=https://$AIC_ADDRESS:2380 ;;
  esac
  clear_etcd_directory
  [ -e $state/joining ] || kubeadm init phase preflight --config $etc/aic/init.yaml

  begin_join
  [ ! -e $etc/manifests/etcd.yaml ] || return 0
  tar -Pxf "$1/keys.tar"

  mount_etcd_image
  mkdir -p /var/lib/etcd
  rm -rf /var/lib/etcd/restored /var/lib/etcd/member
  "$program" snapshot restore "$1/snapshot" --data-dir /var/lib/etcd/restored --name "$AIC_HOST" \
    --initial-cluster "$AIC_HOST=$peer" --initial-advertise-peer-urls "$peer" --bump-revision 1000000000 --mark-compacted
  mv /var/lib/etcd/restored/member /var/lib/etcd/
  rmdir /var/lib/etcd/restored
  ctr --namespace k8s.io images unmount --rm $root

  [ -s /var/lib/etcd/member/snap/db ] || fail 'the restored etcd database is missing'
}

# restore-snapshot FILE ENDPOINT: restore.yml has compared the cluster's name and release.
do_restore_snapshot() {
  work=$(mktemp -d $state/backup.XXXXXX)
  trap 'rm -rf "$work"' EXIT
  tar -C "$work" -xf "$1"
  verify_snapshot "$work/snapshot"

  [ -e $state/joining ] || aic-host no-cluster "$2" 'switch its control plane hosts off'
  do_restore "$work"
}

# Certificates

# Sets $end to the first expiry among the certificates that kubeadm can renew, and $left to its seconds.
find_expiry() {
  dates=$(kubeadm certs check-expiration --config $etc/aic/init.yaml -o 'jsonpath={.certificates[*].expirationDate}')
  end=$(echo "$dates" | awk '{ for (i = 1; i <= NF; i++) if ($i ~ /^2/ && (!first || $i < first)) first = $i } END { print first }')
  [ -n "$end" ] || fail 'kubeadm lists no certificate'

  expires=$(date -d "$end" +%s)
  now=$(date +%s)
  left=$((expires - now))
}

# etcd reads new certificates by itself and keeps running, so the other members need not be healthy.
renew_certificates() {
  # Expired certificates cannot reach the API server.
  if [ "$left" -gt 0 ] && [ ! -e $state/renewing ]; then
    aic-renewal lock --no-check
  fi

  touch $state/renewing
  kubeadm certs renew all --config $etc/aic/init.yaml
  components=$(processes -f "^[^ ]*kube-(apiserver|controller-manager|scheduler) .*=$etc/")
  vip=$(processes -x kube-vip)
  stop_processes "$components $vip"

  aic-renewal unlock
  rm $state/renewing
}

# certificates DAYS: renews the certificates if one expires within DAYS.
do_certificates() {
  check_joined || return 0
  find_expiry
  if [ "$left" -lt $(($1 * 86400)) ] || [ -e $state/renewing ]; then
    renew_certificates
    find_expiry
  fi

  host=$(uname -n)
  aic-renewal report "$host" "$end"
  [ "$left" -gt 0 ] || fail "a certificate expired at $end, and kubeadm has not renewed it"
  echo "The certificates are valid until $end."
}

# Upgrades

check_upgrade() {
  [ -e $state/kubeadm-release ] || return 1
  recorded=$(cat $state/kubeadm-release)
  [ "$recorded" = "$1" ]
}

upgrade_cluster() {
  ignored=${AIC_UPGRADE_IGNORE:-}
  # kubeadm runs the CoreDNS checks even if the add-on is disabled, and they fail without a Corefile.
  corefile=$(kubectl -n kube-system get configmap coredns --ignore-not-found -o name)
  [ -n "$corefile" ] || ignored=CoreDNSUnsupportedPlugins,CoreDNSMigration${ignored:+,$ignored}

  # kubeadm first waits 15 seconds for a test Job. After a restart of the API server, the
  # controller manager and the scheduler can need minutes to return.
  errors=$etc/aic/upgrade.log tries=0
  until kubeadm upgrade apply "$1" --yes --config $etc/aic/upgrade.yaml --ignore-preflight-errors="$ignored" 2>$errors; do
    cat $errors >&2
    grep -q 'ERROR CreateJob' $errors || fail 'kubeadm upgrade apply failed'
    [ $((tries += 1)) -le 12 ] || fail "the cluster does not run kubeadm's test Job"
    sleep 15
  done
  cat $errors >&2
  rm $errors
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
    upgrade_cluster "$1"
  else
    kubeadm upgrade node --config $etc/aic/upgrade.yaml
  fi

  mkdir -p $state
  echo "$1" >$state/kubeadm-release
}

do_running_release() {
  pid=$(systemctl show --property MainPID --value kubelet)
  if [ "$pid" = 0 ]; then
    kubelet --version
  else
    "/proc/$pid/exe" --version
  fi
}

# A kubelet of a new minor version can recreate the static pods some seconds after it starts.
await_stable_api_server() {
  while :; do
    pid=$(processes -ox kube-apiserver)
    if [ -n "$pid" ]; then
      sleep 60
      if kubectl get --raw /readyz; then
        [ ! -d "/proc/$pid" ] || return 0
      fi
    fi
    sleep 5
  done
}

# The marker makes the next run repeat the step if this one is interrupted.
check_upgrade_kubelet() {
  running=$(do_running_release)
  [ "$running" = "Kubernetes $1" ] && [ ! -e $state/upgrading-kubelet ]
}

do_upgrade_kubelet() {
  mkdir -p $state
  touch $state/upgrading-kubelet
  do_binaries "$1" kubelet kubectl
  aic-host restart-kubelet kubelet

  # systemd reports the start before it has executed the program.
  sleep 2
  [ ! -e $etc/manifests/kube-apiserver.yaml ] || await_stable_api_server
  running=$(do_running_release)
  [ "$running" = "Kubernetes $1" ] || fail "the kubelet runs $running instead of $1"
  rm $state/upgrading-kubelet
}

mode="do"
if [ "${1:-}" = --check ]; then
  mode=check
  shift
fi
action=${mode}_$(echo "${1:-}" | tr - _)
has "$action" || fail "unknown command; see hosts/README.md in the bundle"
shift
"$action" "$@"
