/**
 * While all clients produce and consume, the broker that leads their partitions and coordinates their groups is killed.
 * Idempotent producers lose, duplicate and reorder nothing, and members continue with another coordinator.
 * `CLIENTS_TARGET=kafka` runs this against Apache Kafka.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import { type ClientAgent, recordsOf, untilShared } from "../../references/clients/agent.ts";
import { coordinatedBy, createAssignedTopic, untilKnown } from "../../references/clients/kafka-requests.ts";
import type { Client, ClientName } from "../../references/clients/available.ts";
import { CLIENTS, ClientHarness, reportMissingClients } from "../../references/clients/client-harness.ts";
import { waitFor } from "../../fixtures/cluster/cluster.ts";

/** The minimum number of records per client before and after the kill. */
const BEFORE = 500;
const AFTER = 1_000;

interface ScenarioRun {
  readonly topic: string;
  readonly group: string;
  readonly member: ClientAgent;
  /** The number of acknowledged records, or the producer's error. */
  readonly outcome: { readonly count: number } | Error;
}

reportMissingClients();

let harness: ClientHarness;
/** The broker to kill. It leads every test partition and coordinates every group. */
let victim: number;
const runs = new Map<ClientName, ScenarioRun>();

const sentBy = (agent: ClientAgent) => {
  const last = agent.events.findLast((event) => event.event === "sent");
  return last?.event === "sent" ? last.count : 0;
};

beforeAll(async () => {
  harness = await ClientHarness.start("clients-broker-kill.long.test.ts");
  const { brokerIds } = harness.target;
  const [first, second, third] = brokerIds as [number, number, number];
  victim = second;
  const address = harness.target.addressOf(first);
  const started = await Promise.all(
    CLIENTS.map(async (client) => {
      const topic = `sequence-${client.name}`;
      await createAssignedTopic(address, topic, [[victim, first, third]]);
      await untilKnown(
        brokerIds.map((id) => harness.target.addressOf(id)),
        topic,
        1,
      );
      const group = await coordinatedBy(address, victim, `g-${client.name}`);
      const [writer, member] = [harness.agent(client), harness.another(client)];
      await member.call("join", { group, topic, sessionTimeoutMs: 10_000, autoCommit: true });
      await untilShared([member], [0]);
      return { client, topic, group, writer, member };
    }),
  );
  const sending = started.map(({ writer, topic }) =>
    writer.call("sequence", { topic, more: AFTER }).catch((error: Error) => error),
  );
  await waitFor(() => started.every(({ writer }) => sentBy(writer) >= BEFORE), {
    what: () => `${BEFORE} records of each; there are ${started.map(({ writer }) => sentBy(writer)).join()}`,
    timeoutMs: 60_000,
    everyMs: 5,
  });
  await harness.target.killBroker(victim);
  await Promise.all(started.map(({ writer }) => writer.call("finish", {})));
  const outcomes = await Promise.all(sending);
  for (const [at, { client, topic, group, member }] of started.entries())
    runs.set(client.name, { topic, group, member, outcome: outcomes[at]! });
});
afterAll(async () => {
  await harness?.stop();
});

function countOf({ outcome }: ScenarioRun): number {
  if (outcome instanceof Error) throw outcome;
  return outcome.count;
}

test.each(CLIENTS)("$name's idempotent producer loses, duplicates and reorders nothing", async (client) => {
  const run = runs.get(client.name)!;
  const count = countOf(run);
  const log = await harness.admin(client).call("read", { topic: run.topic, count });
  const numbers = Array.from({ length: count }, (_, i) => i);
  expect(log.map((record) => Number(record.value))).toEqual(numbers);
  expect(log.map((record) => record.offset)).toEqual(numbers);
  expect(await harness.admin(client).call("offsets", { topic: run.topic })).toEqual([
    { partition: 0, low: 0, high: count },
  ]);
});

test.each(CLIENTS)("$name's member continues in order with the new coordinator", async (client) => {
  const run = runs.get(client.name)!;
  const count = countOf(run);
  await waitFor(() => recordsOf(run.member).some((record) => record.offset === count - 1), {
    what: () => `the last record; there are ${recordsOf(run.member).length}`,
    timeoutMs: 40_000,
  });
  // A member that rejoins may reread uncommitted records, but must not skip any.
  let next = 0;
  for (const record of recordsOf(run.member)) {
    expect(record.offset).toBeLessThanOrEqual(next);
    next = record.offset + 1;
  }
});

async function untilCommitted(client: Client): Promise<void> {
  const run = runs.get(client.name)!;
  const { group, topic } = run;
  const count = countOf(run);
  let last: number | undefined;
  await waitFor(
    async () => {
      last = (await harness.admin(client).call("committed", { group, topic }))[0]?.offset;
      return last === count;
    },
    { what: () => `offset ${count} to be committed; ${last ?? "none"} is`, timeoutMs: 40_000 },
  );
}

/**
 * If the coordinator dies and leaves the metadata between two requests, version 2.12.1 of @platformatic/kafka refreshes
 * metadata in a loop until that broker returns, and never looks up the new coordinator (`Consumer.#handleError` does
 * only one of the two). On Apache Kafka, this requires a heartbeat interval above broker.session.timeout.ms.
 */
const KEEPS_DEAD_COORDINATOR: ClientName = "platformatic";

for (const client of CLIENTS.filter(({ name }) => name !== KEEPS_DEAD_COORDINATOR))
  test(`${client.name}'s member commits at the new coordinator`, () => untilCommitted(client));

for (const client of CLIENTS.filter(({ name }) => name === KEEPS_DEAD_COORDINATOR))
  test(`${client.name}'s member commits at the new coordinator, at the latest when the dead broker is back`, async () => {
    await harness.target.restartBroker(victim);
    await untilCommitted(client);
  });
