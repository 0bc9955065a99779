# shellcheck shell=sh
# shellcheck disable=SC2034,SC2154 # The settings and find-disks.sh precede this part.
# LVM labels disks before it adds them to a group. While this file exists, such disks are the script's own.
unfinished=/var/lib/aic/unfinished-group-$name

# Sets $own to the disks of the volume group, $members to their number, and $reusable.
find_members() {
  volumes=$(pvs --noheadings --options pv_name,vg_name)
  own='' members=0 reusable=''
  while read -r disk group; do
    if [ "$group" = "$name" ]; then
      own="$own $disk" members=$((members + 1))
    elif [ -z "$group" ] && [ -e "$unfinished" ]; then
      reusable="$reusable $disk"
    fi
  done <<END
$volumes
END
}

check_members() {
  case $own in
    *unknown*) fail "a disk of the volume group $name is missing; reconnect it, or delete the volumes" \
      "that used it and run \`vgreduce --removemissing $name\`" ;;
  esac

  for disk in $own; do
    uses=$(lsblk -nro TYPE,MOUNTPOINT "$disk")
    ! contains "$uses" / || fail "the volume group $name contains the root file system; rename the storage"
    [ "$members" -ge "$count" ] || contains "$local_disks" "$disk" ||
      fail "the volume group $name contains $disk, which is not a whole local disk; rename the storage, or extend the group manually"
  done

  [ "$members" -le "$count" ] || fail "the volume group $name has $members disks, but the design has $count;" \
    "remove disks from the group with pvmove and vgreduce, or correct the design"
}

create_volume_group() {
  find_disks
  find_members
  check_members
  choose_disks $((count - members))

  if [ -n "$chosen" ]; then
    mkdir -p /var/lib/aic
    touch "$unfinished"
    sync "$unfinished"
    # shellcheck disable=SC2086 # Each disk is an argument.
    case $members in
      0) vgcreate "$name" $chosen ;;
      *) vgextend "$name" $chosen ;;
    esac

    find_members
    [ "$members" = "$count" ] || fail "the volume group $name has $members of $count disks"
  fi
  rm -f "$unfinished"
}
