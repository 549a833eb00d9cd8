import type { ObservedConnector, ObservedQueue, PipelineSnapshot, QueueDetail } from "@vitrine/api";
import { disruptionsOf, type FaultRule, HTTP_CLIENT_ID, randomBelow, seededRandom } from "@vitrine/core";
import { afterEach, expect, test, vi } from "vitest";
import { cluster } from "../../test/consumed-cluster.ts";
import { EMPTY_PIPELINE } from "../pipeline/pipeline-source.ts";
import { STALLED_MS } from "./rules/group-activity.ts";
import { RECOVERY_MAX_MS } from "./rules/obstacles.ts";

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

const OFFSETS = "__consumer_offsets";
const NO_SELECTORS = {
  via: null,
  topic: null,
  partition: null,
  group: null,
  clientId: null,
  transactionalId: null,
  broker: null,
};
const NO_EFFECT = { delayMs: 0, responseDelayMs: 0, error: null, isApplied: false, disconnect: null };
const FAILED_COMMITS = { request: "OffsetCommit", error: "COORDINATOR_NOT_AVAILABLE" } as const;

/** Broker 1 coordinates the groups and leads orders-0, broker 2 leads orders-1, and broker 3 only follows. */
function scene(pipeline: Partial<PipelineSnapshot> = {}) {
  const parts = cluster(async () => ({ ...EMPTY_PIPELINE, ...pipeline }));
  const { engine, live, monitor } = parts;
  for (const topic of [OFFSETS, "other"]) engine.create(topic, 1);
  for (const topic of [OFFSETS, "orders"]) engine.setConfig(topic, "min.insync.replicas", "2");
  live.applyMetadata();
  const inject = (...rules: FaultRule[]) =>
    live.disruptions.setOwn(
      disruptionsOf({
        ownerId: "o",
        rules,
        sequence: 0,
        version: 0,
        retainedIds: [],
        holdingCount: 0,
        droppedUpToId: 0,
        decisions: [],
      }),
      rules,
    );
  const rule = (fields: Partial<FaultRule>) => (isOn: boolean) =>
    inject(...(isOn ? [{ id: 1, request: "", ...NO_SELECTORS, ...NO_EFFECT, ...fields }] : []));
  const change = (topic: string, broken: { leader?: number; isr?: number[] }) => (isOn: boolean) => {
    for (const { partition, replicas } of engine.topic(topic)!.partitions)
      engine.setPartition(topic, partition, { leader: replicas[0]!, isr: replicas, ...(isOn && broken) });
  };
  const fence = (id: number) => (isOn: boolean) => engine.setBroker(id, { fenced: isOn });
  const cutOff = (state: "isolated" | "frozen") => (isOn: boolean) => {
    const process = { kind: "broker", id: 3, pid: 1, since_ms: 0, exit: null, unsupported: {} } as const;
    live.applyProcesses([{ ...process, roles: ["broker"], verbs: [], state: isOn ? state : "running" }]);
  };
  const related = {
    "the coordinator is fenced": fence(1),
    "the offsets partition is offline": change(OFFSETS, { leader: -1 }),
    "the offsets partition lacks replicas": change(OFFSETS, { isr: [1] }),
    "the topic is offline": change("orders", { leader: -1 }),
    "the topic lacks replicas": change("orders", { isr: [1] }),
    "a former leader is isolated": cutOff("isolated"),
    "a former leader is frozen": cutOff("frozen"),
    "the quorum is lost": (isOn: boolean) => void (engine.quorum = !isOn),
    "an outage of all brokers": rule({ outage: "refuse" }),
    "an outage of the coordinator": rule({ outage: "hang", broker: 1 }),
    "its commits fail": rule({ ...FAILED_COMMITS, group: "billing", clientId: "app" }),
  };
  const unrelated = {
    "a follower is fenced": fence(3),
    "another topic is offline": change("other", { leader: -1 }),
    "an outage of a follower": rule({ outage: "refuse", broker: 3 }),
    "another group's commits fail": rule({ ...FAILED_COMMITS, group: "other" }),
    "another client's commits fail": rule({ ...FAILED_COMMITS, clientId: "other" }),
    "another topic's commits fail": rule({ ...FAILED_COMMITS, topic: "other" }),
    "commits over HTTP fail": rule({ ...FAILED_COMMITS, via: "http" }),
    "writes fail": rule({ request: "Produce", error: "NOT_ENOUGH_REPLICAS" }),
    "commits are a little slow": rule({ request: "OffsetCommit", delayMs: 200 }),
  };
  const listed = () => monitor.list(undefined).problems.flatMap((one) => [one, ...one.symptoms]);
  const about = (type: string) => listed().filter(({ resource }) => resource.type === type);
  const pass = (seconds: number, each?: (end: number) => void) =>
    parts.pass(seconds, (end) => {
      live.applyMetadata();
      each?.(end);
    });
  return { ...parts, pass, related, unrelated, rule, change, about };
}

