/** A Kafka client built on the `Engine` interface: `Producer`, `Consumer` and `Admin`. */

// Producer
export { BufferBudget } from "./produce/buffer-budget.ts";
export { conditionMismatch, conditionUndecided, isLoadingKeys } from "./produce/conditions.ts";
export { type Acks, type Delivery, isRecordFailure, type ProduceOutcome, UNAVAILABLE_MS } from "./produce/delivery.ts";
export { isStoredBatch, positionOf as idempotencyKeyPositionOf } from "./produce/idempotency-key.ts";
export { batchCapacity, maxMessageBytesOf, type NewRecord, sizeOf, splitBySize } from "./produce/new-record.ts";
export type { ProducerRecord } from "./produce/partitioning.ts";
export { Producer } from "./produce/producer.ts";
export { recordCheck } from "./produce/record-check.ts";
export { correctRecordTime, recordTimeMs } from "./produce/record-time.ts";
export { type CallerIdentity, producerIdOf } from "./produce/write-identity.ts";
export { QUOTA_WAIT_MS_MAX } from "./quota-wait.ts";

// Consumer
export { Consumer } from "./consumer/consumer.ts";
export type { ConsumerGroupMetadata, ConsumerOptions } from "./consumer/options.ts";
export type { TailEvent, TailOptions } from "./consumer/record-tail.ts";
export { RecordTail, eventOf, findTailTopic, openRecordTail, recreationGaps } from "./consumer/record-tail.ts";
export type { ConsumerBatch, TopicPosition } from "./consumer/state/types.ts";

// Admin
export { Admin } from "./admin/admin.ts";
export { anyBroker, brokerCall, check, controllerCall } from "./requests/admin-call.ts";
export type { Config, ConfigChanges, ConfigResource, ConfigSource } from "./admin/configs.ts";
export type { GroupDescription, ListedGroup } from "./admin/group-description.ts";
export { unknownGroup } from "./admin/groups.ts";
export type { NewShareOffset, ShareOffset } from "./admin/share-groups.ts";
export type { EpochEnd } from "./admin/logs.ts";
export { isVitrine, readReleases, readRestoreTimeMs, type Releases, upgradeObstacle } from "./admin/releases.ts";
export { completeShareRecords, readShareStatus, SHARE_COMPLETIONS_MAX } from "./admin/share-progress.ts";
export type { Reassignment } from "./admin/replicas.ts";
export type { TopicSpec } from "./admin/topics.ts";
export type { ListedTransaction, ProducerState, TransactionDescription } from "./admin/transactions.ts";
export type { OffsetToCommit } from "./groups/commit-offsets.ts";
export { CommittedTimes, type TimeQuery } from "./groups/committed-times.ts";
export { type Committed, byTopic } from "./groups/fetch-offsets.ts";
export { GroupLock } from "./groups/group-lock.ts";
export { EARLIEST, LATEST } from "./read/list-offsets.ts";

// Errors and retries
export { Backoff, type RetryOptions, sleep } from "./backoff.ts";
export { type Failure, KafkaError, fail, failureOf, WITHDRAWN } from "./failure.ts";
export { coordinatorCall, groupFailure } from "./requests/coordinator-call.ts";
export { isRetriable, pollUntil, retry } from "./retry.ts";
export { waitAtMost } from "./wait-at-most.ts";

// Topics in the cached metadata
export { untilMetadata } from "./metadata/metadata-wait.ts";
export { leaderOf } from "./requests/leader-call.ts";
export { hiddenTopic } from "./metadata/authorization.ts";
export { confirmTopicIds, storableTopicId } from "./metadata/topic-ids.ts";
export {
  FRESHNESS_MS,
  awaitPartitions,
  checkName,
  findTopic,
  findTopicWith,
  hasPartitions,
  noPartition,
  refreshTopic,
  unknownTopic,
} from "./metadata/topic-lookup.ts";

// Single fetches, for searches and point reads
export { type FetchedBatch, fetchBatches, visitBatch } from "./read/fetch-batches.ts";
export { type PartitionChunk, fetchFromLeader } from "./read/fetch-leader.ts";
export { KeyStates, type PartitionStates } from "./read/key-states.ts";
export {
  binaryStringOf,
  type LogRecord,
  type RecordBytes,
  type RecordHeader,
  sizeOfBytes,
  utf8Of,
} from "./read/log-record.ts";
export { pauseOutlastsTombstones } from "./read/missed-tombstones.ts";
export { isBatchError, isPermanentReadError, unreadable } from "./read/read-failures.ts";
export { type TailStart, earlierPositions, logEndOffsets, startPositions } from "./read/start-position.ts";
export { TopicReplay } from "./read/topic-replay.ts";
export { listConfirmedEnds, mayEndBeStale } from "./read/confirm-ends.ts";
