/** How instances of vitrine/streams share tasks and topics, against a real broker. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join as joinPath } from "node:path";
import { type KafkaEngine, openKafkaEngine } from "@vitrine/kafka-client/network-engine";
import { Admin, Producer } from "@vitrine/kafka-client";
import { KafkaStreams, resetApplication, StreamsBuilder } from "@vitrine/streams";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { TopologyPlan } from "../../../packages/streams/src/core/plan.ts";
import { graphOf } from "../../../packages/streams/src/core/topology-registry.ts";
import type { StatePosition } from "../../../packages/streams/src/group/assignment/task-assignor.ts";
import { prepareTopics } from "../../../packages/streams/src/group/internal-topics.ts";
import { type GroupSettings, StreamsGroup } from "../../../packages/streams/src/group/streams-group.ts";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";

let cluster: RunningCluster;
let engine: KafkaEngine;
let admin: Admin;
const stateDir = mkdtempSync(joinPath(tmpdir(), "streams-group-"));
const groups: StreamsGroup[] = [];

beforeAll(async () => {
  cluster = await startCluster({
    args: ["--brokers", "1"],
    env: { VITRINE_SET_GROUP_INITIAL_REBALANCE_DELAY_MS: "0" },
  });
  const { hostname, port } = new URL(`kafka://${cluster.bootstrapServers}`);
  engine = await openKafkaEngine({ bootstrap: [{ host: hostname, port: Number(port) }] });
  admin = new Admin(engine);
});

afterAll(async () => {
  await Promise.all(groups.map((group) => group.close()));
  engine?.close();
  await cluster?.stop();
  rmSync(stateDir, { recursive: true, force: true });
});

const createTopic = (name: string, partitions: number, configs = {}) =>
  admin.createTopic({ name, partitions, replicationFactor: 1, configs });
const until = (what: string, condition: () => boolean) => waitFor(condition, { what, everyMs: 10 });

/** Reads topic `ID.in`, into a store if one is named. */
function planOf(id: string, store?: string): TopologyPlan {
  const builder = new StreamsBuilder();
  const input = builder.stream(`${id}.in`);
  (store === undefined ? input : input.groupByKey().count({ store }).toStream()).to(`${id}.out`);
  return graphOf(builder.build()).plan(id);
}

async function join(plan: TopologyPlan, processId: string, settings: Partial<GroupSettings> = {}) {
  const seen = { active: [] as string[], standby: [] as string[], events: [] as string[], error: "" };
  const positions = new Map<string, StatePosition>();
  const all = { processId, endpoint: processId, consumer: { heartbeatIntervalMs: 50 }, ...settings };
  const group = new StreamsGroup(engine, plan, await prepareTopics(engine, plan, {}), all, {
    onAssigned({ active, standby }) {
      Object.assign(seen, { active: active.map(({ id }) => id), standby: standby.map(({ id }) => id) });
      seen.events.push(`assigned ${active.length}`);
    },
    onRevoked: async (ids) => void seen.events.push(`revoked ${ids.length}`),
    onLost: () => void Object.assign(seen, { active: [], events: [...seen.events, "lost"] }),
    onError: (error) => void (seen.error = error.message),
    onWarning: () => {},
    statePositions: () => positions,
  });
  groups.push(group);
  group.start();
  return Object.assign(seen, { group, positions });
}