test.each(Array.from({ length: 9 }, (_, seed) => seed))(
  "PB97: a healthy consumer is never blamed (seed %d)",
  (seed) => {
    const random = seededRandom(seed);
    const { pass, join, related, about, problems } = scene();
    const consumer = join("billing");
    const commitEveryS = [1, 5, 30, 60][randomBelow(random, 4)]!;
    const isBlameless = (name: string) => {
      const texts = about("group").map(({ kind, record, next_step: step }) => `${kind} ${record?.offset ?? ""}${step}`);
      for (const text of texts) expect(text, name).toMatch(/^(group-blocked|state-unknown) (Restore|End the injected)/);
      expect(problems(), name).toEqual([]);
      expect(consumer.row().verdict, name).not.toBe("stalled");
    };
    const work = (seconds: number, name: string) =>
      pass(seconds, (end) => {
        if (end % commitEveryS === 0) consumer.commit(end, end);
        isBlameless(name);
      });
    consumer.commit(1_000, 1_000);
    pass(1);
    work(70, "at first");
    const failures = Object.entries(related);
    for (const index of [seed % failures.length, randomBelow(random, failures.length)]) {
      const [name, set] = failures[index]!;
      set(true);
      pass(70 + randomBelow(random, 200), () => isBlameless(name));
      expect(consumer.row(), name).toMatchObject({
        verdict: "unknown",
        level: "warning",
        blocked_by: expect.any(String),
      });
      expect(about("group"), name).not.toEqual([]);
      set(false);
      pass(randomBelow(random, 20), () => isBlameless(`after ${name}`));
      work(150, `after ${name}`);
      expect(consumer.row(), name).toMatchObject({ level: "ok", blocked_by: null });
    }
  },
);

test.each(Object.keys(scene().unrelated))("PB94: a stall is a problem of its own while %s", (name) => {
  const { pass, join, unrelated, problems } = scene();
  const consumer = join("billing");
  pass(10, (end) => consumer.commit(end, end));
  unrelated[name as keyof typeof unrelated](true);
  expect(pass(STALLED_MS / 1_000 + 3)).toEqual(["warning group-stalled"]);
  expect(problems()[0]).toMatchObject({ record: { topic: "orders" }, next_step: expect.stringContaining("hangs") });
  expect(consumer.row()).toMatchObject({ verdict: "stalled", blocked_by: null });
});

test("PB97: a consumer that does not resume is stalled one allowance after the recovery, and stays so in the next outage", () => {
  const { pass, join, related } = scene();
  const consumer = join("billing");
  pass(10, (end) => consumer.commit(end, end));
  related["the quorum is lost"](true);
  pass(300);
  expect(consumer.row().verdict_text).toBe("Waiting for the cluster: the cluster has no controller quorum");
  related["the quorum is lost"](false);
  expect([pass((RECOVERY_MAX_MS + STALLED_MS) / 1_000 - 3), pass(6)]).toEqual([[], ["warning group-stalled"]]);
  related["the quorum is lost"](true);
  expect([pass(60), consumer.row().verdict]).toEqual([["warning group-stalled"], "stalled"]);
});

