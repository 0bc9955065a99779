#!/bin/bash
# Builds the guest disk WORK/base.img, and a Debian tree with QEMU and etcd in WORK/tools.
# The disk is a Debian server with SSH and GRUB. It contains no file of a bundle.
#
# Usage: image.sh WORK KUBERNETES_BIN...
set -euo pipefail
here=$(dirname "$(realpath "$0")")
cd "$1"
shift
export DEBIAN_FRONTEND=noninteractive

inside() { unshare --mount --pid --fork chroot "$1" sh -c 'mount -t proc proc /proc && exec "$@"' sh "${@:2}"; }
packages() { inside "$1" eatmydata apt-get install -y --no-install-recommends "${@:2}"; }
put() { install -D -m "${2:-644}" /dev/stdin "rootfs$1"; }

if [ ! -d tools ]; then
  eatmydata debootstrap --variant=minbase --include=eatmydata trixie rootfs
  put /usr/sbin/policy-rc.d 755 <<<$'#!/bin/sh\nexit 101'
  cp /etc/hosts rootfs/etc/hosts
  cp -a rootfs tools
fi
packages tools qemu-system-x86 qemu-utils etcd-server etcd-client

put /etc/initramfs-tools/conf.d/small <<<'MODULES=list'
put /usr/share/initramfs-tools/modules.d/lab <<<$'virtio_pci\nvirtio_blk\next4'
# Ubuntu Server has unattended-upgrades, which limits how long logind delays a shutdown.
packages rootfs systemd systemd-sysv systemd-resolved systemd-timesyncd udev dbus netplan.io \
  linux-image-amd64 initramfs-tools grub-pc-bin grub2-common zstd kmod procps iproute2 iptables \
  openssh-server python3 ca-certificates curl lvm2 pciutils e2fsprogs fdisk containerd runc \
  containernetworking-plugins busybox-static python3-grpcio unattended-upgrades
inside rootfs apt-get clean
inside rootfs systemctl mask apt-daily.timer apt-daily-upgrade.timer unattended-upgrades e2scrub_reap
inside rootfs systemctl enable systemd-networkd
# Rebuilding the initramfs takes minutes under emulation.
sed -i 's/^update_initramfs=.*/update_initramfs=no/' rootfs/etc/initramfs-tools/update-initramfs.conf

[ -f key ] || ssh-keygen -q -t ed25519 -N '' -C lab -f key
put /root/.ssh/authorized_keys 600 <key.pub

# The addresses that the guests have before the playbook runs. lab.py assigns these MAC addresses.
put /etc/netplan/50-installer.yaml 600 <<'END'
network:
  version: 2
  ethernets:
    first: { match: { macaddress: "52:54:00:00:01:00" }, addresses: [10.99.0.11/24], accept-ra: false }
    second: { match: { macaddress: "52:54:00:00:02:00" }, addresses: [10.99.0.12/24], accept-ra: false }
END

# Substitutes for the CNI add-on and the GPU Operator.
mkdir -p rootfs/opt/cni
ln -sfn /usr/lib/cni rootfs/opt/cni/bin
put /etc/cni/net.d/10-lab.conflist <<'END'
{"cniVersion": "1.0.0", "name": "lab", "plugins": [
  {"type": "bridge", "isDefaultGateway": true, "ipam": {"type": "host-local", "subnet": "10.244.200.0/24"}}]}
END
put /usr/local/bin/fake-device-plugin 755 <"$here/device_plugin.py"
put /etc/systemd/system/fake-device-plugin.service <<'END'
[Unit]
ConditionPathExists=/sys/devices/system/node/node1
[Service]
ExecStart=/usr/local/bin/fake-device-plugin
Restart=always
[Install]
WantedBy=multi-user.target
END
inside rootfs systemctl enable fake-device-plugin
{
  cri='plugins."io.containerd.grpc.v1.cri"'
  printf 'version = 2\n[%s]\nsandbox_image = "%s"\n' "$cri" "$("$1/kubeadm" config images list \
    --kubernetes-version "$("$1/kubeadm" version -o short)" | grep /pause:)"
  for handler in runc nvidia; do
    printf '[%s.containerd.runtimes.%s]\nruntime_type = "io.containerd.runc.v2"\n' "$cri" $handler
    printf '[%s.containerd.runtimes.%s.options]\nSystemdCgroup = true\n' "$cri" $handler
  done
} | put /etc/containerd/conf.d/99-nvidia.toml

# Unpack the container images now, at native speed.
python3 -B "$here/images.py" rootfs rootfs/images.tar tools/usr/bin "$@"
unshare --net --mount --pid --fork chroot rootfs sh -ec '
  mount -t proc proc /proc
  printf "version = 2\ndisabled_plugins = [\"io.containerd.grpc.v1.cri\"]\n" >/tmp/import.toml
  containerd --config /tmp/import.toml 2>/dev/null &
  ctr --connect-timeout 60s --namespace k8s.io images import /images.tar
  kill $! && wait'
rm rootfs/images.tar

# A guest that gets little CPU time while it boots measures its clock wrongly.
khz=$(awk '/MHz/ { printf "%d", $4 * 1000; exit }' /proc/cpuinfo)
arguments="console=ttyS0 mitigations=off nowatchdog no_timer_check tsc=reliable tsc_early_khz=$khz"
put /etc/default/grub <<<"GRUB_TIMEOUT=0
GRUB_TERMINAL=console
GRUB_CMDLINE_LINUX_DEFAULT=quiet
GRUB_CMDLINE_LINUX=\"$arguments\""
put /boot/grub/grub.cfg <<<"linux /vmlinuz root=/dev/vda1 rw quiet $arguments
initrd /initrd.img
boot"
cp -r rootfs/usr/lib/grub/i386-pc rootfs/boot/grub/
inside rootfs grub-mkimage -O i386-pc -p '(hd0,msdos1)/boot/grub' -o /boot/grub/core.img biosdisk part_msdos ext2

put /etc/hostname <<<image
put /etc/fstab <<<'/dev/vda1 / ext4 defaults 0 0'
mv rootfs/etc/hosts hosts.build
put /etc/hosts <<<'127.0.0.1 localhost'
: >rootfs/etc/machine-id # Guests with the same ID get the same MAC address for their bonds.
rm -f rootfs/var/lib/dbus/machine-id disk.tmp
truncate -s 40G disk.tmp
mke2fs -q -t ext4 -E offset=1048576 -d rootfs disk.tmp 39G
mv hosts.build rootfs/etc/hosts
ln disk.tmp rootfs/disk.tmp
inside rootfs sfdisk --quiet /disk.tmp <<<'start=2048, bootable'
rm rootfs/disk.tmp
dd if=rootfs/boot/grub/i386-pc/boot.img of=disk.tmp bs=440 count=1 conv=notrunc status=none
dd if=rootfs/boot/grub/core.img of=disk.tmp bs=512 seek=1 conv=notrunc status=none
mv disk.tmp base.img
