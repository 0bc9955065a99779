# shellcheck shell=sh
# turn_off disable|mask UNIT: a masked unit also stays off if a package installs it later.
turn_off() {
  load_state=$(systemctl show --property LoadState --value "$2")
  if [ "$load_state" = not-found ]; then
    [ "$1" != mask ] || systemctl mask "$2"
    return
  fi
  systemctl "$1" --now "$2"

  state=$(systemctl show --property ActiveState --value "$2")
  if [ "$state" = active ]; then
    echo "${0##*/}: $2 is still active" >&2
    exit 1
  fi
}
