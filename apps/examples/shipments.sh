#!/bin/sh
# Copies orders to the topic shipments: drops test orders, removes the card number, and adds the order time.
# B=http://127.0.0.1:8080 sh shipments.sh
set -eu
B=${B:-http://127.0.0.1:8080}

# The HTTP sink writes back to the same cluster. Each request identifies its record, so retries create no duplicates.
for TOPIC in orders shipments; do curl -fsS -o /dev/null -X PUT "$B/topics/$TOPIC"; done
curl -fsS -o /dev/null -X PUT "$B/services/connect/connectors/shipments/config" -d @- <<END
{
  "connector.class": "HttpSink",
  "topics": "orders",
  "http.url": "$B/topics/shipments/values?key=\${key}",
  "transforms": "real,redact,when",
  "predicates": "test",
  "predicates.test.type": "HasHeaderKey",
  "predicates.test.name": "test",
  "transforms.real.type": "Filter",
  "transforms.real.predicate": "test",
  "transforms.redact.type": "ReplaceField\$Value",
  "transforms.redact.exclude": "card",
  "transforms.when.type": "InsertField\$Value",
  "transforms.when.timestamp.field": "ordered_at"
}
END

# Follows the topic from the beginning until Ctrl-C.
curl -fsSN -H 'Accept: application/x-ndjson' "$B/topics/shipments/values?follow=1&offset=earliest"
