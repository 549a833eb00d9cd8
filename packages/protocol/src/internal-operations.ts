/**
 * Vitrine's own operations, which travel in private tags of Kafka requests. A tag can change what a request does: for
 * example, DescribeCluster installs fault rules. So an API key alone says neither who may send a request nor whether it
 * writes. The broker's authorization and the read-only engine take both from this table.
 *
 * `internal-operations.test.ts` fails for a tag that is neither here nor listed there as no operation.
 */
import type { AclOperation } from "@vitrine/core";
import type { ApiName, RequestOf } from "./api-keys.ts";
import { COMPACTION_TAG, compactionQueryOf } from "./compaction-tags.ts";
import { CONDITION_BYTES_TAG, CONDITIONS_TAG, conditionsOf, latestQueryOf } from "./condition-tags.ts";
import { ApiKey } from "./gen/api-map.ts";
import { INTEGER, object, oneOf, type Shape, text } from "./json-shape.ts";
import { keyQueryOf, keyReadOf } from "./key-search-tags.ts";
import * as payloads from "./operation-payloads.ts";
import { producerFilterOf } from "./producer-tags.ts";
import { isSettleRequest, queueDescribeOf, queueFetchOf } from "./queue-tag-validation.ts";
import { JOB_CONTROL, type QueueCreate, type QueueSkipLag } from "./queue-tags.ts";
import * as repair from "./repair-tags.ts";
import * as tags from "./tags.ts";

type Tagged = { readonly unknownTags?: readonly tags.UnknownTag[] };

/** What the sender needs, in addition to the permissions of the request that carries the operation. */
export type OperationPermission =
  /** Nothing more. */
  | "request"
  /** It must be a node that acts for itself. */
  | "node"
  /** A node's own code must have built the request, possibly for an HTTP caller whose permissions it has checked. */
  | "node-code"
  /** Like "node-code", or a service with CLUSTER_ACTION on the cluster. */
  | "node-code-or-service"
  /** This operation on each topic that the tag applies to. Only the rules of Produce and ListOffsets check it. */
  | { readonly topic: AclOperation };

type Reading<Payload> =
  | { readonly ok: true; readonly payload: Payload }
  | { readonly ok: false; readonly reason: string };

export interface InternalOperation<Payload = unknown> {
  readonly request: ApiName;
  readonly tag: number;
  /** The items of the request that can have the tag. Absent if the request itself has it. */
  readonly items?: (body: never) => readonly Tagged[];
  /** Validates the payload of a struct that has the tag. */
  readonly read: (struct: Tagged, tag: number) => Reading<Payload>;
  /** The handler rejects a malformed payload itself, so that it is parsed once, or so that only its item fails. */
  readonly isValidatedByHandler?: true;
  readonly permission: OperationPermission;
  /** Whether it changes anything, even in memory, that other callers can observe. */
  readonly writes: boolean;
}

function json<Payload>({ mismatch }: Shape<Payload>) {
  return (struct: Tagged, tag: number): Reading<Payload> => {
    const value = tags.tagJson(struct, tag);
    const reason = value === null ? " is null or not valid JSON" : mismatch(value);
    return reason === null ? { ok: true, payload: value as Payload } : { ok: false, reason: `payload${reason}` };
  };
}

/** For a parser that returns null for a malformed payload. */
function parsed<Payload>(parse: (struct: Tagged, tag: number) => Payload | null, expected: string) {
  return (struct: Tagged, tag: number): Reading<Payload> => {
    const payload = parse(struct, tag);
    return payload === null ? { ok: false, reason: `payload must be ${expected}` } : { ok: true, payload };
  };
}

/** For a parser that returns a message for a malformed payload. */
function explained<Payload extends object>(parse: (struct: Tagged) => Payload | string) {
  return (struct: Tagged): Reading<Payload> => {
    const payload = parse(struct);
    return typeof payload === "string" ? { ok: false, reason: payload } : { ok: true, payload };
  };
}

/** Only the tag's presence counts. */
const flag = (): Reading<true> => ({ ok: true, payload: true });
const integer = parsed(tags.tagNumber, "an integer of 8 bytes");

const partitions = ({ topics }: { readonly topics: readonly { readonly partitions: readonly Tagged[] }[] }) =>
  topics.flatMap((topic) => topic.partitions);

