#!/bin/sh
# Publish and subscribe: every service receives all orders, and the instances of one service share them.
# B=http://127.0.0.1:8080 sh pub-sub.sh subscribe billing        any number of instances, until Ctrl-C
# B=http://127.0.0.1:8080 sh pub-sub.sh publish '{"total":12}'
set -eu
B=${B:-http://127.0.0.1:8080}

case "${1:-}" in
publish)
  curl -fsS -o /dev/null -H 'Content-Type: application/json' --data-binary "${2:?specify the order as JSON}" "$B/topics/orders/values"
  ;;
subscribe)
  SERVICE=${2:?specify the service name}
  MEMBER="$SERVICE-$$"
  GROUP="$B/groups/$SERVICE/members"
  curl -fsS -o /dev/null -X PUT "$B/topics/orders"
  # With commit=delivered, each poll commits the records of the previous poll.
  curl -fsS -o /dev/null -H 'Content-Type: application/json' "$GROUP?wait=30" \
    -d '{"topics":["orders"],"member":"'"$MEMBER"'","from":"earliest","commit":"delivered"}'
  trap 'curl -fsS -o /dev/null -X DELETE "$GROUP/$MEMBER"' EXIT
  trap 'exit 0' INT TERM
  while :; do
    curl -fsS -H 'Accept: application/x-ndjson' "$GROUP/$MEMBER/records?wait=20"
  done
  ;;
*)
  echo "usage: sh pub-sub.sh publish JSON | subscribe SERVICE" >&2
  exit 2
  ;;
esac
