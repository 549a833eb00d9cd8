/** The live views report a lost quorum immediately when its processes are down, but not during an election. */
import { topicColumns } from "@vitrine/api";
import type { LiveEvent, ProcessRow } from "@vitrine/api";
import { expect, test } from "vitest";
import { LiveCluster } from "../live-cluster.ts";
import { ViewEngine } from "../../../test/view-engine.ts";

function world() {
  const engine = new ViewEngine();
  const clock = { nowMs: 1_000_000 };
  const cluster = new LiveCluster({ engine, version: "1", run: "r", nowMs: () => clock.nowMs });
  cluster.applyProcesses([1, 2, 3].map((id) => process(id, "running")));
  cluster.second();
  const reported: boolean[] = [];
  let seen = cluster.events.end;
  const events = () => {
    const fresh: LiveEvent[] = [...cluster.events.from(seen)].map((entry) => entry.e);
    seen = cluster.events.end;
    for (const e of fresh) if (e.type === "controller") reported.push(e.has_quorum);
    return reported;
  };
  const verdict = () => {
    cluster.refresh();
    return (cluster.tables.info("cluster").value as { verdict: { text: string } }).verdict.text;
  };
  return { engine, clock, cluster, events, verdict };
}

function process(id: number, state: ProcessRow["state"]): ProcessRow {
  const exit = state === "exited" ? { code: null, signal: "SIGKILL", reason: "killed" } : null;
  const pid = state === "exited" ? null : 100 + id;
  const roles: ProcessRow["roles"] = ["broker", "controller"];
  return { kind: "broker", id, roles, pid, state, since_ms: 1_000_000, exit, verbs: [], unsupported: {} };
}

test("an election is not reported as a quorum loss", () => {
  const { engine, clock, cluster, events, verdict } = world();
  engine.quorum = false;
  cluster.applyMetadata();
  clock.nowMs += 300;
  cluster.applyMetadata();
  expect(verdict()).not.toContain("quorum");
  Object.assign(engine, { quorum: true, controller: 2 });
  cluster.applyMetadata();
  expect(events()).toEqual([true]);
});

test.each([
  [4, [true]],
  [5, [false, true]],
])("PB7: an election of %d s after the controller has frozen reports the quorum as %j", (seconds, expected) => {
  const { engine, clock, cluster, events } = world();
  cluster.applyProcesses([process(1, "frozen")]);
  engine.quorum = false;
  cluster.applyMetadata();
  clock.nowMs += seconds * 1_000;
  cluster.applyMetadata();
  Object.assign(engine, { quorum: true, controller: 2 });
  cluster.applyMetadata();
  expect(events()).toEqual(expected);
});

test("PB7: a controller that is known before it is reachable does not repeat the loss", () => {
  const { engine, clock, cluster } = world();
  const seen = cluster.events.end;
  engine.quorum = false;
  cluster.applyMetadata();
  clock.nowMs += 1_000;
  for (const change of [{}, { controllerId: () => 2 }, { quorum: true }]) {
    Object.assign(engine, change);
    cluster.applyMetadata();
  }
  expect(Array.from(cluster.events.from(seen), ({ e }) => e)).toMatchObject([
    { has_quorum: false },
    { has_quorum: true, controller: 2, from: 1 },
  ]);
});

test("a new controller is shown with its own epoch before its first record is applied", () => {
  const { engine, cluster } = world();
  const seen = cluster.events.end;
  Object.assign(engine, { controller: 2, membership: { ...engine.membership, controllerEpoch: () => 4 } });
  cluster.applyMetadata();
  cluster.refresh();
  expect([...cluster.events.from(seen)]).toMatchObject([{ e: { type: "controller", controller: 2, epoch: 4 } }]);
  expect(cluster.tables.info("cluster").value).toMatchObject({ quorum: { leader: 2, epoch: 4 } });
});

test("a lasting loss and its end are each reported once", () => {
  const { engine, clock, cluster, events, verdict } = world();
  engine.quorum = false;
  cluster.applyMetadata();
  clock.nowMs += 1_000;
  cluster.second();
  expect(events()).toEqual([false]);
  expect(verdict()).toContain("No controller quorum");
  cluster.second();
  engine.quorum = true;
  cluster.applyMetadata();
  expect(events()).toEqual([false, true]);
});

test("the quorum is lost immediately if a majority of the voter processes is down", () => {
  const { cluster, events, verdict } = world();
  cluster.applyProcesses([process(1, "exited")]);
  expect(events()).toEqual([]);
  cluster.applyProcesses([process(2, "exited")]);
  expect(events()).toEqual([false]);
  expect(verdict()).toMatch(/^No controller quorum because broker 1 has been down .* and broker 2 has been down/);
  cluster.applyProcesses([process(2, "running")]);
  expect(events()).toEqual([false, true]);
});

test("without a quorum, a topic with a dead leader is offline, as in the summary", () => {
  const { engine, cluster } = world();
  engine.create("orders", 3);
  cluster.applyMetadata();
  const offline = () => {
    cluster.second();
    return topicColumns.get(cluster.tables.get("topics", "orders")!, "offline");
  };
  expect(offline()).toBe(0);
  cluster.applyProcesses([process(1, "exited"), process(2, "exited")]);
  expect(offline()).toBe(2);
  cluster.applyProcesses([process(1, "running")]);
  expect(offline()).toBe(1);
});
