import { ZERO_UUID } from "@vitrine/core";
import type { Visibility } from "@vitrine/kafka-client/engine";
import { expect, test } from "vitest";
import type { BrokerFacts, NodeFacts } from "./broker-facts.ts";
import { brokerFindings, releaseFindings } from "./broker-rules.ts";
import { type Finding, NO_QUORUM } from "./finding.ts";
import { lossFindings } from "./loss-rules.ts";
import { MoveRules } from "./move-rules.ts";
import { ProblemTracker, PROBLEMS_MAX, SYMPTOMS_MAX } from "./problem-tracker.ts";

const node = (id: number, changes: Partial<NodeFacts> = {}): NodeFacts => ({
  id,
  host: "kafka-a",
  roles: ["broker"],
  state: "online",
  state_since: 0,
  disk_free: 1e11,
  disk_used: 0,
  certificate_expiry: null,
  stray_logs: 0,
  forgotten_producers: 0,
  diskFault: undefined,
  isSilent: false,
  ...changes,
});
const topic = (name: string, replicas: number[], isr: number[], minInsyncReplicas = 1) => ({
  name,
  minInsyncReplicas,
  partitions: [{ partition: 0, leader: isr[0] ?? -1, leaderEpoch: 0, partitionEpoch: 0, replicas, isr, elr: [] }],
});
const HEALTHY: BrokerFacts = {
  nodes: [node(1), node(2)],
  hasQuorum: true,
  isStarting: false,
  degraded: [],
  adding: new Map(),
  damage: new Map(),
  compactionHolds: [],
  setAside: new Set(),
  gatewayCertificateExpiryMs: null,
};

function listAfter(durationMs: number, changes: Partial<BrokerFacts>, viewer?: Visibility) {
  const tracker = new ProblemTracker();
  for (const nowMs of [0, durationMs]) tracker.update(brokerFindings({ ...HEALTHY, ...changes }, nowMs), nowMs);
  return tracker.list(viewer);
}

test.each<[string, Partial<NodeFacts>, string, string]>([
  ["PB6", {}, "ok", "ok"],
  ["PB6", { state: "down" }, "warning", "warning"],
  ["PB6", { state: "starting" }, "ok", "warning"],
  ["PB6", { isSilent: true }, "ok", "unknown"],
  ["PB8", { diskFault: "stalled" }, "critical", "critical"],
  ["PB8", { disk_used: 1e13 }, "ok", "ok"],
  ["PB8", { disk_used: 1e13, disk_free: 4e9 }, "warning", "warning"],
  ["PB8", { disk_free: 4e9 }, "ok", "ok"],
  ["PB9", { certificate_expiry: 15 * 86_400_000 }, "ok", "ok"],
  ["PB9", { certificate_expiry: 5_000 }, "warning", "critical"],
  ["PB9", { certificate_rejected: true }, "warning", "warning"],
  ["PB72", { isDrained: true }, "ok", "warning"],
  ["PB72", { isDrained: true, roles: ["broker", "controller"] }, "ok", "ok"],
  ["PB90", { superseding_voters: [3] }, "critical", "critical"],
  ["PB25", { stray_logs: 2 }, "warning", "warning"],
  ["PB111", { refused_connections: 1, open_files_max: 1_024 }, "warning", "warning"],
  ["PB111", { refused_connections: 0, open_files_max: 1_024 }, "ok", "ok"],
  ["PB42", { untracked_fetches: 1 }, "unknown", "unknown"],
  ["PB41", { forgotten_producers: 1 }, "warning", "warning"],
  ["PB41", { forgotten_producers: null }, "ok", "ok"],
])("%s: a broker with %o is %s at first, and %s after 10 s", (_rule, changes, ...expected) => {
  expect([0, 10_000].map((ms) => listAfter(ms, { nodes: [node(1, changes)] }).status)).toEqual(expected);
});

