# shellcheck shell=sh
# shellcheck disable=SC2034,SC2154 # The settings and find-disks.sh precede this part.
# The rules also record which disk has which name. They must follow 60-persistent-storage.rules, which
# sets the properties. Releases up to 0.5.0 wrote $old_rules.
rules=/etc/udev/rules.d/61-aic-$name.rules
old_rules=/etc/udev/rules.d/60-aic-$name.rules
own_links=/dev/disk/by-aic/$name
advice="
To keep a Ceph OSD of this cluster that has lost its name, list its disk in $lists/$name."

# Sets $identities to words of the form DISK=PROPERTY=VALUE, with each disk's best property first.
# The path is last, because another disk can take it.
find_identities() {
  identities=''
  for disk in $local_disks; do
    properties=$(udevadm info -q property -n "$disk")
    usable=$(echo "$properties" | awk -F= -v disk="$disk" '/^[A-Z_]+=[-A-Za-z0-9_.:]+$/ { lines[$1] = $0 }
      END {
        total = split("ID_WWN_WITH_EXTENSION ID_WWN ID_SERIAL ID_PATH", keys, " ")
        for (i = 1; i <= total; i++) if (keys[i] in lines) print disk "=" lines[keys[i]]
      }')
    identities="$identities $usable"
  done
}

# find_holder PROPERTY=VALUE: sets $holder to the disk with this identity, if it is present.
find_holder() {
  holder=''
  for known in $identities; do
    [ "${known#*=}" = "$1" ] || continue
    [ -z "$holder" ] || fail "$holder and ${known%%=*} both have $1; connect each disk by only one path"
    holder=${known%%=*}
  done
}

# inspect_osd DISK: sets $kind to osd, unused or foreign.
inspect_osd() {
  find_content "$1"
  case $content:$signatures in
    mounted:*) kind=foreign ;;
    *:*ceph_bluestore*) kind=osd ;;
    empty: | 'has data'*:) kind=unused ;;
    *:LVM2_member)
      volumes=$(lsblk -nro NAME "$1")
      case $volumes in
        *ceph--*) kind=osd ;;
        *) kind=foreign ;;
      esac
      ;;
    *) kind=foreign ;;
  esac
}

# Sets $recorded to the existing rules, as words of the form INDEX=PROPERTY=VALUE.
read_rules() {
  recorded='' file=$rules
  [ -e "$file" ] || file=$old_rules
  [ -e "$file" ] || return 0

  recorded=$(awk -F'"' '/^SUBSYSTEM/ { gsub(/.*[{]|[}].*/, "", $5); sub(/.*-/, "", $8); print $8 "=" $5 "=" $6 }' "$file")
}

# Sets $names to the names that stay, as words of the form INDEX=DISK, and $own to their disks.
keep_names() {
  read_rules
  names='' own='' kept='' needed=$count

  for rule in $recorded; do
    index=${rule%%=*}
    find_holder "${rule#*=}"
    [ -n "$holder" ] || continue
    inspect_osd "$holder"

    if [ "$index" -ge "$count" ]; then
      [ "$kind" = osd ] || continue
      fail "the design has $count disks, but $name-$index ($holder) still has a Ceph OSD;" \
        "evacuate it with \`operate.sh ceph-evacuate-disks\`, and pull the disk"
    fi
    [ "$kind" != foreign ] || fail "$name-$index ($holder: $content) is not a Ceph OSD;" \
      "replace the disk, or delete its line in $file"
    names="$names $index=$holder" own="$own $holder" kept="$kept $index" needed=$((needed - 1))
  done
}

# An OSD without a name can belong to another cluster, so the administrator must list it.
find_listed_osds() {
  reusable=''
  for disk in $matching; do
    is_listed "$disk" "$lists/$name" || continue
    inspect_osd "$disk"
    [ "$kind" != osd ] || reusable="$reusable $disk"
  done
}

# Gives the free names to the chosen disks.
add_names() {
  index=0
  for disk in $chosen; do
    while contains "$kept" $index; do
      index=$((index + 1))
    done
    names="$names $index=$disk"
    index=$((index + 1))
  done
}

# print_rule INDEX DISK
print_rule() {
  for identity in $identities; do
    [ "${identity%%=*}" = "$2" ] || continue
    identity=${identity#*=}
    find_holder "$identity" # Fails if the rule would match two disks.

    printf 'SUBSYSTEM=="block", ENV{DEVTYPE}=="disk", ENV{%s}=="%s", SYMLINK+="disk/by-aic/%s"\n' \
      "${identity%%=*}" "${identity#*=}" "$name-$1"
    return
  done
  fail "udev reports no WWN, serial number or path for $2; check \`udevadm info $2\`"
}

write_rules() {
  text=$(for entry in $names; do print_rule "${entry%%=*}" "${entry#*=}"; done)
  echo "$text" >"$rules.new"
  sync "$rules.new"
  mv "$rules.new" "$rules"
  rm -f "$old_rules"
}

name_disks() {
  find_disks
  find_identities
  keep_names
  find_listed_osds
  choose_disks "$needed"
  add_names

  write_rules
  udevadm control --reload
  # With all block devices, udevadm would wait forever for the hidden paths of a multipath NVMe disk.
  # shellcheck disable=SC2086 # Each disk is an argument.
  udevadm trigger --settle $local_disks

  for entry in $names; do
    link=$own_links-${entry%%=*} disk=${entry#*=}
    is_same_disk "$link" "$disk" || fail "udev has not linked $link to $disk; see journalctl -u systemd-udevd"
    echo "$link is $disk"
  done
}
