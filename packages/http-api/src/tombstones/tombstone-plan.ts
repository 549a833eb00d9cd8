/** Chooses the partitions of a body's tombstones, and the warnings of its records (TB1, TB2, TB5, TB7). */
import { httpProblem, type Problem } from "@vitrine/api";
import { denialOf, type Identity } from "@vitrine/http-server";
import { fail, UNAVAILABLE_MS, untilMetadata, WITHDRAWN } from "@vitrine/kafka-client";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { throwProblem } from "@vitrine/operations";
import { partitionOfKey } from "@vitrine/protocol";
import { allowsKey, keyLimitOf } from "../access/key-limit.ts";
import type { Envelope } from "../body/envelope.ts";
import type { CleanupPolicy } from "./cleanup-policy.ts";
import { findKeys, type KeyLocations, keyText } from "./find-keys.ts";
import { followKeys } from "./follow-keys.ts";

/** Many keys are found by a scan, which is worth more time. */
const LOOKUP_MS = { base: 5_000, perKey: 5, max: 20_000 } as const;
const ELECTION_MS = 5_000;
const LISTED_PARTITIONS_MAX = 10;
const JSON_NULL = Buffer.from("null");

const LOOKUP_FAILED = { slug: "key-lookup-failed", title: "Key lookup failed" };
export const PRODUCER_SEQ_OBSTACLE = httpProblem({
  ...LOOKUP_FAILED,
  status: 422,
  detail: "Producer-Seq applies to one partition",
  hint: "specify the partition",
});

type Placed = Pick<Envelope, "record" | "partition">;

export interface TombstoneCaller {
  readonly identity: Identity;
  readonly services: { readonly engine: Engine; readonly cleanupPolicy: CleanupPolicy };
}

export interface PlanOptions {
  readonly timeoutMs: number;
  readonly shouldWithdraw?: (() => boolean) | undefined;
  /** Default: only on a compacted topic. */
  readonly locatesKeys?: boolean | undefined;
  /** Other keyed records are placed too (TB9). */
  readonly followsKeys?: boolean;
  /** Why no lookup may run. */
  readonly obstacle?: Problem | undefined;
  /** Resolves when the caller's earlier writes are in the log (TB3). */
  readonly earlierWrites?: () => Promise<unknown>;
}

interface Target {
  /** In ascending order; empty only with a problem. */
  readonly partitions: readonly number[];
  readonly warning?: string | undefined;
  /** Why the tombstone must not be written: the key could survive in a partition that was not searched. */
  readonly problem?: Problem;
}

/** Whether a record is worth calling `planTombstones` for. Every produced record passes through this. */
export function needsPlan(placed: Placed): boolean {
  return isUnplacedTombstone(placed) || isJsonNull(placed);
}

function isUnplacedTombstone({ record, partition }: Placed): boolean {
  return record.value === null && record.key !== null && partition === null;
}

function isJsonNull({ record: { value } }: Placed): boolean {
  return value?.length === JSON_NULL.length && value[0] === JSON_NULL[0] && JSON_NULL.equals(value);
}

export class TombstonePlan {
  readonly #targets: ReadonlyMap<string, Target>;
  readonly #followed: ReadonlyMap<string, Target>;
  /** Only a compacted topic has one. */
  readonly #jsonNullWarning: string | undefined;

  constructor(targets: ReadonlyMap<string, Target>, followed: ReadonlyMap<string, Target>, jsonNullWarning?: string) {
    this.#followed = followed;
    this.#targets = targets;
    this.#jsonNullWarning = jsonNullWarning;
  }

  /** Undefined for a record that is partitioned as usual. Throws for a tombstone whose lookup failed. */
  partitionsOf(placed: Placed): readonly number[] | undefined {
    const target = this.#targetOf(placed);
    if (target?.problem !== undefined) throwProblem(target.problem);
    return target?.partitions;
  }

