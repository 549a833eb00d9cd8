/** Thirty days of orders, payments and customer updates, written to topics and, for DuckDB, to CSV files. */
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { seededRandom } from "@vitrine/core";
import type { KafkaEngine } from "@vitrine/kafka-client/network-engine";
import { Admin, KafkaError, LATEST, Producer } from "@vitrine/kafka-client";

export const MINUTE_MS = 60_000;
export const HOUR_MS = 60 * MINUTE_MS;
export const DAY_MS = 24 * HOUR_MS;
const DAYS = 30;
const START_MS = Date.UTC(2024, 0, 1);
export const END_MS = START_MS + DAYS * DAY_MS;
/** A record is at most this much older than an earlier one of its partition. */
export const DISORDER_MS = 5 * MINUTE_MS;
/** Customers change in the middle of a nightly pause, so that disorder cannot decide which version an order joins. */
const PAUSE_MS = 2 * HOUR_MS;
const PAYMENT_DELAY_MAX_MS = 45 * MINUTE_MS;

/** Each partition's percentage of the records. */
const SHARES = [50, 20, 12, 0, 8, 5, 4, 1];
const PARTITION_BY_PERCENT = SHARES.flatMap((share, partition) => Array.from({ length: share }, () => partition));
/** This partition gets no records from this day on. */
const RETIRED = { partition: 6, day: 10 };
const SHOPS = 16;
const RECORDS_PER_CUSTOMER = 500;
const CHUNK_RECORDS = 5_000;

/** The columns of each topic's file. */
export const INPUTS = new Map([
  ["orders", ["ts", "id", "shop", "customer", "amount"]],
  ["payments", ["ts", "payment", "order_id"]],
  ["customers", ["ts", "customer", "version"]],
]);

interface Input {
  readonly topic: string;
  /** Null: by the key. */
  readonly partition: number | null;
  readonly key: string | null;
  readonly timestampMs: number;
  readonly row: Readonly<Record<string, number>>;
}

/** Yields `count` orders and payments, and the customer updates between them. */
function* generate(count: number, seed: number): Generator<Input> {
  const random = seededRandom(seed);
  const below = (bound: number) => Math.floor((random.nextUint32() / 2 ** 32) * bound);
  const customers = Math.ceil(count / RECORDS_PER_CUSTOMER);
  const openMs = DAY_MS - PAUSE_MS;
  const stepMs = (DAYS * openMs) / count;
  let lastDay = -1;
  for (let id = 0; id < count; id++) {
    const elapsedMs = Math.floor(id * stepMs);
    const day = Math.floor(elapsedMs / openMs);
    const midnightMs = START_MS + day * DAY_MS;
    for (let customer = 0; day > lastDay && customer < customers; customer++) {
      if (day > 0 && below(3) > 0) continue;
      const row = { customer, version: day };
      yield { topic: "customers", partition: null, key: String(customer), timestampMs: midnightMs + PAUSE_MS / 2, row };
    }
    lastDay = day;
    const drawn = PARTITION_BY_PERCENT[below(100)]!;
    const partition = drawn === RETIRED.partition && day >= RETIRED.day ? 0 : drawn;
    const timestampMs = midnightMs + PAUSE_MS + (elapsedMs % openMs) - below(DISORDER_MS);
    // A payment may name another payment's id, and then matches no order.
    const [topic, row] =
      below(2) === 0
        ? ["orders", { id, shop: below(SHOPS), customer: below(customers), amount: below(100) }]
        : ["payments", { payment: id, order_id: id - 1 - below(PAYMENT_DELAY_MAX_MS / stepMs) }];
    yield { topic, partition, key: null, timestampMs, row };
  }
}

/** Creates the topics. Returns the number of records written. */
export async function writeInputs(
  engine: KafkaEngine,
  directory: string,
  count: number,
  seed: number,
): Promise<number> {
  const spec = { partitions: SHARES.length, replicationFactor: 1, configs: { "retention.ms": "-1" } };
  for (const name of INPUTS.keys()) await new Admin(engine).createTopic({ ...spec, name });
  const producer = new Producer(engine);
  let written = 0;
  const write = async (inputs: readonly Input[]) => {
    for (const [topic, own] of Map.groupBy(inputs, (input) => input.topic)) {
      const lines = own.map(({ timestampMs, row }) => `${timestampMs},${Object.values(row).join()}\n`);
      appendFileSync(join(directory, topic), lines.join(""));
    }
    const { failures } = await producer.produceAll(inputs.map((at) => ({ ...at, value: JSON.stringify(at.row) })));
    const [failure] = failures.values();
    if (failure !== undefined) throw new KafkaError(failure);
    written += inputs.length;
  };
  const chunk: Input[] = [];
  for (const input of generate(count, seed)) if (chunk.push(input) === CHUNK_RECORDS) await write(chunk.splice(0));
  await write(chunk);
  return written;
}

/** The sum of the input topics' end offsets. */
export async function countInputs(engine: KafkaEngine): Promise<number> {
  const query = {
    partitions: [...SHARES.keys()],
    timestamp: LATEST,
    isolation: "uncommitted",
    timeoutMs: 60_000,
  } as const;
  let count = 0;
  for (const name of INPUTS.keys())
    for (const { offset } of (await new Admin(engine).listOffsets(engine.topic(name)!, query)).values())
      count += offset;
  return count;
}
