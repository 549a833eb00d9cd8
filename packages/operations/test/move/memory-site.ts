/** A cluster in memory with Kafka's rules for transactions, retention, compaction and record validation. */
import type { LogRecord, NewRecord } from "@vitrine/kafka-client";
import type { Cluster, GroupOffset, Partition, Topic } from "../../src/move/cluster.ts";
import type { ModelRecord, ModelSettings, Site } from "./site.ts";

const DEFAULTS: ModelSettings = {
  "cleanup.policy": "delete",
  "retention.ms": "604800000",
  "retention.bytes": "-1",
  "delete.retention.ms": "86400000",
  "max.message.bytes": "1048588",
  "message.timestamp.type": "CreateTime",
  "message.timestamp.before.max.ms": "9223372036854775807",
  "message.timestamp.after.max.ms": "3600000",
};
const CHUNK_RECORDS = 7;

/** The move cannot see `serial`, so records that differ only in it are identical to the move. */
type Entry = LogRecord & { readonly serial?: number | null };

interface MemoryLog {
  start: number;
  end: number;
  /** The first offset of the open transaction. */
  openAt: number | null;
  entries: Entry[];
}

interface MemoryTopic {
  readonly id: string;
  readonly logs: MemoryLog[];
  overrides: Map<string, string>;
}

const newLog = (): MemoryLog => ({ start: 0, end: 0, openAt: null, entries: [] });
const stableEnd = (log: MemoryLog) => log.openAt ?? log.end;
const bytesOf = (text: string | null) => (text === null ? null : Buffer.from(text));
const textOf = (bytes: Uint8Array | null) => (bytes === null ? null : Buffer.from(bytes).toString());
const encoded = (record: ModelRecord) => ({
  ...record,
  key: bytesOf(record.key),
  value: bytesOf(record.value),
  headers: [],
});

export class MemorySite implements Site {
  readonly #id: string;
  readonly #defaults: ModelSettings;
  readonly #topics = new Map<string, MemoryTopic>();
  readonly groups = new Map<string, GroupOffset[]>();
  /** Commits from outside fail for these groups. */
  readonly rejectedGroups = new Set<string>();
  #topicsCreated = 0;

  constructor(id: string, brokerSettings: ModelSettings = {}) {
    this.#id = id;
    this.#defaults = { ...DEFAULTS, ...brokerSettings };
  }

