#!/bin/sh
# The kubelet refuses to start with the state of another policy, or of other CPUs or memory.
# Run this at each boot, before the kubelet.
rm -f /var/lib/kubelet/cpu_manager_state /var/lib/kubelet/memory_manager_state
