"""Reads a JSON list of jobs from standard input, runs them in DuckDB, and prints the rows of every query."""
import datetime
import decimal
import json
import sys

import duckdb


def text(value):
    """Numbers become exact text, with a decimal's trailing zeros. Timestamps become milliseconds."""
    if isinstance(value, list):
        return [text(item) for item in value]
    if isinstance(value, datetime.datetime):
        return text((value - datetime.datetime(1970, 1, 1)) // datetime.timedelta(milliseconds=1))
    if isinstance(value, float):
        return {"double": value}
    if isinstance(value, (int, decimal.Decimal)) and not isinstance(value, bool):
        return {"exact": format(decimal.Decimal(value), "f")}
    return value


database = duckdb.connect(config={"threads": 1})
results = []
for job in json.load(sys.stdin):
    for statement in job["setup"]:
        database.execute(statement)
    results.append([[text(list(row)) for row in database.execute(query).fetchall()] for query in job["queries"]])
json.dump(results, sys.stdout)
