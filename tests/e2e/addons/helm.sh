#!/bin/sh
# Runs the real Helm, but takes each remote chart from /var/tmp/charts. A chart that is not there is empty.
# The file CHART.yaml in that directory has additional values.
set -eu
case "$1 ${2:-}" in
  'upgrade --install') command='upgrade --install' && shift 2 ;;
  'template '*) command=template && shift ;;
  *) exec "$REAL_HELM" "$@" ;;
esac

release=$1 chart=/var/tmp/charts/${2##*/}
shift 2
[ "$1" != --repo ] || shift 2
[ -d "$chart" ] || chart=/var/tmp/charts/empty
[ ! -f "$chart.yaml" ] || set -- "$@" --values "$chart.yaml"

# shellcheck disable=SC2086 # The command can have two words.
exec "$REAL_HELM" $command "$release" "$chart" "$@"
