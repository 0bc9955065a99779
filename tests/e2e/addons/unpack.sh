#!/bin/sh
# Unpacks Prometheus, Alertmanager and Pebble of Debian 13. Installing the packages would start their services.
#
# Usage: unpack.sh DIRECTORY
set -eu
[ ! -e "$1/complete" ] || exit 0

rm -rf "$1"
unshare --mount --pid --fork --mount-proc mmdebstrap --quiet --variant=extract \
  --include=base-files,prometheus,promtool,prometheus-alertmanager,pebble trixie "$1"
touch "$1/complete"
