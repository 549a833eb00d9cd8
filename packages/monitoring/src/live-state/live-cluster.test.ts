import {
  type ClusterView,
  type DeltaFrame,
  type EventFrame,
  foldFrame,
  type GapFrame,
  newClusterView,
  parseView,
  type SnapFrame,
} from "@vitrine/api";
import * as fc from "fast-check";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { LiveCluster } from "./live-cluster.ts";
import { ViewHub, type ViewMessage, type ViewSubscription } from "./views/view-hub.ts";
import { viewQuery } from "./views/view-query.ts";
import { ViewEngine, positionsOf } from "../../test/view-engine.ts";

const VIEWS = ["clusters", "cluster", "metrics", "topics", "topic:a", "topic:*", "partition:b/1", "quorum", "events"];

/** A subscriber that applies its frames and can simulate backpressure. */
class Watcher {
  readonly view: ClusterView;
  readonly subscription: ViewSubscription;
  isBlocked = false;
  readonly gaps: string[] = [];

  constructor(hub: ViewHub, name: string, from?: string) {
    this.view = newClusterView(name)!;
    this.subscription = hub.subscribe({
      view: parseView(name)!,
      hz: 4,
      from,
      sink: { write: (messages) => this.#take(messages), blocked: () => this.isBlocked },
    });
    this.subscription.begin();
  }

  #take(messages: readonly ViewMessage[]): void {
    for (const message of messages) {
      const frame = JSON.parse(`{"t":"${message.t}","seq":${message.seq},${message.body}}`) as
        | SnapFrame
        | DeltaFrame
        | EventFrame
        | GapFrame;
      if (frame.t === "gap") this.gaps.push(frame.reason);
      expect(foldFrame(this.view, frame).hole).toBe(false);
    }
  }
}

function rowsOf(view: ClusterView): Map<string, unknown> {
  return new Map([...view.rows].map(([key, { row }]) => [key, row]));
}

const topic = fc.constantFrom("a", "b");
const partition = fc.integer({ min: 0, max: 2 });
const nodeId = fc.integer({ min: 1, max: 3 });
const op = fc.oneof(
  fc.record({ op: fc.constant("create" as const), topic, count: fc.integer({ min: 1, max: 3 }) }),
  fc.record({ op: fc.constant("delete" as const), topic }),
  fc.record({ op: fc.constant("leader" as const), topic, partition, leader: fc.integer({ min: -1, max: 3 }) }),
  fc.record({ op: fc.constant("isr" as const), topic, partition, isr: fc.uniqueArray(nodeId, { minLength: 1 }) }),
  fc.record({ op: fc.constant("config" as const), topic, value: fc.constantFrom("1", "2") }),
  fc.record({ op: fc.constant("broker" as const), nodeId, fenced: fc.boolean() }),
  fc.record({
    op: fc.constant("process" as const),
    nodeId,
    state: fc.constantFrom("running" as const, "exited" as const, "frozen" as const),
  }),
  fc.record({ op: fc.constant("quorum" as const), has: fc.boolean() }),
  fc.record({
    op: fc.constant("positions" as const),
    topic,
    partition,
    end: fc.nat({ max: 50 }),
    epoch: fc.nat({ max: 2 }),
  }),
  fc.record({ op: fc.constant("tick" as const), ms: fc.constantFrom(50, 250, 1000) }),
  fc.record({ op: fc.constant("second" as const) }),
  fc.record({ op: fc.constant("block" as const), watcher: fc.nat({ max: 20 }), on: fc.boolean() }),
  fc.record({ op: fc.constant("pause" as const), watcher: fc.nat({ max: 20 }), on: fc.boolean() }),
);
type Op = typeof op extends fc.Arbitrary<infer T> ? T : never;

interface World {
  readonly engine: ViewEngine;
  readonly cluster: LiveCluster;
  readonly hub: ViewHub;
  readonly watchers: Watcher[];
  nowMs: number;
}

