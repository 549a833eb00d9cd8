import { errorCode, type Uuid } from "@vitrine/core";
import type { TopicInfo } from "@vitrine/engine";
import {
  type MetadataRequest,
  newMetadataResponse,
  newMetadataResponseMetadataResponseTopic as topic,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { HiddenTopics } from "../src/hidden-topics.ts";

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
  const asked: string[] = [];
  const errors = new Map([["b", errorCode("TOPIC_AUTHORIZATION_FAILED")]]);
  const ask = ({ topics, allowAutoTopicCreation }: MetadataRequest) => {
    asked.push(`${topics!.map(({ name }) => name).join(",")} ${allowAutoTopicCreation}`);
    const gone = errorCode("UNKNOWN_TOPIC_OR_PARTITION");
    return Promise.resolve(
      newMetadataResponse({ topics: topics!.map(({ name }) => topic({ name, errorCode: errors.get(name!) ?? gone })) }),
    );
  };
  const listed = newMetadataResponse({ topics: [topic({ name: "a" })] });
  await hidden.check([info("a")], listed, ask);
  expect(asked).toEqual([]);
  await hidden.check([info("a"), info("b"), info("c")], listed, ask);
  expect(asked).toEqual(["b,c false"]);
  expect(["a", "b", "c"].map((name) => hidden.has(idOf(name)))).toEqual([false, true, false]);
  // It was shown again, and then deleted.
  errors.clear();
  await hidden.check([info("b")], listed, ask);
  expect(hidden.has(idOf("b"))).toBe(false);
});
