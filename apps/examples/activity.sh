#!/bin/sh
# Archives the events of activity.html in a file, one JSON object per line. The record key identifies the visitor.
# B=http://127.0.0.1:8080 sh activity.sh activity.ndjson
set -eu
B=${B:-http://127.0.0.1:8080}
FILE=$(realpath "${1:-activity.ndjson}")

curl -fsS -X PUT "$B/services/connect/connectors/activity-archive/config" -d @- <<END
{
  "connector.class": "FileStreamSink",
  "topics": "activity",
  "file": "$FILE",
  "format": "ndjson",
  "transforms": "when",
  "transforms.when.type": "InsertField\$Value",
  "transforms.when.timestamp.field": "at"
}
END
