/** `vitrine/streams`: Kafka Streams for TypeScript. */

export type * from "./api/config.ts";
export type * from "./api/dsl.ts";
export * from "./api/errors.ts";
export type * from "./api/options.ts";
export type * from "./api/processor.ts";
export type * from "./api/record.ts";
export type * from "./api/registry.ts";
export type * from "./api/serde.ts";
export type * from "./api/stores.ts";
export {
  type BufferConfig,
  type CalendarUnit,
  CalendarWindows,
  EmitStrategy,
  JoinWindows,
  SessionWindows,
  SlidingWindows,
  Suppressed,
  TimeWindows,
} from "./api/windows.ts";
export { StreamsBuilder } from "./dsl/streams-builder.ts";
export { KafkaStreams } from "./runtime/kafka-streams.ts";
export type * from "./reset/options.ts";
export { resetApplication } from "./reset/reset-application.ts";
export { serdes } from "./serdes/serdes.ts";
export type * from "./status/report.ts";
export * from "./stores/stores.ts";
export { Topology } from "./topology.ts";
export type { InputTime, TestInputTopic, TestOutputTopic, TestRecord } from "./testing/test-topics.ts";
export { type TestDriverConfig, type TestOperatorMetrics, TopologyTestDriver } from "./testing/topology-test-driver.ts";
export * from "./api/queries.ts";