function apply(world: World, step: Op): void {
  const { engine, cluster, watchers } = world;
  switch (step.op) {
    case "create":
      if (engine.topic(step.topic) === undefined) engine.create(step.topic, step.count);
      return;
    case "delete":
      engine.delete(step.topic);
      return;
    case "leader":
      engine.setPartition(step.topic, step.partition, { leader: step.leader });
      return;
    case "isr":
      engine.setPartition(step.topic, step.partition, { isr: step.isr });
      return;
    case "config":
      engine.setConfig(step.topic, "min.insync.replicas", step.value);
      return;
    case "broker":
      engine.setBroker(step.nodeId, { fenced: step.fenced });
      return;
    case "process":
      cluster.applyProcesses([
        {
          kind: "broker",
          id: step.nodeId,
          roles: ["broker", "controller"],
          pid: step.state === "exited" ? null : 100,
          state: step.state,
          since_ms: world.nowMs,
          exit: step.state === "exited" ? { code: null, signal: "SIGKILL", reason: "killed" } : null,
          verbs: [],
          unsupported: {},
        },
      ]);
      return;
    case "quorum":
      engine.quorum = step.has;
      engine.changed();
      return;
    case "positions": {
      const {
        bytesIn: _bytes,
        topic: name,
        partition: number,
        ...shown
      } = positionsOf(step.topic, step.partition, step.end, step.epoch);
      cluster.partitions.setPositions(name, number, { ...shown, inMsgs: step.end, inBytes: 1 });
      return;
    }
    case "tick":
      world.nowMs += step.ms;
      world.hub.tick(world.nowMs);
      return;
    case "second":
      world.nowMs += 1000;
      cluster.second();
      return;
    case "block":
      watchers[step.watcher % watchers.length]!.isBlocked = step.on;
      return;
    case "pause": {
      const { subscription } = watchers[step.watcher % watchers.length]!;
      if (step.on) subscription.pause();
      else subscription.resume();
    }
  }
}

function newWorld(restingBroker: number | null = null): World {
  const engine = new ViewEngine(restingBroker);
  const world = { nowMs: 1_700_000_000_000 } as { -readonly [K in keyof World]: World[K] };
  world.engine = engine;
  world.cluster = new LiveCluster({
    engine,
    version: "1",
    run: "r1",
    voters: () => [1, 2, 3],
    nowMs: () => world.nowMs,
    isLazy: restingBroker !== null,
  });
  engine.onMetadata(() => world.cluster.applyMetadata());
  world.hub = new ViewHub(world.cluster, { nowMs: () => world.nowMs });
  world.watchers = (restingBroker === null ? VIEWS : ["node"]).map((name) => new Watcher(world.hub, name));
  return world;
}

