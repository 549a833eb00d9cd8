/** The lab's failure scenarios, which run against the live cluster, and the progress lines that a run reports. */
import type { PreflightSeverity } from "./health/preflight.ts";
import type { Problem } from "./problem.ts";
import type { ProcessAction } from "./process-actions.ts";

export const LAB_SCENARIO_NAMES = [
  "acks",
  "min-insync",
  "frozen-follower",
  "split",
  "full-disk",
  "damaged-replica",
  "zombie-producer",
  "delivery-semantics",
  "slow-consumer",
  "rebalance-storm",
  "scale-out",
] as const;
export type LabScenarioName = (typeof LAB_SCENARIO_NAMES)[number];

/** The only topic that a broker damages on request. */
export const LAB_DAMAGED_TOPIC = "lab-damaged-replica";

export interface LabScenario {
  readonly name: LabScenarioName;
  readonly title: string;
  readonly question: string;
  readonly expect: readonly string[];
  /** The number of brokers required. */
  readonly brokers: number;
  /** The process actions that it applies to one broker. */
  readonly verbs: readonly ProcessAction[];
  /** Whether it affects topics outside the lab. */
  readonly disturbs: boolean;
  /** The approximate duration, including recovery. */
  readonly seconds: number;
}

/** The counters of a run. They count records, unless the name indicates otherwise. */
export const LAB_COUNTS = [
  "sent",
  "acknowledged",
  "refused",
  "unanswered",
  "found",
  "lost",
  "doubled",
  "aborted",
  "read",
  "read_again",
  "thrown_out",
  "rebalances",
  "taken_away",
  "standstill_ms",
  "longest_wait_ms",
] as const;
export type LabCount = (typeof LAB_COUNTS)[number];

/** What a consumer that crashed has written to its output topic. */
export interface LabOutput {
  /** For each input record, in order, how many results it has. */
  readonly copies: readonly number[];
  /** The number of input records that it had processed at the crash. */
  readonly crashed_after: number;
}

/** One client of a scenario: a producer, a member, or a whole group. */
export interface LabClient {
  readonly name: string;
  /** What distinguishes this client from the others. */
  readonly about: string;
  readonly counts: Partial<Readonly<Record<LabCount, number>>>;
  /** Only in the last line of a run. */
  readonly output?: LabOutput;
}

/** A progress line. Times are in milliseconds since the start of the run. */
export type LabLine =
  | {
      readonly lab: "begins";
      readonly scenario: LabScenarioName;
      readonly topics: readonly string[];
      readonly groups: readonly string[];
    }
  | { readonly lab: "step"; readonly at_ms: number; readonly text: string }
  | { readonly lab: "counts"; readonly at_ms: number; readonly clients: readonly LabClient[] }
  | {
      readonly lab: "ends";
      readonly at_ms: number;
      readonly outcome: "done" | "stopped" | "failed";
      /** All brokers are online and all replicas are in sync. */
      readonly healthy: boolean;
      readonly clients: readonly LabClient[];
      /** Human-readable observations. */
      readonly seen: readonly string[];
      /** Why it failed. */
      readonly problem?: Problem;
    };

/** A process action that a scenario would apply, and its predicted effect. */
export interface LabAction {
  readonly verb: ProcessAction;
  readonly broker: number;
  readonly severity: PreflightSeverity;
  readonly verdict: string;
}

/** Whether a scenario can run now, and its predicted impact. */
export interface LabDryRun {
  readonly scenario: LabScenarioName;
  /** Why the scenario cannot run, or null if it can. */
  readonly hindrance: string | null;
  readonly acts: readonly LabAction[];
  /** Topics outside the lab that are being written to and would be affected. */
  readonly under_load: readonly { readonly topic: string; readonly records_per_second: number }[];
  /** For If-Match: the scenario then runs only with these actions and these topics under load. */
  readonly etag: string;
}

export interface LabReply {
  readonly scenarios: readonly LabScenario[];
  readonly running: LabScenarioName | null;
}

const COUNT_LABELS: Readonly<Record<LabCount, string>> = {
  sent: "sent",
  acknowledged: "acknowledged",
  refused: "rejected",
  unanswered: "no response",
  found: "found",
  lost: "lost",
  doubled: "duplicated",
  aborted: "aborted",
  read: "read",
  read_again: "reprocessed",
  thrown_out: "evicted",
  rebalances: "rebalances",
  taken_away: "partitions revoked",
  standstill_ms: "paused",
  longest_wait_ms: "longest wait",
};

/** Table columns for the counters that any of the clients has, in the order of LAB_COUNTS. */
export function labColumns(clients: readonly LabClient[]): { readonly count: LabCount; readonly words: string }[] {
  return LAB_COUNTS.filter((count) => clients.some(({ counts }) => counts[count] !== undefined)).map((count) => ({
    count,
    words: COUNT_LABELS[count],
  }));
}

/** Formats a counter, with durations in seconds. Returns "" if the client does not have it. */
export function labCell({ counts }: LabClient, count: LabCount): string {
  const value = counts[count];
  if (value === undefined) return "";
  return count.endsWith("_ms") ? `${(value / 1000).toFixed(1)} s` : String(value);
}

