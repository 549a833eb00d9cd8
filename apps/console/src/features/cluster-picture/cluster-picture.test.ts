import { type FlowEdge, type FlowNode, maskOf, partitionColumns } from "@vitrine/api";
import { describe, expect, test } from "vitest";
import { placementOf } from "./placement.ts";
import { chooseClients, chooseTopics, clientSeverities, recordsPerDot } from "./selection.ts";

function partition(p: number, leader: number, isr: number[], leo = [100, 100, 100]) {
  const replicas = [1, 2, 3];
  const offsets = { log_start: 0, hw: 100, lso: 100, leo, durable: leo };
  const epochs = { epoch: 0, partition_epoch: 0, adding: 0, positions_epoch: 0 };
  const figures = { size: 0, in_msgs: 0, in_offsets: 0, in_bytes: 0, elr: 0, min_isr: 2 };
  return partitionColumns.row({
    topic: "orders",
    p,
    leader,
    replicas,
    isr: maskOf(isr, replicas),
    ...offsets,
    ...epochs,
    ...figures,
  });
}

describe("the placement of replicas", () => {
  test("a replica outside the ISR shows how much of the log it has", () => {
    const { sets, worst } = placementOf(
      [partition(1, 1, [1, 3], [100, 25, 100]), partition(0, 3, [1, 2, 3])],
      new Set(),
      false,
    );
    expect(sets.map(({ broker, state, count }) => `${broker} ${state} ${count}`)).toEqual([
      "1 leader 1",
      "1 in-sync 1",
      "2 in-sync 1",
      "2 catching-up 1",
      "3 leader 1",
      "3 in-sync 1",
    ]);
    expect(sets[3]).toMatchObject({ lag: 75, replicas: [{ partition: 1, progress: 0.25 }] });
    expect(worst).toEqual({ inSync: 2, replicas: 3 });
  });

  test("a dead broker neither leads nor is in sync, even if the metadata has not changed", () => {
    const { sets, worst, leaderless } = placementOf([partition(0, 2, [1, 2, 3])], new Set([2]), true);
    expect(sets.map(({ state }) => state)).toEqual(["in-sync", "offline", "in-sync"]);
    expect(sets.flatMap(({ replicas }) => replicas)).toEqual([]);
    expect({ worst, leaderless }).toEqual({ worst: { inSync: 2, replicas: 3 }, leaderless: 1 });
  });
});

describe("the drawn topics", () => {
  const topics = (rates: number[], offline = -1) =>
    rates.map((rate, at) => ({ name: `t${at}`, in_msgs: rate, offline: Number(at === offline), below_min_isr: 0 }));

  test("are the offline ones, then the busiest, by name", () => {
    expect(chooseTopics(topics([0, 1, 2, 30, 40, 50, 60, 70], 0), [])).toEqual(["t0", "t3", "t4", "t5", "t6", "t7"]);
    expect(chooseTopics(topics([0, 0, 0, 0, 0, 0, 0]), [])).toHaveLength(7);
    expect(chooseTopics(topics([9, 9, 9, 9, 9, 9, 9, 0]), [], (topic) => Number(topic === "t7"))).toContain("t7");
  });

  test("stay until another topic is twice as busy", () => {
    const first = chooseTopics(topics([50, 50, 50, 50, 50, 50, 49, 0]), []);
    expect(chooseTopics(topics([50, 50, 50, 50, 50, 50, 90, 0]), first)).toEqual(first);
    expect(chooseTopics(topics([50, 50, 50, 50, 50, 50, 110, 0]), first)).toContain("t6");
  });
});

describe("the drawn clients", () => {
  const group = (name: string, status: FlowNode["status"] = "ok"): FlowNode => ({
    id: `group:${name}`,
    kind: "group",
    name,
    detail: null,
    status,
    problems: [],
  });
  const read = (topic: string, name: string, lag: number | null): FlowEdge => ({
    from: `topic:${topic}`,
    to: `group:${name}`,
    kind: "read",
    rate: 1,
    lag,
  });

  test("a group with a problem is drawn before those with more lag, and the rest are counted", () => {
    const names = Array.from("abcdefgh");
    const graph = {
      nodes: names.map((name) => group(name, name === "a" ? "critical" : "ok")),
      edges: names.map((name, at) => read("orders", name, at * 100)),
    };
    const { clients, omitted } = chooseClients(graph, "consumers", ["orders"], []);
    expect(clients.map(({ node }) => node.name).join("")).toBe("adefgh");
    expect(omitted).toBe(2);
    expect(chooseClients(graph, "producers", ["orders"], []).clients).toEqual([]);
  });

  test("whole paths are drawn: a stalled group brings its topic, and each topic brings a group", () => {
    const topics = Array.from({ length: 29 }, (_, n) => ({ name: `t${n}`, in_msgs: n, offline: 0, below_min_isr: 0 }));
    const crowd = Array.from("abcdef");
    const edges = [
      ...topics.map(({ name }, n) => read(name, `g${n}`, 100 - n)),
      ...topics.map(({ name }) => read(name, "stalled", name === "t3" ? 900 : 5)),
      ...crowd.map((name) => read("t28", name, 1_000)),
    ];
    const healthy = [...crowd, ...topics.map((_, n) => `g${n}`)].map((name) => group(name));
    const severities = clientSeverities({ nodes: [...healthy, group("stalled", "critical")], edges }, []);
    const drawn = chooseTopics(topics, [], (topic) => severities.get(topic) ?? 0);
    expect(drawn).toEqual(["t3", "t24", "t25", "t26", "t27", "t28"]);
    const namesBeside = (rows: readonly string[]) =>
      chooseClients({ nodes: healthy, edges }, "consumers", rows, []).clients.map(({ node }) => node.name);
    expect(namesBeside(drawn)).toEqual(["g3", "g24", "g25", "g26", "g27", ...crowd]);
    expect(namesBeside(["t3"])).toEqual(["g3"]);
  });

  test("topics that are not drawn count but have no line, and a partly unknown lag is unknown", () => {
    const graph = { nodes: [group("a")], edges: [read("orders", "a", 5), read("x", "a", null), read("y", "a", 1)] };
    const [client] = chooseClients(graph, "consumers", ["orders"], []).clients;
    expect(client).toMatchObject({
      rate: 3,
      lag: null,
      rates: new Map([["orders", 1]]),
    });
  });
});

test("the fastest line carries at most six dots a second", () => {
  expect([0, 6, 7, 30, 120, 121, 6e6].map(recordsPerDot)).toEqual([1, 1, 2, 5, 20, 50, 1e6]);
});
