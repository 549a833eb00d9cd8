"""Prints the codec and the records of each Avro file in the arguments, as fastavro reads them."""
import json
import sys

import fastavro

files = []
for path in sys.argv[1:]:
    with open(path, "rb") as file:
        reader = fastavro.reader(file)
        files.append({"codec": reader.codec, "rows": list(reader)})
print(json.dumps(files, default=str))
