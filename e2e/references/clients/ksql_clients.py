"""Uses two unmodified ksqlDB clients, and prints what they return as one JSON object. Argument: the SQL service's URL."""
import json
import sys

from ksql import KSQLAPI
from ksql.errors import KSQLError
from ksql.utils import drop_stream, get_all_streams
from ksqldb import KSQLdbClient

url = sys.argv[1]
earliest = {"ksql.streams.auto.offset.reset": "earliest"}
push = "SELECT * FROM py_in EMIT CHANGES LIMIT 2"
result = {}

client = KSQLAPI(url, timeout=60)
client.create_stream("py_in", ["name VARCHAR", "n BIGINT"], "py-in")
client.create_stream_as("py_out", ["name"], "py_in", kafka_topic="py-out", conditions="n > 1")
result["acks"] = client.inserts_stream("py_in", [{"name": "Zoë", "n": 2**53 + 1}, {"name": None, "n": 1}])
for name, use_http2 in [("http1", False), ("http2", True)]:
    rows = client.query(push, stream_properties=earliest, use_http2=use_http2, parse=True)
    result[name] = [[row["NAME"], str(row["N"])] for row in rows]
try:
    client.ksql("DROP STREAM missing")
except KSQLError as error:
    result["error_code"] = error.error_code
drop_stream(client, "py_out")
result["streams"] = get_all_streams(client, prefix="py")

other = KSQLdbClient(url)
result["pull"] = other.query_sync("SELECT name FROM py_in;", timeout=60)[1:]
result["has_properties"] = len(other.get_properties()) > 0
print(json.dumps(result))
