import type { ClusterProblem, ObservedConnector, ObservedQueue, ProblemResource } from "@vitrine/api";
import { expect, test } from "vitest";
import { EMPTY_PIPELINE } from "../pipeline/pipeline-source.ts";
import { affectedReaders } from "./affected-readers.ts";
import { buildGraph, type FlowInput } from "./build-graph.ts";
import { gapsOf } from "./gaps.ts";
import { QueueReads } from "./queue-reads.ts";
import { selectGraph } from "./select-graph.ts";

const writer = (topic: string, id: string | null, rate: number, user = "ANONYMOUS") => ({
  topic,
  client_id: id,
  user,
  rate,
});
const group = (id: string, topic: string, lag: number) => ({
  id,
  members: 1,
  isStale: false,
  reads: [{ topic, lag, rate: 2, commits: new Map([[0, { offset: 100 - lag }]]) }],
});
const source: ObservedConnector = {
  name: "shop",
  type: "source",
  state: "RUNNING",
  isStale: false,
  error: null,
  tasks: [],
  counts: null,
  lastError: null,
  lastFailedRecord: null,
  topics: ["orders"],
  deadLetterTopic: null,
  group: null,
};
const topology = { isStale: false, error: null, processed: 0, skipped: [], sourceTopics: ["orders"] };

function queue(accepted: number | null): ObservedQueue {
  const counts = { lag: 4, waiting: 4, in_flight: 0, delayed: 0, accepted, failed: 0, lost: 0, oldest_age_ms: 0 };
  const limits = { lock_ms: 1_000, max_deliveries: 5, max_in_flight: 1, backoff_ms: 0, backoff_max_ms: 0 };
  const settings = { ...limits, dead_letter_topic: "dead", paused: false };
  const partitions = [{ topic: "large", partition: 0, start_offset: 96, ...counts }];
  const detail = { queue: "mail", topics: ["large"], paused: false, dead: 0, members: [], settings, partitions };
  return { isStale: false, workers: 1, detail: { ...detail, ...counts } };
}

function problem(type: ProblemResource["type"], name: string, severity: "warning" | "critical"): ClusterProblem {
  const rest = { since: 0, evidence: [], next_step: "", commands: [], symptoms: [], symptoms_omitted: 0 };
  return { id: name, title: name, kind: "group-stalled", severity, resource: { type, name }, ...rest };
}

const INPUT: FlowInput = {
  topics: new Map("orders large dead totals sums-store-changelog _schemas".split(" ").map((name) => [name, 1])),
  rates: new Map(),
  recordRates: new Map(),
  pipeline: {
    ...EMPTY_PIPELINE,
    connectors: [source],
    queries: [
      { ...topology, id: "Q", state: "RUNNING", group: "_vitrine-sql-q", sinkTopics: ["large"], internalTopics: [] },
    ],
    applications: [
      {
        ...topology,
        group: "sums",
        state: "running",
        liveInstances: 1,
        lag: 0,
        sinkTopics: ["totals"],
        internalTopics: ["sums-store-changelog"],
      },
    ],
    queues: [queue(0)],
  },
  writers: [
    writer("orders", "vitrine-connect", 3),
    writer("orders", "vitrine-connect", 4),
    writer("orders", "till", 1, "ann"),
    writer("large", "vitrine-sql", 5),
    writer("dead", "node-2", 1),
    writer("totals", "custom", 6),
    writer("sums-store-changelog", "custom", 6),
    writer("_schemas", "registry", 1),
    writer("deleted", "till", 1),
    writer("totals", "vitrine-connect", 0),
  ],
  groups: [group("_vitrine-sql-q", "orders", 9), group("billing", "large", 30), group("mail.redrive", "dead", 1)],
  queueReads: [{ queue: "mail", topic: "large", rate: 1, lag: 4 }],
  subscribers: [{ topic: "totals", count: 2, rate: 12 }],
  problems: [],
  omittedProblems: 0,
  silentBrokers: [],
  seesCluster: true,
  coverage: "cluster",
};

type Query = { focus?: string; depth?: number; internal?: boolean };
const graphOf = (input: Partial<FlowInput> = {}, query: Query = {}) =>
  selectGraph(buildGraph({ ...INPUT, ...input }, query), query);
