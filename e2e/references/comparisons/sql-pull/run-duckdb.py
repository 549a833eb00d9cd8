"""Runs the setup statements and then each query from standard input. Prints the rows, with numbers as {"n": text}."""
import decimal
import json
import sys

import duckdb


def shown(value):
    if isinstance(value, list):
        return [shown(item) for item in value]
    if isinstance(value, (int, float, decimal.Decimal)) and not isinstance(value, bool):
        return {"n": str(value)}
    return value


job = json.load(sys.stdin)
database = duckdb.connect(config={"threads": 1})
for statement in job["setup"]:
    database.execute(statement)
json.dump([[shown(list(row)) for row in database.execute(query).fetchall()] for query in job["queries"]], sys.stdout)
