/** The lab: scenarios that break this very cluster so that one can learn from it, and what is told while one runs. */
import type { PreflightSeverity } from "./preflight.ts";
import type { Problem } from "./problem.ts";
import type { ProcessAction } from "./rest/process-control.ts";

export const LAB_SCENARIO_NAMES = [
  "acks",
  "min-insync",
  "frozen-follower",
  "split",
  "full-disk",
  "zombie-producer",
  "slow-consumer",
  "rebalance-storm",
] as const;
export type LabScenarioName = (typeof LAB_SCENARIO_NAMES)[number];

export interface LabScenario {
  readonly name: LabScenarioName;
  readonly title: string;
  readonly question: string;
  readonly expect: readonly string[];
  /** Brokers that it takes. */
  readonly brokers: number;
  /** What it does to the process of one broker. */
  readonly verbs: readonly ProcessAction[];
  /** Whether topics of others feel it. */
  readonly disturbs: boolean;
  /** Roughly, with the time in which the cluster becomes whole again. */
  readonly seconds: number;
}

/** What is counted. Of records, unless the words say something else. */
export const LAB_COUNTS = [
  "sent",
  "acknowledged",
  "refused",
  "unanswered",
  "found",
  "lost",
  "doubled",
  "read",
  "read_again",
  "thrown_out",
  "rebalances",
  "taken_away",
  "standstill_ms",
  "longest_wait_ms",
] as const;
export type LabCount = (typeof LAB_COUNTS)[number];

/** One client of a scenario: a producer, a member, or a whole group. */
export interface LabClient {
  readonly name: string;
  /** What is special about it. */
  readonly about: string;
  readonly counts: Partial<Readonly<Record<LabCount, number>>>;
}

/** One line of a run. Times are milliseconds since it began. */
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
      /** Every broker serves, and every replica is in sync. */
      readonly healthy: boolean;
      readonly clients: readonly LabClient[];
      /** What was seen, in words. */
      readonly seen: readonly string[];
      /** Why it failed. */
      readonly problem?: Problem;
    };

/** What a scenario would do to a broker. */
export interface LabAct {
  readonly verb: ProcessAction;
  readonly broker: number;
  readonly severity: PreflightSeverity;
  readonly verdict: string;
}

/** Whether a scenario can run now, and whom it would disturb. */
export interface LabOutlook {
  readonly scenario: LabScenarioName;
  /** null: it can run. */
  readonly hindrance: string | null;
  readonly acts: readonly LabAct[];
  /** Topics of others that are written to now, where the scenario disturbs them. */
  readonly under_load: readonly { readonly topic: string; readonly records_per_second: number }[];
}

export interface LabReply {
  readonly scenarios: readonly LabScenario[];
  readonly running: LabScenarioName | null;
}

const COUNT_LABELS: Readonly<Record<LabCount, string>> = {
  sent: "sent",
  acknowledged: "acknowledged",
  refused: "refused",
  unanswered: "without answer",
  found: "found",
  lost: "lost",
  doubled: "doubled",
  read: "read",
  read_again: "read again",
  thrown_out: "thrown out",
  rebalances: "rebalances",
  taken_away: "partitions taken away",
  standstill_ms: "standstill",
  longest_wait_ms: "longest wait",
};

/** The heads of a table of these clients: what is counted of any of them, in the order of LAB_COUNTS. */
export function labColumns(clients: readonly LabClient[]): { readonly count: LabCount; readonly words: string }[] {
  return LAB_COUNTS.filter((count) => clients.some(({ counts }) => counts[count] !== undefined)).map((count) => ({
    count,
    words: COUNT_LABELS[count],
  }));
}

/** A count as people read it: records as a number, times in seconds. Empty where it is not counted. */
export function labCell({ counts }: LabClient, count: LabCount): string {
  const value = counts[count];
  if (value === undefined) return "";
  return count.endsWith("_ms") ? `${(value / 1000).toFixed(1)} s` : String(value);
}

