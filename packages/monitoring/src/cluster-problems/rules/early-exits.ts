/** Why a group's members leave, and how many did so early, as in a crash loop or a rebalance storm (PB32, PB43). */
import { SmallMap } from "@vitrine/core";
import { CLIENTS } from "./clients.ts";
import { SUSTAINED_MS } from "./finding.ts";
import type { GroupFacts, Member, Membership } from "./group-facts.ts";
import { pausedSinceMs, type Wait } from "./wait.ts";

interface Departures {
  /** A member has left records of a topic in which the group has never committed. */
  readonly hasLeftRecords: boolean;
  readonly expiryOf: (member: string) => string | undefined;
}

interface Tenure {
  readonly member: Member;
  /** When it first had an assignment. -Infinity if that was before the first update. */
  readonly assignedMs: number | null;
}

interface Series {
  readonly sinceMs: number;
  count: number;
  lastMs: number;
  longestMs: number;
  /**
   * timeout: a member's work exceeded its timeout. silence: the session of a member expired whose client sends no
   * heartbeats while it works, so a crash and long work look the same. Null if the members just exited.
   */
  cause: "timeout" | "silence" | null;
}

/** The first start is normal, and the second may be a deployment. */
export const CRASH_LOOP_STARTS = 3;
/** Kubernetes waits up to five minutes before it restarts a container. */
export const RESTART_DELAY_MAX_MS = 330_000;
/** An application that fails on its first records does so within this time. */
const EARLY_MS = 15_000;
/** A member may be noticed one evaluation after it got its assignment. */
const NOTICE_MS = 3_000;
const DEFAULT_SESSION_TIMEOUT_MS = 45_000;
const DEFAULT_REBALANCE_TIMEOUT_MS = 300_000;
const NO_TOPICS: readonly string[] = [];

export class EarlyExits {
  /** The number that the last update found. */
  added = 0;
  /** The exits since the group last advanced an offset. Null if there was none recently. */
  series: Series | null = null;
  /** The last known subscription. */
  topics = NO_TOPICS;
  client = CLIENTS.kafka;
  #generation: number | null = null;
  #tenures = new SmallMap<string, Tenure>();

  update({ generation, members, topics }: Membership, hasAdvanced: boolean, nowMs: number, known?: Departures): void {
    const before = this.#tenures;
    // A group that is first seen in its first generation has usually just been created.
    const startMs = this.#generation === null && generation !== 1 ? -Infinity : nowMs;
    this.#tenures = new SmallMap(
      members.map((member) => {
        const assignedMs = before.get(member.id)?.assignedMs ?? (member.isAssigned ? startMs : null);
        return [member.id, { member, assignedMs }];
      }),
    );
    if (topics.length > 0) this.topics = topics;
    this.client = members[0]?.client ?? this.client;
    const left = [...before.values()].filter(({ member }) => !this.#tenures.has(member.id));
    const exited = left.find((one) => known?.hasLeftRecords || isEarly(one, nowMs));
    // A member that comes and goes between two updates leaves only two generations behind.
    const isEmpty = before.size === 0 && members.length === 0;
    const unseen = isEmpty ? Math.max(0, Math.floor((generation - (this.#generation ?? generation)) / 2)) : 0;
    this.#generation = generation;
    // Members that leave together are one deployment.
    this.added = exited ? 1 : unseen;
    if (hasAdvanced || this.#hasEnded(nowMs)) this.series = null;
    if (this.added === 0 || hasAdvanced) return;
    const series = (this.series ??= { sinceMs: nowMs, count: 0, lastMs: nowMs, longestMs: 0, cause: null });
    const heldMs = nowMs - (exited?.assignedMs ?? nowMs);
    series.count += this.added;
    series.lastMs = nowMs;
    series.longestMs = Math.max(series.longestMs, heldMs);
    if (exited === undefined || !follows(heldMs, processingTimeoutOf(exited.member))) return;
    if (this.client.hasBackgroundHeartbeat) series.cause = "timeout";
    // KafkaJS exhausts its retries of a failing handler in about the same time, so only an expired session counts.
    else if (known?.expiryOf(exited.member.id)) series.cause = "silence";
  }

  /** Adds the last update to a partition's restarts (PB27). */
  restartsAt({ at, restarts }: Wait, hasReturned: boolean, nowMs: number): Wait["restarts"] {
    const isSubscribed = at.member !== null || this.topics.length === 0 || this.topics.includes(at.topic.name);
    if (!isSubscribed || at.commitMs === null) return undefined;
    const exits = this.#isSettled(at.member, nowMs) ? 0 : this.added;
    if (exits === 0 && !hasReturned) return restarts;
    return { starts: (restarts?.starts ?? 0) + Number(hasReturned), exits: (restarts?.exits ?? 0) + exits };
  }

  /** Whether the member has had its assignment for too long to be part of the exits. */
  #isSettled(member: string | null, nowMs: number): boolean {
    const assignedMs = member === null ? null : this.#tenures.get(member)?.assignedMs;
    return nowMs - (assignedMs ?? nowMs) > (this.series?.longestMs ?? 0) + EARLY_MS;
  }

  #hasEnded(nowMs: number): boolean {
    if (this.series === null) return false;
    if (nowMs - this.series.lastMs >= RESTART_DELAY_MAX_MS) return true;
    return this.#tenures.size > 0 && this.#tenures.keys().every((member) => this.#isSettled(member, nowMs));
  }
}

/** A process that dies stays a member until its session expires, and one that is stuck until max.poll.interval.ms. */
function isEarly({ member, assignedMs }: Tenure, nowMs: number): boolean {
  const delaysMs = [0, member.sessionTimeoutMs || DEFAULT_SESSION_TIMEOUT_MS, processingTimeoutOf(member)];
  return delaysMs.some((delayMs) => follows(nowMs - (assignedMs ?? nowMs), delayMs));
}

/** librdkafka gives no reason when it leaves, so the length of the pause shows that it was its timeout. */
export function noteDeparture(wait: Wait, { atMs, expiryOf }: GroupFacts): void {
  const owner = wait.owner!;
  const [timeoutMs, expiry] = [processingTimeoutOf(owner), expiryOf(owner.id)];
  const excessMs = atMs - (wait.at.commitMs === null ? wait.sinceMs : pausedSinceMs(wait)) - timeoutMs;
  // The pause is measured from a commit, which may be seconds before or after the last poll.
  const isDue =
    excessMs >= -Math.min(SUSTAINED_MS, timeoutMs / 2) && (expiry !== undefined || excessMs <= SUSTAINED_MS);
  wait.owner = undefined;
  if (isDue && owner.client.hasBackgroundHeartbeat) wait.departure = "processing-timeout";
  else if (wait.departure !== "processing-timeout") wait.departure = expiry ?? "exit";
}

const processingTimeoutOf = ({ client, sessionTimeoutMs, rebalanceTimeoutMs }: Member) =>
  (client.hasBackgroundHeartbeat ? rebalanceTimeoutMs : sessionTimeoutMs) || DEFAULT_REBALANCE_TIMEOUT_MS;
const follows = (heldMs: number, delayMs: number) => heldMs >= delayMs - NOTICE_MS && heldMs <= delayMs + EARLY_MS;
