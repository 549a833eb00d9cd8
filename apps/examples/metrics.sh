#!/bin/sh
# Collects the load average of several hosts, and stores the latest value of each in a SQLite table.
# B=http://127.0.0.1:8080 sh metrics.sh store metrics.db    once, on the host that runs Vitrine
# B=http://127.0.0.1:8080 sh metrics.sh report              on every host, until Ctrl-C
set -eu
B=${B:-http://127.0.0.1:8080}

case "${1:-}" in
store)
  curl -fsS -o /dev/null -X PUT "$B/topics/metrics"
  curl -fsS -o /dev/null -X PUT "$B/services/connect/connectors/metrics-table/config" -d @- <<END
{
  "connector.class": "JdbcSink",
  "topics": "metrics",
  "connection.url": "sqlite:$(realpath "${2:-metrics.db}")",
  "pk.fields": "place"
}
END
  ;;
report)
  PLACE=${PLACE:-$(hostname)}
  # One streaming request. The key is the host name, so each record replaces that host's row.
  while :; do
    LOAD=$(LC_ALL=C uptime | sed 's/.*averages*: *\([0-9.]*\).*/\1/')
    printf '{"key":"%s","value":{"load":%s,"at":"%s"}}\n' "$PLACE" "$LOAD" "$(date -u +%FT%TZ)"
    sleep 1
  done | curl -fsS -N -o /dev/null -X POST -T - -H 'Content-Type: application/x-ndjson' "$B/topics/metrics/records"
  ;;
*)
  echo "usage: sh metrics.sh store FILE | report" >&2
  exit 2
  ;;
esac
