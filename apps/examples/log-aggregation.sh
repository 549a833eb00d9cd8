#!/bin/sh
# Collects all log files of a directory in one topic, following rotation, and prints errors as they occur.
# B=http://127.0.0.1:8080 sh log-aggregation.sh /var/log
set -eu
B=${B:-http://127.0.0.1:8080}
LOGS=$(realpath "${1:-/var/log}")

# Reads every .log file, including files created later. The header file.name identifies the source of a line.
curl -fsS -o /dev/null -X PUT "$B/topics/logs"
curl -fsS -o /dev/null -X PUT "$B/services/connect/connectors/logs/config" -d @- <<END
{
  "connector.class": "FileStreamSource",
  "input.path": "$LOGS",
  "input.file.pattern": ".*\\\\.log",
  "topic": "logs",
  "value.converter": "String"
}
END

# Follows the topic from the beginning until Ctrl-C.
curl -fsSN -H 'Accept: application/x-ndjson' "$B/topics/logs/records?follow=1&offset=earliest" |
  grep --line-buffered -iE 'error|fatal|failed password'
