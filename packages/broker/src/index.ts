export { auditEntryRequest } from "./controller/audit-entries.ts";
export { checksInThisThread } from "./log/arriving-batches.ts";
export * from "./broker.ts";
export type * from "./broker-options.ts";
export * from "./config/config.ts";
export { onBehalf } from "./requests/forwarding.ts";
export * from "./ports.ts";
export type { ChannelResult } from "./controller/controller-channel.ts";
export type { CoordinatedGroup } from "./groups/groups.ts";
export type { MetadataStep, PastState } from "./quorum/metadata-history.ts";
export type * from "./observability/observer.ts";
export type { Arrival } from "./quotas/connection-quotas.ts";
export type { RecordMark } from "./write-stages/record-traces.ts";
export { readSettings } from "./config/settings.ts";
export { hasNoEffect, parseStaticProperties } from "./config/static-properties.ts";
export { decodeDeadLetterPrincipal, encodeDeadLetterPrincipal } from "./authorization/dead-letter-principal.ts";
export {
  apiTokenRequest,
  dismissDiscardsRequest,
  dismissLossesRequest,
  userChangeRequest,
} from "./controller/account-requests.ts";
export { authorizerSettings } from "./authorization/authorizer-settings.ts";
export * from "./quorum/lineage-decision.ts";
export { assignmentHashOf, type History, historyOf, lineageOf, lineagesConflict, probeFrom } from "./quorum/lineage.ts";
export { replaceMetadata, replayMetadata, type StoredMetadata } from "./quorum/stored-metadata.ts";
export { isExemptFromFaults } from "./faults/fault-gate.ts";
export { StoredPartition as StoredSharePartition } from "@vitrine/coordinators/group";