test("PB95: a rule for one transport excuses only the members that use it", () => {
  const { pass, join, rule } = scene();
  const [native, http] = [join("billing"), join("web", { client_id: HTTP_CLIENT_ID })];
  pass(10, (end) => [native, http].forEach((consumer) => consumer.commit(end, end)));
  rule({ outage: "refuse", via: "kafka" })(true);
  pass(STALLED_MS / 1_000 + 3);
  expect([native.row().blocked_by, http.row().verdict]).toEqual(["fault", "stalled"]);
});

test.each([0, 60])("PB96: elections too short to be listed do not hide a stall, after an outage of %d s", (outageS) => {
  const { pass, join, related, problems } = scene();
  const consumer = join("billing");
  const setOffline = related["the topic is offline"];
  pass(10, (end) => consumer.commit(end, end));
  setOffline(true);
  pass(outageS);
  for (let election = 0; election < 12; election++) {
    setOffline(true);
    pass(2);
    setOffline(false);
    pass(13);
  }
  expect(problems()).toMatchObject([{ kind: "group-stalled" }]);
});

test("PB97: an offline partition does not excuse the topic's other partition", () => {
  const { pass, join, engine, problems, about } = scene();
  const consumer = join("billing");
  pass(10, (end) => consumer.commit(end, end));
  engine.setPartition("orders", 0, { leader: -1 });
  pass(70);
  expect(problems()).toMatchObject([{ kind: "group-stalled", record: { partition: 1 } }]);
  expect(about("group").map(({ kind }) => kind)).toContain("group-blocked");
});

test("PB97: members that expire or restart in an outage have neither stopped nor crashed", () => {
  const { pass, join, related, about } = scene();
  let consumer = join("billing");
  pass(40, (end) => consumer.commit(end, end));
  const kinds = new Set<string>();
  const note = () => about("group").forEach(({ kind }) => kinds.add(kind));
  related["an outage of all brokers"](true);
  for (let restart = 0; restart < 4; restart++) {
    consumer.leave();
    pass(20, note);
    consumer = join("billing");
    pass(3, note);
  }
  consumer.leave();
  related["an outage of all brokers"](false);
  pass(25, note);
  expect([[...kinds], pass(10)]).toEqual([["group-blocked"], ["warning group-stopped"]]);
});

test("PB98: a lag that grows under an injected delay is that fault's symptom", () => {
  const { pass, join, rule, about } = scene();
  const consumer = join("billing");
  rule({ request: "Fetch", delayMs: 500 })(true);
  expect(pass(300, (end) => consumer.commit(end >> 1, end >> 1))).toEqual([]);
  expect(about("group")).toMatchObject([
    { kind: "group-falling-behind", next_step: expect.stringMatching(/^End the/) },
  ]);
});

test("PB98: a queue's workers and a transaction's producer are blamed only while the cluster works", async () => {
  const counts = { lag: 5, waiting: 5, in_flight: 0, delayed: 0, accepted: 1, failed: 0, lost: 0, dead: 0 };
  const detail = { queue: "mail", topics: ["other"], partitions: [], ...counts, settings: { dead_letter_topic: null } };
  const queue: ObservedQueue = { isStale: false, workers: 1, detail: detail as unknown as QueueDetail };
  const { pass, engine, live, about } = scene({ queues: [queue] });
  const log = { logStart: 0, highWatermark: 9, lastStableOffset: 4, leaderEpoch: 0, replicas: [] };
  live.partitions.setPositions("other", 0, { ...log, sizeBytes: 0, inMsgs: 0, inBytes: 0 });
  const steps = () =>
    [...about("queue"), ...about("topic").filter(({ kind }) => kind === "transaction-blocking")].map(
      (one) => one.next_step,
    );
  engine.setConfig("other", "min.insync.replicas", "2");
  engine.setPartition("other", 0, { isr: [1] });
  pass(1);
  await new Promise(setImmediate);
  pass(60);
  expect(steps()).toEqual([
    expect.stringMatching(/^Restore the cluster/),
    expect.stringMatching(/^Restore the cluster/),
  ]);
  engine.setPartition("other", 0, { isr: [1, 2, 3] });
  pass(15);
  expect(steps()).toEqual([]);
  pass(20);
  expect(steps()).toEqual([
    expect.stringMatching(/^Start its workers/),
    expect.stringMatching(/transactional producers/),
  ]);
});

