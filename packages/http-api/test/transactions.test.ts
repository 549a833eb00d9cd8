import { errorCode } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import {
  ApiKey,
  newDescribeProducersResponse,
  newDescribeProducersResponsePartitionResponse,
  newDescribeProducersResponseProducerState as newProducer,
  newDescribeTransactionsResponse,
  newDescribeTransactionsResponseTransactionState as newState,
  newFindCoordinatorResponse,
  newFindCoordinatorResponseCoordinator,
  newInitProducerIdResponse,
  newListTransactionsResponse,
  type RequestOf,
  withMissingProducers,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { serve } from "./harness.ts";

interface Held {
  readonly transactionalId: string;
  state: string;
  readonly producerId: number;
  producerEpoch: number;
  readonly partitions: readonly number[];
}

/**
 * A server with open transactions. Three producers have written to orders-0, and the third has a hanging transaction.
 */
async function withTransactions() {
  const h = await serve();
  h.engine.create("orders", 2);
  for (let i = 0; i < 5; i++) await h.send("POST", "/topics/orders/partitions/0/values", `${i}`);
  const held: Held[] = [
    { transactionalId: "till 1/a", state: "Ongoing", producerId: 7, producerEpoch: 3, partitions: [0, 1] },
    { transactionalId: "till-2", state: "CompleteCommit", producerId: 8, producerEpoch: 0, partitions: [] },
  ];
  const open = new Map([
    [7, 2],
    [9, 1],
  ]);
  const silent = new Set<number>();
  const markers: unknown[] = [];
  const others = h.engine.call.bind(h.engine);
  const response = (apiKey: number, body: unknown, node: number): unknown => {
    switch (apiKey) {
      case ApiKey.FindCoordinator: {
        const [key] = (body as RequestOf<10>).coordinatorKeys;
        return newFindCoordinatorResponse({
          coordinators: [newFindCoordinatorResponseCoordinator({ key: key!, nodeId: 1 })],
        });
      }
      case ApiKey.ListTransactions: {
        const { stateFilters, producerIdFilters } = body as RequestOf<66>;
        const rows = held.filter(
          ({ state, producerId }) =>
            node === 1 &&
            (stateFilters.length === 0 || stateFilters.includes(state)) &&
            (producerIdFilters.length === 0 || producerIdFilters.includes(producerId)),
        );
        const transactionStates = rows.map(({ state, ...row }) => ({ ...row, transactionState: state }));
        return newListTransactionsResponse({ transactionStates });
      }
      case ApiKey.DescribeTransactions:
        return newDescribeTransactionsResponse({
          transactionStates: (body as RequestOf<65>).transactionalIds.map((transactionalId) => {
            const row = held.find((one) => one.transactionalId === transactionalId);
            if (!row) return newState({ transactionalId, errorCode: errorCode("TRANSACTIONAL_ID_NOT_FOUND") });
            return newState({
              transactionalId,
              transactionState: row.state,
              producerId: row.producerId,
              producerEpoch: row.producerEpoch,
              transactionTimeoutMs: 60_000,
              transactionStartTimeMs: Date.now() - 5_000,
              topics: row.partitions.length === 0 ? [] : [{ topic: "orders", partitions: [...row.partitions] }],
            });
          }),
        });
      case ApiKey.DescribeProducers:
        return newDescribeProducersResponse({
          topics: (body as RequestOf<61>).topics.map(({ name, partitionIndexes }) => ({
            name,
            partitions: partitionIndexes.map((partitionIndex) => {
              const activeProducers = [7, 8, 9].map((producerId) =>
                newProducer({ producerId, currentTxnStartOffset: open.get(producerId) ?? -1, coordinatorEpoch: -1 }),
              );
              const row = newDescribeProducersResponsePartitionResponse({
                partitionIndex,
                activeProducers: partitionIndex === 0 ? activeProducers : [],
              });
              return withMissingProducers(row, { omitted: partitionIndex === 0 ? 0 : 5, mayHaveForgotten: false });
            }),
          })),
        });
      case ApiKey.InitProducerId: {
        const row = held.find((one) => one.transactionalId === (body as RequestOf<22>).transactionalId)!;
        if (row.state === "Ongoing") {
          row.state = "CompleteAbort";
          return newInitProducerIdResponse({ errorCode: errorCode("CONCURRENT_TRANSACTIONS") });
        }
        row.state = "Empty";
        row.producerEpoch += 2;
        return newInitProducerIdResponse({ producerId: row.producerId, producerEpoch: row.producerEpoch });
      }
      case ApiKey.WriteTxnMarkers: {
        const [marker] = (body as RequestOf<27>).markers;
        markers.push(marker);
        open.delete(marker!.producerId);
        const topics = marker!.topics.map(({ name, partitionIndexes }) => ({
          name,
          partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, errorCode: 0 })),
        }));
        return { markers: [{ producerId: marker!.producerId, topics }] };
      }
      default:
        return undefined;
    }
  };
  h.engine.call = (async (apiKey: number, body: unknown, options: Parameters<Engine["call"]>[2]) => {
    const node = typeof options.to === "object" ? options.to.node : 1;
    if (silent.has(node)) return { ok: false, reason: "timeout" };
    const responded = response(apiKey, body, node);
    return responded === undefined ? others(apiKey, body, options) : { ok: true, body: responded, servedBy: node };
  }) as typeof h.engine.call;
  return { ...h, held, open, silent, markers };
}

