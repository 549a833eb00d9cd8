/** The data-flow graph of real brokers, compared with the queues and topics that the test created. */
import type { FlowGraph } from "@vitrine/api";
import { expect, test } from "vitest";
import { startGateway } from "./small-gateway.ts";

test("the graph joins each queue to its own topics, and a focus keeps only what is within its depth", async () => {
  const { call, createTopic, get, pass, status } = await startGateway();
  await createTopic("orders", [0, 0]);
  await createTopic("users", [0, 0, 0]);
  await call("PUT", "/queues/mail", { topic: "orders", dead_letter_topic: "dead" });
  await call("PUT", "/queues/sms", { topic: "users", dead_letter_topic: null });
  // The gateway polls for queues.
  await pass(6_000);
  const graph = (query = "") => get<FlowGraph>(`/cluster/flow${query}`);
  const edges = async (query?: string) =>
    (await graph(query)).edges.map(({ from, to }) => `${from} > ${to}`).toSorted();
  const ofMail = ["queue:mail > topic:dead", "topic:orders > queue:mail"];
  expect(await edges()).toEqual([...ofMail, "topic:users > queue:sms"]);
  expect(await edges("?focus=topic:orders")).toEqual(ofMail);
  expect(await edges("?focus=topic:orders&depth=1")).toEqual(ofMail.slice(1));
  const details = async (query?: string) =>
    Object.fromEntries((await graph(query)).nodes.map(({ id, detail }) => [id, detail]));
  expect(await details()).toMatchObject({ "topic:orders": "2 partitions", "topic:users": "3 partitions" });
  const hasInternal = async (query?: string) => "topic:__consumer_offsets" in (await details(query));
  expect([await hasInternal(), await hasInternal("?internal=1")]).toEqual([false, true]);
  expect(await status("GET", "/cluster/flow?focus=orders")).toBe(422);
});
