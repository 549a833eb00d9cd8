/** What a rule reports, before it is timed, filtered for a viewer and grouped under its cause. */
import type {
  BlockingCause,
  DataLoss,
  HealthLevel,
  ProblemKind,
  ProblemResource,
  ProblemSeverity,
  RecordLocation,
} from "@vitrine/api";
import type { Uuid } from "@vitrine/core";
import type { Visibility } from "@vitrine/kafka-client/engine";
import type { Advice } from "./advice.ts";

export type Audience = (viewer: Visibility) => boolean;

/** A line without an audience is shown to every viewer of its finding. */
export type Evidence = string | (Partial<Advice> & { readonly text: string; readonly audience?: Audience });

export interface LostRecords {
  readonly group: string;
  readonly topic: string;
  readonly records: number;
}

/** A condition of the cluster that keeps a client from making progress (PB94). */
export interface Obstacle {
  readonly kind: BlockingCause;
  /** A clause about the client, such as "its coordinator is unavailable". It names no topic. */
  readonly reason: string;
  readonly nextStep: string;
  /** The keys of the findings that report it. */
  readonly causes: readonly string[];
}

/** A listed problem of a group in a topic, or what explains why none is listed. */
export interface GroupAlarm {
  readonly group: string;
  readonly status:
    | "stalled"
    | "restarting"
    | "past-end"
    | "shared-id"
    | "rewinding"
    | "stopped"
    | "growing"
    | "lost"
    | "expiring"
    | "missing-topic"
    | "rejected"
    | "query"
    | "paused"
    | "blocked"
    | "busy";
  readonly level: HealthLevel;
  readonly topic: string;
  readonly partitions: readonly number[];
  /** Since when a busy consumer has made no progress. */
  readonly sinceMs?: number;
  /** What a blocked group waits for. */
  readonly obstacle?: Obstacle | undefined;
  readonly lostRecords?: number | undefined;
}

export interface Finding {
  readonly kind: ProblemKind;
  readonly resource: ProblemResource;
  /** Distinguishes findings of the same kind and resource. */
  readonly part?: string;
  readonly severity: ProblemSeverity;
  /** It goes into events, so it never quotes an error. */
  readonly title: string;
  /**
   * Replaces the title if the problem began well before this finding's `sinceMs`. A broker that was down for two
   * minutes has not been starting for that long.
   */
  readonly continuedTitle?: string;
  readonly evidence: readonly Evidence[];
  readonly nextStep: string | Advice;
  readonly audience: Audience;
  readonly record?: RecordLocation | null;
  /** The partitions that may hold the failing record, if there are several. */
  readonly candidates?: readonly Omit<RecordLocation, "offset">[] | undefined;
  /** A viewer gets those of the topics that it may see. */
  readonly losses?: readonly DataLoss[];
  /** The ids of the topics whose recorded discards it reports, and which its dismissal covers. */
  readonly discardedIn?: readonly Uuid[];
  /** Determines the status in the rows of the group and of these partitions. */
  readonly progress?: Omit<GroupAlarm, "level">;
  /** While the finding is not listed, the row of its group reads as busy since then. */
  readonly busySinceMs?: number | undefined;
  /** The records that a group has missed, for the metrics. */
  readonly lost?: LostRecords;
  readonly faultRules?: number[];
  readonly isFoldable?: boolean;
  readonly sinceMs?: number | null;
  /** How long it must last before it is raised, unless one of its causes is raised. */
  readonly pendingMs?: number;
  /** The keys of the findings that would explain it, the most direct first. */
  readonly causes?: readonly string[];
  /** Set on a finding that blames a client, while the cluster would explain it as well (PB98). */
  readonly obstacle?: Obstacle | undefined;
  /** It describes this server, not a change in the cluster, so it has no events. */
  readonly isQuiet?: boolean;
  /** Makes the rule forget what it has counted so far. */
  readonly dismiss?: () => void;
}

/** Outlasts an election or a task restart. */
export const BRIEF_MS = 3_000;
/** Outlasts a process start, and two commits at Kafka's default interval. */
export const SUSTAINED_MS = 10_000;
/** Twice the longest default commit interval, which is Kafka Connect's. */
export const PROLONGED_MS = 120_000;
/** Consumers often start before the producer that creates their topic. */
export const MISSING_TOPIC_MS = 60_000;
export const LOSS_RETAINED_MS = 86_400_000;

export const CLUSTER: ProblemResource = { type: "cluster", name: "" };

export const everyViewer: Audience = () => true;
export const clusterViewers: Audience = (viewer) => viewer.seesCluster;

export function topicViewers(topic: string): Audience {
  return (viewer) => viewer.canSee("topic", topic);
}

export function findingKey(kind: ProblemKind, { type, name }: ProblemResource, part = ""): string {
  return `${kind}/${type}/${part}/${name}`;
}

export const NO_QUORUM = findingKey("no-quorum", CLUSTER);
export const INJECTED_OUTAGE = findingKey("outage", CLUSTER);

/** The findings that stop the readers or writers of these topics. */
export function topicOutages(topics: readonly string[]): string[] {
  return topics.flatMap((name) =>
    (["partitions-offline", "below-min-isr"] as const).map((kind) => findingKey(kind, { type: "topic", name })),
  );
}

/** The finding as a symptom of the obstacle, with no advice about the client and no record to skip. */
export function excused(finding: Finding, { reason, nextStep, causes }: Obstacle): Finding {
  const evidence = [`It waits for the cluster: ${reason}`, ...finding.evidence];
  return { ...finding, evidence, nextStep, causes, record: null, pendingMs: Infinity };
}

/** Recorded discards and losses are dismissed at the controller, except a loss that keeps a partition offline. */
export function isDismissible({ dismiss, losses, discardedIn }: Finding): boolean {
  if (discardedIn !== undefined) return true;
  return dismiss !== undefined || losses?.every(({ state }) => state !== "offline") === true;
}

/** "49,700 records". */
export function amount(count: number, noun: string): string {
  return `${String(count).replaceAll(/\B(?=(?:\d{3})+$)/g, ",")} ${noun}${count === 1 ? "" : "s"}`;
}
