#!/bin/sh
# Sets the taints that the design states, on the cluster of kubectl's current context.
# A pod without a toleration can no longer start on these nodes.
set -eu
kubectl taint nodes -l aic.local.node-restriction.kubernetes.io/pool=gpus nvidia.com/gpu=gpus:NoSchedule --overwrite
