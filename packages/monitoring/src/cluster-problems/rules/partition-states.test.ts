import { expect, test } from "vitest";
import { type Client, CLIENTS } from "./clients.ts";
import type { Expiry, Position } from "./group-facts.ts";
import { GroupProgress } from "./group-progress.ts";

/** What a group does for some seconds. Its two partitions each receive ten records per second. */
interface Phase {
  readonly seconds: number;
  readonly member?: string;
  readonly client?: Client;
  /** The partitions in which it commits every second, up to `step` records. */
  readonly commits?: readonly number[];
  readonly step?: number;
  readonly isFetching?: boolean;
  readonly isUnassigned?: boolean;
  readonly isRebalancing?: boolean;
  readonly expiry?: Expiry;
  readonly startsWith?: "dismissal" | "gateway restart";
}

const topic = { name: "orders", topicId: "t", canLoseRecords: true, retentionMs: Infinity, retentionBytes: Infinity };

/** Each change of partition 0's state, with its second, counted from the end of the first phase. */
function changesIn(phases: readonly Phase[], isNew = false): string {
  let [second, state] = [0, "progressing"];
  let progress = new GroupProgress({}, 1e12, isNew);
  const offsets = [0, 1].map((partition) => ({ partition, committed: 0, commitMs: 0 }));
  const changes: string[] = [];
  for (const { seconds, member, client = CLIENTS.kafka, commits, step = Infinity, ...phase } of phases)
    for (let passed = 0; passed < seconds; passed++) {
      const [atMs, end] = [1e12 + ++second * 1_000, second * 10];
      if (passed === 0 && phase.startsWith === "dismissal") progress.isBatchJob = true;
      if (passed === 0 && phase.startsWith === "gateway restart")
        progress = new GroupProgress(progress.saved(atMs), atMs, true);
      for (const at of offsets.filter(({ partition }) => commits?.includes(partition)))
        Object.assign(at, { committed: Math.min(at.committed + step, end - 10), commitMs: atMs });
      const { isRebalancing = false, isUnassigned = isRebalancing, isFetching } = phase;
      const timeouts = { sessionTimeoutMs: 45_000, rebalanceTimeoutMs: 120_000 };
      const members = member ? [{ id: member, client, isAssigned: !isUnassigned, ...timeouts }] : [];
      const log = { topic, logStart: 0, end, lastStable: end, sizeBytes: end, isFetching };
      progress.update({
        id: "billing",
        atMs,
        members: members.length,
        membership: { generation: 0, members, topics: ["orders"] },
        isRebalancing,
        hasCoordinator: true,
        positions: offsets.map((at): Position => ({ ...at, ...log, member: isUnassigned ? null : (member ?? null) })),
        readers: new Map([["orders", member ? "all" : "unknown"]]),
        expiryOf: () => phase.expiry,
        missingTopics: [],
        unstarted: () => [],
      });
      if (progress.waits[0]!.state === state) continue;
      state = progress.waits[0]!.state;
      changes.push(`${state} ${second - phases[0]!.seconds}`);
    }
  return changes.join(", ");
}

const away = (seconds: number, rest?: Partial<Phase>): Phase => ({ seconds, ...rest });
const hangs = (seconds: number, rest?: Partial<Phase>) => away(seconds, { member: "a", ...rest });
const works = (seconds: number, rest?: Partial<Phase>) => hangs(seconds, { commits: [0, 1], ...rest });
const times = (count: number, ...phases: Phase[]) => Array.from({ length: count }, () => phases).flat();
const [DISMISSED, RESTARTED] = [{ startsWith: "dismissal" }, { startsWith: "gateway restart" }] as const;
const POLL_TIMEOUT = { expiry: "processing-timeout" } as const;
const IN_BATCH = { client: CLIENTS.kafkajs, isFetching: false };

