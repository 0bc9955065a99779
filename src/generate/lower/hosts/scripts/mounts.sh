# shellcheck shell=sh
# shellcheck disable=SC2034,SC2154 # The settings and find-disks.sh precede this part.
# Each file system gets its line in /etc/fstab before it exists. A later run can therefore tell its own
# file systems from other data.

is_mounted() {
  mounts=$(findmnt --raw --noheadings --output target) || exit
  contains "$mounts" "$1"
}

# read_uuids DISKS: sets $uuids to words of the form UUID=DISK.
read_uuids() {
  uuids=''
  for disk in $1; do
    found=$(wipefs -n --noheadings --output UUID "$disk")
    for uuid in $found; do
      uuids="$uuids $uuid=$disk"
    done
  done
}

# find_file_system DIRECTORY: sets $uuid from /etc/fstab, and $device to its disk. Both can be empty.
find_file_system() {
  unformatted=/var/lib/aic/unformatted-${1##*/}
  uuid=$(awk -v directory="$1" '$1 !~ /^#/ && $2 == directory { sub(/^UUID=/, "", $1); print $1 }' /etc/fstab)

  device=''
  for entry in $uuids; do
    [ "${entry%%=*}" != "$uuid" ] || device=${entry#*=}
  done
}

# A new file system must not silently replace a lost or damaged one.
require_new() {
  [ -z "$uuid" ] || [ -e "$unformatted" ] ||
    fail "no disk has the file system of $1; reconnect or repair the disk, or delete its line in /etc/fstab"
}

add_to_fstab() {
  uuid=$(cat /proc/sys/kernel/random/uuid)
  mkdir -p /var/lib/aic
  touch "$unformatted"

  unterminated=$(tail -c 1 /etc/fstab)
  [ -z "$unterminated" ] || echo >>/etc/fstab
  echo "UUID=$uuid $1 xfs noatime,nofail 0 0" >>/etc/fstab
  sync "$unformatted" /etc/fstab
}

# provide DIRECTORY: mounts the directory's file system. A new one takes the next disk of $chosen.
provide() {
  find_file_system "$1"
  if is_mounted "$1"; then
    rm -f "$unformatted"
    return
  fi

  if [ -z "$device" ]; then
    require_new "$1"
    [ -n "$chosen" ] || fail "the device for $1 has other data; restore its line in /etc/fstab, or erase it"
    [ -n "$uuid" ] || add_to_fstab "$1"
    mkfs.xfs -m "uuid=$uuid" "${chosen%% *}"
    chosen=${chosen#* }
  elif [ -e "$unformatted" ]; then
    # mkfs.xfs clears this byte of the superblock last. Until then, the file system cannot be mounted.
    in_progress=$(od -An -tu1 -j126 -N1 "$device")
    [ "$in_progress" -ne 1 ] || mkfs.xfs -f -m "uuid=$uuid" "$device"
  fi
  rm -f "$unformatted"

  mkdir -p "$1"
  mount "$1"
  is_mounted "$1" || fail "$1 is not mounted"
}

refuse_fewer_disks() {
  surplus=$(awk -v start="/mnt/aic/$name-" -v count="$count" \
    '$1 !~ /^#/ && $2 ~ "^" start "[0-9]+$" && substr($2, length(start) + 1) + 0 >= count { printf " %s", $2 }' /etc/fstab)
  [ -z "$surplus" ] || fail "the design has $count disks, but /etc/fstab also lists$surplus;" \
    "move the data, unmount these directories and delete their lines, or correct the design"
}

mount_each_disk() {
  refuse_fewer_disks
  find_disks
  read_uuids "$local_disks"

  # Check all directories before the first change.
  directories='' own='' reusable='' needed=0 index=0
  while [ $index -lt "$count" ]; do
    directory=/mnt/aic/$name-$index
    find_file_system "$directory"
    if [ -z "$device" ] && ! is_mounted "$directory"; then
      require_new "$directory"
      needed=$((needed + 1))
    fi
    directories="$directories $directory" own="$own $device" index=$((index + 1))
  done
  choose_disks $needed

  for directory in $directories; do
    provide "$directory"
  done
}

# Sets $stripes to the stripe count of the logical volume, if it exists.
find_stripes() {
  stripes=''
  find_members
  [ "$members" != 0 ] || return 0

  volumes=$(lvs --noheadings --options lv_name,stripes "$name")
  stripes=$(echo "$volumes" | awk '$1 == "data" { print $2; exit }')
  [ -n "$stripes" ] || [ -z "$volumes" ] ||
    fail "the volume group $name has other volumes; remove them, or rename the storage"
}

mount_striped_disks() {
  directory=/mnt/aic/$name volume=/dev/$name/data uuids=''
  find_stripes
  if [ -z "$stripes" ]; then
    # The administrator has provided the file system.
    ! is_mounted "$directory" || return 0
    find_file_system "$directory"
    require_new "$directory"
  elif [ "$stripes" != "$count" ]; then
    fail "$directory is striped over $stripes disks, but the design has $count. The stripe count cannot change.
Correct the design. Or save the data, unmount the directory, delete its line in /etc/fstab, run
\`vgremove $name\` and erase the disks."
  fi

  create_volume_group
  [ -n "$stripes" ] || lvcreate --yes --name data --extents 100%FREE --stripes "$count" --stripesize 256k "$name"
  [ -e "$volume" ] || lvchange --activate y "$name/data"

  read_uuids "$volume"
  signatures=$(wipefs -n --noheadings --output TYPE "$volume")
  chosen=''
  [ -n "$signatures" ] || chosen=$volume
  provide "$directory"
}
