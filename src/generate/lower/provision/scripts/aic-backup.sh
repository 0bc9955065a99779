#!/bin/sh
# Saves encrypted backups of etcd and the cluster's keys, and restores them.
#
# Usage: aic-backup COMMAND
#   save                   Save a backup now, and delete the oldest ones.
#   scheduled              Save a backup if the last one of any control plane host is too old.
#   list                   Print the names of the backups.
#   fetch DIRECTORY [FROM] Copy a backup to DIRECTORY, verify it and print its path. FROM is a file, a
#                          directory of backups or the name of an S3 object. The default is the newest.
#   restore FILE           Prepare this fresh host to start the cluster from a backup.
# shellcheck disable=SC2154 # The settings come from backup.conf.
# shellcheck disable=SC3067 # dash, Bash and BusyBox all have `test -O`.
# shellcheck disable=SC2317 # The last line calls the functions by name.
set -eu
umask 077
PATH=$PATH:/opt/aic/bin:/opt/bin
# shellcheck source=/dev/null
. "${AIC_BACKUP_SETTINGS:-/etc/aic/backup.conf}"
key=${AIC_BACKUP_KEY:-/etc/aic/backup.key}
credentials=${AIC_BACKUP_CREDENTIALS:-/etc/aic/backup.credentials}
# The backups are in $directory, or in the bucket if it is empty.
directory=''
# The time in the Lease when a scheduled run has started, or `none`.
due_after=''
# What this run has created and must remove.
work='' mount_point='' is_mounted='' unverified=''
# The time limit of aic-backup.service. Older temporary files belong to a run that was killed.
abandoned_minutes=60
# The clocks of two machines may differ by this much.
skew_seconds=300

fail() {
  echo "aic-backup: $*" >&2
  exit 1
}

has() { command -v "$1" >/dev/null; }

# Every step runs, even if an earlier one has failed.
clean_up() {
  code=$?
  [ -z "$unverified" ] || delete "$unverified" || code=1
  [ -z "$work" ] || rm -rf "$work" || code=1
  [ -z "$is_mounted" ] || umount --lazy "$mount_point" || code=1
  [ -z "$mount_point" ] || rmdir "$mount_point" || code=1
  exit $code
}
trap clean_up EXIT
trap 'fail "interrupted by a signal"' HUP INT TERM

# These directories contain the snapshot and the keys without encryption.
delete_abandoned_work() {
  find /var/lib/aic/ -maxdepth 1 -type d -name 'backup.??????' -mmin +$abandoned_minutes -exec rm -rf {} +
}

# shellcheck disable=SC2086 # The command has options.
k() { $kubectl --request-timeout=30s --namespace kube-system "$@"; }

# Storage

# The mount point is outside $work, which is deleted recursively.
mount_export() {
  mount_point=$(mktemp -d /var/lib/aic/nfs.XXXXXX)
  mount -t nfs -o "soft${options:+,$options}" "$nfs" "$mount_point" || fail "cannot mount $nfs"
  is_mounted=yes

  directory=$mount_point/aic-backups
  mkdir -p "$directory"
}

# The credentials stay out of the process list.
open_bucket() {
  has rclone || fail 'backups in S3 need rclone; install that package'
  pair=$(awk 'NR == 1 { sub(/[ \t\r]+$/, ""); print }' "$credentials")
  case $pair in
    ?*:?*) ;;
    *) fail "$credentials must contain ACCESS_KEY_ID:SECRET_ACCESS_KEY" ;;
  esac

  export RCLONE_S3_ACCESS_KEY_ID="${pair%%:*}" RCLONE_S3_SECRET_ACCESS_KEY="${pair#*:}"
  export RCLONE_S3_PROVIDER=Other RCLONE_S3_ENDPOINT="${bucket%/*}" RCLONE_S3_REGION="$region"
  export RCLONE_S3_NO_CHECK_BUCKET=true RCLONE_S3_NO_HEAD=true
  remote=:s3:${bucket##*/}

  # rclone 1.60 fails if the AWS SDK loads the bundle.
  [ -z "${AWS_CA_BUNDLE:-}" ] || export RCLONE_CA_CERT="${RCLONE_CA_CERT:-$AWS_CA_BUNDLE}"
  unset AWS_CA_BUNDLE
}

open_storage() {
  if [ -n "$nfs" ]; then
    mount_export
  else
    open_bucket
  fi
}

s3() { rclone --config /dev/null --quiet --contimeout 20s --retries 2 --low-level-retries 3 "$@"; }

