/**
 * A replicated topic has the partitions and settings of its source topic, which preserves key partitioning and record
 * order.
 */
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { Admin, KafkaError } from "@vitrine/kafka-client";

/** Creates the topic if it is missing, and adds partitions to match the source. */
export async function ensureRemoteTopic(
  engine: Engine,
  name: string,
  original: TopicInfo,
  replicationFactor: number,
  isCopied: (setting: string) => boolean,
): Promise<void> {
  const partitions = original.partitions.length;
  const isReady = () =>
    (engine.topic(name)?.partitions.filter(({ leader }) => leader !== -1).length ?? 0) >= partitions;
  const known = engine.topic(name);
  if (known === undefined) {
    const copied = [...original.config].filter(([setting]) => isCopied(setting));
    const admin = new Admin(engine);
    const spec = { name, partitions, replicationFactor: Math.min(replicationFactor, await admin.brokerCount()) };
    await admin.ensureTopic({ ...spec, configs: Object.fromEntries(copied) }).catch((error: unknown) => {
      if (!(error instanceof KafkaError) || error.failure.error !== "INVALID_CONFIG") throw error;
      // Apache Kafka rejects Vitrine's own settings, one of which SQL sets on its results.
      const common = copied.filter(([setting]) => !setting.startsWith("vitrine."));
      return admin.ensureTopic({ ...spec, configs: Object.fromEntries(common) });
    });
  } else if (known.partitions.length < partitions) await new Admin(engine).createPartitions(name, partitions);
  await new Admin(engine).awaitMetadata(isReady, [name]);
}
