/** The commands that `vitrine kafka-tool` provides. The container image has a script for each. */
export const KAFKA_TOOL_NAMES = [
  "kafka-topics",
  "kafka-broker-api-versions",
  "kafka-cluster",
  "kafka-configs",
  "kafka-consumer-groups",
  "kafka-console-producer",
  "kafka-console-consumer",
  "cub",
] as const;