test("PB9: the gateway's rejected files are listed beside its expiring certificate", () => {
  const { problems } = listAfter(0, { gatewayRejectedCertificate: true, gatewayCertificateExpiryMs: 5_000 });
  expect(problems.map(({ kind }) => kind)).toEqual(["certificate-expiring", "certificate-expiring"]);
});

test("PB1, PB4: a broker's restart is one problem with two events", () => {
  const tracker = new ProblemTracker();
  const events = (["down", "starting", "fenced", "online"] as const).flatMap((state, nowMs) =>
    tracker.update(
      brokerFindings({ ...HEALTHY, nodes: [node(2, { state })], degraded: [topic("a", [1, 2], [1])] }, nowMs),
      nowMs,
    ),
  );
  expect(events.map(({ event }) => `${event.change}: ${event.title}`)).toEqual([
    "raised: Broker 2 is down",
    "cleared: Broker 2 is down",
  ]);
});

test("PB6: the title of a broker that starts after a long outage fits the start time of its problem", () => {
  const tracker = new ProblemTracker();
  const listed = (state: NodeFacts["state"], nowMs: number) => {
    tracker.update(brokerFindings({ ...HEALTHY, nodes: [node(2, { state, state_since: nowMs })] }, nowMs), nowMs);
    return tracker.list(undefined).problems;
  };
  expect(listed("down", 0)).toMatchObject([{ title: "Broker 2 is down", since: 0 }]);
  expect(listed("starting", 60_000)).toMatchObject([
    { title: "Broker 2 is starting, and still unavailable", since: 0 },
  ]);
  expect(listed("stopped", 70_000)).toMatchObject([{ title: "Broker 2 is stopped" }]);
});

const outage = {
  nodes: [node(2, { state: "down" })],
  degraded: [topic("secret", [2], []), topic("open", [1, 2], [1])],
};

test("PB2, PB7: partitions are symptoms of their broker, and a lost quorum names the dead controllers", () => {
  const symptoms = [{ kind: "partitions-offline" }, { kind: "under-replicated" }];
  expect(listAfter(0, outage).problems).toMatchObject([{ title: "Broker 2 is down", severity: "critical", symptoms }]);
  const nodes = [node(2, { state: "down", roles: ["broker", "controller"] }), node(3, { state: "fenced" })];
  expect(listAfter(0, { ...outage, nodes, hasQuorum: false }).problems).toMatchObject([
    { title: "Broker 2 is down", symptoms },
    {
      kind: "no-quorum",
      evidence: ["Broker 2 is down", expect.anything()],
      symptoms: [{ title: "Broker 3 is fenced" }],
    },
  ]);
});

test("PB2, PB10: the advice for partitions that wait for a lost host is on the listed problem", () => {
  const facts = { nodes: [node(1), node(2), node(4, { state: "fenced" })], degraded: [topic("a", [1, 2, 4], [])] };
  expect(listAfter(60_000, facts).problems).toMatchObject([
    { title: "Broker 4 is fenced", severity: "critical", next_step: expect.stringContaining("an empty log directory") },
  ]);
});

test("PB3: a viewer gets the list of a cluster without the hidden topics", () => {
  const viewer: Visibility = { seesCluster: false, seesClusterConfig: false, canSee: (_type, name) => name === "open" };
  expect(listAfter(0, outage, viewer)).toEqual(listAfter(0, { ...outage, degraded: outage.degraded.slice(1) }));
});

test("PB5: what exceeds the limits is counted", () => {
  const degraded = Array.from({ length: 300 }, (_, at) => topic(`t${at}`, [2], []));
  expect(listAfter(3_000, { degraded }).omitted).toBe(300 - PROBLEMS_MAX);
  expect(listAfter(0, { ...outage, degraded }).problems[0]!.symptoms_omitted).toBe(301 - SYMPTOMS_MAX);
});

