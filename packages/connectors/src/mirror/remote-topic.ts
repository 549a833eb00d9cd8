/**
 * A replicated topic has the partitions and settings of its source topic, which preserves key partitioning and record
 * order.
 */
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { Admin } from "@vitrine/kafka-client";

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
    await new Admin(engine).ensureTopic({
      name,
      partitions,
      replicationFactor: Math.min(replicationFactor, await new Admin(engine).brokerCount()),
      configs: Object.fromEntries(copied),
    });
  } else if (known.partitions.length < partitions) await new Admin(engine).createPartitions(name, partitions);
  await new Admin(engine).awaitMetadata(isReady, [name]);
}
