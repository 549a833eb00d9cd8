/** The problem list, the state of pipelines, and the data flow graph. */
export { asAdvice } from "./cluster-problems/rules/advice.ts";
export { ProblemMonitor } from "./cluster-problems/problem-monitor.ts";
export { isDismissible, type LostRecords } from "./cluster-problems/rules/finding.ts";
export { dataLossOf } from "./cluster-problems/rules/loss-rules.ts";
export { StateFile } from "./cluster-problems/state-file.ts";
export { affectedReaders } from "./flow/affected-readers.ts";
export { buildGraph, type FlowInput } from "./flow/build-graph.ts";
export { gapsOf } from "./flow/gaps.ts";
export { QueueReads } from "./flow/queue-reads.ts";
export { selectGraph } from "./flow/select-graph.ts";
export { PipelineMonitor } from "./pipeline/pipeline-monitor.ts";
export type { PipelineSource } from "./pipeline/pipeline-source.ts";
export { mergeReports, summaryOf } from "./streams/merge-reports.ts";
export { StatusReader } from "./streams/status-reader.ts";
