/** A figure has one value, whichever route or view reports it. */
import {
  type ClusterInfo,
  type ClusterView,
  foldFrame,
  newClusterView,
  nodeColumns,
  placementOfRow,
  replicationState,
  topicColumns,
  type TopicSummary,
  unavailableNodes,
  type ViewFrame,
} from "@vitrine/api";
import { LiveCluster, ViewHub } from "@vitrine/monitoring/live-state";
import { ViewEngine } from "@vitrine/monitoring/testing";
import * as fc from "fast-check";
import { expect, onTestFinished, test } from "vitest";
import { ViewFrames } from "../src/reading/subscriptions/view-frames.ts";
import { liveServer } from "./live-server.ts";

const TOPICS = ["a", "b"] as const;
const broker = fc.integer({ min: 1, max: 3 });
const change = fc.oneof(
  fc.record({
    topic: fc.constantFrom(...TOPICS),
    partition: fc.nat(2),
    leader: fc.oneof(broker, fc.constant(-1)),
    isr: fc.uniqueArray(broker),
  }),
  fc.record({ broker, state: fc.constantFrom("running", "exited", "frozen", "isolated") }),
  fc.record({ broker, fenced: fc.boolean() }),
  fc.record({ hasQuorum: fc.boolean() }),
);
type Change = typeof change extends fc.Arbitrary<infer Value> ? Value : never;

class World {
  readonly engine = new ViewEngine();
  readonly live = new LiveCluster({ engine: this.engine, version: "1", run: "r", voters: () => [1, 2, 3] });
  readonly #processes = new Map<number, string>();

  constructor() {
    this.engine.onMetadata(() => this.live.applyMetadata());
    for (const topic of TOPICS) this.engine.create(topic, 3);
    this.engine.setConfig("a", "min.insync.replicas", "2");
  }

  apply(step: Change): void {
    const { engine, live } = this;
    if ("topic" in step) engine.setPartition(step.topic, step.partition, { leader: step.leader, isr: step.isr });
    else if ("fenced" in step) engine.setBroker(step.broker, { fenced: step.fenced });
    else if ("hasQuorum" in step) {
      engine.quorum = step.hasQuorum;
      engine.changed();
    } else {
      const { broker: id, state } = step;
      this.#processes.set(id, state);
      const roles = ["broker", "controller"] as const;
      live.applyProcesses([
        { kind: "broker", id, roles: [...roles], pid: 1, state, since_ms: 0, exit: null, verbs: [], unsupported: {} },
      ]);
    }
  }

  /** Counted from the steps, without the code under test. */
  books(topic: string) {
    const isServing = (id: number) => {
      const state = this.#processes.get(id) ?? "running";
      return state === "isolated" || (state === "running" && this.engine.broker(id)?.fenced === false);
    };
    const { partitions } = this.engine.topic(topic)!;
    return {
      offline: partitions.filter(({ leader }) => leader < 0 || !isServing(leader)).length,
      urp: partitions.filter(({ isr }) => isr.filter(isServing).length < 3).length,
    };
  }
}

const rowsOf = (view: ClusterView) => Array.from(view.rows.values(), ({ row }) => row);

test("REST, the metrics and the live views count the same partitions as offline and under-replicated", async () => {
  const world = new World();
  const { live } = world;
  const server = await liveServer(world.engine, {}, live);
  onTestFinished(() => server.close());
  const read = async (path: string) => (await fetch(server.url + path)).text();
  const get = async <Body>(path: string) => JSON.parse(await read(path)) as Body;
  const check = async (step: Change) => {
    world.apply(step);
    live.refresh();
    const books = TOPICS.map((topic) => world.books(topic));
    const total = { offline: books[0]!.offline + books[1]!.offline, urp: books[0]!.urp + books[1]!.urp };
    const { data } = await get<{ data: TopicSummary[] }>("/topics");
    const rows = TOPICS.map((topic) => topicColumns.fields(live.tables.get("topics", topic)!));
    expect(rows).toMatchObject(books);
    expect(rows).toMatchObject(
      data.map(({ name, partitions, replication, min_isr, under_replicated, leaderless }) => ({
        name,
        partitions,
        min_isr,
        rf: replication,
        urp: under_replicated,
        offline: leaderless,
      })),
    );
    const { counts } = live.tables.info("cluster").value as ClusterInfo;
    expect(counts).toMatchObject({ ...total, below_min_isr: rows[0]!.below_min_isr + rows[1]!.below_min_isr });
    expect(await get("/cluster")).toMatchObject({ under_replicated: total.urp, leaderless: total.offline });
    expect(await read("/metrics")).toContain(`vitrine_partitions_leaderless ${total.offline}\n`);
  };
  // The steps accumulate, so each run starts from the state that the earlier ones left.
  await fc.assert(fc.asyncProperty(change, check), { endOnFailure: true, numRuns: 50 });
});

test("after each message of a connection, its views of the cluster, the topics and the partitions agree", async () => {
  const steps = fc.array(fc.oneof(change, fc.constantFrom(50, 100, 250)), { minLength: 20, maxLength: 60 });
  await fc.assert(
    fc.property(steps, (all) => {
      const world = new World();
      const hub = new ViewHub(world.live);
      const views = (["cluster", "topics", "topic:a"] as const).map((name) => newClusterView(name)!);
      const [cluster, topics, partitions] = views as [ClusterView, ClusterView, ClusterView];
      const compare = () => {
        const unavailable = unavailableNodes(rowsOf(cluster));
        const offline = rowsOf(partitions).filter(
          (row) => replicationState(placementOfRow(row), unavailable).isOffline,
        );
        const listed = rowsOf(topics).map((row) => topicColumns.fields(row));
        const { counts, verdict } = cluster.info as ClusterInfo;
        expect(listed.find(({ name }) => name === "a")!.offline).toBe(offline.length);
        expect(counts.offline).toBe(listed.reduce((sum, topic) => sum + topic.offline, 0));
        expect(counts.brokers_online).toBe(
          rowsOf(cluster).filter((row) => nodeColumns.get(row, "state") === "online").length,
        );
        if (offline.length > 0) expect(verdict.text).not.toMatch(/Writable|Healthy/);
      };
      const peer = new ViewFrames((text) => {
        for (const frame of [JSON.parse(text)].flat() as (ViewFrame & { id: number })[])
          foldFrame(views[frame.id]!, frame, { waitsForDelta: true });
        if (views.every(({ ready }) => ready)) compare();
      });
      const failures: unknown[] = [];
      for (const [id, { view }] of views.entries()) {
        const write = peer.write.bind(peer, `"id":${id}`);
        const sink = { write, blocked: () => false, failed: (error: unknown) => failures.push(error) };
        hub.subscribe({ view, hz: 4, peer, sink }).begin();
      }
      let nowMs = Date.now();
      for (const step of all) {
        if (typeof step === "number") hub.tick((nowMs += step));
        else world.apply(step);
      }
      hub.tick(nowMs + 250);
      hub.close();
      expect(failures).toEqual([]);
      expect(topicColumns.fields(topics.rows.get("a")!.row)).toMatchObject(world.books("a"));
    }),
  );
});
