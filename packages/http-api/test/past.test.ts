/** Reads with `?at=`, over a history that the test builds from the engine's earlier responses. */
import { newClusterView, foldFrame, partitionColumns, topicColumns, type SnapFrame } from "@vitrine/api";
import type { ClusterHistory, ClusterStep, Engine, PastCluster } from "@vitrine/kafka-client/engine";
import { Offset } from "@vitrine/core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { stepEvents } from "../src/reading/past/step-events.ts";
import { liveServer, type LiveServer } from "./live-server.ts";
import { ViewEngine } from "@vitrine/monitoring/testing";

const NOON = Date.parse("2025-01-02T12:00:00Z");

/** A history with offsets 10, 11 and 12, a minute apart. */
class ViewHistory implements ClusterHistory {
  readonly #states: PastCluster[] = [];

  keep(engine: Engine, hasQuorum: boolean | null = true): void {
    const at = this.#states.length;
    const [topics, brokers] = [[...engine.topics()], [...engine.brokers()]];
    const then: Engine = Object.assign(new ViewEngine(), {
      topics: () => topics,
      topic: (name: string) => topics.find((topic) => topic.name === name),
      brokers: () => brokers,
      metadataPosition: () => ({ offset: Offset(10 + at), epoch: 1 }),
      ages: () => new Map<number, number>(),
    });
    this.#states.push({ offset: Offset(10 + at), timestampMs: NOON + at * 60_000, hasQuorum, engine: then });
  }

  first = () => this.#states[0] ?? null;
  last = () => this.#states.at(-1) ?? null;
  atOffset = (offset: number) => this.#states.findLast((state) => state.offset <= offset) ?? null;
  atTime = (timestampMs: number) => this.#states.findLast((state) => state.timestampMs <= timestampMs) ?? null;
  quorumLosses = () => [];
  steps = (): readonly ClusterStep[] => [];
}

let server: LiveServer;
beforeAll(async () => {
  const history = new ViewHistory();
  const engine = Object.assign(new ViewEngine(), { history });
  engine.create("orders", 2);
  history.keep(engine);
  engine.setBroker(2, { fenced: true });
  engine.setPartition("orders", 1, { leader: 3, isr: [3, 1] });
  history.keep(engine);
  engine.delete("orders");
  history.keep(engine, null);
  server = await liveServer(engine);
});
afterAll(() => server.close());

async function get(path: string): Promise<{ status: number; body: Record<string, unknown> }> {
  const response = await fetch(`${server.url}${path}`, { headers: { accept: "application/json" } });
  return { status: response.status, body: (await response.json()) as Record<string, unknown> };
}

test("?at= returns the past state by offset, time or age", async () => {
  expect((await get("/cluster?at=10")).body).toMatchObject({
    topics: 1,
    under_replicated: 0,
    metadata: { offset: 10 },
  });
  expect((await get("/cluster?at=2025-01-02T12:01:30Z")).body).toMatchObject({ topics: 1, under_replicated: 2 });
  expect((await get("/cluster?at=-1s")).body).toMatchObject({ topics: 0 });
  expect((await get("/cluster")).body).toMatchObject({ topics: 0 });
  expect((await get("/brokers/2?at=11")).body).toMatchObject({ state: "fenced", process: null, heard_ms_ago: null });
  expect((await get("/topics?at=11")).body).toMatchObject({ data: [{ name: "orders" }] });
  const { partitions } = (await get("/topics/orders?at=11")).body as { partitions: object[] };
  expect(partitions[1]).toMatchObject({ leader: 3, isr: [3, 1], high_watermark: null });
  expect((await get("/topics/orders?at=12")).status).toBe(404);
});

test("an invalid, expired or future point in time is rejected", async () => {
  const before = await get("/cluster?at=2025-01-02T11:59:59Z");
  expect(before.status).toBe(410);
  expect(before.body["detail"]).toContain("2025-01-02T12:00:00.000Z (metadata offset 10)");
  expect((await get("/cluster?at=9")).status).toBe(410);
  expect((await get("/cluster?at=13")).body["detail"]).toBe("the metadata log ends at offset 12");
  expect((await get("/topics?at=2999-01-01")).status).toBe(422);
  expect((await get("/topics?at=yesterday")).status).toBe(422);
});

test("a historical view has the past rows, with null for columns without history", async () => {
  const snap = async (name: string, at: number) => {
    const { body } = await get(`/live?view=${name}&at=${at}`);
    expect(body).toMatchObject({ at, ts: NOON + (at - 10) * 60_000 });
    const view = newClusterView(name)!;
    foldFrame(view, { t: "snap", ...body } as unknown as SnapFrame);
    return view;
  };
  const partition = (await snap("topic:orders", 11)).rows.get("1")!.row;
  expect([partitionColumns.get(partition, "leader"), partitionColumns.get(partition, "hw")]).toEqual([3, null]);
  const topic = (await snap("topics", 11)).rows.get("orders")!.row;
  expect([topicColumns.get(topic, "urp"), topicColumns.get(topic, "in_msgs")]).toEqual([2, null]);
  expect((await snap("topics", 12)).rows.size).toBe(0);
  expect((await snap("cluster", 11)).info).toMatchObject({
    counts: { brokers_online: 2, urp: 2 },
    process_control: false,
  });
  expect((await get("/live?view=groups&at=11")).body["detail"]).toContain("no history is stored for the view groups");
});

test("the cluster is not reported as healthy at a time when its quorum is unknown", async () => {
  expect((await get("/cluster?at=10")).body["quorum"]).toBe(true);
  expect((await get("/cluster?at=-1s")).body["quorum"]).toBeNull();
  expect((await get("/live?view=cluster&at=-1s")).body["info"]).toMatchObject({
    health_unknown: true,
    verdict: { level: "warning", text: expect.stringContaining("unknown") },
  });
});

test("a history step has the same events as the live timeline, with partition events last", () => {
  const engine = new ViewEngine();
  engine.create("orders", 1);
  const [topic, broker] = [engine.topic("orders")!, engine.broker(2)!];
  engine.setPartition("orders", 0, { leader: 2 });
  engine.setConfig("orders", "retention.ms", "7");
  const events = stepEvents({
    offset: Offset(5),
    timestampMs: NOON,
    epoch: 3,
    controllerBefore: 1,
    controllerId: 2,
    brokers: [{ before: broker, after: { ...broker, fenced: true } }],
    topics: [{ before: topic, after: engine.topic("orders") }],
    settings: [{ broker: null, name: "min.insync.replicas", before: null, after: "2" }],
  });
  expect(events.map((e) => e.type)).toEqual(["controller", "broker", "config", "config", "leader"]);
  expect(events[2]).toMatchObject({
    resource: "cluster",
    changes: [{ key: "min.insync.replicas", old: null, value: "2" }],
  });
});
