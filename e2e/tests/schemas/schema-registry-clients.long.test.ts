/**
 * Confluent's Python serializers, unmodified. Those for JavaScript are in tests/schemas/schema-registry.test.ts; those
 * for Java are not in Maven Central.
 */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";
import { findPython } from "../../references/clients/python.ts";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { ROOT } from "../../tools/run-command.ts";

const python = findPython();

/** For a user who has only the script's topics. */
async function ownerSettings(cluster: RunningCluster) {
  const { username, password } = await cluster.createUser("python", {
    acls: [{ resource_type: "TOPIC", resource_name: "py-", pattern_type: "PREFIXED", operation: "ALL" }],
  });
  return { "basic.auth.user.info": `${username}:${password}`, "ssl.ca.location": cluster.security.ca_file };
}

test.for([false, true])(
  "Confluent's serializers for Python write and read all three types (secure: %s)",
  async (secure, { skip }) => {
    if (!python.ok) return skip(python.reason);
    await using cluster = await startCluster({ args: ["--brokers", "1"], secure });
    const settings = secure ? await ownerSettings(cluster) : {};
    const script = join(ROOT, "e2e/references/clients/schema_registry.py");
    const { stdout, stderr } = spawnSync(
      python.program,
      [script, cluster.ready.schema_registry, JSON.stringify(settings)],
      { encoding: "utf8" },
    );
    expect(JSON.parse(stdout.trim().split("\n").at(-1) || "null"), stderr).toEqual({
      avro: { id: 7 },
      json: { id: 7 },
      protobuf: 7,
      subjects: expect.arrayContaining(["py-avro-value", "py-json-value", "py-protobuf-value"]) as string[],
      compatible: false,
      level: "BACKWARD",
      deleted: [1],
    });
  },
);
