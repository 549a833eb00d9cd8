import type { Engine, TopicInfo } from "@vitrine/engine";
import { createTopic, type TopicSpec } from "./create-topic.ts";
import { findTopic } from "./topic-lookup.ts";

/** A topic that has to be there: created as wished, or left as it is. Fails where it cannot be had. */
export async function ensureTopic(engine: Engine, spec: TopicSpec): Promise<TopicInfo> {
  await engine.loadTopics?.([spec.name]);
  const known = engine.topic(spec.name);
  if (known !== undefined) return known;
  await createTopic(engine, spec);
  return findTopic(engine, spec.name);
}
