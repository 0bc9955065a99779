#!/bin/bash
# Runs kubectl. The lab has no kubelet API, so `exec deploy/NAME` enters the namespaces of the newest pod.
set -euo pipefail

if [[ ! $* =~ \ exec\ deploy/([^ ]+) ]]; then
  exec "$REAL_KUBECTL" "$@"
fi

newest=''
for file in /var/tmp/pods/"${BASH_REMATCH[1]}"-*.pid; do
  [ "$newest" -nt "$file" ] || newest=$file
done

while [ "$1" != -- ]; do
  shift
done
shift
exec nsenter --target "$(<"$newest")" --net --mount --root --wd /usr/bin/env -i PATH=/usr/bin PYTHONPYCACHEPREFIX=/bytecode "$@"
