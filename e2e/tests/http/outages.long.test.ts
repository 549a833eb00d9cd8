/** Outages and leader moves on three brokers, and a reset after generated failures. */
import type { ClusterReply } from "@vitrine/api";
import { randomBelow, seededRandom } from "@vitrine/core";
import { ApiKey, newMetadataRequest } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { portState, startTestCluster, type TestCluster } from "../../fixtures/cluster/test-cluster.ts";
import { describeTopic, valuesOf } from "../../fixtures/cluster/topics.ts";

const SEED = process.env["VITRINE_TEST_SEED"];

const rowsOf = async ({ cluster }: TestCluster) => (await cluster.json<ClusterReply>("/cluster")).processes;
const statesOf = async (vitrine: TestCluster) => (await rowsOf(vitrine)).map(({ state }) => state);

test.each([false, true])(
  "three brokers return from an outage (secured: %s) (FO2 FO4 UW5)",

  async (secure) => {
    await using vitrine = await startTestCluster(3, secure);
    const { cluster } = vitrine;
    const leaders = new Set<number>();
    for (const value of ["a", "b", "c"]) {
      const leader = await vitrine.moveLeader("orders");
      expect(await vitrine.leaderOf("orders")).toBe(leader);
      leaders.add(leader);
      await vitrine.write(value);
    }
    expect(leaders.size).toBe(3);
    expect(await vitrine.moveLeader("orders", 0, 1)).toBe(1);
    await expect(vitrine.moveLeader("orders", 0, 7)).rejects.toThrow("broker 7 is not an in-sync replica");

    const registryPort = Number(new URL(cluster.ready.schema_registry).port);
    const ports = async () => [...(await vitrine.ports()), await portState(registryPort)];
    const ofOne = await vitrine.outage({ broker: 2 });
    const ofAll = await vitrine.outage({ schemaRegistry: true });
    expect((await vitrine.write("rejected")).status).toBe(503);
    expect((await vitrine.write("exempt", "?faults=off")).status).toBe(201);
    await vitrine.restart(3);
    expect(await ports()).toEqual(Array(4).fill("ECONNREFUSED"));
    await ofAll.end();
    expect(await ports()).toEqual(["open", "ECONNREFUSED", "open", "open"]);
    await ofOne.end();

    for (const id of [1, 2, 3]) await vitrine.kill(id);
    await vitrine.restart(1);
    expect(await statesOf(vitrine)).toEqual(["starting", "exited", "exited"]);
    await vitrine.restart(2);
    expect(await statesOf(vitrine)).toEqual(["running", "running", "exited"]);
    await vitrine.restart(3);

    expect((await vitrine.write("d")).status).toBe(201);
    expect(await valuesOf(cluster, "orders")).toEqual(["a", "b", "c", "exempt", "d"]);
  },
);

test.each([
  [1, 40],
  [3, SEED === undefined ? 5 : 20],
])(
  "FO5 a reset restores %i broker(s) after each of %i generated sequences",

  async (brokers, sequences) => {
    await using vitrine = await startTestCluster(brokers);
    const { cluster } = vitrine;
    const random = seededRandom(Number(SEED ?? 1));
    const pick = <const Item>(items: readonly Item[]) => items[randomBelow(random, items.length)]!;
    const runStep = async (): Promise<object> => {
      const kind = pick(["action", "action", "action", "outage", "rule"]);
      if (kind === "outage") {
        const outage = { mode: pick(["refuse", "hang"]), ...pick([{}, { schemaRegistry: true }, { durationMs: 20 }]) };
        return vitrine.outage(outage).then(() => outage);
      }
      if (kind === "rule") {
        const rule = {
          request: pick(["Produce", "Fetch", "Metadata"]),
          ...pick([{ delayMs: 300_000 }, { disconnect: "before" }]),
        };
        return vitrine.inject(rule).then(() => rule);
      }
      const { id, verbs } = pick(await rowsOf(vitrine));
      const verb = pick(verbs);
      const response = await cluster.control(`/brokers/${id}/${verb}`);
      expect(response.status, `${verb} ${id}: ${await response.text()}`).toBe(200);
      return { verb, id };
    };
    for (let sequence = 0; sequence < sequences; sequence++) {
      const steps: object[] = [];
      for (let left = 1 + randomBelow(random, 6); left > 0; left--) steps.push(await runStep());
      const label = `sequence ${sequence}: ${JSON.stringify(steps)}`;
      await expect(vitrine.reset(), label).resolves.toBeUndefined();
      expect(await vitrine.ports(), label).toEqual(Array(brokers).fill("open"));
      expect(await statesOf(vitrine), label).toEqual(Array(brokers).fill("running"));
      expect((await vitrine.write("first")).status, label).toBe(201);
      expect(await valuesOf(cluster, "orders"), label).toEqual(["first"]);
      expect((await describeTopic(cluster, "orders")).replication, label).toBe(brokers);
      for (let index = 0; index < brokers; index++) {
        const client = await vitrine.connect(index);
        await expect(
          client.request(ApiKey.Metadata, 12, newMetadataRequest({ topics: null })),
          label,
        ).resolves.toBeDefined();
        client.close();
      }
    }
  },
);