const idsOf = (input: Partial<FlowInput>, query?: Query) => graphOf(input, query).nodes.map(({ id }) => id);
const edgesOf = (input?: Partial<FlowInput>) =>
  graphOf(input).edges.map(({ from, kind, to, rate, lag }) => `${from} ${kind} ${to} ${rate} ${lag}`);

test("a stage's producers, group and internal topics fold into one node (FW6 FW7 FW8)", () => {
  expect(edgesOf()).toEqual([
    "connector:shop write topic:orders 7 null",
    "producer:till (ann) write topic:orders 1 null",
    "query:Q write topic:large 5 null",
    "queue:mail dead_letter topic:dead 1 null",
    "streams:sums write topic:totals 6 null",
    "topic:large read group:billing 2 30",
    "topic:large read queue:mail 1 4",
    "topic:orders read query:Q 2 9",
    "topic:orders read streams:sums null null",
    "topic:totals read subscribers:totals 12 null",
  ]);
  expect(new Set(idsOf({}))).toEqual(new Set(graphOf().edges.flatMap(({ from, to }) => [from, to])));
});

test("FW5 the order of the input has no effect", () => {
  expect(graphOf({ writers: INPUT.writers.toReversed(), groups: INPUT.groups.toReversed() })).toEqual(graphOf());
});

test("FW5 FW7 a stage's write rate is null unless it was measured", () => {
  const unmeasured = "connector:shop write topic:orders null null";
  expect(edgesOf({ writers: [] })).toContain("connector:shop write topic:orders 0 null");
  expect(edgesOf({ writers: [], coverage: "attached" })).toContain(unmeasured);
  expect(edgesOf({ writers: [], silentBrokers: [2] })).toContain(unmeasured);
  expect(edgesOf({ writers: [writer("orders", null, 1)] })).toContain(unmeasured);
  const connectors = [source, { ...source, name: "second" }];
  expect(edgesOf({ pipeline: { ...INPUT.pipeline, connectors } })).toContain(unmeasured);
});

test("FW5 a queue's rate needs two recent counts that do not decrease", () => {
  const reads = new QueueReads();
  const rateAt = (atMs: number, accepted: number | null) =>
    reads.of({ ...EMPTY_PIPELINE, atMs, queues: [queue(accepted)] })[0]!.rate;
  expect([rateAt(0, 100), rateAt(2_000, 110), rateAt(4_000, 0), rateAt(6_000, 2)]).toEqual([null, 5, null, 1]);
  expect([rateAt(8_000, null), rateAt(60_000, 500)]).toEqual([null, null]);
});

test("FW8 an internal topic appears on request, or if another node reads it", () => {
  expect(idsOf({}, { internal: true })).toContain("topic:sums-store-changelog");
  expect(idsOf({ groups: [group("audit", "sums-store-changelog", 0)] })).toContain("topic:sums-store-changelog");
  expect(idsOf({}, { focus: "topic:_schemas" })).toEqual(["producer:registry", "topic:_schemas"]);
});

test("FW9 problems and symptoms mark their node or its owner, and a stale node is unknown", () => {
  const problems = [
    { ...problem("query", "Q", "warning"), symptoms: [problem("group", "_vitrine-sql-q", "critical")] },
  ];
  const { nodes } = graphOf({ problems, pipeline: { ...INPUT.pipeline, connectors: [{ ...source, isStale: true }] } });
  expect(nodes.filter(({ status }) => status !== "ok")).toMatchObject([
    { id: "connector:shop", status: "unknown" },
    { id: "query:Q", status: "critical", problems: [{ id: "_vitrine-sql-q" }, { id: "Q" }] },
  ]);
});

test("FW10 a focus selects upstream and downstream, but no siblings", () => {
  expect(idsOf({}, { focus: "group:billing", depth: 2 })).toEqual(["group:billing", "query:Q", "topic:large"]);
  expect(idsOf({}, { focus: "group:billing" })).toContain("connector:shop");
  expect(graphOf({}, { focus: "group:_vitrine-sql-q" }).focus).toBe("query:Q");
  expect(graphOf({}, { focus: "topic:constructor" })).toMatchObject({ focus: null, nodes: [] });
  expect(idsOf({ writers: [writer("orders", "sums", 1)] }, { focus: "streams:sums" })).toContain("query:Q");
});

