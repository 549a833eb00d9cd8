/** Looks up the keys of a body, and plans where its records go (TB1, TB5, TB7). Every way to produce uses it. */
import { httpProblem, type Problem, throwProblem } from "@vitrine/api";
import type { Identity } from "@vitrine/http-server";
import { fail, type KeyStates, UNAVAILABLE_MS, WITHDRAWN } from "@vitrine/kafka-client";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { binaryStringOf, partitionOfKey } from "@vitrine/protocol";
import { allowsKey, keyLimitOf } from "../../access/key-limit.ts";
import type { CleanupPolicy } from "./cleanup-policy.ts";
import { mayHaveStrays, queryLeaders, scanTopic } from "./locate-keys.ts";
import { type Holders, type Placed, type Placement, placeRecords } from "./place-records.ts";

const HAS_SEQUENCE = httpProblem("key-lookup-failed", "Producer-Seq applies to one partition", {
  status: 422,
  hint: "specify the partition",
  retriable: false,
});

export interface PlacementCaller {
  readonly identity: Identity;
  readonly services: {
    readonly engine: Engine;
    readonly cleanupPolicy: CleanupPolicy;
    /** It does not act as the caller, who may lack READ. */
    readonly keyStates: KeyStates;
  };
}

export interface PlanOptions {
  readonly timeoutMs: number;
  readonly shouldWithdraw?: (() => boolean) | undefined;
  /** Overrides which records are looked up (TB1). */
  readonly followsKeys?: boolean | undefined;
  /** The caller counts its sequence numbers for the partition that it expects. */
  readonly hasSequence?: boolean;
  /** Why no scan may run (TB6). */
  readonly scanObstacle?: Problem | undefined;
  /** Resolves when the caller's earlier writes are in the log (TB3). */
  readonly earlierWrites?: () => Promise<unknown>;
  /** Those writes cannot add a stray, so the check for strays need not wait for them (TB11). */
  readonly areEarlierWritesHashed?: boolean;
  /** The whole body existed when its request began, so an earlier chunk's check holds for this one too (TB11). */
  readonly isFile?: boolean;
}

/** Below this, the lookups cost less than the extra round trip of a check for strays. */
const BULK_RECORDS_MIN = 32;

const isUnplaced = ({ record, partition }: Placed) => record.key !== null && partition === null;
const isUnplacedTombstone = (placed: Placed) => placed.record.value === null && isUnplaced(placed);

/** Whether a body is worth calling `planPlacement` for. Every write passes through this, so it does not wait. */
export function needsPlan(
  { engine, cleanupPolicy }: PlacementCaller["services"],
  topic: TopicInfo,
  body: readonly Placed[],
  followsKeys?: boolean,
): boolean {
  if (topic.partitions.length <= 1 || followsKeys === false || !body.some(isUnplaced)) return false;
  if (followsKeys === true || body.some(isUnplacedTombstone)) return true;
  return engine.extensions.has("key-index") && cleanupPolicy.mayBeCompacted(topic);
}

export class PlacementPlan {
  /** By the records themselves, because two of one key can differ in their partitions and timestamps. */
  readonly #outcomes: ReadonlyMap<Placed, Placement | Problem>;
  /** The records that go to the partition of their hash, wherever that is. */
  readonly #hashed: ReadonlySet<Placed>;

  constructor(outcomes: ReadonlyMap<Placed, Placement | Problem>, hashed: ReadonlySet<Placed> = new Set()) {
    this.#outcomes = outcomes;
    this.#hashed = hashed;
  }

  /** Undefined for a record that is partitioned as usual. Throws if its lookup failed. */
  placementOf(placed: Placed): Placement | undefined {
    const outcome = this.#outcomes.get(placed);
    return outcome !== undefined && "status" in outcome ? throwProblem(outcome) : outcome;
  }

  /**
   * Gives the records their partitions, and replaces a tombstone with its copies. Throws if a lookup failed.
   * `partitionCount` replaces the topic's for the hashes (IK1).
   */
  apply<One extends Placed>(envelopes: readonly One[], partitionCount?: number): One[] {
    return envelopes.flatMap((one) => {
      const placement = this.placementOf(one);
      if (placement === undefined) return one;
      const isRehashed = partitionCount !== undefined && this.#hashed.has(one);
      const partitions = isRehashed ? [partitionOfKey(one.record.key!, partitionCount)] : placement.partitions;
      return partitions.map((partition) => ({ ...one, record: placement.record, partition }));
    });
  }
}

/** Every record goes to the partition of its hash, where all earlier records of its key are. */
export const BY_HASH = new PlacementPlan(new Map());

