/**
 * The pure entry point (`@vitrine/protocol/types`): the types of all messages and records, constructors that fill in
 * defaults, and the API key numbers. It uses neither buffers nor Node APIs.
 */
export * from "./gen/types.ts";
export { ApiKey } from "./gen/api-map.ts";
export type { RequestMap, ResponseMap } from "./gen/api-map.ts";
export * from "./api-keys.ts";
export * from "./compaction-tags.ts";
export * from "./condition-tags.ts";
export type { ConsumerGroupRecord, ConsumerGroupRecordType, GroupRecord } from "./group-record.ts";
export * from "./internal-operations.ts";
export * from "./key-search-tags.ts";
export type { ErrorFields, ItemKeys } from "./message-level.ts";
export * from "./metadata-record.ts";
export * from "./murmur2.ts";
export type {
  ApiTokenChange,
  AuditEntry,
  CleanedToQuery,
  ClockVerdict,
  FetchingClient,
  FitnessReport,
  LogRange,
  Probe,
  UserChange,
} from "./operation-payloads.ts";
export type * from "./peer-network.ts";
export * from "./producer-tags.ts";
export * from "./queue-tag-validation.ts";
export * from "./queue-tags.ts";
export * from "./repair-tags.ts";
export * from "./request-items.ts";
export type * from "./share-group-record.ts";
export * from "./share-state.ts";
export * from "./share-state-messages.ts";
export * from "./tags.ts";
export type { TransactionRecord } from "./transaction-record.ts";
