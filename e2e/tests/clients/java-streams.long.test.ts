/**
 * Java's Kafka Streams runs `CustomerTotals.java` with exactly_once_v2. It is killed during a transaction and loses its
 * state, and its results must still equal a plain computation. `CLIENTS_TARGET=kafka` runs this against Apache Kafka.
 */
import { rmSync } from "node:fs";
import { Consumer } from "@vitrine/kafka-client";
import { type KafkaEngine, openKafkaEngine, parseServers } from "@vitrine/kafka-client/network-engine";
import { afterAll, beforeAll, test } from "vitest";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { type Started, startProgram } from "../../fixtures/cluster/command-line.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { JAVA_FLAGS, javaProgram } from "../../references/clients/available.ts";
import { startTarget, type Target } from "../../references/clients/target.ts";
import { scenariosOn } from "../streams/runtime/scenario.ts";

interface Order {
  readonly id: string;
  readonly customer: string;
  readonly amount: number;
}

const PARTITIONS = 3;
const STEP_TIMEOUT_MS = 120_000;
const CUSTOMERS = Array.from({ length: 23 }, (_, at) => `customer-${at}`);
const ORDERS: readonly Order[] = Array.from({ length: 3_000 }, (_, at) => ({
  id: `order-${at}`,
  customer: CUSTOMERS[(at * 7) % CUSTOMERS.length]!,
  amount: 1 + ((at * 37) % 101),
}));
/** Paid before, around and after the kill. The remaining orders are never paid. */
const EARLY = ORDERS.slice(0, 1_000);
const INTERRUPTED = ORDERS.slice(1_000, 2_000);
const LATE = ORDERS.slice(2_000, 2_900);
const HANG_AT = INTERRUPTED[500]!;
const STORES = ["names", "payments-other-join-store", "payments-this-join-store", "totals"];

const nameOf = (customer: string) => customer.toUpperCase();

const paidRows = (paid: readonly Order[]) => paid.map(({ id, customer, amount }) => `${id}=${customer} ${amount}`);

function totalRows(paid: readonly Order[]): string[] {
  return Array.from(
    Map.groupBy(paid, ({ customer }) => customer),
    ([customer, own]) =>
      `${customer}=${nameOf(customer)} ${own.length} ${own.reduce((sum, { amount }) => sum + amount, 0)}`,
  );
}

describeWith(javaProgram("streams/CustomerTotals.java"), "Java's Kafka Streams", ({ classPath }) => {
  let target: Target;
  let engine: KafkaEngine;
  let servers: string;

  beforeAll(async () => {
    target = await startTarget();
    servers = target.brokerIds.map((id) => target.addressOf(id)).join();
    engine = await openKafkaEngine({ bootstrap: parseServers(servers)! });
  });
  afterAll(async () => {
    engine?.close();
    await target?.stop();
  });

  /** Waits until a record with this key is in the log, committed or not. */
  async function untilWritten(topic: string, key: string, what: () => string): Promise<void> {
    const consumer = new Consumer(engine, { isolation: "uncommitted" });
    consumer.assign(Array.from({ length: PARTITIONS }, (_, partition) => ({ topic, partition })));
    const isWritten = async () =>
      (await consumer.poll({ timeoutMs: 100 })).some(({ records }) =>
        records.some((record) => Buffer.from(record.key!).toString() === key),
      );
    await waitFor(isWritten, { what, timeoutMs: STEP_TIMEOUT_MS }).finally(() => consumer.close());
  }

  const scenario = scenariosOn(() => ({ engine, config: { bootstrapServers: servers } }), test);

  scenario(
    "joins and aggregates exactly once, across a kill and a restore from the changelogs",
    async (s, expect) => {
      const [payments, customers, paid] = [`${s.id}-payments`, `${s.id}-customers`, `${s.id}-paid`];
      const start = (...more: string[]) =>
        startProgram("java", [...JAVA_FLAGS, "-cp", classPath, "CustomerTotals", servers, s.id, s.stateDir, ...more]);
      const pay = (orders: readonly Order[]) =>
        s.produce(...orders.map(({ id, amount }) => ({ topic: payments, key: id, value: String(amount) })));
      const expectResults = async (orders: readonly Order[]) => {
        expect((await s.read(paid)).toSorted()).toEqual(paidRows(orders).toSorted());
        expect(await s.latest()).toEqual(totalRows(orders).toSorted());
        return true;
      };
      const untilResults = (app: Started, orders: readonly Order[]) =>
        waitFor(() => expectResults(orders), {
          what: () => `the results of ${orders.length} payments; the application logged:\n${app.stderr()}`,
          timeoutMs: STEP_TIMEOUT_MS,
          everyMs: 500,
        });

      await Promise.all([payments, customers, paid].map((topic) => s.createTopic(topic, PARTITIONS)));
      await s.produce(...CUSTOMERS.map((key) => ({ topic: customers, key, value: nameOf(key) })));
      // The first instance consumes all orders, so the second one can join them only from its restored store.
      await s.produce(...ORDERS.map(({ id, customer }) => ({ key: id, value: customer })));
      await pay(EARLY);
      const first = start(HANG_AT.id);
      await untilResults(first, EARLY);

      await pay(INTERRUPTED);
      await untilWritten(
        paid,
        HANG_AT.id,
        () => `${HANG_AT.id} in ${paid}; the application logged:\n${first.stderr()}`,
      );
      first.child.kill("SIGKILL");
      await first.finished;
      rmSync(s.stateDir, { recursive: true });

      const second = start();
      await pay(LATE);
      const all = [...EARLY, ...INTERRUPTED, ...LATE];
      await untilResults(second, all);
      second.child.stdin.end();
      const { code, stdout, stderr } = await second.finished;
      expect(code, stderr).toBe(0);
      expect(new Set(stdout.trim().split("\n"))).toEqual(new Set(STORES.map((store) => `restored ${store}`)));
      await expectResults(all);
    },
    PARTITIONS,
  );
});
