import { LiveTables, partitionColumns, transactionColumns, type TransactionsViewInfo } from "@vitrine/api";
import { ContainedErrors, errorCode } from "@vitrine/core";
import type { CallOptions, CallResult } from "@vitrine/kafka-client/engine";
import {
  ApiKey,
  newDescribeProducersResponse,
  newDescribeProducersResponsePartitionResponse as newPartition,
  newDescribeProducersResponseProducerState as newProducer,
  newDescribeTransactionsResponse,
  newDescribeTransactionsResponseTransactionState as newState,
  newFindCoordinatorResponse,
  newFindCoordinatorResponseCoordinator as newCoordinator,
  newListOffsetsResponse,
  newListOffsetsResponseListOffsetsPartitionResponse as newEnd,
  newListTransactionsResponse,
  type RequestOf,
} from "@vitrine/protocol/types";
import { expect, test, vi } from "vitest";
import { TransactionRows } from "./transaction-rows.ts";
import { ViewEngine } from "../../../test/view-engine.ts";

interface Open {
  readonly coordinator: number;
  readonly producerId: number;
  readonly sinceMs?: number;
}

/**
 * Brokers 1 to 3. Each open transaction starts in orders-0 at the offset equal to its producer id. The log ends at 100.
 */
class TransactionEngine extends ViewEngine {
  readonly open = new Map<string, Open>();
  readonly silent = new Set<number>();
  requested = 0;

  constructor() {
    super();
    this.create("orders", 1);
  }

