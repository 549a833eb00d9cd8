/**
 * A real node writes uneven logs to its files. Its metrics, `verify`, and a backup as `move --from-backup` reads it
 * must all agree with the model of those logs.
 */
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { Admin, Producer } from "@vitrine/kafka-client";
import { openKafkaEngine } from "@vitrine/kafka-client/network-engine";
import { expect, test } from "vitest";
import { captured } from "../../../cli/test/command-runner.ts";
import { FEW_COORDINATORS } from "../../../../packages/connect/test/one-broker.ts";
import {
  commitInside,
  createUnevenLogs,
  offsetRows,
  seededDraws,
} from "../../../../packages/connect/test/uneven-logs.ts";
import { temporaryDirectory } from "../../test/temporary-directory.ts";
import { valueOf } from "../../test/value-of.ts";
import { openDataDirectory } from "../data-directory/data-directory.ts";
import { planLayout } from "../layout/layout.ts";
import { choosePorts } from "../layout/ports.ts";
import { parseNodeConfig } from "../node/config.ts";
import { startNode } from "../node/wire.ts";
import { verify } from "../verify/verify.ts";
import { backup } from "./backup.ts";
import { withBackup } from "./read/open-backup.ts";

const HOST = "127.0.0.1";

async function startCluster(dataDir: string) {
  const directory = valueOf(openDataDirectory(dataDir, { brokers: 1, controllers: null }));
  const { cluster } = directory;
  valueOf(directory.save(cluster));
  const ports = valueOf(await choosePorts({ port: 0, host: HOST, brokers: 1, controllers: 0 }));
  const { properties } = planLayout({ cluster, ports, dataDir, host: HOST, rackPrefix: null }).nodes[0]!;
  const parsed = parseNodeConfig(JSON.stringify({ ...properties, ...FEW_COORDINATORS }), {}, "broker.json");
  if (!parsed.ok) throw new Error(parsed.message);
  const { promise: ready, resolve, reject } = Promise.withResolvers<void>();
  const started = await startNode({ config: parsed.config, secret: cluster.secret, onReady: resolve, onFatal: reject });
  if (!started.ok) throw new Error(started.message);
  await ready;
  const { kafka, http } = ports.brokers[0]!;
  const engine = await openKafkaEngine({ bootstrap: [{ host: HOST, port: kafka }] });
  const stop = async () => {
    engine.close();
    await started.node.stop({ transferLeadership: false, withinMs: 30_000 });
    directory.release();
  };
  return { engine, url: `http://${HOST}:${http}`, stop };
}

async function fill({ engine, url }: Awaited<ReturnType<typeof startCluster>>) {
  const logs = await createUnevenLogs(engine, seededDraws(1));
  const admin = new Admin(engine);
  const committed = await commitInside(admin, seededDraws(2), "billing", logs);
  await admin.ensureTopic({ name: "ledger", partitions: 1, replicationFactor: 1, configs: {} });
  const producer = new Producer(engine, { transactionalId: "writer" });
  await producer.initTransactions();
  for (const value of ["committed", "aborted", "committed too", "open"]) {
    producer.beginTransaction();
    await producer.produce({ topic: "ledger", value });
    if (value !== "open") await (value === "aborted" ? producer.abortTransaction() : producer.commitTransaction());
  }
  return { logs, committed, metrics: await (await fetch(`${url}/metrics`)).text() };
}

const lastEventOf = async (command: () => Promise<void>) => {
  const { stdout, exitCode } = await captured(command);
  return { ...(JSON.parse(stdout.trimEnd().split("\n").at(-1)!) as object), exitCode };
};

test("BK9 a backup has each partition's committed records and each group's offsets", async () => {
  const root = temporaryDirectory();
  const [dataDir, target] = [join(root, "data"), join(root, "backup")];
  const cluster = await startCluster(dataDir);
  const { logs, committed, metrics } = await fill(cluster).finally(cluster.stop);
  for (const topic of ["orders", "payments"]) {
    const written = logs.reduce((sum, log) => sum + (log.topic === topic ? log.end : 0), 0);
    expect(metrics).toMatch(new RegExp(`^\\w+records_in_total\\{.*topic="${topic}".*\\} ${written}$`, "m"));
  }

  expect(await lastEventOf(() => backup(target, { dataDir, json: true }))).toMatchObject({
    event: "done",
    dir: target,
    exitCode: 0,
  });
  await withBackup(
    target,
    { warn: (text) => expect.fail(text), signal: new AbortController().signal },
    async (copy) => {
      const valuesOf = async (topic: string, partition: number, from: number, to: number) => {
        const chunks = await Array.fromAsync(copy.read(topic, partition, from, to));
        return chunks.flatMap(({ records }) => records.map(({ value }) => Buffer.from(value!).toString()));
      };
      expect(copy.topics.map(({ name, partitions }) => `${name} ${partitions}`).toSorted()).toEqual([
        "ledger 1",
        "orders 3",
        "payments 2",
      ]);
      for (const { topic, partition, start, end, records } of logs) {
        const values = records.map(({ value }) => value);
        expect(copy.bounds(topic, partition)).toEqual({ start, end });
        expect(await valuesOf(topic, partition, 0, Infinity)).toEqual(values);
        expect(await valuesOf(topic, partition, start + 2, end - 1)).toEqual(values.slice(2, -1));
      }
      expect(await valuesOf("ledger", 0, 0, Infinity)).toEqual(["committed", "committed too"]);
      const offsets = offsetRows(logs, committed).map((row) => ({ ...row, metadata: "" }));
      const groups = Array.from(await copy.groupOffsets(), ([group, rows]) => [group, new Set(rows)]);
      expect(groups).toEqual([["billing", new Set(offsets)]]);
    },
  );

  // The three topics, and two partitions for each of two coordinators.
  const check = () => lastEventOf(() => verify(target, { json: true }));
  expect(await check()).toMatchObject({ ok: true, replicas: 6 + 4, problems: [], damage: [], exitCode: 0 });
  const dataFile = readdirSync(join(target, "broker-1")).find((name) => /^data.*\.db$/.test(name))!;
  rmSync(join(target, "broker-1", dataFile));
  expect(await check()).toMatchObject({ ok: false, exitCode: 2 });
});
