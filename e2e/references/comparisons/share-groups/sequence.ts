/** Sends one random sequence to both brokers, and compares the responses to every step. */
import { deepStrictEqual, strictEqual } from "node:assert";
import { RawProducer } from "../../clients/raw-producer.ts";
import { batchOf, Client, type Configs } from "./client.ts";
import { MEMBER_COUNT, type Profile, RandomSteps, type SessionStep, type Step } from "./random-steps.ts";
import { Session, type SessionResult, TYPE } from "./session.ts";

const STEP_COUNT = 200;

export interface Addresses {
  readonly kafka: string;
  readonly vitrine: string;
}

type Queue = Awaited<ReturnType<typeof createQueue>>;

/** Throws at the first difference, with the steps that led to it. Returns the responses. */
export async function compareSequence(
  addresses: Addresses,
  profile: Profile,
  seed: number,
  name = `${profile}-${seed}`,
): Promise<SessionResult[]> {
  const steps = new RandomSteps(profile, seed);
  using kafkaClient = await Client.open(addresses.kafka);
  using vitrineClient = await Client.open(addresses.vitrine);
  const [kafka, vitrine] = await Promise.all([
    createQueue(kafkaClient, name, steps.configs),
    createQueue(vitrineClient, name, steps.configs),
  ]);
  const history = [JSON.stringify(steps.configs)];
  const results: SessionResult[] = [];
  try {
    for (let at = 0; at < STEP_COUNT; at++) {
      const step = steps.next();
      history.push(JSON.stringify(step));
      if (!("member" in step)) {
        deepStrictEqual(...(await Promise.all([apply(vitrine, step), apply(kafka, step)])));
        continue;
      }
      const actual = await vitrine.sessions[step.member]![step.type](step.request);
      history.push(`  Vitrine: ${JSON.stringify([...actual.errors, ...actual.acquired])}`);
      deepStrictEqual(actual, await sendToKafka(kafka, profile, step, actual.acquired.length > 0));
      steps.observe(step, actual);
      results.push(actual);
    }
  } catch (cause) {
    throw new Error(`${name} differs from Kafka at the last of these steps:\n${history.join("\n")}`, { cause });
  }
  return results;
}

async function sendToKafka(
  queue: Queue,
  profile: Profile,
  { type, member, request }: SessionStep,
  expectsRecords: boolean,
): Promise<SessionResult> {
  const session = queue.sessions[member]!;
  // With a full window, Kafka waits even if MinBytes is 0.
  const result = await session[type]({ ...(profile === "lock-window" && { maxWaitMs: 5 }), ...request });
  if (request.shareSessionEpoch === -1) await queue.waitForStateWrites();
  if (!expectsRecords || result.acquired.length > 0) return result;
  // Kafka's fetch is empty if it skipped aborted or deleted records, or if the previous fetch still has the partition.
  const { shareSessionEpoch: _epoch, acknowledgements: _sent, ...limits } = request;
  return { ...(await session.poll(limits)), errors: result.errors };
}

async function apply({ client, name, producer }: Queue, step: Exclude<Step, SessionStep>): Promise<unknown> {
  switch (step.type) {
    case "produce":
      return client.produce(name, batchOf(step.count, { compression: step.compression }));
    case "produceInTransaction":
      if (producer.producerId < 0) strictEqual(await producer.init(), "NONE");
      return strictEqual(
        await producer.produce(
          name,
          0,
          Array.from({ length: step.count }, (_, at) => `transactional ${at}`),
        ),
        "NONE",
      );
    case "endTransaction":
      strictEqual(await producer.end(step.commits), "NONE");
      return client.waitForStableOffset(name, step.endOffset);
    case "deleteRecords":
      return client.deleteRecords(name, step.offset);
    case "lag":
      return (await client.describeOffsets(name, name)).topics[0]!.partitions[0]!.lag;
  }
}

async function createQueue(client: Client, name: string, configs: Configs) {
  const topicId = await client.createQueue(name, configs, 2);
  const open = async (memberId: string, partition: number) =>
    new Session(await client.another(), name, memberId, topicId, partition);
  const sessions = await Promise.all(Array.from({ length: MEMBER_COUNT }, (_, at) => open(`member-${at}`, 0)));
  // Loads the share partition, for which a fetch with a short MaxWaitMs would not wait.
  await sessions[0]!.fetch();
  const producer = new RawProducer({ brokerIds: [1], addressOf: () => client.address }, name, 2, 900_000);

  const barrier = await open("barrier", 1);
  await client.produce(name, batchOf(2 * STEP_COUNT), 1);
  await barrier.poll();
  let offset = 0;
  /**
   * Kafka confirms the end of a session before its records are released. State writes are sent in order, so that has
   * happened after two later writes to the other partition: the first can share a request with the release.
   */
  const waitForStateWrites = async () => {
    for (const end = offset + 2; offset < end; offset++)
      deepStrictEqual((await barrier.acknowledge({ acknowledgements: [[offset, offset, TYPE.accept]] })).errors, []);
  };
  return { client, name, sessions, producer, waitForStateWrites };
}
