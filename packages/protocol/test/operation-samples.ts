/** A valid request for each internal operation, with the payload that release 0.6.0 sends. */
import { ZERO_UUID } from "@vitrine/core";
import { APIS } from "../messages/index.ts";
import * as wire from "../src/types.ts";
import { fullMessage } from "./sample.ts";

const topicId = ZERO_UUID;
const topic = { topicId, partitionCount: 1 };
const client = { clientId: "shop", host: "/10.0.0.1" };
const replica = { topicId, partition: 0, leaderEpoch: 1 };
const selectors = {
  via: "kafka",
  topic: "t",
  partition: 0,
  group: "g",
  clientId: "c",
  transactionalId: "x",
  broker: 1,
};
const effects = { delayMs: 5, error: "NOT_COORDINATOR", isApplied: false, responseDelayMs: 0, disconnect: "after" };
const rule = { id: 1, outage: "hang", request: "", requests: ["Produce"], ...selectors, ...effects };
const grant = { resourceType: "TOPIC", resourceName: "t", patternType: "PREFIXED", operation: "READ" };
const token = { id: "1", owner: "alice", name: "ci", secretHash: "h", createdMs: 0, expiresMs: 1, scope: [grant] };
const discard = { leaderEpoch: 1, fromOffset: 2, toOffset: 5, acknowledged: 3, isExact: true, newLeaderId: 2 };

type OperationName = keyof typeof wire.INTERNAL_OPERATIONS;

export const JSON_PAYLOADS: Partial<Record<OperationName, unknown>> = {
  copyRange: { key: "log", from: 0, upTo: 5 },
  awaitCompaction: [["log", 5]],
  previewRetention: [
    ["retention.ms", "1"],
    ["retention.bytes", null],
  ],
  fetchStarts: { ...client, withinMs: 12.5 },
  groupStart: [{ ...client, sinceMs: 1.5, untilMs: 2.5 }],
  compactNow: { id: "x", start: { metadataOffset: 1, goals: [[0, null]] } },
  intendReplication: 3,
  groupEvidence: [client],
  probeQueues: "job_control",
  receiveJobs: { type: "receive", worker: "w", lockMs: null },
  settleJobs: { type: "settle" },
  describeQueue: { type: "describe", list: null, listMax: 0 },
  skipLag: { type: "skip_lag" },
  createQueue: { type: "create" },
  applyAdminFile: "0".repeat(32),
  alterApiToken: { id: "1", token: { ...token, sso: { groups: ["ops"], formerName: "a" }, recordsPerSecond: 5 } },
  alterUser: { name: "alice", kind: "transfer", groups: [{ group: "g", from: "alice" }], to: "bob" },
  dismissLosses: topicId,
  dismissDiscards: topicId,
  recordAction: {
    action: "alter-sql",
    changes: [{ of: "stream", name: "S", field: "state", before: null, after: "new", isCut: true, topic: "t" }],
  },
  syncFaults: {
    ownerId: "gateway",
    sequence: 1,
    version: 1,
    rules: [rule],
    retainedIds: [1],
    holdingCount: 0,
    droppedUpToId: 0,
    decisions: [{ claimId: "1", rule: null }],
    wantsEnvelope: true,
  },
  probeFitness: { nodeId: 9, incarnationId: topicId, wallMs: 1_700_000_000_000 },
  reportFitness: {
    clock: { type: "fault", fault: { reason: "clock-unconfirmed", behind: { id: 2, byMs: 0.5 } } },
    canLoadCode: true,
    reached: [2],
    unreachable: [3],
    duplicates: [{ id: 2, address: "10.0.0.9" }],
  },
  reportStart: { earlierIncarnations: [topicId], logs: [[topicId, [[0, 5, 4, [[1, 0]]]]]] },
  reportReplicas: [
    { ...replica, type: "damaged" },
    { ...replica, type: "log-end", hasSetAsideFile: false, latestEpoch: -1, logEndOffset: 0, highWatermark: 0 },
    { ...replica, type: "recovered", fromOffset: 1 },
    { ...replica, type: "diverged", fromOffset: 1, toOffset: 2, isCertain: true },
    { ...replica, type: "loss-accepted", fromOffset: 1, toOffset: 2 },
  ],
  reportDiscards: [{ topicId, partition: 0, discard: { ...discard, cause: "restart" } }],
};

const OTHER_TAGS: Partial<Record<OperationName, readonly wire.UnknownTag[]>> = {
  conditionalWrite: wire.conditionalBatchTags(new Uint8Array(3), { ...topic, conditions: [] }),
  searchKey: [wire.keyQueryTag({ hash: 1, from: 0, upTo: 0, order: "newest" })],
  readKeys: wire.keyReadTags({ topicId, hashes: [1], ranges: [{ from: 0, upTo: 1 }], isCommitted: true }).slice(1),
  lookUpKeys: wire.latestQueryTags({ ...topic, keys: [new Uint8Array(1)] }),
  acceptLoss: [wire.numberTag(wire.ACCEPT_LOSS_TAG, 0)],
  filterProducers: [wire.numberTag(wire.PRODUCERS_TAG, -1)],
  forceDeletion: [wire.numberTag(wire.FORCE_DELETION_TAG, 1)],
  skipClearedRecords: [wire.numberTag(wire.CLEAR_TAG, 1)],
  listDenials: [wire.jsonTag(wire.DENIALS_TAG, true)],
  appliedOffset: [wire.jsonTag(wire.APPLIED_OFFSET_TAG, true)],
  reportReleases: [wire.jsonTag(wire.RELEASES_TAG, true)],
};

/** The last versions that name their topics. Authorization leaves an unknown topic id to the handler. */
const VERSIONS: Readonly<Record<string, number>> = { Produce: 12, OffsetCommit: 9, DeleteTopics: 5 };

export const OPERATION_NAMES = Object.keys(wire.INTERNAL_OPERATIONS) as OperationName[];

/** `tags` replace the valid ones. */
export function sampleOf(name: OperationName, tags?: readonly wire.UnknownTag[]) {
  const operation: wire.InternalOperation = wire.INTERNAL_OPERATIONS[name];
  const api = APIS.find((one) => one.name === operation.request)!;
  const version = VERSIONS[api.name] ?? api.versions.max;
  const consumer = api.name === "Fetch" && { replicaId: -1, replicaState: { replicaId: -1, replicaEpoch: -1 } };
  const body = { ...fullMessage(api.request, version), ...consumer };
  const struct = operation.items?.(body as never)[0] ?? body;
  const unknownTags = tags ?? OTHER_TAGS[name] ?? [wire.jsonTag(operation.tag, JSON_PAYLOADS[name])];
  return { operation, apiKey: api.key, version, body, struct: Object.assign(struct, { unknownTags }) };
}
