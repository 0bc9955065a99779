# shellcheck shell=sh
# shellcheck disable=SC2154 # The settings precede this part.
# An optional file in this directory lists the disks that a script may take, one path per line.
lists=/etc/aic/disks

fail() {
  echo "${0##*/}: $*" >&2
  exit 1
}

# contains WORDS WORD
contains() {
  for word in $1; do
    [ "$word" != "$2" ] || return 0
  done
  return 1
}

# shellcheck disable=SC3013 # dash, bash and BusyBox have -ef.
is_same_disk() { [ "$1" -ef "$2" ]; }

# is_listed DISK FILE
is_listed() {
  [ -f "$2" ] || return 1
  while read -r listed || [ -n "$listed" ]; do
    ! is_same_disk "$1" "$listed" || return 0
  done <"$2"
  return 1
}

# lsblk does not distinguish NVMe-oF, SRP and SCSI loopback devices from local disks.
is_remote() {
  sysfs=/sys/block/${1##*/}/device
  for attribute in "$sysfs/transport" "$sysfs"/nvme*/transport "$sysfs"/../../scsi_host/*/proc_name; do
    [ -e "$attribute" ] || continue
    read -r driver <"$attribute" || exit
    ! contains 'tcp rdma fc loop ib_srp tcm_loopback' "$driver" || return 0
  done
  return 1
}

# find_buses DISK TRANSPORT: sets $buses to the buses that the disk can have. Only a local disk has any.
find_buses() {
  case ${1##*/}:$2 in
    nvme*) buses=nvme ;;
    sd*:sata | sd*:ata) buses=sata ;;
    sd*:sas | sd*:spi | sd*:) buses='sata sas' ;; # A SAS or RAID controller hides the disk's own bus.
    *) buses='' ;;
  esac
  if is_remote "$1"; then
    buses=''
  fi
}

# Sets $local_disks, and $matching to the local disks that have the planned bus and size.
find_disks() {
  devices=$(lsblk -dnbpo NAME,SIZE,TYPE,TRAN)
  devices=$(echo "$devices" | awk -v low="$smallest" -v high="$largest" '$3 == "disk" && $2 > 0 {
    printf "%s %.0f %d %s\n", $1, $2 / 1e9, ($2 > low + 0 && $2 < high + 0), $4 }')
  [ -n "$devices" ] || fail "lsblk lists no disks"

  local_disks='' matching=''
  while read -r disk gigabytes has_size transport; do
    find_buses "$disk" "$transport"
    [ -n "$buses" ] || continue
    local_disks="$local_disks $disk"

    [ "$has_size" = 1 ] || continue
    contains "$buses" "$bus" || continue
    matching="$matching $disk"
  done <<END
$devices
END
}

# find_content DISK: sets $content to "empty", or to a description. Also sets $signatures.
find_content() {
  # These lines include the partitions, RAID arrays and logical volumes on the disk.
  uses=$(lsblk -nro TYPE,MOUNTPOINT "$1")
  signatures=$(wipefs -n --noheadings --output TYPE "$1")
  case $uses in
    */* | *SWAP*) content=mounted ;;
    disk | 'disk ') content=${signatures:+has the signature ${signatures%%[[:space:]]*}} ;;
    *) content='has partitions or volumes' ;;
  esac
  [ -z "$content" ] || return 0

  code=0
  cmp -s -n 1048576 "$1" /dev/zero || code=$?
  case $code in
    0) content=empty ;;
    1) content='has data in its first MiB' ;;
    *) fail "cannot read $1; replace or remove the disk" ;;
  esac
}

# find_obstacle DISK: sets $obstacle to the reason why the script must not take the disk, if any.
find_obstacle() {
  obstacle=''
  if contains "$own" "$1"; then
    obstacle="already belongs to $name"
  elif ! contains "$local_disks" "$1"; then
    obstacle='not a local NVMe, SATA or SAS disk'
  elif ! contains "$matching" "$1"; then
    obstacle='has another bus or size'
  elif [ -e "$lists/$name" ] && ! is_listed "$1" "$lists/$name"; then
    obstacle="not listed in $lists/$name"
  fi
  [ -z "$obstacle" ] || return 0

  for list in "$lists"/*; do
    [ "$list" != "$lists/$name" ] || continue
    ! is_listed "$1" "$list" || obstacle="listed in $list"
  done
  # A disk for Ceph stays empty until Rook starts.
  for link in /dev/disk/by-aic/*; do
    [ "${link%-*}" != "${own_links:-}" ] || continue
    ! is_same_disk "$1" "$link" || obstacle="reserved for Ceph as ${link##*/}"
  done
  [ -z "$obstacle" ] || return 0

  ! contains "$reusable" "$1" || return 0
  find_content "$1"
  [ "$content" = empty ] || obstacle=$content
}

# choose_disks NUMBER: sets $chosen to the available disks, and fails unless there are exactly that many.
# The caller sets $own to the disks that it already uses, and $reusable to disks that need not be empty.
choose_disks() {
  for disk in $own; do
    contains "$matching" "$disk" || echo "${0##*/}: warning: $disk does not have the design's bus and size" >&2
  done

  chosen='' available=0 report=''
  [ "$1" != 0 ] || return 0

  while read -r disk gigabytes has_size transport; do
    find_obstacle "$disk"
    report="$report
  $disk ($gigabytes GB${transport:+, $transport}): ${obstacle:-available}"
    [ -z "$obstacle" ] || continue
    chosen="$chosen$disk " available=$((available + 1))
  done <<END
$devices
END
  [ "$available" = "$1" ] || refuse_choice "$1"
}

refuse_choice() {
  sizes=$(awk -v low="$smallest" -v high="$largest" 'BEGIN { printf "%.0f to %.0f GB", low / 1e9, high / 1e9 }')
  if [ "$available" -gt "$1" ]; then
    remedy="The choice is ambiguous. List the disks to use in $lists/$name, one /dev/disk/by-id path per line."
  else
    remedy="Install the missing disks, or correct the design. To reuse a disk and destroy its data, run
\`wipefs --all DISK\` and \`dd if=/dev/zero of=DISK bs=1M count=1\`.${advice:-}"
  fi

  fail "$name needs $1 more of its $count disks ($bus, $sizes), but found $available:$report
$remedy
Nothing was changed. Run this script again afterwards."
}