# Prints the backups, oldest first. A name has the time and the ID of the cluster, which a new installation changes.
names() {
  if [ -n "$directory" ]; then
    all=$(ls "$directory")
  else
    all=$(s3 lsf --files-only "$remote") || fail "cannot list $bucket"
  fi
  own=$(printf '%s\n' "$all" | sed -nE "/^$cluster-[0-9]{8}T[0-9]{6}Z-[0-9a-f]{8}\\.backup\$/p")
  [ -z "$own" ] || echo "$own" | sort
}

# download NAME FILE
download() {
  if [ -n "$directory" ]; then
    cp "$directory/$1" "$2"
  else
    s3 cat "$remote/$1" >"$2" || fail "cannot download $1 from $bucket"
    [ -s "$2" ] || fail "$bucket has returned no data for $1; the credentials must be able to get objects"
  fi
}

delete() {
  if [ -n "$directory" ]; then
    rm -f "$directory/$1"
  else
    s3 deletefile "$remote/$1"
  fi
}

# A newer upload can belong to another host that is still saving.
delete_abandoned_uploads() {
  pattern="$cluster-????????T??????Z-????????.backup.*.part"
  if [ -n "$directory" ]; then
    find "$directory/" -maxdepth 1 -name "$pattern" -mmin +$abandoned_minutes -exec rm -f {} +
  else
    s3 delete --max-depth 1 --include "$pattern" --use-server-modtime --min-age ${abandoned_minutes}m "$remote" ||
      fail "cannot delete unfinished uploads from $bucket"
  fi
}

