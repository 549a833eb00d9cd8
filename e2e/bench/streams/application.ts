/**
 * The program that `pnpm bench streams` measures: `LIBRARY TOPOLOGY BOOTSTRAP STATE_DIR COMMIT_INTERVAL_MS`.
 * A line of input starts the application with that id, and the next line closes it. StreamsBench.java does the same.
 */
import { createInterface } from "node:readline";
import type * as Streams from "@vitrine/streams";

const [library = "", name, bootstrapServers = "", stateDir = "", commitIntervalMs] = process.argv.slice(2);
const { JoinWindows, KafkaStreams, StreamsBuilder, TimeWindows, serdes } = (await import(library)) as typeof Streams;
const text = { key: serdes.string(), value: serdes.string() };
const number = { key: serdes.string(), value: serdes.long() };

function topology(id: string): Streams.Topology {
  const builder = new StreamsBuilder();
  const output = `${id}-out`;
  switch (name) {
    case "word-count":
      builder
        .stream("lines", text)
        .flatMapValues((line) => line.split(" "))
        .groupBy((_key, word) => word, text)
        .count()
        .toStream()
        .to(output, number);
      break;
    case "window":
      builder
        .stream("amounts", number)
        .groupByKey()
        .windowedBy(TimeWindows.ofSizeAndGrace(60_000, 10_000))
        .reduce((sum, amount) => sum + amount)
        .toStream()
        .to(output, { key: serdes.timeWindowed(serdes.string(), 60_000), value: serdes.long() });
      break;
    case "stream-join": {
      const windows = JoinWindows.ofTimeDifferenceAndGrace(10_000, 10_000);
      builder
        .stream("orders", text)
        .join(builder.stream("payments", text), (order, payment) => order + payment, windows)
        .to(output, text);
      break;
    }
    default:
      throw new Error(`unknown topology ${name}`);
  }
  return builder.build();
}

const commands = createInterface(process.stdin)[Symbol.asyncIterator]();
for await (const applicationId of commands) {
  const app = new KafkaStreams(topology(applicationId), {
    applicationId,
    bootstrapServers,
    stateDir,
    processingGuarantee: "exactly_once_v2",
    commitIntervalMs: Number(commitIntervalMs),
  });
  app.setStateListener((state) => console.log(`${state} ${applicationId}`));
  await app.start();
  await commands.next();
  await app.close();
  console.log(`closed ${applicationId}`);
}
