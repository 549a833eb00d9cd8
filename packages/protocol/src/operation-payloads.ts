/** The JSON payloads of `internal-operations.ts` that have no parser of their own. */
import {
  ACL_OPERATION_CODES,
  ACL_PATTERN_CODES,
  ACL_RESOURCE_CODES,
  type ActionChange,
  type ActionType,
  type ApiToken,
  type Brand,
  type ClientIdentity,
  type Discard,
  type ErrorName,
  ERRORS,
  type FaultDecision,
  type FaultRule,
  type FaultSync,
  type Grant,
  type HostFault,
  type Membership,
  type NodeId,
  type Offset,
  type SsoClaims,
  type Uuid,
} from "@vitrine/core";
import {
  BOOLEAN,
  INTEGER,
  list,
  nullable,
  NUMBER,
  object,
  oneOf,
  optional,
  type Shape,
  shape,
  text,
  tuple,
  variants,
} from "./json-shape.ts";
import type { DiscardReport, ReplicaReport, StartReport } from "./repair-tags.ts";

const TEXT = text();
export const UUID = text<Uuid>();
const OFFSET = shape<Offset>("an offset", (value) => Number.isSafeInteger(value) && (value as number) >= 0);
const keyOf = <Key extends string>(table: Readonly<Record<Key, number>>) => oneOf(...(Object.keys(table) as Key[]));

const FAULT_RULE = object<FaultRule>({
  id: INTEGER,
  outage: optional(oneOf("refuse", "hang")),
  request: TEXT,
  requests: optional(list(TEXT)),
  via: nullable(oneOf("kafka", "http", "websocket")),
  topic: nullable(TEXT),
  partition: nullable(NUMBER),
  group: nullable(TEXT),
  clientId: nullable(TEXT),
  transactionalId: nullable(TEXT),
  broker: nullable(NUMBER),
  delayMs: NUMBER,
  error: nullable(shape<ErrorName>("a Kafka error's name", (value) => ERRORS.some(({ name }) => name === value))),
  isApplied: BOOLEAN,
  responseDelayMs: NUMBER,
  disconnect: nullable(oneOf("before", "after")),
});

export const FAULT_SYNC = object<FaultSync>({
  ownerId: TEXT,
  sequence: INTEGER,
  version: INTEGER,
  rules: list(FAULT_RULE),
  retainedIds: list(INTEGER),
  holdingCount: INTEGER,
  droppedUpToId: INTEGER,
  decisions: list(object<FaultDecision>({ claimId: TEXT, rule: nullable(FAULT_RULE) })),
});

/** What each node sends to every other node. */
export interface Probe {
  readonly nodeId: NodeId;
  /** Identifies the process. Two processes on copies of one directory differ only in this. */
  readonly incarnationId: Uuid;
  readonly wallMs: number;
}

export const PROBE = object<Probe>({ nodeId: INTEGER, incarnationId: UUID, wallMs: NUMBER });

type ClockFault = Extract<HostFault, { reason: "clock" | "clock-unconfirmed" }>;

/** How a node's wall clock compares with the others'. */
export type ClockVerdict =
  /** The node has just started, or too few nodes respond at the moment. */
  { readonly type: "unknown" } | { readonly type: "agrees" } | { readonly type: "fault"; readonly fault: ClockFault };

/** What a broker knows about itself, and what it has observed of the other nodes. */
export interface FitnessReport {
  readonly clock: ClockVerdict;
  readonly canLoadCode: boolean;
  /** The nodes that responded to its latest probe. */
  readonly reached: readonly NodeId[];
  /** The nodes that it cannot connect to, although they keep connecting to it. */
  readonly unreachable: readonly NodeId[];
  /** The nodes whose id a second process claims, with the address from which that process connects. */
  readonly duplicates: readonly { readonly id: NodeId; readonly address: string }[];
}

const CLOCK_FAULT = variants<ClockFault, "reason">("reason", {
  clock: { aheadMs: NUMBER },
  "clock-unconfirmed": { behind: nullable(object({ id: INTEGER, byMs: NUMBER })) },
});

export const FITNESS_REPORT = object<FitnessReport>({
  clock: variants<ClockVerdict, "type">("type", { unknown: {}, agrees: {}, fault: { fault: CLOCK_FAULT } }),
  canLoadCode: BOOLEAN,
  reached: list(INTEGER),
  unreachable: list(INTEGER),
  duplicates: list(object({ id: INTEGER, address: TEXT })),
});

const STARTED_LOG = tuple(INTEGER, INTEGER, INTEGER, list(tuple(INTEGER, INTEGER)));

export const START_REPORT = object<StartReport>({
  earlierIncarnations: list(TEXT),
  logs: nullable(list(tuple(TEXT, list(STARTED_LOG)))),
});

const REPLICA = { topicId: TEXT, partition: INTEGER, leaderEpoch: INTEGER };

