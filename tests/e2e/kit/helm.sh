#!/bin/sh
# Runs the real Helm, but takes each remote chart from /var/tmp/charts. A chart that is not there is empty.
# In that directory, CHART-VERSION has another version of a chart, and CHART.yaml has additional values.
set -eu

local_chart() {
  name=${1##*/}
  chart=/var/tmp/charts/${name%:*}
  [ ! -d "$chart-$version" ] || chart=$chart-$version
  [ -d "$chart" ] || chart=/var/tmp/charts/empty
}

# helmfile, and the install.sh of aic 0.8, download a chart before they install it.
pull() {
  local_chart "$2"
  while [ "$1" != --destination ] && [ "$1" != --untardir ]; do shift; done
  mkdir -p "$2"
  cp -r "$chart" "$2"
}

# Finds the version, and removes the option --repo with its value.
version='' previous=''
for argument; do
  shift
  [ "$previous" != --version ] || version=$argument
  [ "$previous" = --repo ] || [ "$argument" = --repo ] || set -- "$@" "$argument"
  previous=$argument
done

case "$1 ${2:-}" in
  'repo '*) exit ;;
  'pull '*) pull "$@"; exit ;;
  'upgrade --install') command="upgrade --install $3" && shift 3 ;;
  'install '[!-]*)
    [ ! -e "$3" ] || exec "$REAL_HELM" "$@"
    command="install $2" && shift 2
    ;;
  'template '[!-]* | 'show '*) command="$1 $2" && shift 2 ;;
  *) exec "$REAL_HELM" "$@" ;;
esac

chart=$1
shift
[ -f "$chart/Chart.yaml" ] || local_chart "$chart"
[ "${command%% *}" = show ] || [ ! -f "$chart.yaml" ] || set -- "$@" --values "$chart.yaml"

# shellcheck disable=SC2086 # The command has several words.
exec "$REAL_HELM" $command "$chart" "$@"
