import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { startListeningBroker } from "../../../../connect/test/one-broker.ts";
import { eventually, tables, useDatabase } from "../../../test/cdc-database.ts";
import { type Settings, configOf, naming } from "../../../test/cdc-samples.ts";
import { startTask } from "../../../test/cdc-task.ts";
import { positionOf } from "../position.ts";
import { type TopicProgress, progressOf } from "./progress.ts";
import { SignalTopic } from "./signal-topic.ts";

let broker: Awaited<ReturnType<typeof startListeningBroker>>;
beforeAll(async () => void (broker = await startListeningBroker()));
afterAll(() => broker.stop());

const channel = () => ({
  "signal.enabled.channels": "kafka",
  "signal.kafka.bootstrap.servers": `127.0.0.1:${broker.listener.port}`,
});
const untilDisconnected = () => eventually(() => broker.listener.connectionCount === 0);

/** Reads until the signal "last" or an error. */
async function read(settings: Settings, stored: TopicProgress | null = null) {
  const [closing, logs] = [new AbortController(), [] as string[]];
  onTestFinished(() => closing.abort());
  const topic = new SignalTopic(
    configOf({ ...channel(), ...settings }),
    stored,
    (level, message) => void logs.push(`${level} ${message}`),
  );
  const running = topic.run(closing.signal);
  await eventually(() => topic.received.at(-1)?.text === "last" || logs.at(-1)?.startsWith("error"));
  closing.abort();
  await running.then(untilDisconnected);
  return { received: topic.received, logs };
}

test("signals are the records with the topic prefix as key, after the stored offset (IS1 IS5)", async () => {
  await broker.write("own", [
    { key: "shop", value: "first" },
    { value: "no key" },
    { key: "other", value: "foreign" },
    { key: "shop", value: null },
    { key: "shop", value: "last" },
  ]);
  const settings = { "signal.kafka.topic": "own" };
  const { received, logs } = await read(settings, { topic: "earlier", offsets: [{ offset: 3 }] });
  const progress = (offset: number) => ({ topic: "own", offsets: [{ offset, topic_id: expect.any(String) }] });
  expect(received).toMatchObject([
    { name: "own-0@0", text: "first", progress: progress(0) },
    { name: "own-0@4", text: "last", progress: progress(4) },
  ]);
  expect(logs).toEqual([naming("warn", "own-0@1", "shop")]);
  expect((await read(settings, received[0]!.progress)).received).toEqual([received[1]]);
});

test.each<[Settings, string]>([
  [{ "signal.kafka.topic": "missing" }, "missing"],
  [{ "signal.consumer.security.protocol": "MORSE" }, "MORSE"],
])("%j is logged as an error", async (settings, value) => {
  expect(await read(settings)).toEqual({ received: [], logs: [naming("error", value)] });
});

describe("in a task", () => {
  const db = useDatabase();

  test("each signal starts a snapshot, and its offset is stored with the rows (IS1 IS5)", async () => {
    await db.run(tables("a", "b"));
    const task = await startTask(db, { ...channel(), "snapshot.mode": "no_data" });
    for (const [offset, name] of ["a", "b"].entries()) {
      const value = { type: "execute-snapshot", data: { "data-collections": [`public.${name}`] } };
      await broker.write("shop-signal", [{ key: "shop", value }]);
      expect(await task.next()).toEqual([`r ${name} 1`]);
      expect(progressOf(positionOf(task.offset!).incremental)).toMatchObject({
        tables: [],
        kafka: { offsets: [{ offset }] },
      });
    }
    await task.stop().then(untilDisconnected);
  });
});
