#!/bin/sh
# Disables PCIe Access Control Services (ACS), which send traffic between GPUs and NICs through the CPU.
# NCCL then hangs, or reaches half of the bandwidth. Run this script at every boot, before pods start.
set -eu

devices=$(lspci -Dn)
bridges=$(echo "$devices" | awk '$2 == "0604:" { print $1 }')

for bridge in $bridges; do
  capabilities=$(lspci -v -s "$bridge")
  case $capabilities in
    *'Access Control Services'*) ;;
    *) continue ;;
  esac

  setpci -s "$bridge" ECAP_ACS+0x6.w=0000
  control=$(setpci -s "$bridge" ECAP_ACS+0x6.w)
  [ "$control" = 0000 ] || refused="${refused:-} $bridge"
done

if [ -n "${refused:-}" ]; then
  echo "peers.sh: ACS is still enabled on these bridges:$refused" >&2
  exit 1
fi
