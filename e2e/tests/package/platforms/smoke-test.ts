/** What an installed package must do on every platform. It needs no shell and no test runner. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import kafkajs from "kafkajs";
import type { ReadyReport } from "../../../../apps/server/src/up/ready-file.ts";
import { giveUpBackup } from "../../../fixtures/cluster/backups.ts";
import { waitFor } from "../../../fixtures/cluster/cluster.ts";
import { ConnectClient } from "../../../fixtures/connect/connect.ts";

export const BACKUP_DIR = "my backup";
const TOPIC = "smoke";
const VALUES = ["one", "Zoë"];

export interface Installation {
  readonly dir: string;
  /** Runs the command in `dir`, and rejects if it fails. */
  vitrine(...args: string[]): Promise<unknown>;
}

/** Runs `use` while a detached cluster is up. */
export async function withCluster(
  installation: Installation,
  { dataDir = "data", args = [] }: { readonly dataDir?: string; readonly args?: readonly string[] },
  use: (ready: ReadyReport) => Promise<void>,
): Promise<void> {
  await installation.vitrine("up", "--detach", "--port=0", "--ready-file=ready.json", "--data-dir", dataDir, ...args);
  try {
    await use(JSON.parse(readFileSync(join(installation.dir, "ready.json"), "utf8")) as ReadyReport);
  } finally {
    await installation.vitrine("down", "--data-dir", dataDir);
  }
}

/** A Kafka client produces, a connector copies the records to a file, and a restored backup contains them. */
export async function smokeTest(
  installation: Installation,
  onNewCluster?: (ready: ReadyReport) => Promise<void>,
): Promise<void> {
  await withCluster(installation, {}, async (ready) => {
    await onNewCluster?.(ready);
    await produceAndConsume(ready);
    await installation.vitrine("backup", BACKUP_DIR);
    await installation.vitrine("verify", BACKUP_DIR);
    await new ConnectClient(ready.connect!).create("sink", {
      "connector.class": "FileStreamSink",
      "value.converter": "StringConverter",
      topics: TOPIC,
      file: "sink.txt",
    });
    const written = () => readFileSync(join(installation.dir, "sink.txt"), "utf8");
    await waitFor(() => written().includes(`${VALUES.join("\n")}\n`), { what: "the sink to write the records" });
  });
  giveUpBackup(join(installation.dir, BACKUP_DIR));
  await withCluster(installation, { dataDir: BACKUP_DIR }, async ({ gateway }) => {
    const hasRecords = async () => {
      const response = await fetch(`${gateway}/topics/${TOPIC}/records?offset=earliest`);
      assert.partialDeepStrictEqual(await response.json(), { records: VALUES.map((value) => ({ value })) });
      return true;
    };
    await waitFor(hasRecords, { what: "the restored cluster to serve the records" });
  });
}

async function produceAndConsume({ brokers }: ReadyReport): Promise<void> {
  const client = new kafkajs.Kafka({
    brokers: brokers.map(({ kafka }) => kafka),
    logLevel: kafkajs.logLevel.NOTHING,
    connectionTimeout: 30_000,
  });
  const producer = client.producer();
  const consumer = client.consumer({ groupId: TOPIC, maxWaitTimeInMs: 100 });
  const consumed: string[] = [];
  try {
    await Promise.all([producer.connect(), consumer.connect()]);
    const messages = VALUES.map((value) => ({ key: "same", value }));
    await producer.send({ topic: TOPIC, messages, compression: kafkajs.CompressionTypes.GZIP });
    await consumer.subscribe({ topic: TOPIC, fromBeginning: true });
    await consumer.run({ eachMessage: async ({ message }) => void consumed.push(String(message.value)) });
    await waitFor(() => consumed.length >= VALUES.length, { what: "the consumer to receive the records" });
    assert.deepEqual(consumed, VALUES);
  } finally {
    await Promise.all([producer.disconnect(), consumer.disconnect()]);
  }
}
