/** Replays what a broker reported about real clients, and checks the verdict on every surface. */
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { groupColumns, type GroupFields, type ProblemKind, type ProblemList } from "@vitrine/api";
import { describe, expect, onTestFinished, test } from "vitest";
import { healthLines } from "../../../apps/cli/src/commands/status-problems.ts";
import { problemMetrics } from "../../../packages/http-api/src/problems/problem-metrics.ts";
import { buildGraph } from "../../../packages/monitoring/src/index.ts";
import { topicTraffic } from "../../../packages/monitoring/src/live-state/views/topic-traffic.ts";
import { EMPTY_PIPELINE } from "../../../packages/monitoring/src/pipeline/pipeline-source.ts";
import { Replay } from "./replay.ts";
import { SCENARIOS } from "./scenarios.ts";

/** The problem is listed by second `by`, and from then on. `says` matches its title, evidence and next step. */
type Faulty = readonly [name: string, kind: ProblemKind, by: number, says: RegExp];

const FAULTY: readonly Faulty[] = [
  ["librdkafka-hangs", "group-stalled", 115, /stays at offset/],
  ["java-hangs", "group-stalled", 115, /stays at offset/],
  ["java-one-member-hangs", "group-stalled", 145, /hangs-0 stays at offset/],
  ["librdkafka-stops", "group-stopped", 60, /has no members/],
  ["java-is-killed", "group-stopped", 120, /has no members/],
  ["librdkafka-crash-loop", "group-stalled", 115, /started \d+ times without passing/],
  ["java-crash-loop", "group-stalled", 80, /started \d+ times without passing/],
  ["java-crash-loop-in-one-partition", "group-stalled", 90, /started \d+ times without passing/],
  ["librdkafka-crash-loop-at-start", "group-stalled", 150, /keeps restarting before its first commit/],
  ["librdkafka-quick-crash-loop-at-start", "group-stalled", 40, /keeps restarting before its first commit/],
  ["java-crash-loop-at-start", "group-stalled", 40, /keeps restarting before its first commit/],
  ["java-rebalance-storm", "group-stalled", 120, /exceed max\.poll\.interval\.ms/],
  ["librdkafka-rebalance-storm-at-start", "group-stalled", 60, /keeps rebalancing.*max\.poll\.interval\.ms/s],
  ["librdkafka-too-slow", "group-falling-behind", 150, /written at 2\/s and committed at 1\/s/],
  ["java-hot-partition", "group-falling-behind", 200, /partition-1 receives 9\d % of the records/],
  ["librdkafka-missing-topic", "topic-missing", 75, /A client waits for misspelled/],
  ["java-missing-topic", "topic-missing", 75, /Group java-missing-topic waits for mistyped/],
  ["librdkafka-oversized-records", "records-rejected", 20, /MESSAGE_TOO_LARGE/],
  ["librdkafka-loses-records", "records-lost", 90, /lost up to \d+ unread records/],
];

/** No problem is ever listed. The text is the group's at the end. */
const HEALTHY: readonly (readonly [name: string, text: RegExp])[] = [
  ["librdkafka-steady", /^(Caught|Keeping) up/],
  ["java-steady", /^(Caught|Keeping) up/],
  ["java-new-protocol", /^(Caught|Keeping) up/],
  ["java-standalone", /^(Caught|Keeping) up/],
  ["librdkafka-slow-commits", /^(Caught|Keeping) up/],
  ["java-slow-commits", /^(Caught|Keeping) up/],
  ["librdkafka-never-commits", /^No committed offsets/],
  ["librdkafka-catches-up", /^Draining.*remaining$/],
  ["java-catches-up", /^Draining.*remaining$/],
  ["java-bursts", /^(Caught|Keeping) up/],
  ["java-slow-batches", /^(Caught|Keeping) up/],
  ["librdkafka-idle-topic", /^Caught up/],
  ["librdkafka-transaction-markers", /^Caught up/],
  ["java-console-consumer", /^No members and no committed offsets/],
  ["java-rolling-restarts", /^(Caught up|Keeping up|Rebalancing)/],
  ["librdkafka-scales", /^(Caught up|Keeping up|Rebalancing)/],
  ["librdkafka-brief-runs", /^(Caught|Keeping) up/],
  ["librdkafka-restarts-on-idle-topic", /^No (members and no )?committed offsets/],
];

/** Healthy after one dismissal. */
const BATCH_JOB = "librdkafka-batch-job";