test.each<[string, Phase[], string]>([
  ["hangs and recovers", [hangs(70), works(1)], "busy 10, stalled 65, progressing 71"],
  // Its first commit is of records that have waited as long.
  ["commits only another partition", [hangs(70, { commits: [1] })], "busy 11, stalled 66"],
  ["has a backlog in another partition", [hangs(70, { commits: [1], step: 1 })], ""],
  ["keeps rebalancing", [hangs(70, { isRebalancing: true })], "stalled 65"],
  ["is not assigned the partition", [hangs(70, { isUnassigned: true })], ""],
  ["repeats a pause", [hangs(59), works(1), hangs(90)], "busy 10, progressing 60, stalled 150"],
  ["slows down", [hangs(19), works(1), hangs(30)], "busy 10, progressing 20, busy 50"],
  ["stops fetching", [hangs(19), works(1), hangs(30, { isFetching: false })], "busy 10, progressing 20, busy 30"],
  ["is in a KafkaJS batch", [hangs(300, IN_BATCH)], "busy 10, stalled 300"],
  ["is KafkaJS, and fetches", [hangs(70, { ...IN_BATCH, isFetching: true })], "busy 10, stalled 65"],
  ["repeats a KafkaJS batch", [away(1), hangs(70, IN_BATCH)], "busy 10, stalled 65"],
  ["leaves while busy", [hangs(20), away(10)], "busy 10, progressing 21, stopped 30"],
  ["leaves while stalled", [hangs(70), away(20)], "busy 10, stalled 65, stopped 71"],
  ["returns and hangs", [away(20), hangs(70)], "stopped 10, stalled 86"],
  ["returns to another partition", [away(20), hangs(3), hangs(1, { commits: [1] })], "stopped 10, progressing 24"],
  [
    "hangs after an absence",
    [away(9), hangs(59), works(1), hangs(65)],
    "busy 20, progressing 69, busy 79, stalled 134",
  ],
  ["is dismissed", [away(20), away(20, DISMISSED), away(20, RESTARTED)], "stopped 10, progressing 21"],
  ["is dismissed after its return", [away(20), hangs(2), hangs(2, DISMISSED)], "stopped 10, progressing 23"],
  ["misses a periodic run", [away(39), works(5), away(60)], "stopped 10, progressing 40, stopped 104"],
  ["stops long after an outage", [away(39), works(41), away(10)], "stopped 10, progressing 40, stopped 90"],
  ["leaves at its timeout", [hangs(109), away(20)], "busy 10, stalled 65, timed-out 110"],
  ["leaves long after its timeout", [hangs(130), away(1)], "busy 10, stalled 65, stopped 131"],
  ["reports its timeout", [away(1, POLL_TIMEOUT), hangs(5), away(5), works(1)], "timed-out 1, progressing 12"],
  ["times out as a batch job", [away(1, { ...POLL_TIMEOUT, ...DISMISSED }), hangs(1)], "timed-out 2"],
  ["restarts until it gives up", [...times(3, away(1), hangs(1)), away(340)], "crash-looping 6, stopped 337"],
  ["is replaced again and again", times(2, hangs(2, { member: "b" }), hangs(2)), "crash-looping 7"],
  ["stays away over a gateway restart", [away(20), away(20, RESTARTED)], "stopped 10"],
  ["returns during a gateway restart", [away(20), hangs(5, RESTARTED)], "stopped 10, progressing 21"],
  ["leaves just before a gateway restart", [away(5), away(20, RESTARTED)], "stopped 16"],
  ["timed out before a gateway restart", [away(5, POLL_TIMEOUT), away(5, RESTARTED)], "timed-out 1, stopped 6"],
])("the states of a consumer that %s (PB12)", (_, phases, expected) => {
  expect(changesIn([works(6), ...phases])).toBe(expected);
});

test("a consumer that commits without joining has stopped only after its allowance (PB13)", () => {
  const commits = away(10, { commits: [0, 1] });
  expect(changesIn([commits, away(70)])).toBe("stopped 65");
  expect(changesIn([commits, away(70, RESTARTED)])).toBe("stopped 66");
});

test.each([
  [5, {}, ""],
  [31, {}, "stopped 10, progressing 60"],
  [32, {}, "stopped 10"],
  [76, { expiry: "session-timeout" }, "stopped 10, progressing 60"],
  [31, RESTARTED, "stopped 11"],
] as const)("a new group that is seen for %d s and leaves (%j) has the states %j (PB76)", (seconds, rest, expected) => {
  expect(changesIn([works(seconds), away(70, rest)], true)).toBe(expected);
});
