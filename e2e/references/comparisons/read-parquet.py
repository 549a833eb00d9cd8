"""Reads each folder's Parquet objects together with DuckDB, and prints their column types and values as JSON.

Every leaf is cast to text by DuckDB itself, so no value passes through Python's number or date types.
"""
import json
import sys

import duckdb


def quoted(name):
    return '"' + name.replace('"', '""') + '"'


def as_text(kind):
    if kind.id == "struct":
        return "STRUCT(" + ", ".join(f"{quoted(name)} {as_text(of)}" for name, of in kind.children) + ")"
    if kind.id == "list":
        return as_text(kind.children[0][1]) + "[]"
    if kind.id == "map":
        return f"MAP(VARCHAR, {as_text(kind.children[1][1])})"
    return "VARCHAR"


db = duckdb.connect(config={"autoinstall_known_extensions": False, "threads": 1})
db.execute("SET TimeZone = 'UTC'")
tables = {}
for folder, by_name in json.load(sys.stdin):
    pattern = f"{folder}/**/*.parquet"
    table = db.read_parquet(pattern, union_by_name=by_name, hive_partitioning=False)
    casts = ", ".join(f"CAST({quoted(name)} AS {as_text(kind)})" for name, kind in zip(table.columns, table.types))
    files = [name for (name,) in db.execute("SELECT * FROM glob(?)", [pattern]).fetchall()]
    each = [db.read_parquet(name, hive_partitioning=False) for name in files]
    tables[folder] = {
        "types": [dict(zip(one.columns, map(str, one.types))) for one in each],
        "rows": [dict(zip(table.columns, row)) for row in table.project(casts).fetchall()],
    }
json.dump(tables, sys.stdout)
