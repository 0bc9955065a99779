# shellcheck shell=sh
# shellcheck disable=SC2154 # shim.sh sets the variables.
# Mocks of the disk programs. host.sh sources this file.
#
# A disk is a file in /dev. It is a copy of the node /dev/zero, or contains "SIGNATURE UUID" or "LVM2_member GROUP".
# /world/disk-NAME has its size, serial number and transport, and /world/uses-NAME has its lines in lsblk.

read_disk() {
  size=${DISK_SIZE:-} serial='' transport='' signature='' label=''
  ! is "disk-${1##*/}" || read -r size serial transport <"/world/disk-${1##*/}"
  [ ! -f "$1" ] || [ ! -s "$1" ] || ! grep -qa '[a-z]' "$1" || read -r signature label <"$1"
}

each_disk() {
  for disk in /dev/nvme* /dev/sd* /dev/rbd*; do
    [ -e "$disk" ] || continue
    read_disk "$disk"
    "$@"
  done
}

print_disk() { echo "$disk $size disk $transport"; }
print_member() { [ "$signature" != LVM2_member ] || echo "  $disk $label"; }

# The padding gives the file the length of a superblock.
write_disk() {
  rm "$1"
  printf '%s\n%200s' "$2" '' >"$1"
}

add_members() {
  group=$1 && shift
  for disk; do write_disk "$disk" "LVM2_member $group"; done
}

# Rules before 60-persistent-storage.rules do not see the properties.
link_disk() {
  grep -hE "SERIAL}==\"$serial\"|PATH}==\"pci-${disk##*/}\"" /etc/udev/rules.d/6[1-9]-*.rules |
    while IFS='"' read -r _ _ _ _ _ _ _ link _; do ln -s "$disk" "/dev/$link"; done
}

read_disk "$last"
case $call in
  'lsblk -dnbpo NAME,SIZE,TYPE,TRAN') each_disk print_disk ;;
  'lsblk -nro '*) if is "uses-${last##*/}"; then cat "/world/uses-${last##*/}"; else echo 'disk '; fi ;;
  'wipefs --all'*) effect ;;
  wipefs*UUID*) echo "$label" ;;
  wipefs*) [ "$signature" = raw ] || echo "$signature" ;;
  'blkid --label'*) grep -l -D skip etcd /dev/nvme* || exit 2 ;;
  mkfs.ext4*) write_disk "$last" 'ext4 etcd' ;;
  mkfs.xfs*) [ -z "$signature" ] && value=$(option -m "$@") && write_disk "$last" "xfs ${value#uuid=}" ;;
  pvs*) each_disk print_member ;;
  vgs*) ! is groups || cat /world/groups ;;
  vgcreate*) ! is groups && echo "  $1" >/world/groups && add_members "$@" ;;
  vgextend*) is groups && add_members "$@" ;;
  lvs*) ! is volumes || cat /world/volumes ;;
  lvcreate*) mkdir "/dev/$last" && : >"/dev/$last/data" && echo "  data $(option --stripes "$@")" >/world/volumes ;;
  blockdev*) echo 3000000000 ;;
  'udevadm info'*) printf '%s\n' "ID_PATH=pci-${last##*/}" "ID_SERIAL=$serial" ;;
  'udevadm trigger'*) rm -rf /dev/disk/by-aic && mkdir -p /dev/disk/by-aic && each_disk link_disk ;;
  udevadm*) effect ;;
  *) exit 2 ;;
esac
