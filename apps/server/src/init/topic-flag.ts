/** Parses `--topic NAME[:PARTITIONS[:REPLICATION]]`. Pure. */
import { checkTopicName, isInternalTopic } from "@vitrine/core";
import type { DeclaredTopic } from "./declared-state.ts";

/** The HTTP API's limits. */
export const PARTITIONS_MAX = 10_000;
export const REPLICATION_MAX = 32_767;

export function parseTopicFlag(text: string, errors: string[], at = `--topic ${text}`): DeclaredTopic {
  const [name = "", ...counts] = text.split(":");
  const [partitions = null, replication = null] = counts.map((count) => (/^\d+$/.test(count) ? Number(count) : 0));
  const invalid = isInternalTopic(name) ? `${name} is an internal topic` : checkTopicName(name);
  if (invalid !== null) errors.push(`${at}: ${invalid}`);
  if (counts.length > 2 || partitions === 0 || replication === 0)
    errors.push(`${at}: expected NAME[:PARTITIONS[:REPLICATION]] with positive integers, such as orders:6`);
  else if ((partitions ?? 1) > PARTITIONS_MAX)
    errors.push(`${at}: a topic can have at most ${PARTITIONS_MAX} partitions`);
  return { at, name, partitions, replication, config: [], keyEncoding: null, valueEncoding: null, records: [] };
}
