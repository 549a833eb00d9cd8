import type { Engine } from "@vitrine/kafka-client/engine";
import { brokerConfigs } from "../admin/configs.ts";
import { LATEST, listOffsets } from "../read/list-offsets.ts";
import type { Delivery } from "./delivery.ts";

const EXPIRATION_SETTING = "producer.id.expiration.ms";
const DEFAULT_EXPIRATION_MS = 86_400_000;
const REQUEST_MS = 2_000;

/**
 * Whether a partition may have had a producer and dropped its state: it has lost records to deletion or compaction, or
 * its first record is older than `producer.id.expiration.ms`. Null if the leader did not respond.
 */
export async function mayHaveExpiredProducers(engine: Engine, { topic, partition }: Delivery): Promise<boolean | null> {
  const offsetAt = async (timestamp: number) => {
    const request = { partitions: [partition], timestamp, isolation: "uncommitted", timeoutMs: REQUEST_MS } as const;
    const listed = (await listOffsets(engine, engine.topicById(topic.topicId) ?? topic, request)).get(partition);
    return listed?.error === "NONE" ? listed.offset : null;
  };
  const end = await offsetAt(LATEST);
  if (end === null) return null;
  if (end === 0) return false;
  const settings = await brokerConfigs(engine, [EXPIRATION_SETTING]);
  const firstRecent = await offsetAt(
    Date.now() - Number(settings.get(EXPIRATION_SETTING)?.value ?? DEFAULT_EXPIRATION_MS),
  );
  return firstRecent === null ? null : firstRecent !== 0;
}
