/**
 * A Kafka client built on the `Engine` interface: produce, fetch, groups, transactions and admin requests. Errors are
 * `Failure` values.
 */
export { ADMIN_MS, brokerCall, check, controllerCall, echo, passing } from "./admin-call.ts";
export { Admin } from "./admin/admin.ts";
export { Attempts } from "./attempts.ts";
export { anyBroker, brokerSettings } from "./broker-settings.ts";
export { Consumer } from "./consumer/consumer.ts";
export type { ConsumerGroupMetadata, ConsumerOptions, RebalanceListener } from "./consumer/options.ts";
export type { ConsumerBatch, PartitionStatus, TopicPosition } from "./consumer/state/types.ts";
export { createPartitions } from "./create-partitions.ts";
export { type TopicSpec, createTopic } from "./create-topic.ts";
export { deleteTopic } from "./delete-topic.ts";
export { closest, editDistance } from "./did-you-mean.ts";
export { ensureTopic } from "./ensure-topic.ts";
export {
  type Failure,
  type FailureDetails,
  type FailureFacts,
  type FailureReason,
  KafkaError,
  fail,
  failureOf,
} from "./failure.ts";
export { type OffsetToCommit, asOffsets, commitFromOutside } from "./groups/commit-offsets.ts";
export { coordinatorCall, groupFailure, isPassing, transactionCall } from "./groups/coordinator-call.ts";
export { deleteGroup } from "./groups/delete-group.ts";
export { deleteOffsets } from "./groups/delete-offsets.ts";
export {
  type Committed,
  type ListedGroup,
  byTopic,
  committedOffsets,
  describeGroup,
  findGroup,
  listGroups,
  offsetsOnceStable,
  stableOffsets,
  summarize,
} from "./groups/group-reads.ts";
export { type CommitResult, MemberDriver } from "./groups/member-driver.ts";
export { type MemberIdentity, notCommitted } from "./groups/member-identity.ts";
export { MemberBeginning, type MemberPosition, offsetsToCommit } from "./groups/member-positions.ts";
export { type DeliveredRecord, type MemberReadResult, readForMember } from "./groups/member-read.ts";
export { MemberSession, type PollResult, memberGone } from "./groups/member-session.ts";
export { revokingOf } from "./groups/revoking.ts";
export { inconsistency } from "./groups/why-inconsistent.ts";
export { nextMetadata, untilMetadata } from "./metadata-wait.ts";
export { BufferBudget } from "./produce/buffer-budget.ts";
export { type Acks, isRecordFailure, type ProduceOutcome } from "./produce/delivery.ts";
export { type NewRecord, sizeOf, splitBySize } from "./produce/new-record.ts";
export type { ProducerRecord } from "./produce/partitioning.ts";
export { Producer, type ProducerOptions } from "./produce/producer.ts";
export { recordCheck } from "./produce/record-check.ts";
export { partitionState } from "./produce/write-failures.ts";
export { type CallerIdentity, producerIdOf } from "./produce/write-identity.ts";
export { QUOTA_WAIT_MS_MAX } from "./quota-wait.ts";
export { earlierPositions } from "./read/earlier-topic.ts";
export { type FetchTopic, type PartitionChunk, fetchFromLeader, fetchTopicsFromLeader } from "./read/fetch-leader.ts";
export { EARLIEST, LATEST, listOffsets } from "./read/list-offsets.ts";
export { offsetsOfLeader } from "./read/offsets-of-leader.ts";
export type { LogRecord, RecordHeader } from "./read/log-record.ts";
export { isForGood, startPositions, unreadable } from "./read/start-position.ts";
export { noPartition } from "./read/tail-loop.ts";
export {
  type GapReason,
  type RecordTail,
  type TailEvent,
  type TailOptions,
  type TailPosition,
  type TailStart,
  type TailVector,
  openRecordTail,
} from "./record-tail.ts";
export { Backoff, type RetryOptions, isRetriable, pollUntil, retry, sleep } from "./retry.ts";
export { hiddenTopic, informativeMessage } from "./rights.ts";
export { isAnyRecreated, storableTopicId } from "./topic-ids.ts";
export { FRESHNESS_MS, checkName, findTopic, refreshTopic, unknownTopic } from "./topic-lookup.ts";
export { untilSettled, within } from "./until-settled.ts";
export { unserved } from "./failure.ts";
export { isFaultOfBatch } from "./read/start-position.ts";
export { silentCoordinators } from "./silent-coordinators.ts";