export const LAB_SCENARIOS: readonly LabScenario[] = [
  {
    name: "acks",
    title: "A leader dies: acks=0, 1 and all",
    question: "Which records are gone when the leader of a partition dies, and which are there twice?",
    expect: [
      "acks=0 loses what was on its way, and the producer is not told.",
      "acks=1 loses what only the dead leader had, although it was acknowledged.",
      "acks=all loses nothing that was acknowledged. An answer that is lost makes it send again, which doubles records, unless the producer is idempotent.",
    ],
    brokers: 3,
    verbs: ["isolate", "kill"],
    disturbs: true,
    seconds: 10,
  },
  {
    name: "min-insync",
    title: "min.insync.replicas and a dead broker",
    question: "One of three brokers is dead. Who may still write?",
    expect: [
      "With min.insync.replicas=2 nothing happens: two replicas are left.",
      "With 3, acks=all is refused with NOT_ENOUGH_REPLICAS and nothing is written.",
      "With 3, acks=1 is acknowledged, but nobody can read it until the third replica is back.",
    ],
    brokers: 3,
    verbs: ["kill"],
    disturbs: true,
    seconds: 9,
  },
  {
    name: "frozen-follower",
    title: "A frozen follower",
    question: "A follower stops without a word. How long does the leader wait for it?",
    expect: [
      "acks=all waits: the high watermark stands until the follower is out of the in-sync replicas.",
      "After the session timeout the controller takes it out, and writes go on with two replicas.",
      "When it wakes, it catches up and is in sync again.",
    ],
    brokers: 3,
    verbs: ["freeze"],
    disturbs: true,
    seconds: 11,
  },
  {
    name: "split",
    title: "A split",
    question: "The leader is cut off from the other brokers, and some clients are on its side. What do they see?",
    expect: [
      "The others elect a new leader in the next epoch. For a while there are two who believe that they lead.",
      "acks=1 is acknowledged by the old leader, and gone when it comes back.",
      "acks=all is never acknowledged there: nobody copies what the old leader takes.",
    ],
    brokers: 3,
    verbs: ["isolate"],
    disturbs: true,
    seconds: 13,
  },
  {
    name: "full-disk",
    title: "A full disk",
    question: "The disk of the leader is full. What becomes of writes and reads?",
    expect: [
      "Writes are refused with KAFKA_STORAGE_ERROR, before anything is written.",
      "Reads go on.",
      "With room again writes are taken, and nothing that was acknowledged is lost.",
    ],
    brokers: 1,
    verbs: [],
    disturbs: true,
    seconds: 9,
  },
  {
    name: "zombie-producer",
    title: "A zombie producer",
    question: "A producer hangs, another takes over its work, and then the first one wakes up. Is the work done twice?",
    expect: [
      "Without transactions both are believed, and every order is there twice.",
      "With a transactional.id the replacement fences the first one: its open transaction is aborted, and all that it says later is refused.",
    ],
    brokers: 1,
    verbs: [],
    disturbs: false,
    seconds: 6,
  },
  {
    name: "slow-consumer",
    title: "A slow consumer and max.poll.interval.ms",
    question: "A consumer takes longer for what a poll gave it than it may. What happens to its work?",
    expect: [
      "It is thrown out of the group while it works, and its partitions go to the other member.",
      "It cannot commit what it did, so that is read again.",
      "With fewer records in a poll (max.poll.records) it stays, as slow as it is.",
    ],
    brokers: 1,
    verbs: [],
    disturbs: false,
    seconds: 20,
  },
  {
    name: "rebalance-storm",
    title: "A rebalance storm, with both protocols",
    question: "The members of a group are restarted one after the other. How long does nobody read?",
    expect: [
      "With the classic protocol and an eager assignor all members put down all partitions each time.",
      "With the consumer protocol (KIP-848) only those partitions stop that change hands.",
    ],
    brokers: 1,
    verbs: [],
    disturbs: false,
    seconds: 20,
  },
];

export function labScenario(name: LabScenarioName): LabScenario {
  return LAB_SCENARIOS.find((scenario) => scenario.name === name)!;
}
