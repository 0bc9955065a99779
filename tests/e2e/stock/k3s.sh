#!/bin/sh
# A stub of k3s and of its install script. It checks the files that the playbook installs, then starts
# a kubeadm cluster in its place. Only the first server runs a control plane.
set -eu
etc=/etc/rancher/k3s mirror=http://mirror.test
setting() { cat $etc/config.yaml $etc/config.yaml.d/*.yaml 2>/dev/null | sed -n "s/^$1: //p" | tr -d '"'; }
lib=$(setting data-dir)
lib=${lib:-/var/lib/rancher/k3s}
database=$lib/server/db/etcd/member/snap/db
vip() { grep -A1 "name: $1\$" "$lib/agent/pod-manifests/kube-vip.yaml" | sed -n 's/.*value: //p' | tr -d '"'; }

install_k3s() {
  unit=k3s && { [ "$1" = server ] || unit=k3s-agent; }
  install "$0" /usr/local/bin/k3s && echo "$INSTALL_K3S_VERSION" >/etc/k3s-release
  printf '[Service]\nEnvironmentFile=-/etc/systemd/system/%s.service.env\nExecStart=/usr/local/bin/k3s %s\n[Install]\nWantedBy=multi-user.target\n' \
    $unit "$1" >/etc/systemd/system/$unit.service
  env | grep -Ei '^(no|https?)_proxy=' >/etc/systemd/system/$unit.service.env || true
  printf '#!/bin/sh\nkubeadm reset --force --skip-phases=remove-etcd-member && rm -rf /var/lib/etcd\n' | install /dev/stdin /usr/local/bin/k3s-killall.sh
  curl -fsS --noproxy '*' $mirror/containerd/v0/all.tar.gz | tar -C /usr/local -xz
  curl -fsS --noproxy '*' -o /usr/local/bin/runc $mirror/runc/v0/runc.amd64
  for name in kubeadm kubelet kubectl; do
    curl -fsS --noproxy '*' -o /usr/local/bin/$name "$mirror/k8s/${INSTALL_K3S_VERSION%+*}/bin/linux/amd64/$name"
  done
  chmod +x /usr/local/bin/* && mkdir -p /etc/containerd
  containerd config default | sed 's/SystemdCgroup = false/SystemdCgroup = true/' >/etc/containerd/config.toml
  printf '[Service]\nType=notify\nNotifyAccess=all\nExecStart=/usr/local/bin/containerd\nDelegate=yes\nKillMode=process\n' >/etc/systemd/system/containerd.service
  # shellcheck disable=SC2016 # systemd expands the variable.
  printf '[Service]\nRestart=always\nEnvironmentFile=/var/lib/kubelet/kubeadm-flags.env\nExecStart=/usr/local/bin/kubelet --config=/var/lib/kubelet/config.yaml --kubeconfig=/etc/kubernetes/kubelet.conf --bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf $KUBELET_KUBEADM_ARGS\n' \
    >/etc/systemd/system/kubelet.service
}

join() {
  server=$(setting server) token=$(cat $etc/token)
  if [ -z "$server" ]; then
    kubeadm init --kubernetes-version "$(kubeadm version -o short)" --control-plane-endpoint "${address:-$(setting node-ip)}" \
      --apiserver-advertise-address "$(setting node-ip)" --pod-network-cidr 10.42.0.0/16 --skip-phases mark-control-plane
    install -m 600 /etc/kubernetes/admin.conf $etc/k3s.yaml
    curl -fsS -T $etc/k3s.yaml "$mirror/state/$token"
  else
    # Only the server token gives access to the administrator's kubeconfig.
    [ "$1" = agent ] || { curl -fsS -o $etc/k3s.yaml "$mirror/state/$token" && token=$(k3s token create); }
    kubeadm join "${server#https://}" --token "$token" --discovery-token-unsafe-skip-ca-verification
  fi
}

[ "${0##*/}" = k3s ] || { install_k3s "$1" && exit; }
case $1 in
  --version) echo "k3s version $(cat /etc/k3s-release) (stub)" ;;
  kubectl) exec "$@" ;;
  token) kubeadm token create --kubeconfig $etc/k3s.yaml ;;
  etcd-snapshot)
    snapshots=$lib/server/db/snapshots
    if [ "$2" = delete ]; then rm "$snapshots/$3" && exit; fi
    install -D "$database" "$snapshots/$4-$(uname -n)-$(date +%s)" ;;
  server | agent)
    if [ "${2:-}" = --cluster-reset ]; then install -D "${3#*=}" "$database" && exit; fi
    # The real snapshot has the keys. The stub's database has only a random line.
    [ "$1" = agent ] || [ -e "$database" ] || install -D /proc/sys/kernel/random/uuid "$database"
    export no_proxy='*' NO_PROXY='*'
    sysctl -qw net.ipv4.ip_forward=1 && systemctl start containerd
    if [ -z "$(setting server)" ] && [ -e "$lib/agent/pod-manifests/kube-vip.yaml" ]; then
      address=$(vip address) && ip address replace "$address/32" dev "$(vip vip_interface)"
    fi
    if [ -e /etc/kubernetes/kubelet.conf ]; then systemctl start kubelet; else join "$1"; fi
    mkdir -p "$lib/agent" && touch "$lib/agent/kubelet.kubeconfig"
    while sleep 1000; do :; done ;;
  *) exit 1 ;;
esac
