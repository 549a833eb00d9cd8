/** A SQL service on its own broker, and what the tests of REBUILD observe. */
import { Admin } from "@vitrine/kafka-client";
import type { Engine } from "@vitrine/kafka-client/engine";
import { expect, onTestFinished } from "vitest";
import { FEW_COORDINATORS, startEphemeralBroker } from "../../connect/test/one-broker.ts";
import type { SqlServiceOptions } from "../src/server/service.ts";
import { partitionsOf, TopicReader } from "../src/transient/topic-reader.ts";
import { type Client, startService, until } from "./service-harness.ts";

export const ACCOUNTS = `CREATE TABLE accounts (id STRING PRIMARY KEY, region STRING, balance INT)
  WITH (KAFKA_TOPIC = 'accounts', VALUE_FORMAT = 'JSON', PARTITIONS = 2);`;

export async function startCluster(options: Partial<SqlServiceOptions> = {}, brokerSettings = {}) {
  const cluster = await startEphemeralBroker({ ...FEW_COORDINATORS, ...brokerSettings });
  onTestFinished(() => cluster.stop());
  const { engine } = cluster;
  return { cluster, engine, admin: new Admin(engine), ...startService(engine, "rebuild", options) };
}

export async function progressOf(client: Client): Promise<string[]> {
  const notices = (await client.queries()).flatMap((query) => query.notices);
  return notices.filter(({ reason }) => reason === "rebuilding").map(({ message }) => message);
}

export function untilRebuilt(client: Client): Promise<void> {
  return until(async () => expect(await progressOf(client)).toEqual([]));
}

/** Each row is its values, separated by spaces. */
export async function linesOf(client: Client, select: string): Promise<string[]> {
  return (await client.rows(select)).map((row) => row.map(String).join(" ")).sort();
}

export function untilLines(client: Client, select: string, lines: readonly string[]): Promise<void> {
  return until(async () => expect(await linesOf(client, select)).toEqual(lines.toSorted()));
}

/** The committed records. */
export async function recordsOf(engine: Engine, topic: string) {
  const inputs = await partitionsOf(engine, { topic, from: "earliest" });
  const reader = TopicReader.forScan(engine, inputs, { isBulk: true });
  const batches = [];
  while (inputs.some(({ position, endOffset }) => position < endOffset)) batches.push(...(await reader.read(50)));
  reader.close();
  return batches.flatMap(({ input: { partition }, records }) => records.map((record) => ({ ...record, partition })));
}