export const INTERNAL_OPERATIONS = {
  conditionalWrite: {
    request: "Produce",
    tag: CONDITION_BYTES_TAG,
    items: ({ topicData }: RequestOf<typeof ApiKey.Produce>) => topicData.flatMap((topic) => topic.partitionData),
    read: parsed(conditionsOf, "a topic and ascending conditions"),
    isValidatedByHandler: true,
    // A condition reveals whether a key has a value, and its offset (CW6).
    permission: { topic: "READ" },
    writes: true,
  },

  copyRange: {
    request: "Fetch",
    tag: repair.REPAIR_TAG,
    read: json(payloads.LOG_RANGE),
    permission: "node",
    writes: false,
  },
  awaitCompaction: {
    request: "Fetch",
    tag: tags.CLEANED_TO_TAG,
    read: json(payloads.CLEANED_TO_QUERIES),
    permission: "node",
    // The replica compacts up to the awaited offsets.
    writes: true,
  },

  previewRetention: {
    request: "ListOffsets",
    tag: tags.RETENTION_TAG,
    read: json(payloads.SETTING_CHANGES),
    // The result reveals the topic's configs.
    permission: { topic: "DESCRIBE_CONFIGS" },
    writes: false,
  },
  searchKey: {
    request: "ListOffsets",
    tag: tags.KEY_SEARCH_TAG,
    items: partitions,
    read: parsed(keyQueryOf, "a hash, a range and an order"),
    permission: { topic: "READ" },
    writes: false,
  },
  readKeys: {
    request: "ListOffsets",
    tag: tags.KEY_READ_TAG,
    items: partitions,
    read: parsed(keyReadOf, "a topic id, key hashes and ranges that are not empty"),
    permission: { topic: "READ" },
    writes: false,
  },
  lookUpKeys: {
    request: "ListOffsets",
    tag: CONDITIONS_TAG,
    items: partitions,
    read: parsed(latestQueryOf, "a topic and the ends of its keys"),
    isValidatedByHandler: true,
    permission: { topic: "READ" },
    writes: false,
  },
  fetchStarts: {
    request: "ListOffsets",
    tag: tags.FETCH_STARTS_TAG,
    items: partitions,
    read: json(payloads.FETCHING_CLIENT),
    permission: "request",
    writes: false,
  },
  groupStart: {
    request: "ListOffsets",
    tag: tags.GROUP_START_TAG,
    read: json(payloads.MEMBERSHIPS),
    permission: "request",
    writes: false,
  },

  compactNow: {
    request: "DeleteRecords",
    tag: COMPACTION_TAG,
    read: parsed(compactionQueryOf, "an id, and null or the goals"),
    isValidatedByHandler: true,
    permission: "request",
    writes: true,
  },
  acceptLoss: {
    request: "DeleteRecords",
    tag: repair.ACCEPT_LOSS_TAG,
    items: partitions,
    read: integer,
    permission: "request",
    writes: true,
  },
  filterProducers: {
    request: "DescribeProducers",
    tag: tags.PRODUCERS_TAG,
    read: parsed(producerFilterOf, "an integer of 8 bytes"),
    permission: "request",
    writes: false,
  },
  forceDeletion: {
    request: "DeleteTopics",
    tag: tags.FORCE_DELETION_TAG,
    read: flag,
    permission: "request",
    writes: true,
  },
  intendReplication: {
    request: "AlterPartitionReassignments",
    tag: tags.EARLIER_ASSIGNMENT_TAG,
    items: partitions,
    read: json(INTEGER),
    permission: "request",
    writes: true,
  },

  skipClearedRecords: {
    request: "OffsetCommit",
    tag: tags.CLEAR_TAG,
    read: integer,
    permission: "request",
    writes: true,
  },
  groupEvidence: {
    request: "DescribeGroups",
    tag: tags.GROUP_EVIDENCE_TAG,
    read: json(payloads.CLIENTS),
    permission: "request",
    writes: false,
  },

  probeQueues: {
    request: "ApiVersions",
    tag: tags.QUEUE_TAG,
    // The broker echoes what it supports, so an unknown value is a valid question.
    read: json(oneOf<true | typeof JOB_CONTROL>(true, JOB_CONTROL)),
    isValidatedByHandler: true,
    permission: "request",
    writes: false,
  },
  receiveJobs: {
    request: "ShareFetch",
    tag: tags.QUEUE_TAG,
    read: explained(queueFetchOf),
    isValidatedByHandler: true,
    permission: "request",
    writes: true,
  },
  settleJobs: {
    request: "ShareAcknowledge",
    tag: tags.QUEUE_TAG,
    // The settlements are on the partitions, and `settlementsOf` validates them.
    read: parsed((request) => isSettleRequest(request) || null, '{"type":"settle"}'),
    isValidatedByHandler: true,
    permission: "request",
    writes: true,
  },
  describeQueue: {
    request: "DescribeShareGroupOffsets",
    tag: tags.QUEUE_TAG,
    read: explained(queueDescribeOf),
    isValidatedByHandler: true,
    permission: "request",
    writes: false,
  },
  skipLag: {
    request: "DescribeShareGroupOffsets",
    tag: tags.QUEUE_TAG,
    items: ({ groups }: RequestOf<typeof ApiKey.DescribeShareGroupOffsets>) => groups,
    read: json(object<QueueSkipLag>({ type: oneOf("skip_lag") })),
    permission: "request",
    writes: false,
  },
  createQueue: {
    request: "AlterShareGroupOffsets",
    tag: tags.QUEUE_TAG,
    read: json(object<QueueCreate>({ type: oneOf("create") })),
    permission: "request",
    writes: true,
  },

  listDenials: { request: "DescribeAcls", tag: tags.DENIALS_TAG, read: flag, permission: "request", writes: false },
  appliedOffset: {
    request: "DescribeAcls",
    tag: tags.APPLIED_OFFSET_TAG,
    read: flag,
    permission: "request",
    writes: false,
  },
  applyAdminFile: {
    request: "AlterUserScramCredentials",
    tag: tags.FIRST_ADMIN_TAG,
    read: json(text()),
    permission: "node",
    writes: true,
  },
  alterApiToken: {
    request: "IncrementalAlterConfigs",
    tag: tags.API_TOKEN_TAG,
    read: json(payloads.API_TOKEN_CHANGE),
    permission: "node-code",
    writes: true,
  },
  alterUser: {
    request: "IncrementalAlterConfigs",
    tag: tags.USER_CHANGE_TAG,
    read: json(payloads.USER_CHANGE),
    permission: "node-code",
    writes: true,
  },
  dismissLosses: {
    request: "IncrementalAlterConfigs",
    tag: tags.RECORD_LOSS_TAG,
    read: json(payloads.UUID),
    permission: "node-code",
    writes: true,
  },
  dismissDiscards: {
    request: "IncrementalAlterConfigs",
    tag: repair.DISCARDS_TAG,
    read: json(payloads.UUID),
    permission: "node-code",
    writes: true,
  },
  recordAction: {
    request: "IncrementalAlterConfigs",
    tag: tags.ACTION_TAG,
    read: json(payloads.AUDIT_ENTRY),
    permission: "node-code-or-service",
    writes: true,
  },

  reportReleases: {
    request: "DescribeCluster",
    tag: tags.RELEASES_TAG,
    read: flag,
    permission: "request",
    writes: false,
  },
  syncFaults: {
    request: "DescribeCluster",
    tag: tags.FAULTS_TAG,
    read: json(payloads.FAULT_SYNC),
    permission: "node",
    writes: true,
  },
  probeFitness: {
    request: "DescribeCluster",
    tag: tags.FITNESS_TAG,
    read: json(payloads.PROBE),
    permission: "node",
    // The node judges its own clock and its peers by the probes that it gets.
    writes: true,
  },
  reportFitness: {
    request: "BrokerHeartbeat",
    tag: tags.FITNESS_TAG,
    read: json(payloads.FITNESS_REPORT),
    permission: "node",
    writes: true,
  },
  reportStart: {
    request: "BrokerRegistration",
    tag: repair.START_REPORT_TAG,
    read: json(payloads.START_REPORT),
    permission: "node",
    writes: true,
  },
  reportReplicas: {
    request: "AlterPartition",
    tag: repair.REPLICA_REPORTS_TAG,
    read: json(payloads.REPLICA_REPORTS),
    permission: "node",
    writes: true,
  },
  reportDiscards: {
    request: "AlterPartition",
    tag: repair.DISCARDS_TAG,
    read: json(payloads.DISCARD_REPORTS),
    permission: "node",
    writes: true,
  },
} as const satisfies Readonly<Record<string, InternalOperation>>;

