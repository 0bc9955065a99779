#!/bin/sh
# Skips the steps of install.sh that download CRDs or wait for the GPU Operator.
case $* in
  'kustomize https://'* | 'wait clusterpolicies.nvidia.com '*) ;;
  *) exec "$REAL_KUBECTL" "$@" ;;
esac
