#!/bin/sh
# The guest's first process. /tasks calls the functions below, and the end of this script stops the guest.
set -eu
/usr/bin/busybox --install -s /bin
trap 'dmesg | tail -n 30' EXIT
mount -t proc proc /proc
mount -t sysfs sys /sys
mount -t devtmpfs dev /dev
/sbin/modprobe --all crc32c_generic e1000 ceph rbd ext4

ip link set eth0 up
ip address add 10.0.2.15/24 dev eth0
ip route add default via 10.0.2.2

# use_filesystem VOLUME FILE SOURCE OPTIONS
use_filesystem() {
  mount -t ceph "$3" /mnt -o "$4"
  add_file "$1" "$2"
}

# use_block VOLUME FILE MAPPING
use_block() {
  echo "$3" >/sys/bus/rbd/add_single_major
  [ "$2" != first ] || /usr/sbin/mkfs.ext4 -q -E nodiscard /dev/rbd0
  mount -t ext4 /dev/rbd0 /mnt
  add_file "$1" "$2"
  echo 0 >/sys/bus/rbd/remove_single_major
}

# Writes a file, prints the checksums of all files and unmounts the volume. The first file spans three objects.
add_file() {
  size=65536
  [ "$2" != first ] || size=9000000
  dd if=/dev/urandom "of=/mnt/$2.data" bs=$size count=1 iflag=fullblock conv=fsync

  for file in /mnt/*.data; do
    sum=$(md5sum <"$file")
    echo "checksum $1/${file##*/} $sum"
  done
  umount /mnt
}

# shellcheck source=/dev/null
. /tasks
echo 'all tasks finished'
reboot -f
