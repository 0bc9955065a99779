# shellcheck shell=bash
# bash reads this file before each script of effects.py. It records the commands that bypass shim.sh.
set -o posix -o functrace

command_not_found_handle() {
  printf '%s\0' "$*" >>/log/calls
  return 127
}

trap 'case $BASH_COMMAND in /bin/* | /sbin/* | /usr/*) printf "%s\0" "$BASH_COMMAND" >>/log/calls ;; esac' DEBUG
