/** Replicates topics from another cluster. Each record keeps its partition. */
import { defineSource } from "@vitrine/connect/plugin";
import { BYTES_CONVERTER, validateMirror } from "./clusters.ts";
import { lateSource } from "./late-source.ts";
import { MIRROR_SOURCE_CONFIG } from "./source-settings.ts";

export const mirrorSource = defineSource({
  name: "MirrorSourceConnector",
  aliases: ["org.apache.kafka.connect.mirror.MirrorSourceConnector"],
  version: "1.0",
  type: "source",
  doc: "Copies topics from another Kafka cluster, as MirrorMaker does.",
  config: MIRROR_SOURCE_CONFIG,
  converter: BYTES_CONVERTER,
  validate: (config) => validateMirror(config),
  async plan(config, maxTasks, context) {
    const { planMirror } = await import("./plan-mirror.ts");
    return planMirror(config, maxTasks, context);
  },
  task: (config, own) =>
    lateSource(async () => {
      const { MirrorSourceTask } = await import("./mirror-source-task.ts");
      return new MirrorSourceTask(config, own["partitions"] ?? "");
    }),
});
