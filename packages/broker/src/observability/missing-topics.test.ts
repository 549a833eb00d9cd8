import { expect, test } from "vitest";
import { MissingTopics } from "./missing-topics.ts";

test("a topic is reported while it is requested, and a flood of names does not displace it", () => {
  const topics = new MissingTopics();
  topics.add("ordres", "billing", 0);
  for (let name = 0; name < 1_000; name++) topics.add(`t${name}`, "scanner", 0);
  topics.add("ordres", "billing", 5_000);
  expect(topics.report(5_000)).toHaveLength(100);
  expect(topics.report(10_000)).toMatchObject([{ topic: "ordres", clientId: "billing" }]);
  expect(topics.report(15_000)).toEqual([]);
});