test("FW11 a cut graph keeps broken nodes and their neighbours, and counts the rest", () => {
  const graph = buildGraph({ ...INPUT, problems: [problem("streams", "sums", "warning")] });
  const cut = selectGraph(graph, {}, { nodes: 3, edges: 10 });
  expect(cut.nodes.map(({ id }) => id)).toEqual(["streams:sums", "topic:orders", "topic:totals"]);
  expect(cut.omitted_nodes).toBe(graph.nodes.size - 3);
  expect(selectGraph(graph, {}, { nodes: 100, edges: 2 }).edges).toHaveLength(2);
});

test("FW12 FW13 each gap has its kind and reason", () => {
  const gaps = (input: Partial<FlowInput>) => gapsOf({ ...INPUT, ...input }).map((gap) => `${gap.kind} ${gap.reason}`);
  expect(gaps({})).toEqual([]);
  expect(idsOf({ seesCluster: false }).join()).not.toMatch(/producer|subscribers/);
  expect(gaps({ seesCluster: false })).toEqual(["producer forbidden", "connector forbidden", "subscribers forbidden"]);
  expect(gaps({ coverage: "broker" })).toEqual(["producer unsupported", "group unsupported"]);
  expect(gaps({ omittedProblems: 1 })).toEqual(["topic limit"]);
  expect(gaps({ silentBrokers: [1] })).toEqual(["producer unavailable"]);
  expect(gaps({ writers: [writer("orders", null, 1)] })).toEqual(["producer limit"]);
  expect(gaps({ pipeline: { ...EMPTY_PIPELINE, gaps: [{ list: "queues", reason: "" }] } })).toEqual([
    "queue unavailable",
  ]);
});

test("FW14 each reader loses the offsets between its position and the new log start", () => {
  const partitions = [{ partition: 0, log_start: 75, would_start: 95, bytes: 1 }];
  const lost = (topic: string, unavailable: number[] = []) =>
    affectedReaders(INPUT, topic, {
      loss: { records: 20, bytes: 1, partitions, unavailable },
      compactable: [],
    }).readers.map((reader) => `${reader.name} ${reader.lost_records}`);
  expect(lost("large")).toEqual(["billing 20", "mail 0"]);
  expect(lost("large", [1])).toEqual(["billing null", "mail null"]);
  const compactable = [{ partition: 0, start: 75, end: 95 }];
  const compacted = { loss: { records: 20, bytes: null, partitions: [], unavailable: [] }, compactable };
  expect(affectedReaders(INPUT, "large", compacted).readers.map((reader) => reader.lost_records)).toEqual([20, 0]);
  expect(lost("orders")).toEqual(["Q 4", "sums null"]);
  expect(lost("sums-store-changelog")).toEqual(["sums null"]);
});

test("FW15: clients that read without a group are nodes on request, unless they are a service or may not be seen", () => {
  const readers = ["kcat", "vitrine-sql"].map((clientId) => ({ topic: "orders", clientId }));
  const readersIn = (changes: Partial<FlowInput>, isRequested = true) =>
    buildGraph({ ...INPUT, readers, ...changes }, { readers: isRequested }).edges.filter(({ to }) =>
      to.startsWith("reader:"),
    );
  expect(readersIn({})).toEqual([{ from: "topic:orders", to: "reader:kcat", kind: "read", rate: null, lag: null }]);
  expect([readersIn({}, false), readersIn({ seesCluster: false }), readersIn({ coverage: "broker" })]).toEqual([
    [],
    [],
    [],
  ]);
  expect(
    gapsOf({ ...INPUT, coverage: "attached" })
      .map(({ message }) => message)
      .join(),
  ).toContain("Readers without a group");
});

test("FW6: a paused stage is marked and reads nothing, although its group's average rate has not fallen yet", () => {
  const queries = INPUT.pipeline.queries.map((query) => ({ ...query, state: "PAUSED" as const }));
  const { nodes, edges } = graphOf({ pipeline: { ...INPUT.pipeline, queries } });
  expect(nodes.filter(({ paused }) => paused).map(({ id, status }) => [id, status])).toEqual([["query:Q", "ok"]]);
  expect(edges.find(({ to }) => to === "query:Q")).toMatchObject({ rate: 0, lag: 9 });
  expect(graphOf().edges.find(({ to }) => to === "query:Q")!.rate).toBeGreaterThan(0);
});
