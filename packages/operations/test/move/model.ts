/**
 * A seeded history of one topic: random changes on both clusters, killed moves, and reruns whose results are verified.
 */
import { type Random, randomBelow, seededRandom } from "@vitrine/core";
import { expect } from "vitest";
import { expectProgressKept, expectSame, GROUPS, progressKey } from "./invariants.ts";
import { runMove } from "./run-move.ts";
import type { ModelRecord, ModelSettings, Site } from "./site.ts";

export const DAY_MS = 86_400_000;

/** A broker setting gives the source unlimited retention. The target's default would delete the model's records. */
export const SOURCE_RETENTION_MS = "-1";

const EAGER_COMPACTION = { "segment.ms": "100", "delete.retention.ms": "1", "min.cleanable.dirty.ratio": "0.001" };

const KINDS = {
  plain: {},
  compacted: { "cleanup.policy": "compact", ...EAGER_COMPACTION },
  "compacted-deleted": { "cleanup.policy": "compact,delete", ...EAGER_COMPACTION },
  "append-time": { "message.timestamp.type": "LogAppendTime" },
  /** Needs a cluster whose retention runs only on request. */
  expiring: { "retention.ms": String(7 * DAY_MS) },
} satisfies Record<string, ModelSettings>;

export type TopicKind = keyof typeof KINDS;

export interface ModelOptions {
  readonly source: Site;
  readonly target: Site;
  readonly seed: number;
  readonly kind: TopicKind;
  readonly rounds: number;
  /** Kills the first move of each round at this step, instead of at random ones. */
  readonly killAt?: number;
  /** Transactions in a burst. More than 50 leave more gaps than a checkpoint can hold. */
  readonly burst: number;
}

export interface ModelOutcome {
  readonly killed: number;
  readonly verified: number;
}

export async function runModel(options: ModelOptions): Promise<ModelOutcome> {
  const model = new Model(options);
  try {
    return await model.run();
  } catch (cause) {
    const { seed, kind, killAt } = options;
    const history = model.history.join("\n");
    throw new Error(`seed ${seed}, ${kind}, killAt ${killAt}: ${String(cause)}\n${history}`, { cause });
  }
}

class Model {
  readonly history: string[] = [];
  readonly #options: ModelOptions;
  readonly #source: Site;
  readonly #target: Site;
  readonly #random: Random;
  readonly #topic: string;
  readonly #progress = new Map<string, number>();
  #settings: ModelSettings;
  #partitions = 1;
  #serial = 0;
  #clockMs = Date.now() - 30 * DAY_MS;
  #endTransaction: ((commit: boolean) => Promise<void>) | null = null;
  /** The copy may have records that are not the source's. */
  #hasDiverged = false;
  #hasDeletedRecords = false;

  constructor(options: ModelOptions) {
    this.#options = options;
    this.#source = options.source;
    this.#target = options.target;
    this.#random = seededRandom(options.seed);
    this.#topic = `${options.kind}-${options.seed}`;
    this.#settings = KINDS[options.kind];
  }