const GROUP_TEXTS = new Map<ProblemKind, RegExp>([
  ["group-stalled", /^Stalled/],
  ["group-stopped", /^Stopped/],
  ["group-falling-behind", /^Falling behind/],
  ["records-lost", /^Lost records/],
  ["topic-missing", /^Waiting for a topic/],
]);

const listOf = ({ monitor }: Replay) => monitor.list(undefined);
const kindsOf = (replay: Replay) => listOf(replay).problems.map(({ kind }) => kind);

function rowOf({ live, group }: Replay): GroupFields | undefined {
  const row = live.tables.get("groups", group);
  return row && groupColumns.fields(row);
}

async function expectAgreement(replay: Replay, list: ProblemList): Promise<void> {
  const { problems, status } = list;
  const at = `at second ${replay.second}`;
  const own = problems.find(({ resource }) => resource.type === "group");
  const row = rowOf(replay);
  expect(row?.level ?? "ok", at).toBe(own?.severity ?? "ok");
  if (own) expect(row?.verdict_text, at).toMatch(GROUP_TEXTS.get(own.kind)!);
  else expect(row?.verdict_text ?? "", at).not.toMatch(/^(Stalled|Falling behind|Lost)/);

  const { name, partitions } = replay.header;
  const { nodes } = buildGraph({
    ...topicTraffic(replay.live, undefined),
    topics: new Map([[name, partitions]]),
    pipeline: EMPTY_PIPELINE,
    queueReads: [],
    subscribers: [],
    problems,
    omittedProblems: 0,
    seesCluster: true,
    coverage: "cluster",
  });
  // A topic that does not exist is not drawn.
  const drawn = problems.filter(({ resource }) => resource.name === name);
  const marked = [...nodes.values()].filter((node) => node.status !== "ok");
  expect(new Set(marked.map(({ id }) => id)), at).toEqual(
    new Set(drawn.map(({ resource }) => `${resource.type}:${name}`)),
  );
  expect(marked[0]?.status, at).toBe(drawn[0]?.severity);

  const lines = healthLines(list, (command) => command);
  expect(lines.slice(0, 2).join("\n"), at).toMatch(
    problems[0] ? `  ${status.padEnd(11)}${problems[0].title}` : "No problems.",
  );
  const metrics = await problemMetrics(list, replay.monitor.lostRecords(undefined));
  const gauges = [...metrics.matchAll(/^vitrine_problem\{kind="(.*?)",severity="(.*?)"/gm)];
  expect(
    gauges.map((match) => match.slice(1)),
    at,
  ).toEqual(problems.map(({ kind, severity }) => [kind, severity]));
  expect(metrics.includes("vitrine_consumer_lost_records{"), at).toBe(kindsOf(replay).includes("records-lost"));
}

/** Returns the listed kinds at each second. The surfaces are compared whenever one of their inputs changes. */
async function play(replay: Replay, untilSecond = Infinity): Promise<string[]> {
  const kinds: string[] = [];
  let last = "";
  while (replay.second < untilSecond && (await replay.step())) {
    const [list, row] = [listOf(replay), rowOf(replay)];
    kinds.push(kindsOf(replay).join());
    const state = [kinds.at(-1), list.status, row?.level, row?.verdict, row?.verdict_text.split(":")[0]].join();
    if (state !== last) await expectAgreement(replay, list);
    last = state;
  }
  expect(replay.errors).toEqual([]);
  return kinds;
}

function dismiss(replay: Replay, kind: ProblemKind): void {
  const { id } = listOf(replay).problems.find((problem) => problem.kind === kind)!;
  replay.monitor.dismiss(replay.monitor.find(id, undefined)!);
}

test("every scenario has a recording and a verdict", () => {
  const names = SCENARIOS.map(({ name }) => name).toSorted();
  const files = readdirSync(join(import.meta.dirname, "recorded"));
  expect(files.map((file) => file.replace(".ndjson", "")).toSorted()).toEqual(names);
  expect([...[...FAULTY, ...HEALTHY].map(([name]) => name), BATCH_JOB].toSorted()).toEqual(names);
});

test.each(FAULTY)("%s: %s by second %d, without a gap", async (name, kind, by, says) => {
  using replay = new Replay(name);
  const kinds = await play(replay);
  expect(kinds.slice(by - 1).filter((listed) => !listed.includes(kind))).toEqual([]);
  expect(kinds.slice(kinds.findIndex((listed) => listed !== ""))).not.toContain("");
  expect(kinds.at(-1)).toBe(kind);
  const { title, evidence, next_step: nextStep, record } = listOf(replay).problems[0]!;
  expect([title, ...evidence, nextStep].join("\n")).toMatch(says);
  if (kind !== "group-stalled") return;
  const committed = replay.live.groups.get(name)!.commits.get(name)?.get(record!.partition)?.offset;
  expect(record).toMatchObject({ topic: name, offset: committed ?? 0 });
});

test.each(HEALTHY)("%s: no alarm", async (name, text) => {
  using replay = new Replay(name);
  expect(new Set(await play(replay))).toEqual(new Set([""]));
  expect(rowOf(replay)?.verdict_text).toMatch(text);
});

test.each([
  ["librdkafka-catches-up", 18],
  ["java-catches-up", 48],
])("%s: the time remaining is shown throughout, and is about right", async (name, recordsPerSecond) => {
  using replay = new Replay(name);
  await play(replay, 70);
  const shares: number[] = [];
  while (await replay.step()) shares.push(rowOf(replay)!.drain_s! / (rowOf(replay)!.lag! / recordsPerSecond));
  expect(Math.min(...shares)).toBeGreaterThan(0.5);
  expect(Math.max(...shares)).toBeLessThan(2);
});

test.each(["librdkafka-hangs", "java-hangs"])("PB12: %s is busy at first, and then only a warning", async (name) => {
  using replay = new Replay(name);
  expect(new Set(await play(replay, 70))).toEqual(new Set([""]));
  expect(rowOf(replay)).toMatchObject({ level: "ok", verdict_text: expect.stringMatching(/^Busy for [23]\d s/) });
  await play(replay, 130);
  expect(listOf(replay).status).toBe("warning");
});

test("PB16: a consumer that stops committing raises no alarm if it is a paused connector's", async () => {
  using replay = new Replay("java-hangs");
  const { group } = replay;
  const none = { error: null, counts: null, lastError: null, lastFailedRecord: null, deadLetterTopic: null };
  const sink = { name: "sink", type: "sink", state: "PAUSED", isStale: false, group, ...none } as const;
  replay.pipeline = { ...EMPTY_PIPELINE, connectors: [{ ...sink, tasks: [], topics: [group] }] };
  expect(new Set(await play(replay))).toEqual(new Set([""]));
  expect(rowOf(replay)?.verdict_text).toMatch(/^Paused/);
});

describe("PB31: after a restart of the gateway", () => {
  function statePath(): string {
    const directory = mkdtempSync(join(tmpdir(), "vitrine-problem-state-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    return join(directory, "state.json");
  }

  test("a batch job that was dismissed once raises no alarm", async () => {
    using replay = new Replay(BATCH_JOB, statePath());
    expect((await play(replay, 45)).at(-1)).toBe("group-stopped");
    dismiss(replay, "group-stopped");
    const before = await play(replay, 110);
    replay.restart();
    expect(new Set([...before, ...(await play(replay))])).toEqual(new Set([""]));
  });

  test.each([44, 70])("a group that stopped before second %d is reported", async (second) => {
    using replay = new Replay("librdkafka-stops", statePath());
    await play(replay, second);
    replay.restart();
    expect(new Set((await play(replay, 100)).slice(second > 60 ? 2 : 12))).toEqual(new Set(["group-stopped"]));
  });

  test.each([
    ["librdkafka-stops", 70, "group-stopped"],
    ["librdkafka-loses-records", 120, "records-lost"],
  ])("PB33: the list of %s is never ok", async (name, second, kind) => {
    using replay = new Replay(name, statePath());
    await play(replay, second);
    replay.restart();
    expect(listOf(replay).status).not.toBe("ok");
    const kinds = await play(replay, second + 3);
    expect(kinds).not.toContain("");
    expect(kinds.at(-1)).toBe(kind);
  });

  test.each([86, 120])("a loss before second %d keeps its count, and its dismissal holds", async (second) => {
    using replay = new Replay("librdkafka-loses-records", statePath());
    await play(replay, second);
    const { id, title, since } = listOf(replay).problems[0]!;
    replay.restart();
    await play(replay, second + 2);
    expect(listOf(replay).problems[0]).toMatchObject({ kind: "records-lost", id, title, since });
    dismiss(replay, "records-lost");
    replay.restart();
    expect((await play(replay, 150)).join()).not.toContain("records-lost");
  });

  test.each(['{"formatVersion":1,"clu', '{"formatVersion":2}'])("the unreadable file %s is replaced", async (text) => {
    const path = statePath();
    writeFileSync(path, text);
    using replay = new Replay("librdkafka-stops", path);
    await replay.step();
    expect(replay.errors.splice(0)).toHaveLength(1);
    await play(replay, 70);
    replay.restart();
    expect((await play(replay, 75)).at(-1)).toBe("group-stopped");
  });
});
