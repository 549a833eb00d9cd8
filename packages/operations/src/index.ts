/** Multi-step cluster operations, with the result types of the public API. */
export { describeBatches } from "./batches/describe-batches.ts";
export type { BatchRange } from "./batches/outline-batch.ts";
export type { Lab, LabPreview, LabRun } from "./cluster/lab.ts";
export type * from "./cluster/process-control.ts";
export { clearCluster } from "./cluster/clear-cluster.ts";
export { resetCluster } from "./cluster/reset-cluster.ts";
export { restoreProcesses } from "./cluster/restore-processes.ts";
export { FaultRules } from "./faults/fault-rules.ts";
export { asOffsets, groupDetail, groupSummaries, revokingOf } from "./groups/group-details.ts";
export { RecordTexts } from "./search/record-texts.ts";
export { endsOf, groupLag, secondsSince, type LiveLagFacts, type StartOffsetOf } from "./groups/group-lag.ts";
export { surveyGroups, type SurveyOptions } from "./groups/group-survey.ts";
export { LAG_SURVEY_LIMITS, surveyLag } from "./groups/lag-survey.ts";
export {
  deleteOffsets,
  existingOffsets,
  invalidField,
  resetOffsets,
  type ResetTarget,
} from "./groups/reset-offsets.ts";
export { GroupTimes } from "./groups/group-times.ts";
export { skipRecord } from "./groups/skip-record.ts";
export { BrokerDrains } from "./reassignments/broker-drains.ts";
export { moveLeader } from "./reassignments/move-leader.ts";
export { Reassignments } from "./reassignments/reassignments.ts";
export { kafkaReport } from "./replica-logs/kafka-report.ts";
export { withoutMarkerLag } from "./replica-logs/marker-lag.ts";
export { mergePartition } from "./replica-logs/merge-partition.ts";
export { type OwnReplicaSource, ownReports } from "./replica-logs/own-report.ts";
export { CONSUMERS_LISTED_MAX } from "./replica-logs/partition-consumers.ts";
export type { BrokerReport, ReportQuery, Subscribers, TopicGroup } from "./replica-logs/reports.ts";
export { SilentBrokers } from "./replica-logs/silent-brokers.ts";
export type { ValueDecoder } from "./search/record-texts.ts";
export type { OffsetRange, SearchOrder } from "./search/search-window.ts";
export { type FoundRecord, heldBytesOf } from "./search/time-merge.ts";
export { detached, TopicSearch, type SearchStep } from "./search/topic-search.ts";
export { type SearchPlan, UNFILTERED } from "./search/search-plan.ts";
export { compactTopic } from "./topics/compact-topic.ts";
export { discardedWritesOf } from "./topics/discarded-writes.ts";
export { deleteRecords } from "./topics/delete-records.ts";
export { leaderEpochs } from "./topics/leader-epochs.ts";
export { logBounds } from "./topics/log-bounds.ts";
export { putTopic } from "./topics/put-topic.ts";
export { alterTopicConfig, configEntries, wouldDelete } from "./topics/topic-config.ts";
export { abortTransaction } from "./transactions/abort-transaction.ts";
export { abortHanging, partitionProducers } from "./transactions/hanging-transactions.ts";
export { withPositions } from "./transactions/partition-producers.ts";
export { describeTransactions, isOpen, transactionOf } from "./transactions/transaction-reads.ts";
export { AcknowledgedEnds } from "./waits/acknowledged-ends.ts";
export { whyNoMember } from "./waits/group-topics.ts";
export { GroupWait } from "./waits/group-wait.ts";
export { whyNotDone } from "./waits/queue-wait.ts";
export { KnownRuns } from "./waits/known-runs.ts";
