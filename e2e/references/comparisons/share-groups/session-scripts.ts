/** ShareFetch and ShareAcknowledge in the cases that the random sequences do not reach. */
import { randomUuid, seededRandom } from "@vitrine/core";
import { RawProducer } from "../../clients/raw-producer.ts";
import { waitFor } from "../../../fixtures/cluster/cluster.ts";
import { batchOf, type Client, type Configs } from "./client.ts";
import type { Script } from "./script.ts";
import { type Acknowledgement, NO_ACQUISITION, Session, type SessionRequest, TYPE } from "./session.ts";

const HOUR_MS = 3_600_000;

/** Two members of a new group, whose topic has batches of these sizes. */
async function setUp(client: Client, name: string, counts: readonly number[], configs: Configs = {}) {
  const topicId = await client.createQueue(name, configs);
  for (const count of counts) await client.produce(name, batchOf(count));
  const open = async (memberId: string) => new Session(await client.another(), name, memberId, topicId);
  return { topicId, open, a: await open("a"), b: await open("b") };
}

async function errorsOf(session: Session, ...acknowledgements: Acknowledgement[]) {
  return (await session.acknowledge({ acknowledgements })).errors;
}

export const SESSION_SCRIPTS: Readonly<Record<string, Script>> = {
  async "invalid-fields"(client, name, note) {
    const { topicId, a } = await setUp(client, name, []);
    const acknowledgements = [[0, 0, TYPE.accept]] as const;
    await a.fetch(NO_ACQUISITION);
    note("acknowledging before any fetch", await a.acknowledge({ acknowledgements }));
    await a.fetch();
    const cases: Record<string, SessionRequest> = {
      "no group id": { groupId: null },
      "no member id": { memberId: null },
      "an empty member id": { memberId: "" },
      "a long member id": { memberId: "m".repeat(37) },
      "no topics": { topics: [] },
      "no acknowledgements": {},
      "offset -1": { acknowledgements: [[-1, -1, TYPE.accept]] },
      "offset -2": { acknowledgements: [[-2, -2, TYPE.accept]] },
      "a huge range": { acknowledgements: [[0, 2 ** 50, TYPE.accept]] },
    };
    for (const [label, request] of Object.entries(cases))
      note(label, [(await a.fetch(request)).errors, (await a.acknowledge(request)).errors]);
    note("an unknown acquire mode", (await a.fetch({ shareAcquireMode: 2 })).errors);
    for (const [label, groupId, id, partition] of [
      ["an unknown topic", name, randomUuid(seededRandom(1)), 0],
      ["an unknown partition", name, topicId, 7],
      ["a negative partition", name, topicId, -1],
      ["an unknown group", `${name}-missing`, topicId, 0],
    ] as const) {
      const session = new Session(await client.another(), groupId, label, id, partition);
      const fail = async () => (await session.fetch({ maxWaitMs: 1_000 })).errors[0];
      note(`fetching ${label}`, await waitFor(fail, { what: `an error for ${label}` }));
      await session.fetch({ shareSessionEpoch: 0, topics: [] });
      note(`acknowledging ${label}`, await errorsOf(session, ...acknowledgements));
      note(
        `fetching no records of ${label}`,
        (await session.fetch({ ...NO_ACQUISITION, shareSessionEpoch: 0 })).errors,
      );
    }
  },

  async "session-partitions"(client, name, note) {
    const { topicId, a, b } = await setUp(client, name, [2, 2, 2, 2, 2]);
    for (const limit of ["maxRecords", "maxBytes"]) note(`${limit} 0`, await a.fetch({ [limit]: 0 }));
    note("a remembered partition", await a.poll({ topics: [], maxRecords: 1 }));
    note("a forgotten partition", await a.fetch({ topics: [], forgottenTopicsData: [{ topicId, partitions: [0] }] }));
    note("acknowledging a forgotten partition", await errorsOf(a, [0, 0, TYPE.accept]));
    note("acknowledging does not add it", await a.fetch({ topics: [] }));
    note("forgetting keeps the locks", await b.poll({ maxRecords: 1 }));
    note("MinBytes is not reached", await a.poll({ maxRecords: 1, minBytes: 100_000 }));
    note("BatchSize 0", (await a.poll({ batchSize: 0 })).acquired);
  },

  async disconnect(client, name, note) {
    const { a, b, open } = await setUp(client, name, [6]);
    await a.poll();
    await b.fetch();
    const replacement = await open("a");
    note("a session on a new connection", await replacement.fetch());
    note("it has the old session's locks", await errorsOf(replacement, [2, 3, TYPE.accept]));
    replacement.client[Symbol.dispose]();
    note("its disconnect releases them", await b.poll());
    note("and ends the session", await a.fetch());
  },

  async expiry(client, name, note) {
    const { a, b } = await setUp(client, name, [3], { "share.record.lock.duration.ms": "1000" });
    note("the first delivery", await a.poll());
    note("the second delivery", await b.poll());
    note("a late accept", await errorsOf(a, [0, 2, TYPE.accept]));
  },

  async "offset-reset"(client, name, note) {
    for (const [at, reset] of ["latest", "by_duration:PT2H", "by_duration:P1D"].entries()) {
      const topic = `${name}-${at}`;
      const { a } = await setUp(client, topic, [], { "share.auto.offset.reset": reset });
      for (const hours of [3, 1]) await client.produce(topic, batchOf(2, {}, Date.now() - hours * HOUR_MS));
      note(reset, await a.fetch());
      await client.produce(topic, batchOf(1));
      note(`after ${reset}`, await a.poll());
    }
  },

  async "start-offset"(client, name, note) {
    const { a } = await setUp(client, name, [4]);
    await a.poll();
    await errorsOf(a, [0, 3, TYPE.accept]);
    const { startOffset, lag } = (await client.describeOffsets(name, name)).topics[0]!.partitions[0]!;
    note("the described start offset", { startOffset, lag });
    note("a range across the start offset", await errorsOf(a, [3, 4, TYPE.accept]));
  },

  async "deleted-records"(client, name, note) {
    const { a, b } = await setUp(client, name, [2, 6]);
    await a.poll({ maxRecords: 1 });
    await client.deleteRecords(name, 5);
    note("a partly deleted batch", (await b.poll()).acquired);
    note("accepting deleted records", await errorsOf(a, [0, 1, TYPE.accept]));
  },

  async "aborted-records"(client, name, note) {
    const { a } = await setUp(client, name, [], { "share.isolation.level": "read_committed" });
    const producer = new RawProducer({ brokerIds: [1], addressOf: () => client.address }, name, 2, 900_000);
    note("aborting", [await producer.init(), await producer.produce(name, 0, ["a", "b"]), await producer.end(false)]);
    await client.waitForStableOffset(name, 3);
    note("a fetch of only aborted records", (await a.fetch({ maxRecords: 1 })).acquired);
    note("an aborted record", await errorsOf(a, [0, 0, TYPE.accept]));
  },
};
