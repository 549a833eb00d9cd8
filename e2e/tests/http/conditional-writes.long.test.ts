/** Conditional writes on real brokers. */
import { randomUUID } from "node:crypto";
import type { Problem, ProducedFrame, ProduceReply } from "@vitrine/api";
import { expect, test } from "vitest";
import { startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { startTestCluster } from "../../fixtures/cluster/test-cluster.ts";
import { createTopic, describeTopic, json } from "../../fixtures/cluster/topics.ts";

const [CLIENTS, INCREMENTS] = [8, 100];
const TIMEOUT_MS = 600_000;

interface Counts {
  readonly records?: readonly { readonly value: number; readonly version: string }[];
}

test("8 clients that each add 1 a hundred times end at 800, through kills", { timeout: TIMEOUT_MS }, async () => {
  await using vitrine = await startTestCluster(3);
  const { cluster } = vitrine;
  await createTopic(cluster, "votes", { partitions: 3 });
  const PATH = "/topics/votes/records";
  await cluster.json(PATH, json("POST", { key: "k", value: 0, partition: 0 }));

  /** Both return a function that makes one attempt, and returns its status. */
  const overHttp = (body: string, version: string) => {
    const headers = { "if-match": version, "idempotency-key": randomUUID() };
    return async () => {
      const response = await cluster.fetch(PATH, { method: "POST", headers, body });
      return ((await response.json()) as Partial<Problem>).status ?? 200;
    };
  };
  const inFrame = (body: string, version: string) => {
    const producer = { id: randomUUID(), seq: 0 };
    const frames = [{ t: "produce", id: 1, topic: "votes", writes: [{ body, if_match: version }], producer }];
    return async () => {
      const text = await (await cluster.fetch("/frames", json("POST", { frames }))).text();
      Object.assign(producer, { resent_partitions: 3 });
      const line = /\{"t":"(produced|error)".*/.exec(text)![0];
      const { results, problem = results[0]!.problem } = JSON.parse(line) as ProducedFrame & { problem?: Problem };
      return problem?.status ?? 200;
    };
  };
  let total = 0;
  const count = async (prepare: typeof overHttp) => {
    for (let added = 0; added < INCREMENTS;) {
      const { records } = (await (await cluster.fetch("/topics/votes/latest?key=k")).json()) as Counts;
      if (records === undefined) continue;
      const attempt = prepare(JSON.stringify({ key: "k", value: records[0]!.value + 1 }), records[0]!.version);
      let status = 0;
      // Every tenth response is dropped, as if the connection had broken.
      if (added % 10 === 0) await attempt();
      await waitFor(async () => (status = await attempt()) < 500, { what: "a decision", timeoutMs: 120_000 });
      expect([200, 412]).toContain(status);
      if (status === 200) [added, total] = [added + 1, total + 1];
    }
  };
  const untilTotal = (min: number) =>
    waitFor(async () => total >= min, { what: `${min} votes`, timeoutMs: TIMEOUT_MS });
  const totalsAtKills: number[] = [];
  const kill = async () => {
    for (const round of [0, 1, 2, 3]) {
      await untilTotal(30 + 120 * round);
      const leader = await vitrine.leaderOf("votes", round === 2 ? 1 : 0);
      await vitrine.kill(leader);
      totalsAtKills.push(total);
      await vitrine.restart(leader);
      const isInSync = async () =>
        (await describeTopic(cluster, "votes")).partitions.every(({ isr }) => isr.length === 3);
      await waitFor(isInSync, { what: "full ISRs", timeoutMs: 120_000 });
    }
  };
  await Promise.all([
    kill(),
    ...Array.from({ length: CLIENTS }, (_, client) => count(client % 2 ? inFrame : overHttp)),
  ]);

  expect(totalsAtKills[1]).toBeLessThan(CLIENTS * INCREMENTS);
  const { records } = await cluster.json<Counts>(`${PATH}?limit=10000`);
  expect(records!.map(({ value }) => value)).toEqual(Array.from({ length: 801 }, (_, value) => value));
});

test("a condition applies to the key as its schema encodes it", async () => {
  await using cluster = await startCluster({ ephemeral: true, args: ["--brokers", "1", "--topic", "stock:3"] });
  for (const part of ["key", "value"])
    await fetch(`${cluster.ready.schema_registry}/subjects/stock-${part}/versions`, json("POST", { schema: '"int"' }));
  const put = async (value: unknown, headers: Record<string, string>) => {
    const init = { method: "POST", headers, body: JSON.stringify({ key: 7, value }) };
    const response = await cluster.fetch("/topics/stock/records?schema=latest&key_schema=latest", init);
    return { ...((await response.json()) as ProduceReply), status: response.status };
  };
  const { version } = await put(1, { "if-none-match": "*" });
  expect(await put(2, { "if-none-match": "*" })).toMatchObject({ status: 412, current_version: version });
  expect((await put("text", { "if-match": version! })).status).toBe(422);
  expect((await put(2, { "if-match": version! })).status).toBe(201);
});
