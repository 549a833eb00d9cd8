import {
  ApiKey,
  missingProducersOf,
  newDescribeProducersRequest,
  type ProducerFilter,
  withProducerFilter,
} from "@vitrine/protocol/types";
import { expect, test, vi } from "vitest";
import { AdminClient } from "./admin-client.ts";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient } from "./test-client.ts";

const RECORDS = [{ key: null, value: Uint8Array.of(97), timestampMs: 1_700_000_000_000 }];
const range = (from: number, upTo: number) => Array.from({ length: upTo - from }, (_, index) => from + index);

function start(properties: Record<string, string>) {
  const cluster = new SmallCluster(properties);
  const client = new TestClient(cluster);
  for (const name of ["t", "other"]) client.createTopic(name, { replicas: [1, 2] });
  const write = (topic: string, ids: readonly number[], isTransactional = false) => {
    const transactionalId = isTransactional ? "open" : null;
    for (const producerId of ids) {
      const options = { producerId, producerEpoch: 0, baseSequence: 0, isTransactional, transactionalId };
      expect(client.produce(topic, RECORDS, options).error).toBe("NONE");
    }
  };
  const describe = (names: readonly string[], filter?: ProducerFilter) => {
    const request = newDescribeProducersRequest({ topics: names.map((name) => ({ name, partitionIndexes: [0] })) });
    const { topics } = client.call(1, ApiKey.DescribeProducers, 0, withProducerFilter(request, filter));
    return topics
      .flatMap(({ partitions }) => partitions)
      .map((row) => ({
        ids: row.activeProducers.map(({ producerId }) => producerId),
        message: row.errorMessage,
        ...missingProducersOf(row),
      }));
  };
  const warnings = (text: string) => cluster.logger.filter((line) => line.includes(`warn ${text}`));
  return { cluster, client, write, describe, warnings };
}

/** Producer 0 is the oldest of 150, and has an open transaction. */
function withOpenTransaction() {
  const started = start({ "transaction.partition.verification.enable": "false" });
  started.write("t", [0], true);
  started.write("t", range(1, 150));
  return started;
}

test("ids beyond the limit are counted, logged once, and recent until they would have expired (DG40 DG41 DG42)", () => {
  const { cluster, write, describe, warnings } = start({ "producer.id.expiration.ms": "5000" });
  const report = (id = 1) => cluster.broker(id).safeguards().producers;
  const setLimit = (idsMax: number) => {
    new AdminClient(cluster).setOnBroker("", { "vitrine.producer.ids.max": String(idsMax) });
    cluster.until(() => [1, 2].every((id) => report(id).idsMax === idsMax), "the new limit");
  };
  write("t", range(0, 10));
  expect(report()).toEqual({ ids: 10, idsMax: 2_000_000, forgotten: 0, recentlyForgotten: 0 });

  setLimit(10);
  for (const from of [10, 30]) {
    write("t", range(from, from + 20));
    cluster.pass(3_000);
  }
  const { ids, forgotten } = report();
  expect(ids).toBeLessThanOrEqual(10);
  expect(report()).toMatchObject({ forgotten: 50 - ids, recentlyForgotten: 50 - ids });
  // One from each replica.
  expect(warnings("forgot")).toHaveLength(2);
  expect(warnings("forgot")[0]).toMatch(/written twice.*raise vitrine\.producer\.ids\.max/);
  expect(describe(["t", "other"], 0)).toMatchObject([{ ids: [], mayHaveForgotten: true }, { mayHaveForgotten: false }]);

  setLimit(100);
  write("t", range(50, 70));
  cluster.pass(3_000);
  expect(report()).toMatchObject({ ids: ids + 20, forgotten, recentlyForgotten: 0 });
  expect(describe(["t"], 0)).toMatchObject([{ mayHaveForgotten: false }]);
});

test("DG40 a starting broker applies no outdated limit", () => {
  const { cluster, write } = start({ "vitrine.producer.ids.max": "5" });
  new AdminClient(cluster).setOnBroker("", { "vitrine.producer.ids.max": "100" });
  write("t", range(0, 20));
  cluster.kill(2);
  cluster.restart(2);
  const limits = new Set<number>();
  cluster.until(() => {
    limits.add(cluster.nodes.get(2)!.store.producerBudget.idsMax);
    return cluster.broker(2).isReady;
  }, "the restart");
  expect([...limits]).toEqual([Infinity, 100]);
  expect(cluster.broker(2).safeguards().producers).toMatchObject({ ids: 20, forgotten: 0 });
});

test("B34 filtered requests and the live view read only the producers that they return", () => {
  const { cluster, client, describe } = withOpenTransaction();
  const { producers } = client.logOf("t");
  const entries = vi.spyOn(producers, "entries", "get");
  const newest = vi.spyOn(producers, "newest");
  expect(describe(["t"], "open")).toMatchObject([{ ids: [0], omitted: 0 }]);
  expect(describe(["t"], 7)).toMatchObject([{ ids: [7], omitted: 0 }]);
  expect(describe(["t"], 150)).toMatchObject([{ ids: [] }]);
  expect(cluster.broker(1).observer.producers("t", 0, 2)).toMatchObject([{ producerId: 149 }, { producerId: 148 }]);
  expect(newest.mock.calls).toEqual([[2]]);
  expect(entries).not.toHaveBeenCalled();
});

test("B34 a response that would exceed 100,000 producers keeps open transactions, and reports what it omits", () => {
  const { write, describe, warnings } = withOpenTransaction();
  write("other", [1, 2]);
  const [complete] = describe(["t"]);
  expect(complete!.ids.toSorted((a, b) => a - b)).toEqual(range(0, 150));
  expect(complete).toMatchObject({ omitted: 0, message: null });

  const [small, large] = describe(["other", ...range(0, 999).map(() => "t")]);
  expect(small).toMatchObject({ ids: [1, 2], omitted: 0 });
  expect(large).toMatchObject({ ids: [0, ...range(50, 150)], omitted: 49 });
  expect(large!.message).toContain("omitted the 49 oldest producers of t-0");
  expect(warnings("DescribeProducers omitted")).toHaveLength(1);
});