export const LAB_SCENARIOS: readonly LabScenario[] = [
  {
    name: "acks",
    title: "Leader failure: acks=0, 1 and all",
    question: "When a partition leader fails, which records are lost and which are duplicated?",
    expect: [
      "acks=0 loses in-flight records, and the producer gets no error.",
      "acks=1 loses acknowledged records that only the failed leader had.",
      "acks=all loses no acknowledged records. A lost response causes a retry, which duplicates records unless " +
        "the producer is idempotent.",
    ],
    brokers: 3,
    verbs: ["isolate", "kill"],
    disturbs: true,
    seconds: 10,
  },
  {
    name: "min-insync",
    title: "min.insync.replicas and a failed broker",
    question: "One of three brokers is down. Which producers can still write?",
    expect: [
      "With min.insync.replicas=2, writes continue: two replicas remain.",
      "With 3, acks=all writes are rejected with NOT_ENOUGH_REPLICAS and nothing is written.",
      "With 3, acks=1 writes are acknowledged, but consumers cannot read them until the third replica returns.",
    ],
    brokers: 3,
    verbs: ["kill"],
    disturbs: true,
    seconds: 9,
  },
  {
    name: "frozen-follower",
    title: "A frozen follower",
    question: "A follower stops responding. How long does the leader wait for it?",
    expect: [
      "acks=all writes block: the high watermark cannot advance until the follower leaves the ISR.",
      "After the session timeout, the controller removes it from the ISR and writes continue with two replicas.",
      "When the follower resumes, it catches up and rejoins the ISR.",
    ],
    brokers: 3,
    verbs: ["freeze"],
    disturbs: true,
    seconds: 11,
  },
  {
    name: "split",
    title: "A network partition",
    question: "The leader is isolated from the other brokers, but some clients can still reach it. What do they see?",
    expect: [
      "A new leader is elected with the next epoch. For a while, two brokers act as the leader.",
      "The old leader acknowledges acks=1 writes, which are lost when it rejoins.",
      "The old leader never acknowledges acks=all writes, because no follower replicates them.",
    ],
    brokers: 3,
    verbs: ["isolate"],
    disturbs: true,
    seconds: 13,
  },
  {
    name: "full-disk",
    title: "A full disk",
    question: "The leader's disk is full. What happens to writes and reads?",
    expect: [
      "Writes are rejected with KAFKA_STORAGE_ERROR before anything is written.",
      "Reads continue.",
      "Writes resume when a replica with free space takes over, or space is freed. No acknowledged records are lost.",
    ],
    brokers: 1,
    verbs: [],
    disturbs: true,
    seconds: 11,
  },
  {
    name: "damaged-replica",
    title: "A damaged replica",
    question: "A bit flips on the leader's disk. Is the record lost?",
    expect: [
      "The batch's checksum reveals the damage, so the wrong bytes are never served.",
      "The damaged replica leaves the ISR, and an intact one becomes the leader.",
      "The broker copies the batch from another replica and rejoins the ISR. No records are lost.",
    ],
    brokers: 3,
    verbs: [],
    disturbs: false,
    seconds: 6,
  },
  {
    name: "zombie-producer",
    title: "A zombie producer",
    question: "A producer hangs, a replacement takes over, and then the first one resumes. Is the work done twice?",
    expect: [
      "Without transactions, the broker accepts both producers' writes, and every order is duplicated.",
      "With a transactional.id, the replacement fences the first producer: its open transaction is aborted and " +
        "its later requests are rejected.",
    ],
    brokers: 1,
    verbs: [],
    disturbs: false,
    seconds: 6,
  },
  {
    name: "delivery-semantics",
    title: "A consumer crash: at most, at least and exactly once",
    question: "A consumer crashes in the middle of a batch. Which records are lost, and which are duplicated?",
    expect: [
      "At most once commits before it processes, so the rest of the batch is lost.",
      "At least once commits after it processes, so the start of the batch is duplicated.",
      "Exactly once commits its output and offsets in one transaction. The unfinished one is aborted, so nothing is " +
        "lost or duplicated.",
    ],
    brokers: 1,
    verbs: [],
    disturbs: false,
    seconds: 11,
  },
  {
    name: "slow-consumer",
    title: "A slow consumer and max.poll.interval.ms",
    question: "A consumer takes too long to process the records from one poll. What happens to its work?",
    expect: [
      "It is evicted from the group while processing, and its partitions move to the other member.",
      "It cannot commit its offsets, so the records are processed again.",
      "With fewer records per poll (max.poll.records), it stays in the group at the same speed.",
    ],
    brokers: 1,
    verbs: [],
    disturbs: false,
    seconds: 20,
  },
  {
    name: "rebalance-storm",
    title: "A rebalance storm, with both protocols",
    question: "A group's members are restarted one at a time. How long does consumption pause?",
    expect: [
      "With the classic protocol and an eager assignor, every rebalance revokes all partitions from all members.",
      "With the consumer protocol (KIP-848), only the partitions that move are paused.",
    ],
    brokers: 1,
    verbs: [],
    disturbs: false,
    seconds: 20,
  },
  {
    name: "scale-out",
    title: "Adding and removing a broker",
    question: "A broker joins, takes over partitions and leaves again. What do the producers notice?",
    expect: [
      "A new broker is idle: existing partitions stay where they are until they are reassigned.",
      "A new replica copies the log and joins the ISR before the old one is deleted.",
      "Producers retry when a leader moves. No record is lost or duplicated.",
    ],
    brokers: 3,
    verbs: [],
    disturbs: false,
    seconds: 10,
  },
];

export function labScenario(name: LabScenarioName): LabScenario {
  return LAB_SCENARIOS.find((scenario) => scenario.name === name)!;
}
