/**
 * The program that `pnpm bench streams` measures: `LIBRARY TOPOLOGY BOOTSTRAP STATE_DIR GUARANTEE COMMIT_INTERVAL_MS`.
 * A line of input starts the application with that id, and the next line closes it. StreamsBench.java does the same.
 * The `json-` topologies are the hand-written equivalents of the queries of `pnpm bench sql`.
 */
import { createInterface } from "node:readline";
import type * as Streams from "@vitrine/streams";

const [library = "", name, bootstrapServers = "", stateDir = "", guarantee, commitIntervalMs] = process.argv.slice(2);
const { JoinWindows, KafkaStreams, StreamsBuilder, TimeWindows, serdes } = (await import(library)) as typeof Streams;
const text = { key: serdes.string(), value: serdes.string() };
const number = { key: serdes.string(), value: serdes.long() };
const json = <Value>() => ({ key: serdes.string(), value: serdes.json<Value>() });
const orders = json<{ item: string; quantity: number; price: number }>();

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
    case "table-join":
      builder
        .stream("clicks", text)
        .join(builder.table("users", text), (click, user) => click + user)
        .to(output, text);
      break;
    case "json-filter":
      builder
        .stream("orders", orders)
        .filter((_key, order) => order.quantity > 5)
        .mapValues(({ item, quantity, price }) => ({ ITEM: item, QUANTITY: quantity, PRICE: price }))
        .to(output, json());
      break;
    case "json-window":
      builder
        .stream("orders", orders)
        .groupByKey()
        .windowedBy(TimeWindows.ofSizeAndGrace(60_000, 10_000))
        .aggregate(
          () => ({ ORDERS: 0, UNITS: 0 }),
          (_key, order, total) => ({ ORDERS: total.ORDERS + 1, UNITS: total.UNITS + order.quantity }),
          json<{ ORDERS: number; UNITS: number }>(),
        )
        .toStream()
        .to(output, { key: serdes.timeWindowed(serdes.string(), 60_000), value: serdes.json() });
      break;
    case "json-join":
      builder
        .stream("orders", orders)
        .join(builder.table("customers", json<{ name: string; region: string }>()), (order, customer) => ({
          ITEM: order.item,
          QUANTITY: order.quantity,
          NAME: customer.name,
          REGION: customer.region,
        }))
        .to(output, json());
      break;
    case "large-state": {
      let isFirst = true;
      builder
        .stream("documents", text)
        .groupByKey()
        .reduce((_earlier, document) => document, { caching: false })
        .toStream()
        .foreach(() => {
          if (isFirst) console.log(`processed ${id}`);
          isFirst = false;
        });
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
    processingGuarantee: guarantee === "exactly_once_v2" ? guarantee : "at_least_once",
    commitIntervalMs: Number(commitIntervalMs),
  });
  app.setStateListener((state) => console.log(`${state} ${applicationId}`));
  await app.start();
  await commands.next();
  await app.close();
  console.log(`closed ${applicationId}`);
}
