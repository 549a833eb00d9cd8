/** A leader is cut off while a Kafka client writes to it with acks=1, and discards those records when it rejoins. */
import { expect } from "@playwright/test";
import type { LiveEvent } from "@vitrine/api";
import type { Console } from "../../fixtures/browser/browser-cluster.ts";
import { type Discard, type Isolation, ledBy, timed } from "./books.ts";
import { ageOf, type Claim, count, says } from "./claims.ts";
import { workAndCompare } from "./disruptions.ts";
import { comparePictures } from "./pictures.ts";
import type { Workload } from "./workload.ts";

export async function isolate(ui: Console, workload: Workload): Promise<void> {
  const { books } = workload;
  // Not the orders, because their consumer would keep fetching from the isolated broker.
  const topic = workload.pick([books.payments, books.profiles]);
  const partition = workload.between(0, topic.logs.length - 1);
  const broker = topic.placements[partition]!.leader;
  const log = topic.logs[partition]!;
  const compare = (claims: () => Claim[] = () => []) => comparePictures(ui, books, topic, { isWatched: true, claims });

  // With its first write, the producer learns who the leader is. It has no reason to ask again.
  await using producer = await workload.connectWithAcks1();
  const first = workload.records(topic, 1, () => ({ partition }));
  topic.writes.push({ ...(await timed(() => producer.write(topic, first[0]!, log.length))), records: first });
  log.push(...first);
  await workload.settle();
  await compare();

  const offset = log.length;
  const placements = new Map(books.topics.map((one) => [one, one.placements]));
  const isolation: Isolation = { broker, topic, partition, placements, records: [] };
  const writeToIsolated = async () => {
    for (const record of workload.records(topic, workload.between(1, 6), () => ({ partition }))) {
      await producer.write(topic, record, offset + isolation.records.length);
      isolation.records.push(record);
    }
  };
  const { ends } = books;
  const leaders = ledBy(books.placements, broker);
  const before = await discardCounters(workload, broker);
  books.downBroker = broker;
  books.isolation = isolation;
  const period = await timed(async () => {
    await workload.call("POST", `/brokers/${broker}/isolate`);
    await writeToIsolated();
    await workload.readPlacements();
  });
  books.lastDeparture = { ...period, broker, action: "isolate", leaders, ends: [ends, ends] };
  await compare();
  // The console times a failover until its gateway learns of it, which in an isolation can be after the Kafka client.
  books.lastDeparture = { ...books.lastDeparture, toMs: Date.now() };

  // The new leader gives the same offsets to other records, and the former one still acknowledges writes.
  await workload.write(topic, workload.records(topic, workload.between(3, 9)));
  await writeToIsolated();
  await compare();

  const rejoin = await timed(async () => {
    await workload.call("POST", `/brokers/${broker}/rejoin`);
    books.downBroker = null;
    books.isolation = null;
    await workload.settle();
  });
  const discard = (books.discard = { ...rejoin, broker, topic, partition, offset, records: isolation.records });
  await compare(() => [problemText(discard)]);
  await expectReported(workload, discard, before);

  // The problem's advice: produce the missing records again, with acks=all, and then dismiss it.
  await workload.write(
    topic,
    isolation.records.map((record) => ({ ...record, timestamp: Date.now() })),
  );
  await ui.page.getByTestId("problem-dismiss").click();
  await compare();
  await workAndCompare(ui, workload);
}

function problemText({ broker, topic, partition, offset, records, fromMs }: Discard): Claim {
  const lost = count(records.length, "record");
  const range = says`${`offsets ${offset} to ${offset + records.length - 1}`} of partition ${partition}`;
  const age = ageOf({ fromMs, toMs: Date.now() });
  return says`Topic ${topic.name} lost ${lost} written with acks=0 or acks=1 (${range}) for ${age}
    With acks=0 or acks=1, ${/\D+/} Broker ${broker} lost its leadership ${/\D+/} ${age} ago: ${range} (${lost})
    Next step: Check which records are missing before you produce them again, because a producer that received no
    response may have retried. To prevent this, use acks=all in the producers, and
    min.insync.replicas=2 or more on a topic with three replicas. Then dismiss this problem. Since ${/[\d-]+ [\d:]+/}`;
}

/** All records that the broker has discarded, and those among them that were acknowledged. */
async function discardCounters({ cluster }: Workload, broker: number): Promise<number[]> {
  const { http } = cluster.ready.brokers.find(({ id }) => id === broker)!;
  const metrics = await (await cluster.fetch(new URL("/metrics", http).href)).text();
  return ["records", "acknowledged_records"].map((name) =>
    Number(new RegExp(`^vitrine_discarded_${name}_total (\\d+)$`, "m").exec(metrics)![1]),
  );
}

async function expectReported(workload: Workload, discard: Discard, countersBefore: readonly number[]): Promise<void> {
  const { broker, topic, partition, offset, records } = discard;
  const events = async () => {
    const { data } = await workload.call<{ data: { e: LiveEvent }[] }>("GET", "/cluster/events?limit=10000");
    return data.map(({ e }) => e).filter((e) => e.type === "discard" && (e.topic === topic.name || e.acknowledged > 0));
  };
  await expect.poll(events, { message: "the events" }).toMatchObject([
    {
      topic: topic.name,
      p: partition,
      broker,
      leader: topic.placements[partition]!.leader,
      cause: "leader-change",
      first_offset: offset,
      last_offset: offset + records.length - 1,
      acknowledged: records.length,
      exact: true,
    },
  ]);
  const [all, acknowledged] = await discardCounters(workload, broker);
  expect(acknowledged, "discarded records that were acknowledged").toBe(records.length);
  // The broker may also have written a group's or a transaction's state, which was never acknowledged.
  expect(all! - countersBefore[0]!, "all discarded records").toBeGreaterThanOrEqual(records.length);
}
