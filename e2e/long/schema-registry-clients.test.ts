/** Serializers of other ecosystems, unmodified, where they can be had. Those for JavaScript are in schema-registry.test.ts. */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";
import { pythonWith } from "../clients/available.ts";
import { startCluster } from "../fixtures/cluster.ts";
import { ROOT } from "../run-command.ts";

const python = pythonWith(["confluent-kafka[schemaregistry,avro,json,protobuf]"]);
if (!python.ok) console.log(`skipped: Confluent's serializers for Python are not tested, because ${python.reason}`);
console.log("skipped: Confluent's serializers for Java are not tested, because they are not in Maven Central");

test.skipIf(!python.ok)("Confluent's serializers for Python write and read all three types", async () => {
  await using cluster = await startCluster({ args: ["--brokers", "1"] });
  const program = python.ok ? python.program : "";
  const script = join(ROOT, "e2e/clients/schema_registry.py");
  const { stdout, stderr } = spawnSync(program, [script, cluster.ready.schema_registry], { encoding: "utf8" });
  expect(JSON.parse(stdout.trim().split("\n").at(-1) || "null"), stderr).toEqual({
    avro: { id: 7 },
    json: { id: 7 },
    protobuf: 7,
    subjects: expect.arrayContaining(["py-avro-value", "py-json-value", "py-protobuf-value"]) as string[],
    compatible: false,
    level: "BACKWARD",
    deleted: [1],
  });
});
