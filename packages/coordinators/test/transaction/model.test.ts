import type { TopicPartition } from "@vitrine/core";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { TestPartition, type ClientTransaction } from "./test-partition.ts";
import { producerOf, TestTransactions, type Delivery, type Producer } from "./test-transactions.ts";

/**
 * Clients with one transactional id behave like client libraries: they initialize, write, end transactions, retry,
 * pause and resume. Markers are late, duplicated or from a deposed coordinator. Writes stall, the coordinator changes
 * and time passes. After each step, the test coordinator checks that a replay yields the live state and that no request
 * gets two responses.
 */
interface Client {
  readonly isV2: boolean;
  producer: Producer | null;
  transaction: ClientTransaction | null;
  waiting: { readonly token: number; readonly take: (reply: string) => void } | null;
}

type Step =
  | { readonly do: "write"; readonly who: number; readonly partition: number }
  | { readonly do: "end" | "settle"; readonly who: number; readonly commits: boolean }
  | { readonly do: "begin" | "recover"; readonly who: number }
  | { readonly do: "deliver" | "confirm"; readonly which: number; readonly isTwice: boolean }
  | { readonly do: "pass"; readonly ms: number }
  | { readonly do: "hold" | "rejectWrites" | "withholdIds"; readonly on: boolean }
  | { readonly do: "failOver" };

const who = fc.nat(2);
const which = fc.nat(20);
const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 12, arbitrary: fc.record({ do: fc.constant("write" as const), who, partition: fc.nat(2) }) },
  { weight: 6, arbitrary: fc.record({ do: fc.constant("end" as const), who, commits: fc.boolean() }) },
  { weight: 2, arbitrary: fc.record({ do: fc.constant("settle" as const), who, commits: fc.boolean() }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constantFrom("begin" as const, "recover" as const), who }) },
  {
    weight: 24,
    arbitrary: fc.record({
      do: fc.constantFrom("deliver" as const, "confirm" as const),
      which,
      isTwice: fc.boolean(),
    }),
  },
  { weight: 2, arbitrary: fc.record({ do: fc.constant("pass" as const), ms: fc.constantFrom(10, 1_000, 30_000) }) },
  {
    weight: 2,
    arbitrary: fc.record({
      do: fc.constantFrom("hold" as const, "rejectWrites" as const, "withholdIds" as const),
      on: fc.boolean(),
    }),
  },
  { weight: 1, arbitrary: fc.record({ do: fc.constant("failOver" as const) }) },
);

test.each([
  ["before v2", 0, 0],
  ["in v2", 2, 0],
  ["before v2, near the last epoch", 0, 32_763],
  ["in v2, near the last epoch", 2, 32_763],
])("a transaction commits in all partitions or in none, %s (TC1 TC4 TC61)", async (_name, version, epoch) => {
  let committed = 0;
  let aborted = 0;
  await fc.assert(
    fc.property(fc.array(step, { minLength: 5, maxLength: 150 }), (steps) => {
      const run = new Run(version, epoch);
      for (const each of steps) run.step(each);
      run.end();
      committed += run.countOf("committed");
      aborted += run.countOf("aborted");
    }),
    { numRuns: 80 },
  );
  // Otherwise the test would cover too few transactions.
  expect(committed).toBeGreaterThan(15);
  expect(aborted).toBeGreaterThan(15);
});

class Run {
  readonly t: TestTransactions;
  readonly #clients: readonly Client[];
  readonly #partitions = Array.from({ length: 3 }, () => new TestPartition());
  readonly #transactions: ClientTransaction[] = [];
  /** The markers and confirmations in flight. */
  readonly #markers: { readonly delivery: Delivery; readonly at: TopicPartition }[] = [];
  readonly #confirmations: { readonly delivery: Delivery; readonly at: TopicPartition }[] = [];