test("PB10: a replica is out of sync unless a reassignment is adding it", () => {
  const degraded = [topic("a", [1, 2], [1], 2)];
  expect(listAfter(10_000, { degraded }).problems).toMatchObject([
    { kind: "under-replicated", symptoms: [{ kind: "below-min-isr" }] },
  ]);
  expect(listAfter(10_000, { degraded, adding: new Map([["a/0", [2]]]) }).status).toBe("ok");
});

test("PB40: a broker that holds back compaction is named once, and only to those who see one of the topics", () => {
  const compactionHolds = ["a", "a", "b"].map((name) => ({ id: 2, topic: name }));
  const held = {
    title: "Broker 2 holds back compaction",
    evidence: [/^a keeps/, /^b keeps/].map((text) => expect.stringMatching(text)),
  };
  expect(listAfter(10_000, { compactionHolds }).problems).toMatchObject([held]);
  expect(listAfter(10_000, { compactionHolds, nodes: outage.nodes }).problems).toContainEqual(
    expect.objectContaining(held),
  );
  const viewer: Visibility = { seesCluster: false, seesClusterConfig: false, canSee: () => false };
  expect(listAfter(10_000, { compactionHolds }, viewer).status).toBe("ok");
});

test("PB10: damage without a good copy is critical", () => {
  const replica = { partition: 0, broker: 1, state: "no-copy" as const, offsets: 3, ranges: [], unavailable: [] };
  expect(listAfter(0, { damage: new Map([["a", [replica]]]) }).status).toBe("critical");
});

test("PB22: a partition that a set-aside file keeps offline is a symptom of the loss, not of its replicas", () => {
  const facts = { ...HEALTHY, degraded: [topic("a", [1, 2], [])], setAside: new Set(["a/0"]) };
  const loss = { partition: 0, cause: "set-aside", brokerId: 1, fromOffset: 0, toOffset: null, timeMs: 1 } as const;
  const losses = [{ topicId: ZERO_UUID, topic: "a", losses: [{ ...loss, state: "offline" as const }] }];
  const tracker = new ProblemTracker();
  for (const nowMs of [0, 10_000])
    tracker.update([...brokerFindings(facts, nowMs), ...lossFindings(losses, [], nowMs)], nowMs);
  expect(tracker.list(undefined).problems).toMatchObject([
    { kind: "data-loss", symptoms: [{ kind: "partitions-offline" }] },
  ]);
});

const stall = (name: string, sinceMs: number): Finding => ({
  kind: "group-stalled",
  resource: { type: "group", name },
  severity: "critical",
  sinceMs,
  title: name,
  evidence: [],
  nextStep: "",
  audience: () => true,
  causes: [NO_QUORUM],
});

test("PB2: a dead broker precedes an older critical problem, which still determines the status", () => {
  const tracker = new ProblemTracker();
  const nodes = [node(2, { state: "down", state_since: 9_000 })];
  tracker.update([stall("old", 0), ...brokerFindings({ ...HEALTHY, nodes }, 9_000)], 9_000);
  expect(tracker.list(undefined)).toMatchObject({
    status: "critical",
    problems: [{ kind: "node-unavailable", severity: "warning" }, { title: "old" }],
  });
});

test("PB34: a lost quorum is not the cause of clearly older problems", () => {
  const tracker = new ProblemTracker();
  const old = stall("old", 500_000);
  tracker.update([old], 510_000);
  const noQuorum = brokerFindings({ ...HEALTHY, hasQuorum: false }, 600_000);
  tracker.update([old, stall("restored", 0), stall("commits rarely", 540_000), ...noQuorum], 600_000);
  expect(tracker.list(undefined).problems).toMatchObject([
    { kind: "no-quorum", symptoms: [{ title: "commits rarely" }] },
    { title: "restored" },
    { title: "old" },
  ]);
});

