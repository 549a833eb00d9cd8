/** Avro over HTTP against Confluent's Python serializer and deserializer, which use fastavro. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { findPython } from "../../references/clients/python.ts";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { ROOT } from "../../tools/run-command.ts";

const SCHEMAS = 150;
const VALUES_PER_SCHEMA = 12;

/**
 * The same value and branches in other bytes. JavaScript puts map keys such as "1" first, and fastavro writes a
 * decimal such as -128 with a redundant sign byte.
 */
const OTHER_SPELLINGS = ["map order", "decimal padding"];

describeWith(findPython(), "Avro", ({ program }) => {
  test("keys and values that are read and written again over HTTP keep their values and union branches", async () => {
    await using cluster = await startCluster({ args: ["--brokers", "1"] });
    const script = join(ROOT, "e2e/references/comparisons/avro/round_trip.py");
    const addresses = [cluster.url.replace(/\/$/, ""), cluster.ready.schema_registry, cluster.bootstrapServers];
    const sizes = [process.env["VITRINE_TEST_SEED"] ?? 1, SCHEMAS, VALUES_PER_SCHEMA].map(String);
    const { stdout } = await promisify(execFile)(program, ["-B", script, ...addresses, ...sizes]);
    const { outcomes, failures } = JSON.parse(stdout) as { outcomes: Record<string, number>; failures: unknown[] };
    console.info(outcomes);
    expect(failures).toEqual([]);
    const same = Object.entries(outcomes).filter(([name]) => name === "same bytes" || OTHER_SPELLINGS.includes(name));
    expect(same.reduce((sum, [, count]) => sum + count, 0)).toBe(SCHEMAS * VALUES_PER_SCHEMA);
  });
});
