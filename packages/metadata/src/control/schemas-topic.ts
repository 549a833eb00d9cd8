/** Protects the Schema Registry's topic from requests that would delete its schemas (M158). */
import { isCompactOnly, isInternalTopic, SCHEMAS_TOPIC } from "@vitrine/core";
import { effectiveTopicValue } from "../configs/effective-configs.ts";
import type { MetadataImage } from "../image/image.ts";
import { clusterConfigs, type Control } from "./draft.ts";

/** The controller cannot read records, but a registry writes only to a compacted topic. */
export function mayHoldSchemas({ settings }: Control, image: MetadataImage, topic: string): boolean {
  return (
    topic === SCHEMAS_TOPIC &&
    isCompactOnly(effectiveTopicValue(image, topic, "cleanup.policy", clusterConfigs(settings)))
  );
}

/** Test suites delete all listed topics at once, which leaves no record that refers to a schema. */
export function emptiesCluster(image: MetadataImage, deleted: ReadonlySet<string>): boolean {
  if (deleted.size < 2) return false;
  for (const { name } of image.topicsById.values()) if (!deleted.has(name) && !isInternalTopic(name)) return false;
  return true;
}