  async connect(): Promise<Cluster & Disposable> {
    const logOf = ({ topic, topicId, partition }: Partition) => {
      if (this.#topics.get(topic)?.id !== topicId) throw new Error(`topic ${topic} was deleted during the move`);
      return this.#log(topic, partition);
    };
    return {
      id: this.#id,
      [Symbol.dispose]() {},
      brokerCount: () => Promise.resolve(1),
      isReachable: () => true,
      topicNames: () => Promise.resolve([...this.#topics.keys()]),
      topic: async (name) => this.#topic(name),
      createTopic: async ({ name, partitions, overrides }) => {
        await this.createTopic(name, partitions, Object.fromEntries(overrides));
        return this.#topic(name)!;
      },
      addPartitions: (topic, total) => this.addPartitions(topic, total),
      alterSettings: async (topic, changes) => {
        const { overrides } = this.#topics.get(topic)!;
        for (const [name, value] of changes)
          if (value === null) overrides.delete(name);
          else overrides.set(name, value);
      },
      bounds: async (of) => {
        const log = logOf(of);
        return { start: log.start, end: stableEnd(log), heldBack: log.end - stableEnd(log) };
      },
      async *read(of, from, to) {
        for (let next = from; ;) {
          const end = Math.min(to, stableEnd(logOf(of)));
          const first = next;
          const records = logOf(of)
            .entries.filter(({ offset }) => offset >= first && offset < end)
            .slice(0, CHUNK_RECORDS);
          if (records.length === 0) return;
          next = records.at(-1)!.offset + 1;
          yield { records, compression: "none" };
        }
      },
      append: async (of, { records }, offset) => {
        const first = logOf(of).end;
        this.#append(of.topic, of.partition, records);
        if (first !== offset) throw new Error("another producer is writing");
      },
      deleteRecords: (of, before) => this.deleteRecords(of.topic, of.partition, before),
      groups: async () => [...this.groups.keys()],
      shareGroups: async () => new Map(),
      offsets: async (group) => this.groups.get(group) ?? [],
      commit: async (group, offsets) => {
        if (this.rejectedGroups.has(group)) throw new Error(`group ${group} has active members`);
        for (const row of offsets) this.store(group, row);
      },
    };
  }

  async createTopic(topic: string, partitions: number, settings: ModelSettings): Promise<void> {
    const [id, logs] = [`${this.#id}${++this.#topicsCreated}`, Array.from({ length: partitions }, newLog)];
    this.#topics.set(topic, { id, logs, overrides: new Map(Object.entries(settings)) });
  }

  async deleteTopic(topic: string): Promise<void> {
    this.#topics.delete(topic);
    for (const [group, rows] of this.groups)
      this.groups.set(
        group,
        rows.filter((row) => row.topic !== topic),
      );
  }

  async addPartitions(topic: string, total: number): Promise<void> {
    const { logs } = this.#topics.get(topic)!;
    while (logs.length < total) logs.push(newLog());
  }

  async configure(topic: string, settings: ModelSettings): Promise<void> {
    this.#topics.get(topic)!.overrides = new Map(Object.entries(settings));
  }

  async describe(name: string) {
    const topic = this.#topic(name);
    return topic === null ? null : { partitions: topic.partitions, settings: Object.fromEntries(topic.effective) };
  }

  async produce(topic: string, partition: number, records: readonly ModelRecord[]): Promise<void> {
    this.#append(topic, partition, records.map(encoded));
  }

  async transact(topic: string, partition: number, records: readonly ModelRecord[]) {
    const log = this.#log(topic, partition);
    const first = log.end;
    log.openAt = first;
    await this.produce(topic, partition, records);
    return async (commit: boolean) => {
      if (!commit) log.entries = log.entries.filter(({ offset }) => offset < first || offset >= first + records.length);
      log.openAt = null;
      log.end += 1;
    };
  }

  async deleteRecords(topic: string, partition: number, before: number): Promise<void> {
    if (!this.#topic(topic)!.effective.get("cleanup.policy")!.includes("delete")) throw new Error("POLICY_VIOLATION");
    const log = this.#log(topic, partition);
    if (before > log.end) throw new Error("OFFSET_OUT_OF_RANGE");
    log.start = Math.max(log.start, before);
    log.entries = log.entries.filter(({ offset }) => offset >= before);
  }

  /** Removes all that Kafka may remove. The last record stands for the active segment, which is not compacted. */
  async clean(topic: string): Promise<void> {
    const settings = this.#topic(topic)?.effective;
    if (settings === undefined) return;
    const [policy, retentionMs] = [settings.get("cleanup.policy")!, Number(settings.get("retention.ms"))];
    for (const [partition, log] of this.#topics.get(topic)!.logs.entries()) {
      if (policy.includes("delete") && retentionMs >= 0) {
        const retained = log.entries.find(({ timestampMs }) => timestampMs >= Date.now() - retentionMs);
        await this.deleteRecords(topic, partition, Math.min(retained?.offset ?? log.end, stableEnd(log)));
      }
      if (!policy.includes("compact")) continue;
      const end = Math.min(stableEnd(log), log.end - 1);
      const latest = new Map(log.entries.filter(({ offset }) => offset < end).map((one) => [textOf(one.key), one]));
      log.entries = log.entries.filter(
        (one) => one.offset >= end || (one.key !== null && one.value !== null && latest.get(textOf(one.key)) === one),
      );
    }
  }

  async read(topic: string, partition: number) {
    const log = this.#log(topic, partition);
    const records = log.entries
      .filter(({ offset }) => offset < stableEnd(log))
      .map(({ offset, serial = null, key, value, timestampMs }) => {
        return { offset, serial, key: textOf(key), value: textOf(value), timestampMs };
      });
    return { start: log.start, end: stableEnd(log), records };
  }

  async commit(group: string, topic: string, partition: number, offset: number): Promise<void> {
    this.store(group, { topic, partition, offset, metadata: "" });
  }

  async committed(group: string, topic: string, partition: number): Promise<number | null> {
    return this.groups.get(group)?.find((row) => row.topic === topic && row.partition === partition)?.offset ?? null;
  }

  store(group: string, row: GroupOffset): void {
    if (row.metadata.length > 4_096) throw new Error("OFFSET_METADATA_TOO_LARGE");
    const others = this.groups.get(group)?.filter((one) => one.topic !== row.topic || one.partition !== row.partition);
    this.groups.set(group, [...(others ?? []), row]);
  }

  #append(topic: string, partition: number, records: readonly NewRecord[]): void {
    const setting = (name: string) => this.#topic(topic)!.effective.get(name)!;
    const bytes = records.reduce((sum, { key, value }) => sum + 8 + (key?.length ?? 0) + (value?.length ?? 0), 61);
    if (bytes > Number(setting("max.message.bytes"))) throw new Error("MESSAGE_TOO_LARGE");
    const usesAppendTime = setting("message.timestamp.type") === "LogAppendTime";
    for (const { key, timestampMs } of records) {
      if (key === null && setting("cleanup.policy").includes("compact")) throw new Error("INVALID_RECORD");
      const isTooOld = Date.now() - timestampMs > Number(setting("message.timestamp.before.max.ms"));
      if (isTooOld && !usesAppendTime) throw new Error("INVALID_TIMESTAMP");
    }
    const log = this.#log(topic, partition);
    for (const record of records)
      log.entries.push({
        ...record,
        offset: log.end++,
        leaderEpoch: 0,
        timestampMs: usesAppendTime ? Date.now() + 1 : record.timestampMs,
      });
  }

  #log(topic: string, partition: number): MemoryLog {
    return this.#topics.get(topic)!.logs[partition]!;
  }

  #topic(name: string): Topic | null {
    const topic = this.#topics.get(name);
    if (topic === undefined) return null;
    const overrides = new Map(topic.overrides);
    const effective = new Map([...Object.entries(this.#defaults), ...overrides]);
    return { name, id: topic.id, partitions: topic.logs.length, replication: 1, overrides, effective };
  }
}
