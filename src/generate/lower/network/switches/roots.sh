#!/bin/sh
# Prints the GUIDs of the root switches, for `root_guid_file` in opensm.conf. Run it on a host in the
# subnet. Options go to ibswitches: `-C mlx5_1` selects the port, and `--node-name-map FILE` supplies
# the names of unmanaged switches. If there are several subnets, append the output for each.
set -eu
ibswitches "$@" | awk '
  NR == FNR { roots[$0] = 1; total++; next }
  {
    split($0, quoted, "\""); name = quoted[2]
    sub(/^MF0;/, "", name); sub(/:.*/, "", name)
    if (name in roots) { print $3; found++ }
  }
  END {
    printf "found %d of the %d root switches of the fabric\n", found, total > "/dev/stderr"
    exit !found
  }' "${0%.sh}.txt" -