describe.concurrent("a streams group", () => {
  test("SG5 to SG8 several instances prepare the topics at once, and reject a wrong internal topic", async () => {
    const settings = { processingExceptionHandler: "dead-letter" } as const;
    await Promise.all([1, 2, 3].map(() => prepareTopics(engine, planOf("topics", "s"), settings)));
    for (const topic of ["topics.in", "topics.out", "topics-dlq"]) expect(engine.topic(topic), topic).toBeDefined();
    const configs = await admin.describeConfigs(
      { type: "topic", name: "topics-s-changelog" },
      { names: ["cleanup.policy"] },
    );
    expect(configs).toMatchObject([{ value: "compact" }]);
    await createTopic("topics-count-changelog", 11, { "cleanup.policy": "compact" });
    await expect(prepareTopics(engine, planOf("topics", "count"), {})).rejects.toThrow(
      /has 11 partitions.*vitrine streams reset topics/,
    );
    await createTopic("topics-policy-changelog", engine.topic("topics.in")!.partitions.length);
    await expect(prepareTopics(engine, planOf("topics", "policy"), {})).rejects.toThrow(
      /cleanup.policy=delete, but needs compact/,
    );
  });

  test("SG14, SG30 a task moves once its new instance has warmed up, and returns when that instance closes", async () => {
    await createTopic("warm.in", 2);
    const a = await join(planOf("warm", "s"), "a");
    await until("both tasks", () => a.active.length === 2);
    for (const id of a.active) a.positions.set(id, { offsetSum: 50_000, lag: 0 });
    const b = await join(planOf("warm", "s"), "b");
    await until("a warm-up", () => b.standby.length === 1);
    expect(b.active).toEqual([]);
    b.positions.set(b.standby[0]!, { offsetSum: 50_000, lag: 0 });
    await until("the move", () => b.active.length === 1);
    expect(a.events.slice(a.events.indexOf("revoked 1") - 1).slice(0, 3)).toEqual([
      "assigned 2",
      "revoked 1",
      "assigned 1",
    ]);
    const owners = b.group.instances.map(({ endpoint, activeTasks }) => [endpoint, activeTasks]);
    expect(Object.fromEntries(owners)).toEqual({ a: a.active, b: b.active });
    expect(b.group.consumer.assignment()).toMatchObject([{ topic: "warm.in", isPaused: true }]);
    await b.group.close();
    await until("the return", () => a.active.length === 2);
  });

  test("SG33, SG34 a static member takes over without a rebalance unless it has changed, and fences its predecessor", async () => {
    await createTopic("static.in", 2);
    const first = await join(planOf("static"), "a");
    await until("both tasks", () => first.active.length === 2);
    const { generation } = first.group.consumer.groupMetadata();
    const second = await join(planOf("static"), "a");
    await until("the takeover", () => second.active.length === 2 && first.error !== "");
    expect(first.error).toMatch(/same group instance id, a; if its state directory is a copy/);
    expect(second.group.consumer.groupMetadata().generation).toBe(generation);
    const moved = await join(planOf("static"), "a", { endpoint: "elsewhere" });
    await until("the new endpoint", () => moved.group.instances[0]?.endpoint === "elsewhere");
    const changed = await join(planOf("static", "s"), "a");
    await until("the new topology's tasks", () => changed.active.length === 2);
    const other = await join(planOf("static"), "b");
    await until("the rejection", () => other.error !== "");
    expect(other.error).toMatch(/its topology has other sub-topologies, source topics or stores/);
  });

  test.for([
    { times: 5, outcome: "runs" },
    { times: 6, outcome: "fails" },
  ])("an instance that is fenced in $times unfinished rebalances $outcome (SG34)", async ({ times, outcome }) => {
    const id = `fenced-${times}`;
    await createTopic(`${id}.in`, 1);
    await cluster.json("/faults", {
      method: "POST",
      headers: { authorization: `Bearer ${cluster.ready.token}`, "content-type": "application/json" },
      body: JSON.stringify({ request: "SyncGroup", group: id, error: "FENCED_INSTANCE_ID", times }),
    });
    const a = await join(planOf(id), "a");
    await until("a task or an error", () => a.active.length === 1 || a.error !== "");
    expect(a.error === "" ? "runs" : "fails", a.error).toBe(outcome);
  });

  test("SG9, SG32 an instance rejoins after a poll timeout, and gets tasks for new partitions", async () => {
    await createTopic("evicted.in", 1);
    const a = await join(planOf("evicted"), "a", { consumer: { heartbeatIntervalMs: 50, maxPollIntervalMs: 1_000 } });
    await until("the loss of the task", () => a.events.join().includes("assigned 1,lost"));
    await admin.createPartitions("evicted.in", 2);
    await until("both tasks", () => {
      a.group.consumer.keepAlive();
      return a.active.length === 2;
    });
    expect(a.error).toBe("");
  });

  test("SG40 to SG42 after a reset the application counts its input again, and another application keeps its topics", async () => {
    const { run } = await commandLine(() => ({}));
    const reset = (id: string, ...args: string[]) => run(["streams", "reset", id, ...args]);
    const startMs = Date.now() - 10_000;
    const config = {
      applicationId: "shop",
      bootstrapServers: cluster.bootstrapServers,
      stateDir,
      sessionTimeoutMs: 120_000,
      logger: () => {},
    };
    await Promise.all(["sales", "shop-eu-totals-changelog"].map((name) => createTopic(name, 1)));
    const producer = new Producer(engine, {});
    await producer.produceAll(
      [1_000, 2_000, 3_000].map((ms) => ({ topic: "sales", key: "k", value: "1", timestampMs: startMs + ms })),
    );
    await producer.close();
    const start = async () => {
      const counts: (number | null)[] = [];
      const builder = new StreamsBuilder();
      const table = builder
        .stream("sales")
        .groupBy(() => "all")
        .count({ store: "sale-counts", caching: false });
      table.toStream().foreach((_key, count) => counts.push(count));
      const app = new KafkaStreams(builder.build(), { ...config, commitIntervalMs: 20 });
      await app.start();
      return { app, counts };
    };
    const first = await start();
    await until("three counts", () => first.counts.length === 3);
    // The report attributes the changelog's ambiguous name to this application.
    await waitFor(async () => (await cluster.fetch("/streams/shop")).ok, { what: "a status report" });
    await first.app.close({ leaveGroup: false });

    await expect(resetApplication(config)).rejects.toThrow("has active members (1)");
    await expect(resetApplication(config, { force: true })).rejects.toThrow(
      "with a longer id: shop-eu-totals-changelog;",
    );
    await admin.alterOffsets("shop-eu", [{ topic: "sales", partition: 0, offset: 0, leaderEpoch: -1, metadata: "" }]);
    const preview = await resetApplication(config, { force: true, dryRun: true, to: "latest" });
    expect(preview.offsets).toEqual([{ topic: "sales", partition: 0, before: 3, after: 3 }]);
    const [done, unknown] = await Promise.all([
      reset("shop", "--url", cluster.url, "--force", "--json", "--to", new Date(startMs + 1_500).toISOString()),
      reset("unknown", "--bootstrap-server", cluster.bootstrapServers),
    ]);
    expect(unknown).toMatchObject({ code: 2, stderr: expect.stringContaining("has no consumer group") });
    expect(done).toMatchObject({ code: 0, stderr: "" });
    expect(JSON.parse(done.stdout)).toMatchObject({
      removed_members: [expect.any(String)],
      offsets: [{ topic: "sales", partition: 0, before: 3, after: 1 }],
      deleted_topics: ["shop-sale-counts-changelog", "shop-sale-counts-repartition"],
      kept_topics: ["shop-eu-totals-changelog"],
    });

    const second = await start();
    await until("two counts", () => second.counts.length === 2);
    await second.app.close();
    expect(second.counts).toEqual([1, 2]);
  });
});
