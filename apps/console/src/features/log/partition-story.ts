/** Puts the state of a partition and of its replicas into words that need no knowledge of Kafka. */
import { type DiscardedRange, type PartitionLogs, type ReplicaLog, replicationState } from "@vitrine/api";
import { formatInteger, plural } from "../../format/numbers.ts";
import { formatDuration } from "../../format/time.ts";
import { divergedSpan, recentlyDiscarded } from "./partition-layout.ts";

export type Role = "leader" | "former-leader" | "in-sync" | "out-of-sync";

export function roleOf(replica: ReplicaLog, { leader }: PartitionLogs): Role {
  if (replica.broker === leader) return "leader";
  if (replica.acts_as_leader) return "former-leader";
  return replica.in_sync ? "in-sync" : "out-of-sync";
}

interface Sentence {
  readonly tone: "good" | "quiet" | "warn" | "bad";
  readonly text: string;
}

export interface Story {
  readonly headline: Sentence;
  /** What the state means for the records; null if all is well. */
  readonly detail: Sentence | null;
  /** What was discarded recently, if anything. */
  readonly discard: Sentence | null;
}

/** What the live view knows sooner than a snapshot. */
export interface LiveLeadership {
  readonly leader: number;
  readonly unavailable: ReadonlySet<number>;
  readonly hasQuorum: boolean;
}

export function storyOf(logs: PartitionLogs, minIsr: number, live: LiveLeadership): Story {
  const { leader, unavailable, hasQuorum } = live;
  const replicas = logs.replicas.map(({ broker }) => broker);
  const isr = logs.replicas.flatMap(({ broker, in_sync }) => (in_sync ? broker : []));
  const required = Math.min(minIsr, replicas.length);
  const state = replicationState({ leader, replicas, isr, minIsr: required }, unavailable);
  const isBlocked = !hasQuorum && state.inSync.length < isr.length;
  const headline: Sentence = state.isOffline
    ? { tone: "bad", text: leader < 0 ? "No leader" : "The leader is offline" }
    : {
        tone: state.isBelowMinIsr || isBlocked ? "bad" : state.missing.length > 0 ? "warn" : "good",
        text: `${state.inSync.length} of ${plural(replicas.length, "replica")} in sync`,
      };
  const detail =
    unavailability(logs, hasQuorum) ??
    divergence(logs) ??
    shortOfMinIsr(isr.length, required) ??
    silentFollower(logs, hasQuorum) ??
    outOfSync(logs);
  return { headline, detail, discard: discarding(logs) };
}

function unavailability({ leader, high_watermark }: PartitionLogs, hasQuorum: boolean): Sentence | null {
  if (leader < 0)
    return { tone: "bad", text: "Nothing can be written or read until a replica with all records returns." };
  if (high_watermark !== null) return null;
  const outlook = hasQuorum
    ? "Writes wait for a new leader."
    : "Reads and writes fail, because no other can be elected without a controller quorum.";
  return { tone: "bad", text: `The leader, broker ${leader}, does not respond. ${outlook}` };
}

function divergence({ replicas }: PartitionLogs): Sentence | null {
  for (const replica of replicas) {
    const span = divergedSpan(replica);
    if (span === null) continue;
    const records = plural(span.to - span.from, "record");
    return {
      tone: "bad",
      text:
        `Broker ${replica.broker} has ${records} that the new leader never received, and will discard its copy when ` +
        "it rejoins. Writes with acks=0 or acks=1 are then lost; those with acks=all were never acknowledged.",
    };
  }
  return null;
}

function shortOfMinIsr(inSync: number, required: number): Sentence | null {
  if (inSync >= required) return null;
  return { tone: "bad", text: `Writes with acks=all are rejected until ${required} replicas are in sync.` };
}

/** The time between a follower's failure and its removal from the ISR, which takes a quorum. */
function silentFollower({ replicas }: PartitionLogs, hasQuorum: boolean): Sentence | null {
  const silent = replicas.filter(({ in_sync, source }) => in_sync && source === "none");
  if (silent.length === 0) return null;
  if (!hasQuorum) {
    const outlook = "Writes with acks=all time out, because the ISR cannot shrink without a controller quorum.";
    return { tone: "bad", text: `No response from ${brokersOf(silent)}. ${outlook}` };
  }
  return { tone: "warn", text: `No response from ${brokersOf(silent)}, for which writes with acks=all still wait.` };
}

function outOfSync({ replicas }: PartitionLogs): Sentence | null {
  const outside = replicas.filter(({ in_sync }) => !in_sync);
  if (outside.length === 0) return null;
  return {
    tone: "warn",
    text:
      `The ISR, the set of in-sync replicas, does not include ${brokersOf(outside)}. ` +
      "Writes wait only for the ISR, and a replica joins it by catching up.",
  };
}

/** A loss is told before a harmless truncation, and a newer one before an older one. */
function discarding({ replicas }: PartitionLogs): Sentence | null {
  const [latest] = replicas
    .flatMap((replica) => {
      const range = recentlyDiscarded(replica);
      return range === null ? [] : { broker: replica.broker, range };
    })
    .toSorted((a, b) => Number(isLoss(b.range)) - Number(isLoss(a.range)) || a.range.age_ms - b.range.age_ms);
  if (latest === undefined) return null;
  const { broker, range } = latest;
  const records = plural(range.to - range.from, "record");
  const what = `${formatDuration(range.age_ms)} ago, broker ${broker} discarded ${records} that the new leader did not have.`;
  if (isLoss(range)) {
    // A producer that got no response from a crashing leader may have sent the records again.
    const consequence = range.exact ? "does not notice, so its writes are lost" : "may have lost those writes";
    return { tone: "bad", text: `${what} A producer with acks=0 or acks=1 ${consequence}.` };
  }
  if (range.acknowledged === null) return { tone: "warn", text: what };
  return { tone: "quiet", text: `${what} That is no loss: with acks=all, no producer was told that it had succeeded.` };
}

export function isLoss({ acknowledged }: DiscardedRange): boolean {
  return acknowledged !== null && acknowledged > 0;
}

/** "Lost 6 records" only for those that a producer may rely on. */
export function discardedText(range: DiscardedRange): string {
  if (isLoss(range)) return `Lost ${range.exact ? "" : "up to "}${plural(range.acknowledged!, "record")}`;
  const count = range.to - range.from;
  // The former leader may have a row for the same records, and the two must not read as twice as many.
  if (range.acknowledged === null) return `Discarded its copy of ${plural(count, "record")}`;
  return `Discarded ${plural(count, "unacknowledged write")}`;
}

function brokersOf(replicas: readonly ReplicaLog[]): string {
  const ids = replicas.map(({ broker }) => broker).toSorted((a, b) => a - b);
  return ids.length === 1 ? `broker ${ids[0]}` : `brokers ${ids.slice(0, -1).join(", ")} and ${ids.at(-1)}`;
}

/** "12 behind", for a follower whose log is shorter than the leader's. */
export function distanceText(replica: ReplicaLog, { leader, replicas }: PartitionLogs): string | null {
  const leaderEnd = replicas.find(({ broker }) => broker === leader)?.log_end ?? null;
  if (leaderEnd === null || replica.log_end === null || replica.log_end >= leaderEnd) return null;
  return `${formatInteger(leaderEnd - replica.log_end)} behind`;
}
