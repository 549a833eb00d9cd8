/** A group with one topic, and applications that read it through `Consumer` and commit only when they must. */
import { Consumer, type ConsumerOptions } from "@vitrine/kafka-client";
import { Partitioners } from "kafkajs";
import { expect } from "vitest";
import { waitFor } from "../../../fixtures/cluster/cluster.ts";
import type { Target } from "./target.ts";

export const PARTITIONS = [0, 1, 2, 3, 4, 5];

export interface Callback {
  readonly member: string;
  /** `revoking` is the start of `onRevoked`, and `revoked` its end, after the commit. */
  readonly type: "assigned" | "revoking" | "revoked" | "lost" | "ended";
  readonly partitions: readonly number[];
}

/** A member of the group: one of our applications or the Java agent. */
export interface Reader {
  partitions(): readonly number[];
  records(): readonly { readonly partition: number; readonly offset: number }[];
  /** Commits and leaves. */
  stop(): Promise<unknown>;
}

function numbers(partitions: readonly { readonly partition: number }[]): number[] {
  return partitions.map(({ partition }) => partition).toSorted((a, b) => a - b);
}

export class Application implements Reader {
  readonly consumer: Consumer;
  /** What `poll` threw, which includes the errors of callbacks. */
  readonly errors: unknown[] = [];
  readonly #records: { partition: number; offset: number }[] = [];
  readonly #stopping = new AbortController();
  readonly #polling: Promise<void>;

  constructor(consumer: Consumer, topic: string, report: (type: Callback["type"], partitions: number[]) => void) {
    this.consumer = consumer;
    consumer.subscribe([topic], {
      onAssigned: (added) => report("assigned", numbers(added)),
      onRevoked: async (partitions) => {
        const revoked = numbers(partitions);
        report("revoking", revoked);
        await consumer.commit(consumer.positions().filter(({ partition }) => revoked.includes(partition)));
        report("revoked", revoked);
      },
      onLost: (partitions) => report("lost", numbers(partitions)),
      onEnded: () => report("ended", []),
    });
    this.#polling = this.#poll().catch((error: unknown) => void this.errors.push(error));
  }

  partitions(): number[] {
    return this.consumer.groupState().isStable ? numbers(this.consumer.assignment()) : [];
  }

  records(): { partition: number; offset: number }[] {
    return this.#records;
  }

  async stopPolling(): Promise<void> {
    this.#stopping.abort();
    await this.#polling;
  }

  async stop({ isTemporary = false } = {}): Promise<void> {
    await this.stopPolling();
    await this.consumer.commit();
    await this.consumer.close("stopped", { isTemporary });
  }

  async #poll(): Promise<void> {
    const { signal } = this.#stopping;
    while (!signal.aborted) {
      // Small polls leave prefetched records behind, which must not count as processed.
      const batches = await this.consumer.poll({ timeoutMs: 1_000, maxRecords: 7, signal });
      for (const { partition, records } of batches)
        for (const { offset } of records) this.#records.push({ partition, offset });
    }
  }
}

export class GroupScenario implements AsyncDisposable {
  readonly topic: string;
  readonly groupId: string;
  /** The callbacks of all applications, in order. */
  readonly callbacks: Callback[] = [];
  readonly #target: Target;
  readonly #applications: Application[] = [];
  readonly #producer;
  readonly #admin;

  private constructor(target: Target, topic: string, groupId: string) {
    this.#target = target;
    this.topic = topic;
    this.groupId = groupId;
    this.#producer = target.kafkajs.producer({ createPartitioner: Partitioners.DefaultPartitioner });
    this.#admin = target.kafkajs.admin();
  }

  static async create(target: Target, groupId = target.uniqueName("group")): Promise<GroupScenario> {
    const topic = await target.createTopic("shared", { partitions: PARTITIONS.length });
    const scenario = new GroupScenario(target, topic, groupId);
    await Promise.all([scenario.#producer.connect(), scenario.#admin.connect()]);
    return scenario;
  }

  async join(member: string, options: ConsumerOptions, topic = this.topic): Promise<Application> {
    const engine = await this.#target.openEngine();
    const consumer = new Consumer(engine, { groupId: this.groupId, heartbeatIntervalMs: 200, ...options });
    const application = new Application(consumer, topic, (type, partitions) => {
      this.callbacks.push({ member, type, partitions });
    });
    this.#applications.push(application);
    return application;
  }

  async addPartitions(count: number): Promise<void> {
    await this.#admin.createPartitions({ topicPartitions: [{ topic: this.topic, count }] });
  }

  /** Writes to all partitions until the readers share them evenly and each has read new records. */
  async untilShared(readers: readonly Reader[], partitions = PARTITIONS): Promise<void> {
    const messages = PARTITIONS.flatMap((partition) => ["a", "b", "c"].map((value) => ({ partition, value })));
    const counts = readers.map((reader) => reader.records().length);
    const shares = () => readers.map((reader) => reader.partitions());
    const isShared = async () => {
      await this.#producer.send({ topic: this.topic, messages });
      const owned = shares().flat();
      return (
        owned.toSorted((a, b) => a - b).join() === partitions.join() &&
        shares().every((share) => share.length === partitions.length / readers.length) &&
        readers.every((reader, at) => reader.records().length > counts[at]!)
      );
    };
    const what = () => `an even assignment, not ${JSON.stringify(shares())}; errors: ${this.#errors().join()}`;
    await waitFor(isShared, { what, everyMs: 100 });
  }

  /** Waits until the readers have reached the end of every partition, and checks that they read each record once. */
  async expectEachRecordOnce(readers: readonly Reader[]): Promise<void> {
    const ends = await waitFor(() => this.#admin.fetchTopicOffsets(this.topic), { what: "the end offsets" });
    const offsetsIn = (partition: number) =>
      readers.flatMap((reader) => reader.records().flatMap((at) => (at.partition === partition ? at.offset : [])));
    const isRead = () => ends.every(({ partition, high }) => offsetsIn(partition).includes(Number(high) - 1));
    await waitFor(isRead, { what: () => `the last records; errors: ${this.#errors().join()}` });
    for (const { partition, high } of ends)
      expect(offsetsIn(partition).toSorted((a, b) => a - b)).toEqual([...Array(Number(high)).keys()]);
    expect(this.#errors()).toEqual([]);
  }

  /** Checks that no partition was assigned before its previous owner had finished `onRevoked`, or had ended. */
  expectExclusiveOwnership(): void {
    const owners = new Map<number, string>();
    const history = JSON.stringify(this.callbacks);
    for (const { member, type, partitions } of this.callbacks) {
      expect(type, history).not.toBe("lost");
      if (type === "ended") for (const [partition, owner] of owners) if (owner === member) owners.delete(partition);
      for (const partition of partitions) {
        expect(owners.get(partition), history).toBe(type === "assigned" ? undefined : member);
        if (type === "assigned") owners.set(partition, member);
        if (type === "revoked") owners.delete(partition);
      }
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#applications.map((application) => application.stopPolling()));
    await Promise.all(this.#applications.map(({ consumer }) => consumer.close()));
    await Promise.all([this.#producer.disconnect(), this.#admin.disconnect()]);
  }

  #errors(): unknown[] {
    return this.#applications.flatMap(({ errors }) => errors);
  }
}
