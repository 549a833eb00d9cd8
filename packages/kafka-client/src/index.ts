/**
 * A Kafka client built on the `Engine` interface: produce, fetch, groups, transactions and admin requests. Errors are
 * `Failure` values.
 */
export { Admin } from "./admin/admin.ts";
export type { Config, ConfigChanges, ConfigResource, ConfigSource } from "./admin/configs.ts";
export { type GroupDescription, type ListedGroup, unknownGroup } from "./admin/groups.ts";
export type { EpochEnd } from "./admin/logs.ts";
export type { Reassignment } from "./admin/replicas.ts";
export { type TopicSpec, ensureTopic } from "./admin/topics.ts";
export type { ListedTransaction, ProducerState, TransactionDescription } from "./admin/transactions.ts";
export { brokerCall } from "./admin-call.ts";
export { type OffsetToCommit, asOffsets } from "./groups/commit-offsets.ts";
export { type Committed, byTopic, committedOffsets, stableOffsets } from "./groups/group-reads.ts";
export { Attempts } from "./attempts.ts";
export { Consumer } from "./consumer/consumer.ts";
export type { ConsumerGroupMetadata, ConsumerOptions, RebalanceListener } from "./consumer/options.ts";
export type { ConsumerBatch, PartitionStatus, TopicPosition } from "./consumer/state/types.ts";
export {
  type Failure,
  type FailureDetails,
  type FailureFacts,
  type FailureReason,
  KafkaError,
  fail,
  failureOf,
} from "./failure.ts";
export { coordinatorCall, groupFailure, isPassing, transactionCall } from "./groups/coordinator-call.ts";
export { nextMetadata, untilMetadata } from "./metadata-wait.ts";
export { BufferBudget } from "./produce/buffer-budget.ts";
export { type Acks, isRecordFailure, type ProduceOutcome } from "./produce/delivery.ts";
export { type NewRecord, sizeOf, splitBySize } from "./produce/new-record.ts";
export type { ProducerRecord } from "./produce/partitioning.ts";
export { Producer, type ProducerOptions } from "./produce/producer.ts";
export { recordCheck } from "./produce/record-check.ts";
export { type CallerIdentity, producerIdOf } from "./produce/write-identity.ts";
export { QUOTA_WAIT_MS_MAX } from "./quota-wait.ts";
export { type PartitionChunk, fetchFromLeader } from "./read/fetch-leader.ts";
export { EARLIEST, LATEST, listOffsets } from "./read/list-offsets.ts";
export type { LogRecord, RecordHeader } from "./read/log-record.ts";
export { type TailStart, earlierPositions, isForGood, startPositions, unreadable } from "./read/start-position.ts";
export { type RecordTail, type TailEvent, type TailOptions, openRecordTail } from "./consumer/record-tail.ts";
export { Backoff, type RetryOptions, sleep } from "./backoff.ts";
export { isRetriable, pollUntil, retry } from "./retry.ts";
export { hiddenTopic } from "./rights.ts";
export { storableTopicId } from "./topic-ids.ts";
export { FRESHNESS_MS, checkName, findTopic, noPartition, refreshTopic, unknownTopic } from "./topic-lookup.ts";
export { untilSettled, within } from "./until-settled.ts";
export { unserved } from "./failure.ts";
export { isFaultOfBatch } from "./read/start-position.ts";
