import { expect, test } from "vitest";
import { isHiddenGroup, isHiddenTopic } from "./hidden-resources.ts";

const topics = new Set(["word-count-streams-status"]);

test("the topics of the cluster, its services and Streams applications are hidden", () => {
  const names = [
    "__consumer_offsets",
    "_schemas",
    "_vitrine-init",
    "connect-status",
    "_vitrine-sql-default-commands",
    "word-count-streams-status",
    "word-count-streams-topology",
    "word-count-by-word-repartition",
    "word-count-j-subscription-response-topic",
    "word-count-KTABLE-FK-JOIN-SUBSCRIPTION-REGISTRATION-0000000006-topic",
    "word-count-totals-changelog",
  ];
  expect(names.filter((name) => !isHiddenTopic(name, topics))).toEqual([]);
});

test("a user's topic with a similar name is not hidden", () => {
  const names = ["__mine", "connect-events", "product-price-changelog", "word-count-changelog", "word-count-dlq"];
  expect(names.filter((name) => isHiddenTopic(name, topics))).toEqual([]);
});

test("the groups of services are hidden, but not those of applications and sink connectors", () => {
  const hidden = ["_vitrine-sql-default-CSAS_A_0-1", "vitrine-connect", "emails.redrive"];
  expect([...hidden, "word-count", "connect-archive"].filter(isHiddenGroup)).toEqual(hidden);
});
