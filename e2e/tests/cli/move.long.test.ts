/** `vitrine move` between real clusters: the seeded model, and the command itself. kafkajs verifies every result. */
import { spawn } from "node:child_process";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { expectSame } from "../../../packages/operations/test/move/invariants.ts";
import { DAY_MS, runModel, SOURCE_RETENTION_MS } from "../../../packages/operations/test/move/model.ts";
import { runMove } from "../../../packages/operations/test/move/run-move.ts";
import { startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { kafkaJars } from "../../fixtures/kafka/kafka-jars.ts";
import { startKafka } from "../../fixtures/kafka/kafka-peer.ts";
import { KafkajsSite } from "../../fixtures/kafka/kafkajs-site.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";

const KINDS = ["plain", "compacted", "compacted-deleted", "append-time"] as const;
const SEEDS = Number(process.env["MOVE_MODEL_SEEDS"] ?? 1);
const CLEAN_EVERY_MS = "50";
const SLOW_MS = 600_000;

const running = new AsyncDisposableStack();
let source: KafkajsSite;

async function openSite(servers: string): Promise<KafkajsSite> {
  return running.adopt(await KafkajsSite.open(servers), (site) => site.close());
}

async function startVitrine(env: Readonly<Record<string, string>> = {}): Promise<KafkajsSite> {
  const cleaning = {
    VITRINE_SET_LOG_CLEANER_BACKOFF_MS: CLEAN_EVERY_MS,
    VITRINE_SET_LOG_RETENTION_CHECK_INTERVAL_MS: CLEAN_EVERY_MS,
  };
  const cluster = running.use(await startCluster({ args: ["--brokers", "1"], env: { ...cleaning, ...env } }));
  return openSite(cluster.bootstrapServers);
}

beforeAll(async () => {
  source = await startVitrine({ VITRINE_SET_LOG_RETENTION_MS: SOURCE_RETENTION_MS });
});
afterAll(() => running.disposeAsync());

let nextSerial = 0;

/** Old enough for the default retention to delete them, and each in a segment of its own under `segment.ms=100`. */
const records = (count: number, fields: object = {}) =>
  Array.from({ length: count }, () => {
    const serial = nextSerial++;
    return { serial, key: `k${serial}`, value: "v", timestampMs: Date.now() - 30 * DAY_MS + 200 * serial, ...fields };
  });

/** `name` keeps the topics of different targets apart at the source, and `firstSeed` gives each its own histories. */
function targetTests(name: string, firstSeed: number, target: () => KafkajsSite): void {
  test.each(KINDS)(
    "%s topic: after random changes and kills, a successful move leaves the same data",
    async (kind) => {
      for (let at = 0; at < SEEDS; at++) {
        const seed = firstSeed + KINDS.length * at + KINDS.indexOf(kind);
        const { verified } = await runModel({ source, target: target(), seed, kind, rounds: 5, burst: 55 });
        expect(verified).toBeGreaterThan(0);
      }
    },
    SLOW_MS,
  );

  test(
    "a move that is killed before or after any one of its writes is completed by the next",
    async () => {
      let killAt = 0;
      for (let isKilled = true; isKilled; killAt++) {
        const topic = `${name}-killed-${killAt}`;
        await source.createTopic(topic, 1, { "message.timestamp.type": "LogAppendTime" });
        await (
          await source.transact(topic, 0, records(3))
        )(true);
        await source.produce(topic, 0, records(3));
        await source.commit("billing", topic, 0, 5);
        const atStep = (step: number) => (step === killAt ? "kill" : undefined);
        isKilled = (await runMove(source, target(), { topics: [topic], atStep })) === null;
        await source.deleteRecords(topic, 0, 1);
        expect(await runMove(source, target(), { topics: [topic] })).toMatchObject({ differences: [], behind: [] });
        await expectSame(source, target(), topic);
      }
      expect(killAt).toBeGreaterThan(20);
    },
    SLOW_MS,
  );

  test("a key whose tombstone the source has removed is deleted, and stays so after the target compacts", async () => {
    const topic = `${name}-erased`;
    const eager = { "segment.ms": "100", "delete.retention.ms": "1", "min.cleanable.dirty.ratio": "0.001" };
    await source.createTopic(topic, 1, {});
    // A record without a key, from before the topic was compacted.
    await source.produce(topic, 0, [...records(1, { key: null }), ...records(1, { key: "erased" }), ...records(20)]);
    await source.configure(topic, { "cleanup.policy": "compact" });
    const move = async () =>
      expect(await runMove(source, target(), { topics: [topic] })).toMatchObject({ differences: [], behind: [] });
    await move();
    await source.configure(topic, { "cleanup.policy": "compact", ...eager });
    await source.produce(topic, 0, records(1, { key: "erased", value: null }));
    const isGoneFrom = (site: KafkajsSite) => async () => {
      await source.produce(topic, 0, records(1, { key: "other", timestampMs: Date.now() }));
      if (site !== source) await move();
      return (await site.read(topic, 0)).records.every(({ key }) => key !== "erased");
    };
    await waitFor(isGoneFrom(source), { what: "the source to remove the tombstone", timeoutMs: 60_000 });
    await waitFor(isGoneFrom(target()), { what: "the target to remove the key", timeoutMs: 60_000 });
    await expectSame(source, target(), topic);
  });

  test("a second move that runs between a note and its write duplicates nothing", async () => {
    const topic = `${name}-twice`;
    await source.createTopic(topic, 1, { "retention.ms": "-1" });
    await source.produce(topic, 0, records(5));
    const overtake = async () => {
      await source.produce(topic, 0, records(2));
      expect((await runMove(source, target(), { topics: [topic] }))?.matches).toBe(true);
    };
    const late = await runMove(source, target(), {
      topics: [topic],
      atStep: (step) => (step === 4 ? overtake() : undefined),
    });
    expect(late?.differences).toEqual([expect.stringContaining("another producer or move is writing")]);
    expect((await runMove(source, target(), { topics: [topic] }))?.matches).toBe(true);
    await expectSame(source, target(), topic);
  });
}

describe("to Vitrine", () => {
  let target: KafkajsSite;
  beforeAll(async () => {
    target = await startVitrine();
  });

  targetTests("vitrine", 1_000, () => target);

  async function startCommand(topic: string) {
    const args = ["move", "--from", source.servers, "--to", target.servers, "--topic", topic];
    const child = spawn(process.execPath, [await vitrineEntry(), ...args]);
    let output = "";
    for (const stream of [child.stdout, child.stderr])
      stream.on("data", (chunk: Buffer) => (output += chunk.toString()));
    const ended = new Promise<object>((resolve) => child.once("close", (code) => resolve({ code, output })));
    return { child, ended };
  }

  const exit = (code: number, output: string) => ({ code, output: expect.stringContaining(output) as unknown });

  test("the command exits with 2 while it is behind, 0 when the target matches, and 1 when it differs", async () => {
    const run = async () => (await startCommand("codes")).ended;
    await source.createTopic("codes", 1, {});
    const endTransaction = await source.transact("codes", 0, records(2));
    expect(await run()).toEqual(exit(2, "an open transaction at the source holds back 2 offsets"));
    await endTransaction(true);
    expect(await run()).toEqual(exit(0, "the target matches the source"));
    await target.clean();
    await expectSame(source, target, "codes");
    await target.produce("codes", 0, records(1));
    expect(await run()).toEqual(exit(1, "codes-0 has records at the target that do not match the source"));
  });

  test("SIGINT restores relaxed settings", async () => {
    const settings = { "message.timestamp.type": "LogAppendTime" };
    await source.createTopic("interrupted", 1, settings);
    await source.produce("interrupted", 0, records(5_000));
    // One record per batch, so that the copy is far from complete when the signal arrives.
    await source.configure("interrupted", { ...settings, "max.message.bytes": "250" });
    const { child, ended } = await startCommand("interrupted");
    const type = async () => (await target.describe("interrupted"))?.settings["message.timestamp.type"];
    await waitFor(async () => (await type()) === "CreateTime", { what: "the setting to be relaxed" });
    child.kill("SIGINT");
    expect(await ended).toEqual(exit(1, "interrupted; run the same command again"));
    expect(await type()).toBe("LogAppendTime");
  });
});

describeWith(kafkaJars(), "to Apache Kafka", ({ classPath }) => {
  let kafka: KafkajsSite;
  beforeAll(async () => {
    const settings = {
      "log.cleaner.backoff.ms": CLEAN_EVERY_MS,
      "log.cleaner.dedupe.buffer.size": "4000000",
      "log.retention.check.interval.ms": CLEAN_EVERY_MS,
      "log.initial.task.delay.ms": "0",
      "offsets.topic.num.partitions": "1",
      "transaction.state.log.num.partitions": "1",
    };
    kafka = await openSite(
      running.use(await startKafka(classPath, { brokers: 1, heap: "300m", settings })).bootstrapServers,
    );
  }, SLOW_MS);

  targetTests("kafka", 2_000, () => kafka);

  test(
    "and back: the model holds with Apache Kafka as the source of a compacted topic",
    async () => {
      for (let seed = 3_000; seed < 3_000 + SEEDS; seed++) {
        const { verified } = await runModel({
          source: kafka,
          target: source,
          seed,
          kind: "compacted",
          rounds: 5,
          burst: 5,
        });
        expect(verified).toBeGreaterThan(0);
      }
    },
    SLOW_MS,
  );
});