export const REPLICA_REPORTS = list(
  variants<ReplicaReport, "type">("type", {
    damaged: REPLICA,
    "log-end": {
      ...REPLICA,
      hasSetAsideFile: optional(BOOLEAN),
      latestEpoch: INTEGER,
      logEndOffset: INTEGER,
      highWatermark: INTEGER,
    },
    recovered: { ...REPLICA, fromOffset: INTEGER },
    diverged: { ...REPLICA, fromOffset: INTEGER, toOffset: INTEGER, isCertain: BOOLEAN },
    "loss-accepted": { ...REPLICA, fromOffset: INTEGER, toOffset: INTEGER },
  }),
);

const DISCARD = object<Discard>({
  leaderEpoch: INTEGER,
  fromOffset: INTEGER,
  toOffset: INTEGER,
  acknowledged: INTEGER,
  isExact: BOOLEAN,
  cause: oneOf("leader-change", "restart", "unclean-election"),
  newLeaderId: INTEGER,
});

export const DISCARD_REPORTS = list(object<DiscardReport>({ topicId: UUID, partition: INTEGER, discard: DISCARD }));

type LogKey = Brand<string, "LogKey">;

/** `upTo` is exclusive. */
export interface LogRange {
  readonly key: LogKey;
  readonly from: Offset;
  readonly upTo: Offset;
}

export const LOG_RANGE = object<LogRange>({ key: text<LogKey>(), from: OFFSET, upTo: OFFSET });

/** A log, and the offset up to which the sender waits for it to be compacted. */
export type CleanedToQuery = readonly [key: LogKey, awaitedOffset: Offset];

export const CLEANED_TO_QUERIES: Shape<readonly CleanedToQuery[]> = list(tuple(text<LogKey>(), OFFSET));

export interface AuditEntry {
  readonly action: ActionType;
  readonly changes: readonly ActionChange[];
}

const ACTION_CHANGE = object<ActionChange>({
  of: TEXT,
  name: TEXT,
  field: TEXT,
  before: nullable(TEXT),
  after: nullable(TEXT),
  isCut: optional(oneOf(true)),
  topic: optional(TEXT),
});

/** Any action passes, so that the audit log keeps the entries of a node that was upgraded before the controller. */
export const AUDIT_ENTRY = object<AuditEntry>({ action: text<ActionType>(), changes: list(ACTION_CHANGE) });

export interface ApiTokenChange {
  readonly id: string;
  /** null revokes the token. */
  readonly token: ApiToken | null;
}

const GRANT = object<Grant>({
  resourceType: keyOf(ACL_RESOURCE_CODES),
  resourceName: TEXT,
  patternType: keyOf(ACL_PATTERN_CODES),
  operation: keyOf(ACL_OPERATION_CODES),
});

const API_TOKEN = object<ApiToken>({
  id: TEXT,
  owner: TEXT,
  name: TEXT,
  secretHash: TEXT,
  createdMs: NUMBER,
  expiresMs: NUMBER,
  scope: nullable(list(GRANT)),
  sso: optional(object<SsoClaims>({ groups: list(TEXT), formerName: optional(TEXT) })),
  recordsPerSecond: optional(NUMBER),
});

export const API_TOKEN_CHANGE = object<ApiTokenChange>({ id: TEXT, token: nullable(API_TOKEN) });

export type UserChange = { readonly name: string } & (
  | { readonly kind: "enable" }
  | { readonly kind: "disable"; readonly timeMs: number }
  | { readonly kind: "delete"; readonly timeMs: number; readonly allowIfNoAcl: boolean }
  | {
      readonly kind: "transfer";
      /** A group whose dead-letter principal is no longer `from` is skipped. */
      readonly groups: readonly { readonly group: string; readonly from: string }[];
      readonly to: string;
    }
);

export const USER_CHANGE = variants<UserChange, "kind">("kind", {
  enable: { name: TEXT },
  disable: { name: TEXT, timeMs: NUMBER },
  delete: { name: TEXT, timeMs: NUMBER, allowIfNoAcl: BOOLEAN },
  transfer: { name: TEXT, groups: list(object({ group: TEXT, from: TEXT })), to: TEXT },
});

/** Proposed changes to a topic's configs, each a name and a value. A null value removes the override. */
export const SETTING_CHANGES = list(tuple(TEXT, nullable(TEXT)));

const CLIENT = { clientId: TEXT, host: TEXT };

/** A client, and how recent its last fetch must be. */
export interface FetchingClient extends ClientIdentity {
  readonly withinMs: number;
}

export const CLIENTS = list(object<ClientIdentity>(CLIENT));
export const FETCHING_CLIENT = object<FetchingClient>({ ...CLIENT, withinMs: NUMBER });
export const MEMBERSHIPS = list(object<Membership>({ ...CLIENT, sinceMs: NUMBER, untilMs: optional(NUMBER) }));