  async run(): Promise<ModelOutcome> {
    const { rounds, killAt } = this.#options;
    let [killed, verified] = [0, 0];
    await this.#source.createTopic(this.#topic, this.#partitions, this.#settings);
    for (let round = 0; round < rounds; round++) {
      await this.#change(8);
      for (let attempts = killAt === undefined ? this.#below(4) : 1; attempts > 0; attempts--) {
        if (await this.#killedRun(killAt ?? this.#below(16))) killed += 1;
        await this.#change(3);
      }
      if (await this.#fullRun()) verified += 1;
    }
    await this.#endTransaction?.(false);
    return { killed, verified };
  }

  async #killedRun(killAt: number): Promise<boolean> {
    const changes = [() => this.#append(), () => this.#cleanSource(), () => this.#cleanTarget()];
    const changeAt = this.#below(24);
    const atStep = async (step: number) => {
      if (step === changeAt) await this.#pick(changes)();
      return step === killAt ? ("kill" as const) : undefined;
    };
    const run = await runMove(this.#source, this.#target, { topics: [this.#topic], atStep });
    this.history.push(run === null ? `move killed at step ${killAt}` : `move: ${run.output}`);
    await expectProgressKept(this.#target, this.#topic, this.#progress);
    return run === null;
  }

  /** True if the move succeeded. Any failure must be one that the model predicts. */
  async #fullRun(): Promise<boolean> {
    const [source, target, topic] = [this.#source, this.#target, this.#topic];
    const run = (await runMove(source, target, { topics: [topic] }))!;
    this.history.push(`move: ${run.output}`);
    await expectProgressKept(target, topic, this.#progress);
    if (this.#hasDiverged && run.output.includes("delete it at the target")) {
      await this.#deleteCopy();
      return this.#fullRun();
    }
    if (this.#endTransaction !== null) expect(run.matches).toBe(false);
    else expect(run.behind).toEqual([]);
    const mayHaveDeleted = this.#hasDeletedRecords || this.#options.kind.startsWith("compacted");
    const isProtected = mayHaveDeleted && this.#progress.size > 0;
    const unexplained = run.differences.filter(
      (text) =>
        !(isProtected && text.includes("consumers may already use the topic")) &&
        !(this.#options.kind === "expiring" && text.includes("may delete it unread")),
    );
    expect(unexplained).toEqual([]);
    if (run.output.includes("consumers may already use the topic")) {
      await this.#deleteCopy();
      return this.#fullRun();
    }
    if (!run.matches) return false;
    this.#hasDiverged = false;
    await target.clean(topic);
    if (this.#options.kind === "expiring") await source.clean(topic);
    await expectSame(source, target, topic, this.#progress);
    return true;
  }

  async #change(countMax: number): Promise<void> {
    const weighted: readonly (readonly [number, () => Promise<void>])[] = [
      [12, () => this.#append()],
      [6, () => this.#transact()],
      [2, () => this.#burst()],
      [5, () => this.#cleanSource()],
      [3, () => this.#cleanTarget()],
      [3, () => this.#deleteRecords()],
      [10, () => this.#commitAtSource()],
      [3, () => this.#consumeAtTarget()],
      [2, () => this.#addPartition()],
      [2, () => this.#reconfigure()],
      [1, () => this.#disrupt()],
    ];
    const changes = weighted.flatMap(([weight, change]) => Array.from({ length: weight }, () => change));
    for (let count = 1 + this.#below(countMax); count > 0; count--) {
      if (this.#below(2) === 0) await this.#closeTransaction();
      await this.#pick(changes)();
    }
  }

  async #append(): Promise<void> {
    const [partition, records] = [this.#below(this.#partitions), this.#records(1 + this.#below(12))];
    this.history.push(`append ${records.length} to partition ${partition}`);
    await this.#source.produce(this.#topic, partition, records);
  }

  async #transact(): Promise<void> {
    await this.#closeTransaction();
    const partition = this.#below(this.#partitions);
    this.history.push(`begin a transaction in partition ${partition}`);
    this.#endTransaction = await this.#source.transact(this.#topic, partition, this.#records(1 + this.#below(3)));
    if (this.#below(4) > 0) await this.#closeTransaction();
  }

  async #closeTransaction(): Promise<void> {
    if (this.#endTransaction === null) return;
    const commit = this.#below(3) > 0;
    this.history.push(commit ? "commit" : "abort");
    await this.#endTransaction(commit);
    this.#endTransaction = null;
  }

  async #burst(): Promise<void> {
    await this.#closeTransaction();
    this.history.push("burst of transactions in partition 0");
    for (let count = 0; count < this.#options.burst; count++)
      await (
        await this.#source.transact(this.#topic, 0, this.#records(1 + this.#below(2)))
      )(this.#below(8) > 0);
  }

  async #cleanSource(): Promise<void> {
    this.history.push("clean the source");
    await this.#source.clean(this.#topic);
  }

  async #cleanTarget(): Promise<void> {
    this.history.push("clean the target");
    await this.#target.clean(this.#topic);
  }

  async #deleteRecords(): Promise<void> {
    if (this.#options.kind === "compacted") return;
    const partition = this.#below(this.#partitions);
    const { start, end } = await this.#source.read(this.#topic, partition);
    const before = start + this.#below(end - start + 1);
    this.history.push(`delete partition ${partition} before ${before}`);
    this.#hasDeletedRecords = true;
    await this.#source.deleteRecords(this.#topic, partition, before);
  }

  /** Commits a random offset, which may be lower than the current one. */
  async #commitAtSource(): Promise<void> {
    const [group, partition] = [this.#pick(GROUPS), this.#below(this.#partitions)];
    const offset = this.#below((await this.#source.read(this.#topic, partition)).end + 1);
    this.history.push(`${group} commits ${offset} of partition ${partition} at the source`);
    await this.#source.commit(group, this.#topic, partition, offset);
  }

  async #consumeAtTarget(): Promise<void> {
    const copy = await this.#target.describe(this.#topic);
    if (copy === null) return;
    const [group, partition] = [this.#pick(GROUPS), this.#below(copy.partitions)];
    const position = (await this.#target.committed(group, this.#topic, partition)) ?? 0;
    const { end } = await this.#target.read(this.#topic, partition);
    if (end <= position) return;
    const offset = position + 1 + this.#below(end - position);
    this.history.push(`${group} commits ${offset} of partition ${partition} at the target`);
    this.#progress.set(progressKey(group, partition), offset);
    await this.#target.commit(group, this.#topic, partition, offset);
  }

  async #addPartition(): Promise<void> {
    this.history.push("add a partition");
    await this.#source.addPartitions(this.#topic, ++this.#partitions);
  }

  /** Records that the source has already accepted would now be rejected. */
  async #reconfigure(): Promise<void> {
    const limit = this.#pick([{}, { "max.message.bytes": "1000" }, { "retention.bytes": "-1" }]);
    const isStrict = this.#below(2) === 0 && this.#options.kind !== "expiring";
    if (isStrict) this.#clockMs = Math.max(this.#clockMs, Date.now() - DAY_MS);
    const strict = isStrict ? { "message.timestamp.before.max.ms": String(2 * DAY_MS) } : {};
    this.#settings = { ...this.#settings, ...limit, ...strict };
    this.history.push(`configure ${JSON.stringify(this.#settings)}`);
    await this.#source.configure(this.#topic, this.#settings);
  }

  async #disrupt(): Promise<void> {
    const choice = this.#below(3);
    if (choice === 0) {
      await this.#closeTransaction();
      this.history.push("recreate the source topic");
      await this.#source.deleteTopic(this.#topic);
      this.#partitions = 1 + this.#below(2);
      await this.#source.createTopic(this.#topic, this.#partitions, this.#settings);
      this.#hasDiverged = true;
    } else if ((await this.#target.describe(this.#topic)) === null) return;
    else if (choice === 1) await this.#deleteCopy();
    else {
      this.history.push("another producer writes to the target");
      await this.#target.produce(this.#topic, 0, [{ serial: null, key: "x", value: "x", timestampMs: Date.now() }]);
      this.#hasDiverged = true;
    }
  }

  async #deleteCopy(): Promise<void> {
    this.history.push("delete the copy");
    await this.#target.deleteTopic(this.#topic);
    this.#progress.clear();
    this.#hasDiverged = false;
  }

  /** Few keys, values and timestamps, so that many records are alike. */
  #records(count: number): ModelRecord[] {
    if (this.#options.kind === "expiring" && this.#below(12) === 0) this.#clockMs = Date.now();
    if (this.#below(2) === 0) this.#clockMs += 200;
    return Array.from({ length: count }, () => {
      const serial = this.#serial++;
      const key = this.#below(3) === 0 ? `rare-${serial >> 2}` : `key-${this.#below(4)}`;
      return { serial, key, value: this.#pick([null, "a", "b", "b"]), timestampMs: this.#clockMs };
    });
  }

  #below(end: number): number {
    return randomBelow(this.#random, end);
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#below(items.length)]!;
  }
}
