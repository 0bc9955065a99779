#!/bin/sh
# The program of every image that the lab cannot build. The name of the image selects its behavior.
# shellcheck disable=SC2154 # The variables come from the image and the pod.
trap exit TERM
case ${0##*/}:$IMAGE in
  nvidia-smi:*) [ -n "$FAKE_GPUS" ] && echo "GPU 0: fake $FAKE_GPUS"; exit ;;
  torchrun:*) exit ;;
  *:pause:*) [ $# = 0 ] || exit 0 ;;
  *crash*) echo 'the program has crashed' && exit 1 ;;
  *:pytorch-notebook:*) mkdir -p /home/jovyan/.local || exit; busybox httpd -p 8888 -h /www ;;
  *silent* | kube-proxy:* | *:node-problem-detector:*) ;;
  *:kube-vip:*)
    ip link show "$vip_interface" || exit
    while sleep $(($$ % 3 + $(date +%s) % 3)); do
      ! arping -qD -c 2 -I "$vip_interface" "$address" || ip address replace "$address/32" dev "$vip_interface"
    done ;;
  *) for port in 8000 8080 8181 8888; do busybox httpd -p $port -h /www; done ;;
esac
sleep 9999999 &
wait
