import type { BatchMetadata } from "@vitrine/core";
import type { TopicConfig } from "@vitrine/metadata";
import { ATTRIBUTE } from "@vitrine/protocol/batch";

/** As seconds, these are the years 2001 to 2096; as milliseconds, five weeks of 1970. */
const SECONDS = { min: 1e9, max: 4e9 };

/** A batch's highest timestamp, if it looks like seconds and retention acts on it. Otherwise null (PB78). */
export function timestampInSeconds(
  { maxTimestampMs: timestamp, attributes }: Pick<BatchMetadata, "maxTimestampMs" | "attributes">,
  topic: string,
  configs: { topicConfig(topic: string): TopicConfig },
): number | null {
  if (timestamp > SECONDS.max || timestamp < SECONDS.min || (attributes & ATTRIBUTE.imported) !== 0) return null;
  const { cleanupPolicy, retentionMs, retainsByArrival } = configs.topicConfig(topic);
  const expires = cleanupPolicy.delete && retentionMs >= 0 && retentionMs < timestamp * 1_000;
  return expires && !retainsByArrival ? timestamp : null;
}