# upload FILE NAME: stores the file under a temporary name, and verifies the copy.
upload() {
  # Two hosts can save in the same second.
  part=$2.${work##*.}.part
  if [ -n "$directory" ]; then
    unverified=$part
    cp "$1" "$directory/$unverified" || fail "cannot write to $nfs"
    sync "$directory/$unverified" || fail "cannot write to $nfs"
    # Drop the cached pages, so that the next step reads from the server.
    dd if="$directory/$unverified" iflag=nocache count=0 status=none
  else
    s3 copyto "$1" "$remote/$part" || fail "cannot upload to $bucket"
    unverified=$part
  fi

  download "$unverified" "$work/stored"
  cmp "$1" "$work/stored" >&2 || fail "the stored backup differs from the original"
}

# publish NAME: gives the upload its final name.
publish() {
  if [ -n "$directory" ]; then
    mv "$directory/$part" "$directory/$1"
  else
    s3 moveto "$remote/$part" "$remote/$1" || fail "cannot rename $part in $bucket"
  fi
  unverified=''
}

# Archives

# Reads the key from standard input.
cipher() { openssl enc -aes-256-cbc -pbkdf2 -iter 600000 -pass stdin "$@"; }

require_key() {
  secret=$(head -n 1 "$key") || fail "cannot read the key in $key"
  # The line break counts toward the length.
  [ ${#secret} -ge 19 ] || fail "the first line of $key must be a key of at least 20 characters"
}

# create_archive FILE
create_archive() {
  mkdir "$work/data"
  $save "$work/data" >&2
  echo "$cluster $release" >"$work/data/about"

  snapshot=snapshot
  [ ! -e "$work/data/snapshot.zip" ] || snapshot=snapshot.zip
  tar -C "$work/data" -czf "$work/archive" about keys.tar $snapshot
  rm -r "$work/data"
  cipher -in "$work/archive" -out "$1" <"$key"
}

# decrypt FILE: the checksum of gzip finds a wrong key, damage and truncation.
decrypt() {
  cipher -d -in "$1" -out "$work/archive" || return
  gzip -t <"$work/archive"
}

# OpenSSL takes a carriage return as part of the key, and an editor can add or remove it.
key_with_other_line_ending() { awk 'NR == 1 { if (!sub(/\r$/, "")) $0 = $0 "\r"; print }' "$key"; }

# unpack FILE: verifies a backup, and extracts it to $work/data.
unpack() {
  if ! errors=$(decrypt "$1" 2>&1 <"$key"); then
    key_with_other_line_ending | decrypt "$1" 2>/dev/null ||
      fail "cannot decrypt $1 with $key; the key is wrong, or the file is damaged: $errors"
  fi

  mkdir "$work/data"
  tar -C "$work/data" -xzf "$work/archive"
  [ -s "$work/data/snapshot" ] || [ -s "$work/data/snapshot.zip" ] || fail "$1 contains no etcd snapshot"

  read -r saved_cluster saved_release <"$work/data/about"
  [ "$saved_cluster" = "$cluster" ] || fail "$1 is a backup of cluster $saved_cluster, not of $cluster"
  [ "${saved_release%.*}" = "${release%.*}" ] ||
    fail "$1 is from Kubernetes $saved_release; set that version in the design and build it"
}

# Commands

do_list() {
  open_storage
  names
}

last_success() { k get lease aic-backup --ignore-not-found -o 'jsonpath={.spec.renewTime}'; }

# Prometheus reads the time of the last backup from this Lease.
record_success() {
  k apply --server-side --force-conflicts -f - >/dev/null <<END
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {name: aic-backup}
spec: {holderIdentity: $name, renewTime: '$now.000000Z'}
END
}

# The backups of earlier installations stay.
delete_oldest() {
  set --
  for other in $old; do
    case $other in
      *"-$id.backup") set -- "$@" "$other" ;;
    esac
  done

  while [ $# -ge "$keep" ]; do
    delete "$1" || fail "saved $name, but cannot delete $1"
    shift
  done
}

do_save() {
  delete_abandoned_work
  require_key
  open_storage
  old=$(names)
  delete_abandoned_uploads

  id=$(k get namespace kube-system -o 'jsonpath={.metadata.uid}')
  id=${id%%-*}
  now=$(date -u +%Y-%m-%dT%H:%M:%S)
  name=$cluster-$(echo "$now" | tr -d :-)Z-$id.backup
  case $old in
    *"$name"*) fail "$name already exists; check the clock" ;;
  esac

  work=$(mktemp -d /var/lib/aic/backup.XXXXXX)
  create_archive "$work/backup"
  unpack "$work/backup"
  upload "$work/backup" "$name"

  # Several hosts can find the same backup due. A second copy would displace an older backup.
  if [ -n "$due_after" ]; then
    renewed=$(last_success)
    [ "${renewed:-none}" = "$due_after" ] || return 0
  fi

  publish "$name"
  record_success
  delete_oldest
  echo "Saved $name"
}

do_scheduled() {
  # Other hosts may save all later backups.
  delete_abandoned_work

  renewed=$(last_success)
  due_after=${renewed:-none}
  last=$(date -d "${renewed:-1970-01-01}" +%s)
  now=$(date +%s)

  # If hosts with different clocks saved in turns, they would soon replace all older backups.
  [ "$last" -le $((now + skew_seconds)) ] ||
    fail "the last backup is dated $renewed, in the future; correct the hosts' clocks, then run: aic-backup save"

  # The timer runs every five minutes.
  [ $((now - last + 150)) -lt "$every" ] || do_save
}

# A backup that was saved with a wrong clock sorts last, but need not be the newest.
require_past_date() {
  now=$(date +%s)
  latest=$(date -u -d "@$((now + skew_seconds))" +%Y%m%d%H%M%S)
  stamp=${name%Z-*}
  stamp=${stamp##*-}

  [ "${stamp%T*}${stamp#*T}" -le "$latest" ] ||
    fail "$name is dated in the future; set aic_backup to one of these: $found"
}

# choose_backup [NAME]: sets $name to that backup, or to the newest.
choose_backup() {
  found=$(names)
  [ -n "$found" ] || fail "${directory:-$bucket} has no backup of $cluster"

  for name in $found; do
    [ "$name" != "$1" ] || return 0
    if [ -z "$1" ] && [ "${name##*-}" != "${found##*-}" ]; then
      fail "the backups are from several installations; set aic_backup to one of these: $found"
    fi
  done
  [ -z "$1" ] || fail "no backup is named $1; these exist: $found"
  require_past_date
}

do_fetch() {
  target=$1 from=${2:-}
  require_key

  if [ -f "$from" ]; then
    directory=$(dirname "$from")
    name=${from##*/}
  elif [ -d "$from" ]; then
    directory=$from
    [ ! -d "$from/aic-backups" ] || directory=$from/aic-backups
    choose_backup ''
  elif [ -z "$nfs" ]; then
    open_bucket
    choose_backup "$from"
  else
    fail "mount $nfs on this machine, and set aic_backup to that directory or to a file in it"
  fi

  work=$(mktemp -d)
  download "$name" "$work/$name"
  unpack "$work/$name"

  # Only root can read the export. The copy belongs to the user who has called sudo.
  [ -z "${SUDO_UID:-}" ] || [ -O "$target" ] || chown "$SUDO_UID" "$work/$name"
  mv "$work/$name" "$target/$name"
  echo "$target/$name"
}

do_restore() {
  work=$(mktemp -d /var/lib/aic/backup.XXXXXX)
  unpack "$1"
  [ -e /var/lib/aic/joining ] || aic-host no-cluster "$endpoint" 'switch its control plane hosts off'

  umask 022
  $load "$work/data"
}

action=do_${1:-}
has "$action" || fail 'unknown command; see the top of this script'
shift
"$action" "$@"
