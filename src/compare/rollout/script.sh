#!/bin/sh
# Applies a change to a running cluster. It asks before each disruptive step, and stops at the first
# failure. Run it again to resume.
#
# Usage: sh rollout.sh [--yes] [--adopt OBJECT] [--skip CHECK] [@OPTION@] [BUNDLE]
#   --yes   Do not ask before losses and disruptive steps. Work by hand and a fence still need an answer.
#   @HELP@
#   BUNDLE  The directory of the new bundle. The default is build.
# The playbooks read ANSIBLE_INVENTORY, ANSIBLE_REMOTE_USER and ANSIBLE_BECOME_ASK_PASS.
# shellcheck disable=SC2016 # Instructions contain backticks.
# shellcheck disable=SC2317,SC2329 # Not every plan calls every function.
set -eu
# @PLAN@

stop() {
  printf '%s\n' "$*" >&2
  exit 1
}

yes='' bundle=build down_hosts=''
while [ $# -gt 0 ]; do
  case $1 in
    --adopt) export AIC_ADOPT="${AIC_ADOPT:-} ${2:?needs an object}" && shift ;;
    --skip) export AIC_SKIP_CHECKS="${AIC_SKIP_CHECKS:-} ${2:?needs a check}" && shift ;;
    # @CASE@
    --yes)
      yes=yes
      export AIC_CONFIRM="$cluster"
      ;;
    -*)
      sed -n '5,9s/^# //p' "$0" >&2
      exit 2
      ;;
    *) bundle=$1 ;;
  esac
  shift
done
[ -f "$0" ] || stop 'Save the script in a file, because it reads answers and records its progress next to that file.'
case $0 in
  /*) progress=$0.progress ;;
  *) progress=$PWD/$0.progress ;;
esac
[ -d "$bundle" ] || stop 'Name the directory of the new bundle.'
if [ -e "$bundle/install/context.sh" ]; then
  # shellcheck source=/dev/null
  . "$bundle/install/context.sh"
  fix_context
fi
cd "$bundle"
if [ ! -e install/context.sh ] || [ "$(changed_files | LC_ALL=C grep -av '^ *#' | cksum | cut -d ' ' -f 1)" != "$checksum" ]; then
  stop "$bundle is not the new bundle of this plan. Run \`aic build\` first."
fi

# The scripts add what they keep instead of deleting it.
export AIC_KEPT="$progress.kept"
# operate.sh adds the hosts that are down. They stay left out until the end of this plan.
export AIC_LEFT_OUT="$progress.$plan.left-out"

ask() {
  printf '%s [y/N] ' "$1"
  read -r answer || answer=''
  case $answer in y | Y | yes) ;; *) stop 'Stopped.' ;; esac
}
# Headings and questions wait for the first action that is not done.
heading='' notes='' batch_note='' question='' current='' is_started=''
step() { heading="Step $1" notes='' batch_note='' question=''; }
disruptive_step() { heading="Step $1" notes='' batch_note='' question='Start this step?'; }
batch() {
  batch_note="Batch $1"
  note "$batch_note"
  question="Start this batch ($1)?"
}
note() { notes="${notes:+$notes
}$1"; }

is_done() {
  [ -e "$progress" ] || return 1
  while read -r id action _; do
    [ "$id $action" != "$plan $1" ] || return 0
  done <"$progress"
  return 1
}

# The finished steps must have changed the same cluster.
check_server() {
  [ -e "$progress" ] || return 0
  while read -r id _ server; do
    if [ "$id" = "$plan" ] && [ -n "$server" ] && [ "$server" != "${AIC_SERVER:-}" ]; then
      stop "This rollout began on $server. Select that cluster's context. If its address has changed, correct it in $progress."
    fi
  done <"$progress"
}

begin() {
  if is_done "$1"; then
    notes=$batch_note
    return 1
  fi
  if [ -z "$is_started" ]; then
    is_started=yes
    echo "Cluster design:  $cluster"
    echo "kubectl context: ${AIC_CONTEXT:-not known}"
    check_server
    [ -n "$yes" ] || ask 'Change this cluster?'
    # shellcheck disable=SC2086 # Each host is an argument.
    [ -z "$down_hosts" ] || sh install/operate.sh skip-down $down_hosts || exit
  fi
  [ -z "$heading" ] || printf '\n%s\n' "$heading"
  [ -z "$notes" ] || printf '%s\n' "$notes"
  [ -z "$question" ] || [ -n "$yes" ] || ask "$question"
  heading='' notes='' batch_note='' question='' current=$1
}
# begin_wait NUMBER LAST: a finished wait is out of date until the last action of its batch is done.
begin_wait() {
  if is_done "$1"; then begin "$2" || return; else begin "$1" || return; fi
  current=$1
}
finish() { echo "$plan $current${AIC_SERVER:+ $AIC_SERVER}" >>"$progress"; }
by_hand() {
  begin "$1" || return 0
  printf 'By hand: %s\n' "$2"
  shift 2
  [ $# = 0 ] || printf '  %s\n' "$@"
  ask 'Is this done?'
  finish
}
loss() {
  begin "$1" || return 0
  printf '%s\n' "$3"
  [ "$2" = accepted ] || [ -n "$yes" ] || ask 'Accept this loss?'
  finish
}
refuse() {
  trap release_context EXIT
  printf 'Stop here: %s\n' "$1" >&2
  shift
  [ $# = 0 ] || printf '  %s\n' "$@" >&2
  [ -z "$plan" ] || exit 1
}
complete_rollout() {
  [ -z "$notes" ] || printf '%s\n' "$notes"
  # The same change can be rolled out again after it was reverted.
  if [ -s "$AIC_KEPT" ]; then printf '\nThe rollout has kept:\n%s\n' "$(cat "$AIC_KEPT")"; fi
  exception=''
  if [ -s "$AIC_LEFT_OUT" ]; then
    echo
    sh install/operate.sh left-out
    exception=', except on the hosts above'
  fi
  rm -f "$progress" "$AIC_KEPT" "$AIC_LEFT_OUT"
  echo "The rollout is complete$exception."
}
trap '[ $? = 0 ] || echo "The rollout is not complete. To resume it, run this script again." >&2; release_context' EXIT