export async function planPlacement(
  { identity, services }: PlacementCaller,
  topic: TopicInfo,
  body: readonly Placed[],
  options: PlanOptions,
): Promise<PlacementPlan> {
  const { engine, cleanupPolicy, keyStates } = services;
  const startMs = performance.now();
  const isCompacted = await cleanupPolicy.isCompacted(topic);
  const hasKeyIndex = engine.extensions.has("key-index");
  const isFollowed = (placed: Placed) => {
    const isTombstone = placed.record.value === null;
    const byDefault = hasKeyIndex ? isCompacted || isTombstone : isCompacted && isTombstone;
    return isUnplaced(placed) && (options.followsKeys ?? byDefault);
  };
  // Most writes succeed without READ, so its absence must not be recorded as a denial.
  const mayReadTopic = identity.permissions.allows("READ", "TOPIC", topic.name);
  const keyLimit = keyLimitOf(identity, "READ", topic.name);
  const keyed = body.filter(({ record }) => record.key !== null);
  // These tombstones fail below (TB5), so the administrator must see that denial.
  if (!mayReadTopic && isCompacted && keyed.some(isUnplacedTombstone))
    identity.permissions.authorize("READ", "TOPIC", topic.name);
  const mayBePinned = !mayReadTopic || keyLimit !== undefined || options.hasSequence === true;
  const isBulk = hasKeyIndex && keyed.length >= BULK_RECORDS_MIN && keyed.every(isUnplaced);
  if (isBulk && keyed.some(isFollowed) && !(mayBePinned && keyed.some(isUnplacedTombstone))) {
    if (options.areEarlierWritesHashed !== true) await options.earlierWrites?.();
    else if (options.isFile === true) return BY_HASH;
    if (!(await mayHaveStrays(keyStates, topic, keyed.length))) return BY_HASH;
  }
  const keys = [...Map.groupBy(keyed, ({ record }) => binaryStringOf(record.key!)).values()]
    .filter((records) => records.some(isFollowed))
    .map((records) => {
      const key = records[0]!.record.key!;
      const mayRead = mayReadTopic && allowsKey(keyLimit, key);
      return { key, records, pin: !mayRead ? lacksRead(topic) : options.hasSequence ? HAS_SEQUENCE : null };
    });

  // A scan finds no timestamps, so it is of no use for a record that cannot move.
  const wanted = hasKeyIndex ? keys : keys.filter(({ pin }) => pin === null);
  const located = new Map<(typeof keys)[number], Holders | Problem>();
  if (wanted.length > 0) {
    await options.earlierWrites?.();
    const lookup = { ...options, engine, topic, keys: wanted.map(({ key }) => key) };
    const scan = () => (options.scanObstacle ? wanted.map(() => options.scanObstacle!) : scanTopic(lookup));
    const results = await (hasKeyIndex ? queryLeaders(keyStates, lookup) : scan());
    for (const [at, result] of results.entries()) located.set(wanted[at]!, result);
  }
  if (performance.now() - startMs >= UNAVAILABLE_MS && options.shouldWithdraw?.() === true) {
    // A healthy cluster can be this slow too, but a new leader shows that the lookup has waited through an outage.
    const current = engine.topicById(topic.topicId)?.partitions;
    if (topic.partitions.some(({ leaderEpoch }, at) => leaderEpoch !== current?.[at]?.leaderEpoch)) fail(WITHDRAWN);
  }

  const outcomes = new Map<Placed, Placement | Problem>();
  const hashed = new Set<Placed>();
  for (const one of keys) {
    const { records, pin } = one;
    const found = located.get(one) ?? new Map<number, number>();
    const partitionCount = topic.partitions.length;
    const isPinned = pin !== null;
    const isHashed = isPinned || (found instanceof Map && found.size === 0 && records.every(isUnplaced));
    const placements = found instanceof Map ? placeRecords(records, found, { partitionCount, isPinned }) : [];
    for (const [at, placed] of records.entries()) {
      if (!isUnplaced(placed)) continue;
      if (isHashed) hashed.add(placed);
      if (isPinned && isCompacted && placed.record.value === null) outcomes.set(placed, notWritten(pin));
      else outcomes.set(placed, found instanceof Map ? placements[at]! : notWritten(found));
    }
  }
  return new PlacementPlan(outcomes, hashed);
}

function lacksRead({ name }: TopicInfo): Problem {
  const detail = `finding it requires READ on topic ${name}`;
  return httpProblem("key-lookup-failed", detail, {
    status: 403,
    hint: "grant READ, or specify the partition",
    retriable: false,
  });
}

function notWritten(cause: Problem): Problem {
  return { ...cause, detail: `a record was not written, because the partition of its key is unknown: ${cause.detail}` };
}
