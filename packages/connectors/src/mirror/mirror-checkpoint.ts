/**
 * Translates the source cluster's consumer group offsets to offsets in the replicated topics, so that groups can fail
 * over.
 */
import { defineSource } from "@vitrine/connect/plugin";
import { MIRROR_CHECKPOINT_CONFIG } from "./checkpoint-settings.ts";
import { BYTES_CONVERTER, validateMirror } from "./clusters.ts";
import { lateSource } from "./late-source.ts";

export const mirrorCheckpoint = defineSource({
  name: "MirrorCheckpointConnector",
  aliases: ["org.apache.kafka.connect.mirror.MirrorCheckpointConnector"],
  version: "1.0",
  type: "source",
  doc: "Replicates consumer group offsets from another Kafka cluster, as MirrorMaker does.",
  config: MIRROR_CHECKPOINT_CONFIG,
  converter: BYTES_CONVERTER,
  validate: (config) => validateMirror(config),
  plan: (config) => (config["emit.checkpoints.enabled"] ? [{}] : []),
  task: (config) =>
    lateSource(async () => {
      const { MirrorCheckpointTask } = await import("./mirror-checkpoint-task.ts");
      return new MirrorCheckpointTask(config);
    }),
});
