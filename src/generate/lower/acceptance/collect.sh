#!/bin/sh
# Prints the facts of this host for `aic verify`. Changes nothing, and reads no serial numbers.
#
# Usage: sh collect.sh [NAME [fabric]] > NAME.txt
# With `fabric`, it also scans the InfiniBand subnets.
export LC_ALL=C PATH="$PATH:/usr/sbin:/sbin"

# The GPU operator keeps the driver and nvidia-smi in a container.
root=
command -v nvidia-smi >/dev/null || [ ! -x /run/nvidia/driver/usr/bin/nvidia-smi ] || root=/run/nvidia/driver

section() {
  echo "### aic 1 run facts $1"
  case $1 in
    grep) "$@" ;;
    nvidia-smi) timeout 300 ${root:+chroot "$root"} "$@" ;;
    *) timeout 300 "$@" ;;
  esac </dev/null 2>&1
  printf '\n### aic 1 exit %s\n' $?
}

echo "### aic 1 host ${1:-$(uname -n)}"
section lscpu
section grep MemTotal /proc/meminfo
section nvidia-smi --format=csv --query-gpu=name,pci.bus_id,driver_version,pcie.link.width.current,pcie.link.width.max,clocks_throttle_reasons.hw_thermal_slowdown,clocks_throttle_reasons.hw_power_brake_slowdown,ecc.errors.uncorrected.volatile.total,retired_pages.pending
section nvidia-smi --format=csv --query-remapped-rows=gpu_bus_id,remapped_rows.pending,remapped_rows.failure
section nvidia-smi topo -m
if ${root:+chroot "$root"} nvidia-smi nvlink --status 2>/dev/null | grep -q .; then
  section nvidia-smi nvlink --status
  section nvidia-smi nvlink --errorcounters
fi
section grep -sH . /sys/class/net/*/operstate /sys/class/net/*/speed /sys/class/infiniband/*/fw_ver \
  /sys/class/infiniband/*/hca_type /sys/class/infiniband/*/node_guid /sys/class/infiniband/*/ports/1/state /sys/class/infiniband/*/ports/1/rate \
  /sys/class/infiniband/*/ports/1/counters/link_* /sys/class/infiniband/*/ports/1/counters/*error*
section lldpctl -f json0
section ip -j addr
section ip -j route show table all

[ "${2:-}" = fabric ] || exit 0
# Ports with the same subnet manager usually see the same subnet.
managers=
for port in /sys/class/infiniband/*/ports/1; do
  grep -qs InfiniBand "$port/link_layer" || continue
  grep -qs ACTIVE "$port/state" || continue
  manager="$(cut -d : -f 1-4 "$port/gids/0")/$(cat "$port/sm_lid")"
  case " $managers " in *" $manager "*) continue ;; esac
  managers="$managers $manager"
  section ibnetdiscover -C "$(basename "${port%/ports/1}")"
done
