/** Retries with an `Idempotency-Key` after their topic has gained partitions, whose leaders are three brokers. */
import type { Problem, ProduceReply } from "@vitrine/api";
import { Admin } from "@vitrine/kafka-client";
import { ApiKey } from "@vitrine/protocol";
import { expect, test, vi } from "vitest";
import { hashed, type Stored } from "./conditional-site.ts";
import { GATEWAY_ID, startGateway } from "./small-gateway.ts";
import { range } from "./write-fixtures.ts";

const KEYED = range(24).map((value) => ({ key: `k${value}`, value }));
const hashedAt = (count: number) => KEYED.map(({ key }) => `${key} ${hashed(key, count)}`).toSorted();

async function scene(...assignments: number[][]) {
  const gateway = await startGateway();
  const { cluster, engine, finish, get } = gateway;
  if (assignments.flat().includes(4)) cluster.addBroker(4);
  await gateway.createTopic("t", [], { assignments: Object.fromEntries(assignments.entries()) });
  const leaders = () => engine.topic("t")!.partitions.map(({ leader }) => leader);
  return {
    ...gateway,
    leaders,
    write: (key: string, query = "", body: object[] = KEYED) =>
      gateway.send<ProduceReply & Problem>("POST", `/topics/t/records${query}`, body, { "idempotency-key": key }),
    grow: async (count: number) => {
      await finish(new Admin(engine).createPartitions("t", count));
      cluster.until(() => leaders().length === count, "the new partitions");
    },
    storedAt: async () => {
      const { records } = await get<{ records: Stored[] }>("/topics/t/records?limit=1000");
      return records.map(({ key, partition }) => `${key} ${partition}`).toSorted();
    },
  };
}

const REPLICATED = [
  [1, 2, 3],
  [2, 3, 1],
  [3, 1, 2],
];

test("IK1 a retry returns the first offsets, also after leaders have moved, failed and restarted", async () => {
  const { cluster, call, leaders, write, grow, storedAt } = await scene(...REPLICATED);
  const offsets = (await write("a")).json.offsets.map((one) => ({ ...one, timestamp: null }));
  expect([leaders(), offsets.length]).toEqual([[1, 2, 3], 3]);
  const changes: (() => unknown)[] = [
    () => grow(5),
    () => call("POST", "/topics/t/partitions/0/leader?broker=3"),
    () => cluster.kill(3),
    () => grow(7),
    () => cluster.restart(3),
    () => {
      for (const id of [1, 2, 3]) cluster.kill(id);
      for (const id of [1, 2, 3]) cluster.restart(id);
    },
  ];
  for (const [at, change] of changes.entries()) {
    await change();
    expect(await write("a"), `change ${at}`).toMatchObject({ status: 200, json: { duplicate: true, offsets } });
  }
  await write("b");
  expect(await storedAt()).toEqual([...hashedAt(3), ...hashedAt(7)].toSorted());
});

test.each([1, 2, 3])("IK1 a retry completes a request that broker %i has missed", async (missing) => {
  const { cluster, write, grow, storedAt } = await scene([1], [2], [3]);
  cluster.kill(missing);
  expect((await write("a", "?timeout=1s")).json.offsets).toHaveLength(2);
  cluster.restart(missing);
  await grow(5);
  expect((await write("a")).status).toBe(200);
  expect(await storedAt()).toEqual(hashedAt(3));
});

test.each([1, 2, 3])("IK2 nothing is written while only the absent broker %i knows the first attempt", async (id) => {
  const { cluster, write, grow, storedAt } = await scene([1], [2], [3]);
  const moved = KEYED.filter(({ key }) => hashed(key, 3) === id - 1 && hashed(key, 5) !== id - 1);
  await write("a", "", moved);
  await grow(5);
  cluster.kill(id);
  expect(await write("a", "?timeout=1s", moved)).toMatchObject({ status: 503, json: { side_effects: "none" } });
  cluster.restart(id);
  expect((await write("a", "", moved)).json.duplicate).toBe(true);
  expect(await storedAt()).toEqual(moved.map(({ key }) => `${key} ${id - 1}`).toSorted());
});

test("IK2 a former leader that has lost its log is not believed", async () => {
  const { cluster, leaders, write, grow, storedAt } = await scene([4, 1, 2], [2, 3, 1]);
  const moved = KEYED.filter(({ key }) => hashed(key, 2) === 0 && hashed(key, 3) === 1);
  await write("a", "", moved);
  await grow(3);
  const delayFetches = (id: number, isOfMetadata: boolean) => {
    const { network } = cluster.nodes.get(id)!;
    const request = network.request.bind(network);
    return vi.spyOn(network, "request").mockImplementation((...call) => {
      const [, kind, { apiKey }, timeoutMs, onResult] = call;
      if (apiKey !== ApiKey.Fetch || (kind === "raft") !== isOfMetadata) request(...call);
      else setTimeout(onResult, timeoutMs, { ok: false, reason: "timeout" });
    });
  };
  // The gateway does not learn of the new leader, and the old one has not copied the log again.
  const delays = [delayFetches(GATEWAY_ID, true)];
  cluster.pass(600);
  cluster.kill(4);
  cluster.restart(4, { wiped: true });
  delays.push(delayFetches(4, false));
  cluster.until(() => cluster.broker(4).isReady, "the broker to be ready");
  expect(leaders()[0]).toBe(4);
  expect(await write("a", "?timeout=1s", moved)).toMatchObject({ status: 503, json: { side_effects: "none" } });
  for (const delay of delays) delay.mockRestore();
  expect((await write("a", "", moved)).json.duplicate).toBe(true);
  expect(await storedAt()).toEqual(moved.map(({ key }) => `${key} 0`).toSorted());
});
