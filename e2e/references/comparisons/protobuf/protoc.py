"""Compiles many files with protoc in one process.

Reads {"imports": {name: text}, "files": [text]} and prints, for each file, its FileDescriptorSet in base64 or protoc's
errors.
"""
import base64, json, os, sys, tempfile
from grpc_tools import protoc

request = json.load(sys.stdin)
built_in = os.path.join(os.path.dirname(protoc.__file__), "_proto")
results = []
with tempfile.TemporaryDirectory() as folder, tempfile.TemporaryFile() as errors:
    def write(name, text):
        with open(os.path.join(folder, name), "wb") as file:
            file.write(text.encode())

    for name, text in request["imports"].items():
        write(name, text)
    output = os.path.join(folder, "descriptors")
    stderr = os.dup(2)
    os.dup2(errors.fileno(), 2)
    for text in request["files"]:
        write("schema.proto", text)
        errors.seek(0)
        errors.truncate()
        if protoc.main(["protoc", f"-I{folder}", f"-I{built_in}", "--retain_options", f"-o{output}", "schema.proto"]):
            errors.seek(0)
            results.append({"error": errors.read().decode(errors="replace")})
        else:
            with open(output, "rb") as file:
                results.append({"descriptors": base64.b64encode(file.read()).decode()})
    os.dup2(stderr, 2)
json.dump(results, sys.stdout)