test("PB70 a cluster is a warning only while it has been mixed for half an hour", () => {
  const tracker = new ProblemTracker();
  const processes = [{ role: "sql", name: "10.0.0.1", release: "0.6.0" } as const];
  const after = (minutes: number, mixed: boolean) => {
    tracker.update(releaseFindings({ level: 1, mixed, processes }), minutes * 60_000);
    return tracker.list(undefined).problems.map(({ severity, evidence }) => `${severity} ${evidence[0]}`);
  };
  expect([after(0, true), after(29, true), after(30, true)]).toEqual([[], [], ["warning 0.6.0: sql 10.0.0.1"]]);
  after(31, false);
  expect(after(32, false)).toEqual([]);
});

test("PB70 a process that is too old is a warning at once", () => {
  const tracker = new ProblemTracker();
  const processes = [{ role: "broker", name: "3", release: "0.5.0" } as const];
  tracker.update(releaseFindings({ level: 1, mixed: true, processes }), 0);
  expect(tracker.list(undefined).problems).toMatchObject([
    { evidence: [expect.stringMatching(/^Broker 3 runs 0.5.0/)] },
  ]);
});

test.each([
  ["is slow", [[9], [9], [8], [9], [7]], [0, 0, 0, 0, 0]],
  ["stops and resumes", [[9], [9], [9], [8], [7]], [0, 0, 1, 1, 0]],
  ["falls behind and is cancelled", [[1], [2], [3], [], [4]], [0, 0, 1, 0, 0]],
  ["is joined by another", [[5], [4], [3, 9], [2, 9], [1, 9]], [0, 0, 0, 0, 0]],
])("PB71: a move that %s", (_name, rounds, expected) => {
  const rules = new MoveRules();
  const copies = rounds.map((lags) => lags.map((lag) => ({ node: 4, lag })));
  expect(copies.map((round, at) => [...rules.findings(round, at * 30_000)].length)).toEqual(expected);
});

test("HF31 an unreachable host is the one problem, with the followers that it leaves behind as its symptoms", () => {
  const fitness = { faults: [{ reason: "unreachable", peers: [1] } as const], peerAddress: "10.0.0.2:9192" };
  const nodes = [node(1), node(2, { fitness, isSilent: true })];
  const { problems } = listAfter(60_000, { nodes, degraded: [topic("t", [2, 1], [2], 2)] });
  expect(problems).toMatchObject([
    {
      kind: "host-unfit",
      title: "Broker 2 on 10.0.0.2 is not fit to lead",
      next_step: expect.stringContaining("Open 10.0.0.2:9192"),
    },
  ]);
  const symptoms = problems[0]!.symptoms.map(({ kind }) => kind);
  expect(symptoms.toSorted()).toEqual(["below-min-isr", "state-unknown", "under-replicated"]);
  const whileDown = listAfter(60_000, { nodes: [node(2, { fitness, state: "fenced" })] });
  expect(whileDown.problems.map(({ kind }) => kind)).toEqual(["node-unavailable"]);
});

test("PB112: no problem begins in the future", () => {
  const { problems } = listAfter(1_000, { nodes: [node(1, { state: "down", state_since: 9e9 })] });
  expect(problems).toMatchObject([{ kind: "node-unavailable", since: 0 }]);
});

test("PB111: refused connections name the broker's host", () => {
  expect(listAfter(0, { nodes: [node(1, { refused_connections: 3 })] }).problems).toMatchObject([
    { title: "Broker 1 on kafka-a refuses connections for lack of file descriptors" },
  ]);
});

test.each([
  ["kafka-a", /^Finish the installation/],
  ["kafka-b", /^Start it/],
])("PB6: with a replaced installation on %s, the next step for a broker on kafka-a matches %s", (host, nextStep) => {
  const fitness = { peerAddress: `${host}:9192`, faults: [{ reason: "installation" }] } as const;
  const { problems } = listAfter(0, { nodes: [node(1, { state: "down" }), node(2, { host, fitness })] });
  expect(problems.find(({ kind }) => kind === "node-unavailable")!.next_step).toMatch(nextStep);
});
