/** Writes to every partition throughout a round, and keeps its own record of what was acknowledged. */
import { setTimeout as delay } from "node:timers/promises";
import type { TopicDetail } from "@vitrine/api";
import { expect } from "vitest";
import type { Hosts } from "./hosts.ts";

const TOPICS = {
  orders: { partitions: 4, replication: 3 },
  prices: { partitions: 2, replication: 3, config: { "cleanup.policy": "compact" } },
  // Each host has the only copy of some records, so advice to discard its directory loses them.
  notes: { partitions: 5, replication: 1 },
};
const WRITE_INTERVAL_MS = 1_000;
/** Makes the partitions large enough that a throttled move can be interrupted. */
const BALLAST = { records: 4, value: "x".repeat(400_000) };

interface Partition {
  readonly topic: string;
  readonly index: number;
  /** The offsets of the acknowledged records, by their keys, which are unique. */
  readonly offsets: Map<string, number>;
  /** The number in the last acknowledged key. */
  lastAcknowledged: number;
  lastFailure: string;
}

export class Books {
  /** The replication factor that the operator last chose for each topic. A drain does not change it. */
  readonly factors = new Map(Object.entries(TOPICS).map(([topic, { replication }]) => [topic, replication]));
  readonly #partitions = Object.entries(TOPICS).flatMap(([topic, { partitions }]) =>
    Array.from({ length: partitions }, (_, index): Partition => {
      return { topic, index, offsets: new Map(), lastAcknowledged: 0, lastFailure: "" };
    }),
  );
  readonly #hosts: Hosts;
  #writers: Promise<void>[] = [];
  #isWriting = false;
  #sent = 0;

  constructor(hosts: Hosts) {
    this.#hosts = hosts;
  }

  get recordCount(): number {
    return this.#partitions.reduce((sum, { offsets }) => sum + offsets.size, 0);
  }

  async open(): Promise<void> {
    for (const [topic, body] of Object.entries(TOPICS)) await this.#hosts.json("PUT", `/topics/${topic}`, body);
    for (const partition of this.#partitions.filter(({ index }) => index < 2))
      for (let count = 0; count < BALLAST.records; count++) await this.#write(partition, BALLAST.value);
    this.resume();
    await this.untilWritable();
    await this.#hosts.json("PUT", "/groups/billing/offsets", { orders: { 0: 1 } });
    this.factors.set("__consumer_offsets", 3);
  }

  resume(): void {
    this.#isWriting = true;
    this.#writers = this.#partitions.map(async (partition) => {
      for (; this.#isWriting; await delay(WRITE_INTERVAL_MS)) await this.#write(partition, "value");
    });
  }

  async pause(): Promise<void> {
    this.#isWriting = false;
    await Promise.all(this.#writers);
  }

  /** Resolves when each partition has acknowledged a write that began after this call. */
  async untilWritable(topics: readonly string[] = Object.keys(TOPICS)): Promise<void> {
    const sent = this.#sent;
    const failing = () => this.#partitions.find((one) => topics.includes(one.topic) && one.lastAcknowledged <= sent);
    await this.#hosts.until(
      () => failing() === undefined,
      () => `a write to ${failing()?.topic}-${failing()?.index}: ${failing()?.lastFailure}`,
    );
  }

  async layoutOf(topic: string): Promise<TopicDetail["partitions"]> {
    return (await this.#hosts.json<TopicDetail>("GET", `/topics/${topic}`)).partitions;
  }

  /** Gives up the records that only these hosts have, before their disks are erased. The writers must be paused. */
  async writeOff(ids: readonly number[]): Promise<void> {
    for (const { topic, index, offsets } of this.#partitions)
      if ((await this.layoutOf(topic))[index]!.replicas.every((id) => ids.includes(id))) offsets.clear();
  }

  /** Every acknowledged record must be readable, at the offset that was acknowledged. */
  async audit(): Promise<void> {
    for (const partition of this.#partitions) {
      const acknowledged = [...partition.offsets];
      const stored = await this.#read(partition);
      const lost = acknowledged.filter(([key, offset]) => stored.get(offset) !== key).map(([, offset]) => offset);
      expect(lost.join(), `the lost offsets of ${partition.topic}-${partition.index}`).toBe("");
    }
    expect(await this.#hosts.json("GET", "/groups/billing/offsets")).toMatchObject({ offsets: { orders: { 0: 1 } } });
  }

  async #read({ topic, index }: Partition): Promise<Map<number, string>> {
    const keys = new Map<number, string>();
    for (let from: number | string = "earliest"; ;) {
      const path: string = `/topics/${topic}/partitions/${index}/records?offset=${from}&limit=10000`;
      const { records } = await this.#hosts.json<{ records: { offset: number; key: string }[] }>("GET", path);
      if (records.length === 0) return keys;
      for (const { offset, key } of records) keys.set(offset, key);
      from = records.at(-1)!.offset + 1;
    }
  }

  async #write(partition: Partition, value: string): Promise<void> {
    const number = ++this.#sent;
    const record = { partition: partition.index, key: `key-${number}`, value };
    const path = `/topics/${partition.topic}/records?acks=all&timeout=3s`;
    try {
      const { status, body } = await this.#hosts.send<{ offsets: { first_offset: number }[] }>("POST", path, record);
      if (status >= 300) throw new Error(JSON.stringify(body));
      partition.offsets.set(record.key, body.offsets[0]!.first_offset);
      partition.lastAcknowledged = number;
    } catch (error) {
      partition.lastFailure = String(error);
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.pause();
  }
}