export interface NamedOperation extends InternalOperation {
  readonly name: string;
}

const BY_API_KEY: ReadonlyMap<number, readonly NamedOperation[]> = Map.groupBy(
  Object.entries(INTERNAL_OPERATIONS).map(([name, operation]) => ({ name, ...operation })),
  ({ request }) => ApiKey[request],
);

/** The operations that a request of this type can carry. */
export function operationsOf(apiKey: number): readonly NamedOperation[] {
  return BY_API_KEY.get(apiKey) ?? [];
}

/** Whether the struct, which is the request or one of its `items`, has the operation's tag. */
export function carries(struct: Tagged, { tag }: InternalOperation): boolean {
  return tags.tagData(struct, tag) !== null;
}

/** The structs of a request that have the operation's tag. */
export function carriersOf(body: unknown, operation: InternalOperation): readonly Tagged[] {
  return (operation.items?.(body as never) ?? [body as Tagged]).filter((struct) => carries(struct, operation));
}

/** Null if the struct lacks the tag, or if the payload is malformed. The broker rejects the latter on arrival. */
export function payloadOf<Payload>(struct: Tagged, operation: InternalOperation<Payload>): Payload | null {
  const reading = carries(struct, operation) ? operation.read(struct, operation.tag) : null;
  return reading?.ok ? reading.payload : null;
}
