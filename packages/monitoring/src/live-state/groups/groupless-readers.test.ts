import { expect, test } from "vitest";
import { grouplessReaders } from "./groupless-readers.ts";

const client = { host: "/h", client_id: "rdkafka" };
const fetch = (connection: number, topic: string, changes: object = {}) => {
  const at = { topic, topic_id: `id-${topic}`, partitions: [0], starts: [0], since: 0, fetching: true };
  return { id: `1/${connection}/${at.topic_id}`, broker: 1, ...client, ...at, ...changes };
};
const member = (assigned: number[]) => ({ ...client, topics: ["orders"], assigned: { orders: assigned } });

test.each([
  ["a client without a group", [fetch(1, "orders")], [], ["orders"]],
  ["one that has stopped", [fetch(1, "orders", { fetching: false })], [], []],
  ["a member", [fetch(1, "orders")], [member([0])], []],
  ["a member at two brokers", [fetch(1, "orders"), fetch(2, "orders", { broker: 2 })], [member([0])], []],
  ["a member in a rebalance", [fetch(1, "orders")], [member([])], []],
  ["a member that used to read another topic", [fetch(1, "old"), fetch(1, "orders")], [member([0])], []],
  ["a member's namesake on its topic", [fetch(1, "orders"), fetch(2, "orders")], [member([0])], ["orders"]],
  ["a member's namesake on another topic", [fetch(1, "audit"), fetch(2, "orders")], [member([0])], ["audit"]],
  ["a member's namesake on another host", [fetch(1, "orders", { host: "/other" })], [member([0])], ["orders"]],
])("FW15: the topics read without a group, for %s", (_name, fetches, members, topics) => {
  expect(grouplessReaders(fetches, members).map(({ topic }) => topic)).toEqual(topics);
});
