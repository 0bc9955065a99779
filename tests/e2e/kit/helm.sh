#!/bin/sh
# Runs the real Helm, but takes each remote chart from /var/tmp/charts. A chart that is not there is empty.
# The file CHART.yaml in that directory has additional values.
set -eu

local_chart() {
  name=${1##*/}
  chart=/var/tmp/charts/${name%:*}
  [ -d "$chart" ] || chart=/var/tmp/charts/empty
}

# helmfile downloads an OCI chart before it installs the chart.
pull() {
  local_chart "$2"
  while [ "$1" != --destination ]; do shift; done
  mkdir -p "$2"
  cp -r "$chart" "$2"
}

case "$1 ${2:-}" in
  'repo '*) exit ;;
  'pull '*) pull "$@"; exit ;;
  'upgrade --install') command='upgrade --install' && shift 2 ;;
  'template '[!-]*) command=template && shift ;;
  *) exec "$REAL_HELM" "$@" ;;
esac

release=$1 chart=$2
shift 2
[ "$1" != --repo ] || shift 2
[ -f "$chart/Chart.yaml" ] || local_chart "$chart"
[ ! -f "$chart.yaml" ] || set -- "$@" --values "$chart.yaml"

# shellcheck disable=SC2086 # The command can have two words.
exec "$REAL_HELM" $command "$release" "$chart" "$@"