/** Like `scene`, once the monitor has read the pipeline. Group `stage` has consumed orders, and has just stopped. */
async function stageScene(pipeline: Partial<PipelineSnapshot>) {
  const parts = scene(pipeline);
  const consumer = parts.join("stage");
  parts.pass(1);
  await new Promise(setImmediate);
  parts.pass(2, (end) => consumer.commit(end, end));
  return { ...parts, consumer };
}

const TOPOLOGY = { group: "stage", isStale: false, error: null, sourceTopics: ["orders"], processed: 0, skipped: [] };
const topologies = (outputs: { sinkTopics: string[]; internalTopics: string[] }) => ({
  query: { queries: [{ ...TOPOLOGY, ...outputs, id: "Q", state: "RUNNING" as const }] },
  streams: { applications: [{ ...TOPOLOGY, ...outputs, state: "running" as const, liveInstances: 1, lag: null }] },
});
/** A stage's stall is pending for as long again. */
const STAGE_STALLED_S = (2 * STALLED_MS + RECOVERY_MAX_MS) / 1_000 + 5;

test.each([
  ["query", { sinkTopics: ["other"], internalTopics: [] }],
  ["streams", { sinkTopics: [], internalTopics: ["other"] }],
] as const)(
  "PB97: a stage (%s) waits for the topics that it writes, and is stalled once they work",
  async (type, outputs) => {
    const written = { sinkTopics: [...outputs.sinkTopics], internalTopics: [...outputs.internalTopics] };
    const { pass, change, rule, about, consumer } = await stageScene(topologies(written)[type]);
    const causes = [
      ["partition", change("other", { leader: -1 })],
      ["fault", rule({ request: "Produce", topic: "other", error: "NOT_ENOUGH_REPLICAS" })],
    ] as const;
    for (const [cause, set] of causes) {
      set(true);
      pass(STAGE_STALLED_S);
      expect([about("group").map(({ kind }) => kind), consumer.row().blocked_by]).toEqual([["group-blocked"], cause]);
      set(false);
    }
    pass(STAGE_STALLED_S);
    expect(about("group")).toMatchObject([{ kind: "group-stalled" }]);
  },
);

const SINK: ObservedConnector = {
  name: "export",
  type: "sink",
  state: "RUNNING",
  isStale: false,
  error: null,
  tasks: [{ id: 0, state: "RUNNING", error: null, retryError: "timed out" }],
  counts: null,
  lastError: null,
  lastFailedRecord: null,
  topics: ["orders"],
  deadLetterTopic: null,
  group: "stage",
};

test.each([
  ["a sink", "orders", SINK],
  ["a sink's dead letter", "other", { ...SINK, deadLetterTopic: "other" }],
  ["a source", "other", { ...SINK, type: "source" as const, topics: ["other"], group: null }],
])("PB98: retries are the cluster's symptom while %s topic is offline", async (_, topic, connector) => {
  const { pass, change, about, consumer } = await stageScene({ connectors: [connector] });
  const step = () => about("connector").find(({ kind }) => kind === "connector-retrying")?.next_step;
  change(topic, { leader: -1 })(true);
  pass(STALLED_MS / 1_000 + 3);
  expect(step()).toMatch(/^Restore the cluster/);
  expect(consumer.row().blocked_by).toBe(connector.group && "partition");
  change(topic, { leader: -1 })(false);
  pass(RECOVERY_MAX_MS / 1_000 + 10);
  expect(step()).toMatch(/^Check the system that it connects to/);
});

test("PB95: a rule for another client excuses neither a connector nor a query", async () => {
  const connectors = [{ ...SINK, group: "connect-export" }];
  const { query } = topologies({ sinkTopics: ["other"], internalTopics: [] });
  const { pass, rule, about } = await stageScene({ connectors, ...query });
  rule({ ...FAILED_COMMITS, clientId: "checkout" })(true);
  pass(STAGE_STALLED_S);
  expect([...about("connector"), ...about("group")].map((one) => one.next_step)).toEqual([
    expect.stringMatching(/^Check the system that it connects to/),
    expect.stringContaining("hangs"),
  ]);
});
