/** The compiler checks these tests. Running them only builds the topologies. */
import { expectTypeOf, test } from "vitest";
import { type KStream, type KTable, serdes, Stores, StreamsBuilder, type Topology } from "../index.ts";

interface Order {
  readonly customer: string;
  readonly cents: number;
}

const ORDERS = { key: serdes.long(), value: serdes.json<Order>() };

test("the word count example compiles as printed", () => {
  const builder = new StreamsBuilder();
  builder
    .stream("lines", { key: serdes.string(), value: serdes.string() })
    .flatMapValues((line) => line.split(" "))
    .groupBy((_key, word) => word, { key: serdes.string() })
    .count()
    .toStream()
    .to("counts", { key: serdes.string(), value: serdes.json() });
  expectTypeOf(builder.build()).toEqualTypeOf<Topology>();
});

test("types flow through streams", () => {
  const builder = new StreamsBuilder();
  const orders = builder.stream("orders", ORDERS);
  expectTypeOf(builder.stream("plain")).toEqualTypeOf<KStream<string, unknown>>();
  expectTypeOf(orders.map((id, order) => [order.customer, id])).toEqualTypeOf<KStream<string, number>>();
  expectTypeOf(orders.flatMap((id, order) => [[order.customer, id]])).toEqualTypeOf<KStream<string, number>>();
  expectTypeOf(orders.mapAsync(({ cents }) => Promise.resolve(cents > 0))).toEqualTypeOf<KStream<number, boolean>>();
  const split = orders.split().branch("big", (_id, order) => order.cents > 100);
  expectTypeOf(split.defaultBranch("small").big).toEqualTypeOf<KStream<number, Order>>();
  const updates = orders.toTable().toStream();
  expectTypeOf(updates).toEqualTypeOf<KStream<number, Order | null>>();
  expectTypeOf(updates.filter((_id, order) => order !== null)).toEqualTypeOf<KStream<number, Order>>();
  orders.mapValues(({ cents }) => (cents > 100 ? "big" : "small")).to("sizes", { value: serdes.string() });
  // @ts-expect-error The keys are numbers.
  orders.to("out", { key: serdes.string() });
  // @ts-expect-error The values are orders.
  orders.to("out", { value: serdes.string() });
});

test("types flow through aggregations, whose options do not widen them", () => {
  const orders = new StreamsBuilder().stream("orders", ORDERS);
  const grouped = orders.groupBy((_id, order) => order.customer, { key: serdes.string(), value: serdes.json() });
  const totals = grouped.aggregate(
    () => 0,
    (_customer, order, total) => total + order.cents,
    { value: serdes.json() },
  );
  expectTypeOf(totals).toEqualTypeOf<KTable<string, number>>();
  expectTypeOf(totals.mapValues((total) => `${total}`, { value: serdes.json() })).toEqualTypeOf<
    KTable<string, string>
  >();
  expectTypeOf(totals.groupBy((customer, total) => [total > 9, customer]).count()).toEqualTypeOf<
    KTable<boolean, number>
  >();
  const lists = grouped.aggregate(
    () => [],
    (_customer, order, list) => [...list, order.cents],
    { value: serdes.json<number[]>() },
  );
  expectTypeOf(lists).toEqualTypeOf<KTable<string, number[]>>();
  const cogroup = grouped.cogroup((_customer, order, total: number) => total + order.cents);
  expectTypeOf(cogroup.aggregate(() => 0)).toEqualTypeOf<KTable<string, number>>();
});

test("an aggregator never sees null, because such records are dropped", () => {
  const updates = new StreamsBuilder().table("orders", ORDERS).toStream();
  const totals = updates.groupByKey().aggregate(
    () => 0,
    (_id, order, total) => total + order.cents,
  );
  expectTypeOf(totals).toEqualTypeOf<KTable<number, number>>();
});

test("a processor knows its input and its stores", () => {
  const seen = Stores.keyValueStore("seen", { key: serdes.long(), value: serdes.boolean() });
  const output = new StreamsBuilder().stream("orders", ORDERS).processValues<number>(
    () => ({
      process({ key, value }, context) {
        expectTypeOf(context.getStateStore(seen).get(key)).toEqualTypeOf<boolean | null>();
        context.forward({ key, value: value.cents });
      },
    }),
    { stores: [seen] },
  );
  expectTypeOf(output).toEqualTypeOf<KStream<number, number>>();
});