  override call<Body>(apiKey?: number, body?: unknown, options?: CallOptions): Promise<CallResult<Body>> {
    this.requested++;
    const node = typeof options?.to === "object" ? options.to.node : 1;
    if (this.silent.has(node)) return Promise.resolve({ ok: false, reason: "timeout" });
    return Promise.resolve({ ok: true, body: this.#respond(apiKey, body, node) as Body, servedBy: node });
  }

  #respond(apiKey: number | undefined, body: unknown, node: number): unknown {
    const open = [...this.open];
    switch (apiKey) {
      case ApiKey.ListTransactions: {
        const longerMs = (body as RequestOf<66>).durationFilter;
        const own = open.filter(
          ([, { coordinator, sinceMs = 0 }]) => coordinator === node && Date.now() - sinceMs > longerMs,
        );
        return newListTransactionsResponse({
          transactionStates: own.map(([transactionalId, { producerId }]) => ({
            transactionalId,
            producerId,
            transactionState: "Ongoing",
          })),
        });
      }
      case ApiKey.DescribeTransactions:
        return newDescribeTransactionsResponse({
          transactionStates: (body as RequestOf<65>).transactionalIds.map((transactionalId) =>
            newState({
              transactionalId,
              transactionState: "Ongoing",
              transactionTimeoutMs: 60_000,
              transactionStartTimeMs: 1_700_000_000_000,
              producerId: this.open.get(transactionalId)!.producerId,
              producerEpoch: 4,
              topics: [{ topic: "orders", partitions: [0] }],
            }),
          ),
        });
      case ApiKey.DescribeProducers: {
        const activeProducers = open.map(([, { producerId }]) =>
          newProducer({ producerId, currentTxnStartOffset: producerId }),
        );
        return newDescribeProducersResponse({
          topics: [{ name: "orders", partitions: [newPartition({ partitionIndex: 0, activeProducers })] }],
        });
      }
      case ApiKey.ListOffsets:
        return newListOffsetsResponse({
          topics: [{ name: "orders", partitions: [newEnd({ partitionIndex: 0, offset: 100 })] }],
        });
      case ApiKey.FindCoordinator:
        return newFindCoordinatorResponse({
          coordinators: (body as RequestOf<10>).coordinatorKeys.map((key) =>
            this.silent.has(1)
              ? newCoordinator({ key, nodeId: this.successor, errorCode: this.successor < 0 ? NOT_AVAILABLE : 0 })
              : newCoordinator({ key, nodeId: 1 }),
          ),
        });
      default:
        throw new Error(`request ${apiKey} is not expected`);
    }
  }

  /** The coordinator that replaces an unresponsive broker 1, or -1. */
  successor = -1;
}

const NOT_AVAILABLE = errorCode("COORDINATOR_NOT_AVAILABLE");

function watched() {
  const engine = new TransactionEngine();
  const tables = new LiveTables();
  const reported: string[] = [];
  const errors = new ContainedErrors({ nowMs: () => 0, logger: (_level, message) => reported.push(message) });
  const rows = new TransactionRows({ engine, tables, errors });
  const shown = () => tables.snapshot("transactions").map((row) => transactionColumns.fields(row));
  const info = () => tables.info("transactions").value as TransactionsViewInfo | null;
  /** Polls until the check passes. */
  const until = (check: () => void) =>
    vi.waitFor(() => {
      rows.second();
      expect(reported).toEqual([]);
      check();
    }, 30_000);
  return { engine, tables, rows, shown, info, until };
}

test("open transactions are polled while the view is watched, and cleared afterwards", async () => {
  const { engine, rows, shown, info, until } = watched();
  engine.open.set("till-1", { coordinator: 2, producerId: 60 });
  rows.second();
  expect(engine.requested).toBe(0);
  const stop = rows.watch({ kind: "transactions" });
  expect(info()).toBeNull();
  // No leader has reported its positions here.
  const held = [{ topic: "orders", p: 0, lso: 60, hw: 100 }];
  await until(() => expect(info()).toEqual({ omitted: 0, unavailable: [], held, held_omitted: 0 }));
  expect(shown()).toEqual([
    {
      id: "till-1",
      state: "Ongoing",
      since: 1_700_000_000_000,
      timeout_ms: 60_000,
      producer_id: 60,
      producer_epoch: 4,
      coordinator: 2,
      partitions: ["orders/0"],
      first_offsets: [60],
      held_back: [40],
      partitions_count: 1,
    },
  ]);
  stop();
  expect(shown()).toEqual([]);
  expect(info()).toBeNull();
});

test("a failed coordinator's transactions remain until its successor reports that they have ended", async () => {
  const { engine, rows, shown, info, until } = watched();
  engine.open.set("till-1", { coordinator: 1, producerId: 60 });
  engine.open.set("till-2", { coordinator: 2, producerId: 70 });
  rows.watch({ kind: "transactions" });
  const coordinators = () => new Map(shown().map(({ id, coordinator }) => [id, coordinator]));
  await until(() => expect(coordinators().size).toBe(2));
  engine.silent.add(1);
  await until(() => expect(info()?.unavailable).toEqual([1]));
  const known = [
    ["till-1", -1],
    ["till-2", 2],
  ] as const;
  await until(() => expect(coordinators()).toEqual(new Map(known)));
  // Broker 1 also leads orders-0, so the first offsets come from the previous poll.
  expect(shown().map(({ first_offsets: first }) => first)).toEqual(expect.arrayContaining([[60], [70]]));
  engine.setBroker(1, { fenced: true });
  await until(() => expect(info()?.unavailable).toEqual([]));
  expect(coordinators()).toEqual(new Map(known));
  engine.open.delete("till-1");
  engine.successor = 3;
  await until(() => expect([...coordinators().keys()]).toEqual(["till-2"]));
});

test("beyond the limit, long-running transactions are shown and the rest are counted", async () => {
  const { engine, rows, shown, info, until } = watched();
  for (let i = 0; i < 510; i++) engine.open.set(`short-${i}`, { coordinator: 1, producerId: i, sinceMs: Date.now() });
  engine.open.set("long", { coordinator: 2, producerId: 511 });
  rows.watch({ kind: "transactions" });
  await until(() => expect(info()?.omitted).toBe(11));
  expect(shown()).toHaveLength(500);
  expect(shown().some(({ id }) => id === "long")).toBe(true);
});

test("blocked partitions come from the leaders' reports, largest backlog first", async () => {
  const { tables, rows, info, until } = watched();
  const row = (p: number, lso: number, hw: number) => {
    const none = {
      leader: 1,
      epoch: 0,
      isr: 1,
      leo: [hw],
      durable: [hw],
      size: 0,
      in_msgs: 0,
      in_offsets: 0,
      in_bytes: 0,
      elr: 0,
    };
    const rest = {
      replicas: [1],
      partition_epoch: 0,
      min_isr: 1,
      adding: 0,
      positions_epoch: 0,
      topic: "orders",
      log_start: 0,
    };
    tables.set("partitions", `orders/${p}`, partitionColumns.row({ ...none, ...rest, p, lso, hw }));
  };
  row(0, 10, 10);
  row(1, 10, 12);
  row(2, 10, 90);
  rows.watch({ kind: "transactions" });
  await until(() =>
    expect(info()?.held).toEqual([
      { topic: "orders", p: 2, lso: 10, hw: 90 },
      { topic: "orders", p: 1, lso: 10, hw: 12 },
    ]),
  );
});
