#!/bin/bash
# Unpacks Ceph, QEMU and the kernel of Debian 13 into WORK/debian, which is the root directory of every
# container in the lab. Also creates the guest's WORK/vmlinuz and WORK/base.cpio. Does nothing if this
# version of the script has already prepared WORK.
#
# Usage: image.sh WORK
set -euo pipefail
shopt -s inherit_errexit

version=$(cksum <"$0")
mkdir -p "$1"
cd "$1"
if [ "$version" = "$(cat version 2>/dev/null)" ]; then
  exit 0
fi

# Prints the paths of the guest's programs, shared libraries and kernel modules.
guest_files() {
  local program
  for program in /usr/bin/{busybox,kmod} /usr/sbin/mkfs.ext4; do
    echo "$program"
    chroot debian /lib64/ld-linux-x86-64.so.2 --list "$program" | grep -o '/[^ ]*'
  done

  chroot debian modprobe --set-version "$release" --show-depends --all ceph rbd ext4 e1000 crc32c_generic cbc gcm ctr ghash-generic |
    awk '$1 == "insmod" { print $2 }'
  printf '%s\n' "/lib/modules/$release"/modules.{dep,alias,builtin}.bin
}

# Unpack the packages without running their installation scripts. depmod loads liblzma at run time.
rm -rf version debian initramfs
unshare --mount --pid --fork --mount-proc mmdebstrap --quiet --variant=extract \
  --include=base-files,bash,dash,coreutils,findutils,diffutils,grep,sed,mawk,util-linux,hostname,e2fsprogs \
  --include=ceph-mon,ceph-mgr,ceph-osd,ceph-mds,qemu-system-x86,linux-image-amd64,busybox,kmod,liblzma5 trixie debian

release=$(ls debian/usr/lib/modules)
chroot debian depmod "$release"
ln -s mawk debian/usr/bin/awk
rmdir debian/var/run
ln -s ../run debian/var/run
printf '%s\n' root:x:0:0::/root:/bin/sh ceph:x:167:167::/var/lib/ceph:/bin/false >debian/etc/passwd
printf '%s\n' root:x:0: ceph:x:167: >debian/etc/group

# The manager cannot load Debian's bcrypt, which only the dashboard calls. Unused modules slow down each start.
touch debian/usr/share/ceph/mgr/bcrypt.py
rm -r debian/usr/share/ceph/mgr/{alerts,influx,insights,localpool,osd_perf_query,selftest,telegraf,test_orchestrator,zabbix}

guest_files | sort -u | while read -r path; do
  install -D "debian$path" "initramfs$path"
done
mkdir -p initramfs/{bin,sbin,dev,proc,sys,mnt}
ln -s /usr/bin/busybox initramfs/bin/sh
ln -s /usr/bin/kmod initramfs/sbin/modprobe

cp "debian/boot/vmlinuz-$release" vmlinuz
(cd initramfs && find . | cpio --quiet --create --format=newc) >base.cpio
echo "$version" >version
