#!/bin/sh
# Replicates a PostgreSQL table to SQLite with change data capture (CDC), so that searches do not load PostgreSQL.
# It takes psql's connection variables:
# PGHOST=127.0.0.1 PGPORT=5432 PGDATABASE=shop PGUSER=shop PGPASSWORD=secret sh search-table.sh products products.db
set -eu
B=${B:-http://127.0.0.1:8080}
TABLE=${1:?specify the table name}
FILE=$(realpath "${2:-$TABLE.db}")
CONNECT="$B/services/connect/connectors"

# PostgreSQL needs wal_level=logical. The connector takes a snapshot, then streams changes.
curl -fsS -o /dev/null -X PUT "$CONNECT/$TABLE-changes/config" -d @- <<END
{
  "connector.class": "PostgresConnector",
  "database.hostname": "${PGHOST:-127.0.0.1}",
  "database.port": "${PGPORT:-5432}",
  "database.dbname": "${PGDATABASE:?}",
  "database.user": "${PGUSER:?}",
  "database.password": "${PGPASSWORD:-}",
  "topic.prefix": "search",
  "table.include.list": "public\\\\.$TABLE",
  "publication.autocreate.mode": "filtered",
  "publication.name": "search_$TABLE",
  "slot.name": "search_$TABLE",
  "decimal.handling.mode": "string",
  "key.converter": "Json",
  "key.converter.schemas.enable": "false"
}
END
# The key of a change event is an object with the primary key columns.
curl -fsS -o /dev/null -X PUT "$CONNECT/$TABLE-search/config" -d @- <<END
{
  "connector.class": "JdbcSink",
  "topics": "search.public.$TABLE",
  "connection.url": "sqlite:$FILE",
  "table.name.format": "$TABLE",
  "insert.mode": "upsert",
  "pk.mode": "record_key",
  "delete.enabled": "true",
  "auto.create": "true",
  "auto.evolve": "true",
  "key.converter": "Json",
  "key.converter.schemas.enable": "false"
}
END
echo "Query it with: sqlite3 $FILE \"SELECT * FROM $TABLE WHERE name LIKE '%lamp%'\""
