/** Source tables whose names become equal do not share a copy by accident (IO42c). */
import { expect, test } from "vitest";
import { event, fatalMessage, sinkTask, sqliteDatabase } from "../../../test/jdbc.ts";
import { debeziumJdbcSink } from "./debezium-sink.ts";

const change = (op: string, id: number, table: string, topic = `shop.public.${table.replaceAll(/\W/g, "_")}`) =>
  event(op, id, { v: table }, { table, topic, offset: id });

test.each([
  ["заказ", "товар", "c", "shop_public______"],
  ["订单", "客户", "d", "shop_public___"],
  ["Items", "items", "c", "shop_public_items"],
  ["a.b", "a_b", "c", "shop_public_a_b"],
])("after a row of %s, the task stops at a change of %s", async (first, second, op, copy) => {
  const db = await sqliteDatabase();
  const sink = await sinkTask(debeziumJdbcSink, db.url);
  const message = await fatalMessage(sink.put(change("c", 1, first), change(op, 1, second)));
  expect(message).toContain(`public.${first} and public.${second}`);
  expect(await db.rows(`SELECT v FROM ${copy}`)).toEqual([first]);
});

test("tables that are routed to one name are merged", async () => {
  const db = await sqliteDatabase();
  const sink = await sinkTask(debeziumJdbcSink, db.url);
  await sink.put(change("c", 1, "东区", "sales"), change("c", 2, "西区", "sales"));
  expect(await db.rows("SELECT v FROM sales")).toEqual(["东区", "西区"]);
});