  /** What `apply` would throw for these records. */
  firstProblem(envelopes: readonly Placed[]): Problem | undefined {
    return envelopes
      .values()
      .map((one) => this.#targetOf(one)?.problem)
      .find((problem) => problem !== undefined);
  }

  warningOf(placed: Placed): string | undefined {
    return this.#jsonNullWarning && isJsonNull(placed) ? this.#jsonNullWarning : this.#targetOf(placed)?.warning;
  }

  /** Replaces each tombstone with one copy per partition, in the same place. */
  apply<One extends Placed>(envelopes: readonly One[]): { envelopes: readonly One[]; warning: string | undefined } {
    const warned = envelopes.find((one) => this.warningOf(one) !== undefined);
    return {
      envelopes: envelopes.flatMap((one) => this.partitionsOf(one)?.map((partition) => ({ ...one, partition })) ?? one),
      // The first: there may be thousands.
      warning: warned && this.warningOf(warned),
    };
  }

  #targetOf({ record: { key, value }, partition }: Placed): Target | undefined {
    if (key === null || partition !== null) return undefined;
    if (value === null && this.#targets.size > 0) return this.#targets.get(keyText(key));
    return this.#followed.size > 0 ? this.#followed.get(keyText(key)) : undefined;
  }
}

export async function planTombstones(
  caller: TombstoneCaller,
  topic: TopicInfo,
  body: readonly Placed[],
  options: PlanOptions,
): Promise<TombstonePlan> {
  const startMs = performance.now();
  const isCompacted = await caller.services.cleanupPolicy.isCompacted(topic);
  const locates = topic.partitions.length > 1 && (options.locatesKeys ?? isCompacted);
  const follows = topic.partitions.length > 1 && options.followsKeys === true;
  const followed = follows ? await followedOf(caller, topic, body, options) : new Map<string, Target>();
  const targets = locates ? await targetsOf(caller, topic, body, options, followed) : new Map<string, Target>();
  if (performance.now() - startMs >= UNAVAILABLE_MS && options.shouldWithdraw?.() === true) {
    // A healthy cluster can be this slow too, but a new leader shows that the lookup has waited through an outage.
    const current = caller.services.engine.topicById(topic.topicId)?.partitions;
    if (topic.partitions.some(({ leaderEpoch }, at) => leaderEpoch !== current?.[at]?.leaderEpoch)) fail(WITHDRAWN);
  }
  const jsonNullWarning =
    "the value was stored as the JSON text null, which does not delete the key; to delete it, " +
    `POST {"key":KEY,"tombstone":true} to /topics/${topic.name}/records`;
  return new TombstonePlan(targets, followed, isCompacted ? jsonNullWarning : undefined);
}

async function followedOf(
  { identity, services }: TombstoneCaller,
  topic: TopicInfo,
  body: readonly Placed[],
  { obstacle, earlierWrites }: PlanOptions,
): Promise<ReadonlyMap<string, Target>> {
  const unplaced = body.flatMap(({ record: { key }, partition }) => (key !== null && partition === null ? [key] : []));
  const keys = new Map(unplaced.map((key) => [keyText(key), key]));
  const mayRead = denialOf(identity, "READ", "TOPIC", topic.name) === null && !keyLimitOf(identity, "READ", topic.name);
  const denial = mayRead ? obstacle?.detail : `finding it requires READ on all of topic ${topic.name}`;
  const reason = denial ?? `the records of ${topic.name} do not show which one its producers use`;
  const warning = `a record may have missed its key's partition, because ${reason}`;
  const hashed = (key: Uint8Array) => [partitionOfKey(key, topic.partitions.length)];
  if (denial !== undefined || keys.size === 0)
    return new Map(Array.from(keys, ([text, key]) => [text, { partitions: hashed(key), warning }]));
  await earlierWrites?.();
  return followKeys(services.engine, topic, keys, warning);
}

async function targetsOf(
  { identity, services }: TombstoneCaller,
  topic: TopicInfo,
  body: readonly Placed[],
  { timeoutMs, obstacle, earlierWrites }: PlanOptions,
  followed: ReadonlyMap<string, Target>,
): Promise<ReadonlyMap<string, Target>> {
  const keys = new Map(body.filter(isUnplacedTombstone).map(({ record }) => [keyText(record.key!), record.key!]));
  const hashed = (key: Uint8Array) =>
    followed.get(keyText(key))?.partitions[0] ?? partitionOfKey(key, topic.partitions.length);
  const mayReadTopic = denialOf(identity, "READ", "TOPIC", topic.name) === null;
  const keyLimit = keyLimitOf(identity, "READ", topic.name);
  const targets = new Map<string, Target>();
  const denial = httpProblem({
    ...LOOKUP_FAILED,
    status: 403,
    detail: `finding it requires READ on topic ${topic.name}`,
    hint: "grant READ, or specify the partition",
  });
  for (const [text, key] of keys) {
    const cause = mayReadTopic && allowsKey(keyLimit, key) ? obstacle : denial;
    if (cause === undefined) continue;
    targets.set(text, failed(cause));
    keys.delete(text);
  }
  if (keys.size === 0) return targets;

  await earlierWrites?.();
  const lookupMs = Math.min(LOOKUP_MS.base + LOOKUP_MS.perKey * (keys.size - 1), LOOKUP_MS.max, timeoutMs);
  const lookUp = (current: TopicInfo) => findKeys(services.engine, current, [...keys.keys()], lookupMs);
  const deadline = performance.now() + Math.min(timeoutMs, lookupMs + ELECTION_MS);
  const { partitionsByKey, unchecked, unreplicated } = await acrossElection(services.engine, topic, lookUp, deadline);
  const lagging = new Set(unreplicated);
  const holders = new Map(Array.from(keys.keys(), (text) => [text, new Set(partitionsByKey.get(text))]));
  for (const placed of body) {
    const { key } = placed.record;
    if (key !== null && !isUnplacedTombstone(placed)) holders.get(keyText(key))?.add(placed.partition ?? hashed(key));
  }
  for (const [text, key] of keys) {
    const holding = holders.get(text)!;
    // A record of the body may name a partition that does not exist.
    const partitions = [...holding].filter((partition) => partition < topic.partitions.length);
    if (partitions.length === 0 || (unchecked.includes(hashed(key)) && !holding.has(hashed(key))))
      partitions.push(hashed(key));
    const missed = unchecked.filter((partition) => !partitions.includes(partition));
    const reason = missed.every((partition) => lagging.has(partition))
      ? `the newest records of ${listOf(missed)} are not replicated yet`
      : `${listOf(missed)} could not be searched within ${lookupMs} ms`;
    const hint = "retry later, or specify the partition";
    if (missed.length === 0) targets.set(text, { partitions: partitions.toSorted((a, b) => a - b) });
    else
      targets.set(text, failed(httpProblem({ ...LOOKUP_FAILED, status: 503, detail: reason, hint, retriable: true })));
  }
  return targets;
}

/** Other writes wait through an election, so a lookup that failed because of one is repeated with the new leaders. */
async function acrossElection(
  engine: Engine,
  topic: TopicInfo,
  lookUp: (topic: TopicInfo) => Promise<KeyLocations>,
  deadline: number,
): Promise<KeyLocations> {
  const epochs = topic.partitions.map(({ leaderEpoch }) => leaderEpoch);
  const found = await lookUp(topic);
  if (found.unchecked.length === 0) return found;
  const current = () => engine.topicById(topic.topicId) ?? topic;
  const hasLeaders = () => found.unchecked.every((at) => current().partitions[at]?.leader !== -1);
  const isElected = () => found.unchecked.some((at) => current().partitions[at]?.leaderEpoch !== epochs[at]);
  return (await untilMetadata(engine, hasLeaders, deadline, [topic.name])) && isElected() ? lookUp(current()) : found;
}

function failed(cause: Problem): Target {
  const detail = `a tombstone was not written, because the partition of its key is unknown: ${cause.detail}`;
  return { partitions: [], problem: { ...cause, detail } };
}

function listOf(partitions: readonly number[]): string {
  if (partitions.length > LISTED_PARTITIONS_MAX) return `${partitions.length} partitions`;
  return `${partitions.length === 1 ? "partition" : "partitions"} ${partitions.join(", ")}`;
}
