/** The minimum and maximum of each setting on real brokers, where the values also reach SQLite and Node's timers. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { expected, rangeEnds, USUAL } from "../../../packages/broker/test/setting-ranges.ts";
import { BROKER_CONFIGS, TOPIC_CONFIGS } from "../../../packages/metadata/src/index.ts";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { callJson } from "../../fixtures/http/json-call.ts";
import { createTopic, describeTopic } from "../../fixtures/cluster/topics.ts";

const EAGER = { "cleanup.policy": "compact,delete", "segment.ms": "500", "min.cleanable.dirty.ratio": "0.01" };

/** Runs the same workload as on the virtual cluster, and returns the first error. */
async function write(cluster: RunningCluster, topic: string): Promise<string> {
  const firstMs = Date.now() - 60_000;
  const records = [
    { key: "a", value: 1, timestamp: firstMs },
    { key: "a", value: null, tombstone: true, timestamp: firstMs },
    { key: "b", value: 1, timestamp: firstMs },
    { key: "b", value: 2, timestamp: firstMs },
    { key: "c", value: 1, timestamp: firstMs + 1_000 },
  ];
  for (const record of records) {
    const { body } = await callJson<{ kafka_error?: string }>(cluster, "POST", `/topics/${topic}/records`, record);
    if (body.kafka_error !== undefined) return body.kafka_error;
  }
  return "NONE";
}

async function untilRead(cluster: RunningCluster, topic: string, wanted: string): Promise<void> {
  let read = "";
  const isRead = async () => {
    const { records } = await cluster.json<{ records: { key: string; value: number | null }[] }>(
      `/topics/${topic}/records`,
    );
    read = records.map(({ key, value }) => `${key}=${value}`).join(" ");
    return read === wanted;
  };
  await waitFor(isRead, { what: () => `${topic} to hold "${wanted}", not "${read}"`, timeoutMs: 60_000 });
}

function loggedErrors(dataDir: string): string[] {
  const logs = join(dataDir, "logs");
  const lines = readdirSync(logs).flatMap((name) => readFileSync(join(logs, name), "utf8").split("\n"));
  return lines.filter((line) => /"level":(?:"error"|50)|be compacted|Timeout\w+Warning/.test(line));
}

test("topics with a setting at an end of its range are written, compacted and read again after a restart", async () => {
  const dataDir = mkdtempSync(join(tmpdir(), "vitrine-e2e-"));
  onTestFinished(() => rmSync(dataDir, { recursive: true, force: true }));
  const env = { VITRINE_SET_LOG_CLEANER_BACKOFF_MS: "200", VITRINE_SET_LOG_RETENTION_CHECK_INTERVAL_MS: "200" };
  const cases = rangeEnds(TOPIC_CONFIGS).map((setting) => ({ ...setting, topic: `${setting.name}-${setting.end}` }));
  for (const isRestart of [false, true]) {
    await using cluster = await startCluster({ args: ["--brokers", "1"], dataDir, env });
    for (const setting of isRestart ? [] : cases) {
      await createTopic(cluster, setting.topic, {
        replication: 1,
        config: { ...EAGER, [setting.name]: setting.value },
      });
      expect(await write(cluster, setting.topic), setting.topic).toBe(expected(setting).write);
    }
    for (const setting of cases) {
      await untilRead(cluster, setting.topic, expected(setting).read);
      expect((await describeTopic(cluster, setting.topic)).config[setting.name]).toBe(setting.value);
    }
  }
  expect(loggedErrors(dataDir)).toEqual([]);
});

test("brokers replicate and commit with every limit and timeout at its maximum", async () => {
  // These identify a node, or set how often something has to happen, or cannot all be at their maximum together.
  const excluded = /\.id$|heartbeat|^controller\.quorum\.election|backoff|replication\.factor|\.min\./;
  const maxima = rangeEnds(BROKER_CONFIGS.filter(({ ignored, name }) => !ignored && !excluded.test(name))).filter(
    (setting) => setting.end === "max" && isDeepStrictEqual(expected(setting), USUAL),
  );
  const variables = maxima.map(({ name, value }) => [`VITRINE_SET_${name.toUpperCase().replaceAll(".", "_")}`, value]);
  const env = { ...Object.fromEntries(variables), VITRINE_SET_LOG_CLEANER_BACKOFF_MS: "200" } as Record<string, string>;
  await using cluster = await startCluster({ env });
  await createTopic(cluster, "t", { config: EAGER });
  expect(await write(cluster, "t")).toBe("NONE");
  await untilRead(cluster, "t", USUAL.read);
  const transaction = { records: [{ topic: "t", key: "d", value: 1 }], offsets: { g: { t: { 0: 1 } } } };
  await waitFor(async () => (await callJson(cluster, "POST", "/transactions:run", transaction)).status === 200, {
    what: "a transaction",
    timeoutMs: 60_000,
  });
  expect(await cluster.json("/groups/g/offsets?stable=1")).toMatchObject({ offsets: { t: { 0: 1 } } });
  expect(loggedErrors(cluster.dataDir)).toEqual([]);
});
