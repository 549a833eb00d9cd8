import { errorCode, type Uuid } from "@vitrine/core";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import {
  type MetadataRequest,
  newMetadataResponse,
  newMetadataResponseMetadataResponseTopic as topic,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { HiddenTopics } from "../../src/network-engine/hidden-topics.ts";

const idOf = (letter: string) => letter.repeat(22) as Uuid;
const info = (name: string): TopicInfo => ({
  topicId: idOf(name),
  name,
  internal: false,
  partitions: [],
  config: new Map(),
  minInsyncReplicas: 1,
});

test("one request distinguishes hidden topics from deleted ones", async () => {
  const hidden = new HiddenTopics();
  const requested: string[] = [];
  const errors = new Map([["b", errorCode("TOPIC_AUTHORIZATION_FAILED")]]);
  const request = ({ topics, allowAutoTopicCreation }: MetadataRequest) => {
    requested.push(`${topics!.map(({ name }) => name).join(",")} ${allowAutoTopicCreation}`);
    const missing = errorCode("UNKNOWN_TOPIC_OR_PARTITION");
    return Promise.resolve(
      newMetadataResponse({
        topics: topics!.map(({ name }) => topic({ name, errorCode: errors.get(name!) ?? missing })),
      }),
    );
  };
  const listed = newMetadataResponse({ topics: [topic({ name: "a" })] });
  await hidden.check([info("a")], listed, request);
  expect(requested).toEqual([]);
  await hidden.check([info("a"), info("b"), info("c")], listed, request);
  expect(requested).toEqual(["b,c false"]);
  expect(["a", "b", "c"].map((name) => hidden.has(idOf(name)))).toEqual([false, true, false]);
  // The topic became visible again, and was then deleted.
  errors.clear();
  await hidden.check([info("b")], listed, request);
  expect(hidden.has(idOf("b"))).toBe(false);
});
