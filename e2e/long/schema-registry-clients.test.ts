/**
 * Confluent's Python serializers, unmodified. Those for JavaScript are in processes/schema-registry.test.ts; those for
 * Java are not in Maven Central.
 */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";
import { pythonWith } from "../clients/available.ts";
import { startCluster } from "../fixtures/cluster.ts";
import { ROOT } from "../run-command.ts";

const python = pythonWith(["confluent-kafka[schemaregistry,avro,json,protobuf]"]);

test("Confluent's serializers for Python write and read all three types", async ({ skip }) => {
  if (!python.ok) return skip(python.reason);
  await using cluster = await startCluster({ args: ["--brokers", "1"] });
  const script = join(ROOT, "e2e/clients/schema_registry.py");
  const { stdout, stderr } = spawnSync(python.program, [script, cluster.ready.schema_registry], { encoding: "utf8" });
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