test("transactions are listed with their partitions, and described with the offsets that they block", async () => {
  const { send, silent } = await withTransactions();
  const list = await send("GET", "/transactions");
  expect(list.json).toHaveProperty("data.1.partitions", {});
  expect(list.json).toMatchObject({
    data: [
      { transactional_id: "till 1/a", state: "Ongoing", producer_epoch: 3, partitions: { orders: [0, 1] } },
      { transactional_id: "till-2", state: "CompleteCommit", open_ms: null },
    ],
  });
  const ids = async (query: string) =>
    ((await send("GET", `/transactions?${query}`)).json["data"] as unknown as { transactional_id: string }[]).map(
      (row) => row.transactional_id,
    );
  expect(await ids("open=1")).toEqual(["till 1/a"]);
  expect(await ids("prefix=till-")).toEqual(["till-2"]);
  expect(await ids("state=CompleteCommit")).toEqual(["till-2"]);
  expect(await ids("state=CompleteCommit&open=1")).toEqual([]);
  expect((await send("GET", "/transactions?state=Odd")).status).toBe(422);

  const one = await send("GET", "/transactions/till%201%2Fa");
  expect(one.json).toMatchObject({
    timeout_ms: 60_000,
    positions: [
      { topic: "orders", partition: 0, first_offset: 2, high_watermark: 5, held_back: 3 },
      { topic: "orders", partition: 1, first_offset: null, high_watermark: 0, held_back: 0 },
    ],
  });
  expect(Number(one.json["open_ms"])).toBeGreaterThanOrEqual(5_000);
  expect((await send("GET", "/transactions?open=1&positions=1")).json).toMatchObject({
    data: [{ positions: [{ held_back: 3 }, { held_back: 0 }] }],
  });
  expect(await send("GET", "/transactions/nobody")).toMatchObject({
    status: 404,
    json: { kafka_error: "TRANSACTIONAL_ID_NOT_FOUND", hint: "GET /transactions lists the existing transactional ids" },
  });
  expect((await send("GET", "/transactions")).json).not.toHaveProperty("unavailable");
  silent.add(3);
  expect((await send("GET", "/transactions")).json).toMatchObject({ status: 503, retriable: true, unavailable: [3] });
  expect(await send("GET", "/transactions?partial=1")).toMatchObject({
    headers: { "vitrine-unavailable": "3" },
    json: { unavailable: [3] },
  });
});

test("an abort supports a dry run, and fences the producer once the transaction has ended", async () => {
  const { send, held } = await withTransactions();
  const verdict =
    "its writes to 2 partitions are aborted; producer 7 (epoch 3) is fenced: its next write is rejected, and the application must create a new producer";
  expect((await send("POST", "/transactions/till%201%2Fa/abort?dry_run=1")).json).toMatchObject({ verdict });
  expect(held[0]!.state).toBe("Ongoing");
  expect((await send("POST", "/transactions/till%201%2Fa/abort")).json).toMatchObject({ verdict, state: "Ongoing" });
  expect(held[0]).toMatchObject({ state: "Empty", producerEpoch: 5 });
  expect((await send("POST", "/transactions/nobody/abort")).status).toBe(404);
});

test("a list of producers reports how many the leader omitted", async () => {
  const { send } = await withTransactions();
  expect((await send("GET", "/topics/orders/partitions/0/producers")).json).not.toHaveProperty("omitted");
  expect((await send("GET", "/topics/orders/partitions/1/producers")).json).toMatchObject({ omitted: 5 });
});

test("only a hanging transaction can be aborted in a single partition", async () => {
  const { send, markers, silent } = await withTransactions();
  const producers = "/topics/orders/partitions/0/producers";
  expect((await send("GET", producers)).json).toMatchObject({
    data: [
      { producer_id: 7, first_offset: 2, transactional_id: "till 1/a", hanging: false },
      { producer_id: 8, first_offset: null, transactional_id: null, hanging: false },
      { producer_id: 9, first_offset: 1, transactional_id: null, hanging: true },
    ],
  });
  // This leader ignores the filter, as Apache Kafka does.
  expect((await send("GET", `${producers}?open=1`)).json).toMatchObject({
    data: [{ producer_id: 7 }, { producer_id: 9 }],
  });
  expect(await send("POST", `${producers}/7/abort`)).toMatchObject({
    status: 409,
    json: { transactional_id: "till 1/a", hint: "POST /transactions/till%201%2Fa/abort aborts the whole transaction" },
  });
  expect((await send("POST", `${producers}/8/abort`)).status).toBe(409);
  expect((await send("POST", `${producers}/10/abort`)).status).toBe(404);
  silent.add(3);
  expect((await send("POST", `${producers}/9/abort`)).status).toBe(503);
  silent.clear();
  const preview = (await send("POST", `${producers}/9/abort?dry_run=1`)).json;
  expect(preview).toMatchObject({ first_offset: 1, dry_run: true });
  const abortIf = (etag: unknown) => send("POST", `${producers}/9/abort`, undefined, { "if-match": String(etag) });
  expect((await abortIf('"another"')).status).toBe(412);
  expect(markers).toEqual([]);
  expect((await abortIf(preview["etag"])).status).toBe(200);
  expect(markers).toMatchObject([{ producerId: 9, coordinatorEpoch: 0, transactionResult: false }]);
  expect((await send("POST", `${producers}/9/abort`)).status).toBe(409);
});