  constructor(transactionVersion: number, epoch: number) {
    // One client never uses transactions v2.
    this.#clients = [false, true, true].map((isNew) => ({
      isV2: isNew && transactionVersion >= 2,
      producer: null,
      transaction: null,
      waiting: null,
    }));
    this.t = epoch > 0 ? TestTransactions.atEpoch(epoch) : new TestTransactions();
    this.t.transactionVersion = transactionVersion;
  }

  countOf(outcome: "committed" | "aborted"): number {
    return this.#transactions.filter(({ outcomes }) => outcomes.has(outcome)).length;
  }

  step(each: Step): void {
    const { t } = this;
    switch (each.do) {
      case "write":
        this.#write(this.#clients[each.who]!, each.partition);
        break;
      case "end":
        this.#end(this.#clients[each.who]!, each.commits);
        break;
      case "settle":
        this.#settle(this.#clients[each.who]!, each.commits);
        break;
      case "begin":
        this.#forget(this.#clients[each.who]!);
        break;
      case "recover":
        this.#recover(this.#clients[each.who]!);
        break;
      case "deliver":
        this.#deliver(each.which, each.isTwice);
        break;
      case "confirm":
        this.#confirm(each.which, each.isTwice);
        break;
      case "pass":
        t.pass(each.ms);
        break;
      case "hold":
        t.commitsAtOnce = !each.on;
        if (!each.on) t.commitAll();
        break;
      case "rejectWrites":
        t.writeError = each.on ? "NOT_ENOUGH_REPLICAS" : null;
        break;
      case "withholdIds":
        t.givesIds = !each.on;
        if (!each.on) t.giveIds();
        break;
      case "failOver":
        t.failOver();
        break;
    }
    this.#send();
    for (const transaction of this.#transactions) this.#check(transaction);
  }

  /** Once all faults are removed, no transaction stays open, and every request gets a response. */
  end(): void {
    for (let round = 0; round < 4; round++) {
      this.#heal();
      this.step({ do: "pass", ms: 100_000 });
    }
    this.#heal();
    expect(this.#partitions.map(({ openCount }) => openCount)).toEqual([0, 0, 0]);
    expect(this.t.line).toMatch(/^(?:none|Empty|Complete)/);
    expect([...this.t.open]).toEqual([]);
  }

  /** Removes all faults, and delivers the messages in flight. */
  #heal(): void {
    for (const what of ["rejectWrites", "hold", "withholdIds"] as const) this.step({ do: what, on: false });
    // Let failed completions be retried.
    this.t.pass(1_000);
    while (this.#markers.length + this.#confirmations.length > 0) {
      this.#deliver(0, false);
      this.#confirm(0, false);
    }
  }

  /** Lets one client complete a transaction without faults. */
  #settle(client: Client, commits: boolean): void {
    for (let round = 0; round < 8; round++) {
      this.#heal();
      if (round % 2 === 0) this.#write(client, round % 3);
      else this.#end(client, commits);
    }
  }

  #check({ outcomes, commits, isAcknowledged }: ClientTransaction): void {
    expect(outcomes.size).toBeLessThanOrEqual(1);
    if (commits !== true) expect(outcomes.has("committed")).toBe(false);
    else if (isAcknowledged) expect(outcomes.has("aborted")).toBe(false);
  }

  /** Handles the client's pending response, and initializes it if necessary. Returns whether it can send a request. */
  #isReady(client: Client): client is Client & { producer: Producer } {
    const { waiting } = client;
    if (waiting) {
      const reply = this.t.replyTo(waiting.token);
      if (reply === null) return false;
      client.waiting = null;
      waiting.take(reply);
    }
    if (client.producer) return client.waiting === null;
    this.#begin(client, {});
    return false;
  }

  #begin(client: Client, fields: { producerId?: number; producerEpoch?: number }): void {
    const take = (reply: string) => {
      if (reply.includes("@")) client.producer = producerOf(reply);
    };
    client.waiting = { token: this.t.sendInit(fields), take };
  }

  /** Bumps the epoch of the client's current producer id (KIP-360). */
  #recover(client: Client): void {
    if (!this.#isReady(client) || client.transaction) return;
    const { id: producerId, epoch: producerEpoch } = client.producer;
    this.#forget(client);
    this.#begin(client, { producerId, producerEpoch });
  }

  #write(client: Client, partition: number): void {
    if (!this.#isReady(client) || client.transaction?.commits != null) return;
    const { producer } = client;
    if (!client.transaction) {
      client.transaction = { commits: null, isAcknowledged: false, outcomes: new Set() };
      this.#transactions.push(client.transaction);
    }
    const { transaction } = client;
    // Before v2 the client adds the partition; in v2 the partition's leader does.
    const token = this.t.sendAdd(producer, { t: [partition] }, client.isV2 ? 5 : 3);
    const take = (reply: string) => {
      if (reply === "NONE" && this.#partitions[partition]!.append(producer, transaction)) return;
      if (!isRetriable(reply)) this.#forget(client);
    };
    client.waiting = { token, take };
  }

  #end(client: Client, commits: boolean): void {
    if (!this.#isReady(client) || !client.transaction) return;
    const { transaction, producer } = client;
    transaction.commits ??= commits;
    const token = this.t.sendEnd(producer, transaction.commits, client.isV2 ? 5 : 4);
    const take = (reply: string) => {
      if (isRetriable(reply)) return;
      if (!reply.includes("@")) return this.#forget(client);
      transaction.isAcknowledged = true;
      client.transaction = null;
      if (client.isV2) client.producer = producerOf(reply);
    };
    client.waiting = { token, take };
  }

  /** The client abandons its transaction and restarts as a new producer. */
  #forget(client: Client): void {
    client.producer = null;
    client.transaction = null;
    client.waiting = null;
  }

  #send(): void {
    for (const delivery of this.t.deliveries.splice(0))
      for (const at of delivery.partitions) this.#markers.push({ delivery, at });
  }

  #deliver(index: number, isTwice: boolean): void {
    if (this.#markers.length === 0) return;
    const at = index % this.#markers.length;
    const marker = this.#markers[at]!;
    // Before v2, a duplicate marker could end the next transaction, as in Kafka. KIP-890 fixes that.
    if (!isTwice || marker.delivery.transactionVersion < 2) this.#markers.splice(at, 1);
    if (this.#partitions[marker.at.partition]!.mark(marker.delivery)) this.#confirmations.push(marker);
  }

  #confirm(index: number, isTwice: boolean): void {
    if (this.#confirmations.length === 0) return;
    const at = index % this.#confirmations.length;
    const { delivery, at: partition } = this.#confirmations[at]!;
    if (!isTwice) this.#confirmations.splice(at, 1);
    // The confirmation would go to a coordinator that no longer exists.
    if (delivery.coordinatorEpoch !== this.t.leaderEpoch) return;
    this.t.written(delivery, [partition]);
    this.#send();
  }
}

function isRetriable(reply: string): boolean {
  return reply === "CONCURRENT_TRANSACTIONS" || reply.includes("COORDINATOR");
}
