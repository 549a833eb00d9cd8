/** Runs a connector's source or sink task inside a test's process, without a cluster. */
export { type TestedSink, startSink } from "./sink.ts";
export { type TestedSource, startSource } from "./source.ts";