describe("live views", () => {
  test("an idle hub does not poll, and a change wakes it", () => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const world = newWorld();
    const pass = (ms: number) => {
      for (let passedMs = 0; passedMs < ms; passedMs += 50) {
        world.nowMs += 50;
        vi.advanceTimersByTime(50);
      }
    };
    pass(1_000);
    const tick = vi.spyOn(world.hub, "tick");
    pass(10_000);
    expect(tick).toHaveBeenCalledTimes(5);
    world.engine.create("a", 1);
    pass(50);
    expect([...world.watchers[VIEWS.indexOf("topics")]!.view.rows.keys()]).toEqual(["a"]);
  });

  test("PB112: deltas continue after the clock is set back", () => {
    const world = newWorld();
    for (const [topic, stepMs] of [
      ["a", 9e8],
      ["b", -9e8],
    ] as const) {
      world.engine.create(topic, 1);
      world.hub.tick((world.nowMs += stepMs));
    }
    expect([...world.watchers[VIEWS.indexOf("topics")]!.view.rows.keys()]).toEqual(["a", "b"]);
    world.hub.close();
  });

  test("applying snap, delta and event frames equals a fresh snapshot, despite pauses and backpressure", async () => {
    await fc.assert(
      fc.property(fc.array(op, { maxLength: 60 }), (steps) => {
        const world = newWorld();
        for (const step of steps) apply(world, step);
        for (const watcher of world.watchers) {
          watcher.isBlocked = false;
          watcher.subscription.resume();
        }
        world.nowMs += 1000;
        world.hub.tick(world.nowMs);
        for (const [index, name] of VIEWS.entries()) {
          const fresh = viewQuery(world.cluster.tables, parseView(name)!, null).snapshot();
          const folded = newClusterView(name)!;
          foldFrame(folded, {
            t: "snap",
            seq: 1,
            ts: 0,
            next: "",
            cols: [...folded.cols],
            rows: fresh.rows as never,
            info: fresh.info,
          });
          const { view } = world.watchers[index]!;
          expect(rowsOf(view)).toEqual(rowsOf(folded));
          if (name !== "events")
            expect(view.info ?? null).toEqual(fresh.info === undefined ? null : JSON.parse(JSON.stringify(fresh.info)));
        }
        world.hub.close();
      }),
      { numRuns: 150 },
    );
  });

  test("a broker has rows only for its led partitions until a view other than `node` is watched", async () => {
    await fc.assert(
      fc.property(fc.array(op, { maxLength: 60 }), (steps) => {
        const [whole, resting] = [newWorld(), newWorld(1)];
        for (const world of [whole, resting]) for (const step of steps) apply(world, step);
        const contentOf = (world: World, name: string) => {
          const { rows, info } = viewQuery(world.cluster.tables, parseView(name)!, 1).snapshot();
          return { rows: rows.map((row) => JSON.stringify(row)).toSorted(), info };
        };
        const led = (world: World) => contentOf(world, "node").rows.filter((row) => row.startsWith('["partitions"'));
        expect(led(resting)).toEqual(led(whole));
        for (const world of [whole, resting]) {
          new Watcher(world.hub, "topics");
          world.cluster.second();
          world.cluster.refresh();
        }
        for (const name of VIEWS.filter((view) => view !== "metrics"))
          expect(contentOf(resting, name)).toEqual(contentOf(whole, name));
        whole.hub.close();
        resting.hub.close();
      }),
      { numRuns: 150 },
    );
  });

  test("a change after an idle period is sent at the next tick, and frequent changes at 4 Hz", () => {
    const world = newWorld();
    world.engine.create("a", 1);
    const reported: number[] = [];
    const startMs = world.nowMs;
    const write = ([message]: readonly ViewMessage[]) => {
      // Events are sent immediately, so only deltas count.
      if (message?.t === "delta") reported.push(world.nowMs - startMs);
    };
    const sink = { write, blocked: () => false };
    world.hub.subscribe({ view: parseView("topic:a")!, sink }).begin();
    const changed = new Set([900, ...Array.from({ length: 10 }, (_, at) => 2_000 + at * 50)]);
    for (let ms = 50; ms <= 3_000; ms += 50) {
      world.nowMs = startMs + ms;
      if (changed.has(ms)) world.engine.setPartition("a", 0, { isr: ms % 100 === 0 ? [1] : [1, 2] });
      world.hub.tick(world.nowMs);
    }
    expect(reported).toEqual([900, 2_000, 2_250, 2_500]);
    world.hub.close();
  });

  test("a reader that resumes from its cursor gets every event once, and then a snapshot", async () => {
    await fc.assert(
      fc.property(fc.array(op, { maxLength: 30 }), fc.array(op, { maxLength: 30 }), (before, after) => {
        const world = newWorld();
        const steady = new Watcher(world.hub, "events");
        for (const step of before) apply(world, step);
        const first = new Watcher(world.hub, "events");
        first.subscription.close();
        const seen = steady.view.events.length;
        for (const step of after) apply(world, step);
        const second = new Watcher(world.hub, "events", first.view.next!);
        expect(second.view.events.map((event) => event.e)).toEqual(
          steady.view.events.slice(seen).map((event) => event.e),
        );
        expect(second.gaps).toEqual([]);
        world.hub.close();
      }),
      { numRuns: 100 },
    );
  });

  test("a former leader's positions are ignored, and a future leader's wait for the metadata", () => {
    const { engine, cluster } = newWorld();
    engine.create("a", 1);
    const show = (end: number, epoch: number) => {
      const { bytesIn: _, topic: name, partition: number, ...shown } = positionsOf("a", 0, end, epoch);
      cluster.partitions.setPositions(name, number, { ...shown, inMsgs: 0, inBytes: 0 });
    };
    const hw = () => (cluster.tables.get("partitions", "a/0") as readonly number[])[4];
    show(10, 0);
    expect(hw()).toBe(9);
    show(20, 1);
    expect(hw()).toBe(9);
    engine.setPartition("a", 0, { leader: 2 });
    expect(hw()).toBe(19);
    show(30, 0);
    expect(hw()).toBe(19);
  });

  test("a recreated topic does not show the old topic's positions", () => {
    const { engine, cluster } = newWorld();
    engine.create("a", 1);
    const { bytesIn: _, topic: name, partition: number, ...shown } = positionsOf("a", 0, 10, 0);
    cluster.partitions.setPositions(name, number, { ...shown, inMsgs: 0, inBytes: 0 });
    engine.delete("a");
    engine.create("a", 1);
    expect((cluster.tables.get("partitions", "a/0") as readonly number[])[4]).toBe(0);
  });
});
