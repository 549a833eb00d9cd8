/**
 * Kafka's error table: code, name, whether the error is retriable, the HTTP status and a description. Operational
 * errors are values with a name from this table, which alone determines retries and statuses.
 */
const ERROR_ROWS = [
  [-1, "UNKNOWN_SERVER_ERROR", false, 500, "The server encountered an unexpected error; see its log for details."],
  [0, "NONE", false, 200, "The request succeeded."],
  [1, "OFFSET_OUT_OF_RANGE", false, 416, "The offset is outside the range of the partition's log."],
  [2, "CORRUPT_MESSAGE", true, 500, "The record batch failed its checksum or is otherwise corrupt."],
  [3, "UNKNOWN_TOPIC_OR_PARTITION", true, 404, "This broker has no such topic or partition."],
  [4, "INVALID_FETCH_SIZE", false, 422, "The requested fetch size is invalid."],
  [
    5,
    "LEADER_NOT_AVAILABLE",
    true,
    503,
    "The partition currently has no leader; an election is in progress or no in-sync replica is alive.",
  ],
  [6, "NOT_LEADER_OR_FOLLOWER", true, 503, "This broker does not lead the partition, or holds no replica of it."],
  [7, "REQUEST_TIMED_OUT", true, 504, "The request timed out; it may have taken effect."],
  [8, "BROKER_NOT_AVAILABLE", false, 503, "The broker is not available."],
  [9, "REPLICA_NOT_AVAILABLE", true, 503, "The requested replica is not available on this broker."],
  [10, "MESSAGE_TOO_LARGE", false, 413, "The record or its batch is larger than max.message.bytes allows."],
  [11, "STALE_CONTROLLER_EPOCH", false, 409, "A newer controller has taken over since the request was made."],
  [
    12,
    "OFFSET_METADATA_TOO_LARGE",
    false,
    413,
    "The metadata committed with the offset is longer than offset.metadata.max.bytes allows.",
  ],
  [
    13,
    "NETWORK_EXCEPTION",
    true,
    502,
    "The connection broke before a response arrived; the request may have taken effect.",
  ],
  [14, "COORDINATOR_LOAD_IN_PROGRESS", true, 503, "The coordinator is still loading its state; retry shortly."],
  [15, "COORDINATOR_NOT_AVAILABLE", true, 503, "The coordinator is currently unavailable."],
  [16, "NOT_COORDINATOR", true, 503, "This broker is not the coordinator; look up the coordinator again."],
  [17, "INVALID_TOPIC_EXCEPTION", false, 422, "The topic name is invalid, or the topic does not allow the operation."],
  [
    18,
    "RECORD_LIST_TOO_LARGE",
    false,
    413,
    "The request contains a record batch that is larger than the broker accepts.",
  ],
  [
    19,
    "NOT_ENOUGH_REPLICAS",
    true,
    503,
    "The record was rejected because fewer replicas are in sync than min.insync.replicas requires.",
  ],
  [
    20,
    "NOT_ENOUGH_REPLICAS_AFTER_APPEND",
    true,
    503,
    "The record is in the leader's log, but fewer replicas are in sync than min.insync.replicas requires.",
  ],
  [21, "INVALID_REQUIRED_ACKS", false, 422, "acks must be 0, 1 or all (-1)."],
  [22, "ILLEGAL_GENERATION", false, 409, "The group is in a different generation; the member must rejoin."],
  [
    23,
    "INCONSISTENT_GROUP_PROTOCOL",
    false,
    409,
    "The member supports none of the protocols that the group's other members share.",
  ],
  [24, "INVALID_GROUP_ID", false, 422, "The group id is invalid: it must not be empty."],
  [25, "UNKNOWN_MEMBER_ID", false, 409, "The coordinator does not know the member; the member must rejoin."],
  [26, "INVALID_SESSION_TIMEOUT", false, 422, "The session timeout is outside the range that the broker allows."],
  [27, "REBALANCE_IN_PROGRESS", false, 409, "The group is rebalancing; the member must rejoin."],
  [28, "INVALID_COMMIT_OFFSET_SIZE", false, 413, "The offset commit is too large to be stored."],
  [29, "TOPIC_AUTHORIZATION_FAILED", false, 403, "You are not authorized to perform this operation on the topic."],
  [30, "GROUP_AUTHORIZATION_FAILED", false, 403, "You are not authorized to perform this operation on the group."],
  [31, "CLUSTER_AUTHORIZATION_FAILED", false, 403, "You are not authorized to perform this operation on the cluster."],
  [32, "INVALID_TIMESTAMP", false, 422, "The record's timestamp is outside the range that the topic allows."],
  [33, "UNSUPPORTED_SASL_MECHANISM", false, 400, "The broker does not support this SASL mechanism."],
  [34, "ILLEGAL_SASL_STATE", false, 400, "The SASL request is not valid in the connection's current state."],
  [
    35,
    "UNSUPPORTED_VERSION",
    false,
    400,
    "The broker does not support this version of the request, or a feature it needs.",
  ],
  [36, "TOPIC_ALREADY_EXISTS", false, 409, "A topic with this name already exists."],
  [
    37,
    "INVALID_PARTITIONS",
    false,
    422,
    "The partition count is invalid: it must be at least 1 and can only increase.",
  ],
  [
    38,
    "INVALID_REPLICATION_FACTOR",
    false,
    422,
    "The replication factor is invalid: it must be at least 1 and at most the number of brokers.",
  ],
  [39, "INVALID_REPLICA_ASSIGNMENT", false, 422, "The replica assignment is invalid."],
  [40, "INVALID_CONFIG", false, 422, "A setting is unknown or has an invalid value."],
  [41, "NOT_CONTROLLER", true, 503, "This node is not the active controller."],
  [42, "INVALID_REQUEST", false, 400, "The request is malformed or inconsistent."],
  [43, "UNSUPPORTED_FOR_MESSAGE_FORMAT", false, 422, "The record format of the topic does not support this operation."],
  [44, "POLICY_VIOLATION", false, 422, "The request violates a cluster policy."],
  [
    45,
    "OUT_OF_ORDER_SEQUENCE_NUMBER",
    false,
    409,
    "The producer's sequence number is out of order; an earlier batch is missing.",
  ],
  [46, "DUPLICATE_SEQUENCE_NUMBER", false, 200, "The producer has already sent this batch; the log contains it once."],
  [47, "INVALID_PRODUCER_EPOCH", false, 409, "A newer instance of the producer has taken over."],
  [48, "INVALID_TXN_STATE", false, 409, "The transaction's current state does not allow this operation."],
  [49, "INVALID_PRODUCER_ID_MAPPING", false, 409, "The producer id does not belong to the transactional id."],
  [
    50,
    "INVALID_TRANSACTION_TIMEOUT",
    false,
    422,
    "The transaction timeout is longer than transaction.max.timeout.ms allows.",
  ],
  [51, "CONCURRENT_TRANSACTIONS", true, 409, "The producer's previous transaction is still being completed; retry."],
  [52, "TRANSACTION_COORDINATOR_FENCED", false, 409, "A newer transaction coordinator has taken over."],
  [53, "TRANSACTIONAL_ID_AUTHORIZATION_FAILED", false, 403, "You are not authorized to use the transactional id."],
  [54, "SECURITY_DISABLED", false, 409, "Security features are disabled on this cluster."],
  [
    55,
    "OPERATION_NOT_ATTEMPTED",
    false,
    409,
    "The operation was not attempted because another operation in the same request failed.",
  ],
  [56, "KAFKA_STORAGE_ERROR", true, 503, "The disk or log directory of the broker failed."],
  [57, "LOG_DIR_NOT_FOUND", false, 404, "The broker has no such log directory."],
  [58, "SASL_AUTHENTICATION_FAILED", false, 401, "Authentication failed: the user name or secret is incorrect."],
  [
    59,
    "UNKNOWN_PRODUCER_ID",
    false,
    409,
    "The broker no longer has state for the producer id; its records have been deleted.",
  ],
  [
    60,
    "REASSIGNMENT_IN_PROGRESS",
    false,
    409,
    "A reassignment of the partition is in progress; wait for it to finish or cancel it.",
  ],
  [61, "DELEGATION_TOKEN_AUTH_DISABLED", false, 409, "Delegation tokens are disabled on this cluster."],
  [62, "DELEGATION_TOKEN_NOT_FOUND", false, 404, "The server has no such delegation token."],
  [63, "DELEGATION_TOKEN_OWNER_MISMATCH", false, 403, "The delegation token belongs to another principal."],
  [
    64,
    "DELEGATION_TOKEN_REQUEST_NOT_ALLOWED",
    false,
    403,
    "Delegation token requests are not allowed on this connection.",
  ],
  [65, "DELEGATION_TOKEN_AUTHORIZATION_FAILED", false, 403, "You are not authorized to use the delegation token."],
  [66, "DELEGATION_TOKEN_EXPIRED", false, 401, "The delegation token has expired."],
  [67, "INVALID_PRINCIPAL_TYPE", false, 422, "The principal type is not supported."],
  [68, "NON_EMPTY_GROUP", false, 409, "The group still has members."],
  [69, "GROUP_ID_NOT_FOUND", false, 404, "There is no such group."],
  [70, "FETCH_SESSION_ID_NOT_FOUND", true, 409, "The fetch session was not found; start a new session."],
  [71, "INVALID_FETCH_SESSION_EPOCH", true, 409, "The fetch session epoch is invalid; start a new session."],
  [72, "LISTENER_NOT_FOUND", true, 503, "The leader has no listener with the name that the client used."],
  [73, "TOPIC_DELETION_DISABLED", false, 409, "Topic deletion is disabled on this cluster."],
  [74, "FENCED_LEADER_EPOCH", true, 409, "The request's leader epoch is older than the broker's."],
  [75, "UNKNOWN_LEADER_EPOCH", true, 503, "The request's leader epoch is newer than the broker's."],
  [76, "UNSUPPORTED_COMPRESSION_TYPE", false, 415, "The batch's compression type is not supported."],
  [77, "STALE_BROKER_EPOCH", false, 409, "The broker has registered again since the request was made."],
  [78, "OFFSET_NOT_AVAILABLE", true, 503, "The new leader's high watermark has not caught up yet; retry shortly."],
  [79, "MEMBER_ID_REQUIRED", false, 409, "The member must rejoin with the member id that it was just assigned."],
  [80, "PREFERRED_LEADER_NOT_AVAILABLE", true, 503, "The preferred leader is not alive or not in sync."],
  [81, "GROUP_MAX_SIZE_REACHED", false, 409, "The group has reached group.max.size."],
  [82, "FENCED_INSTANCE_ID", false, 409, "Another member now uses the same group.instance.id."],
  [83, "ELIGIBLE_LEADERS_NOT_AVAILABLE", true, 503, "No replica that is eligible to lead the partition is alive."],
  [84, "ELECTION_NOT_NEEDED", true, 409, "The partition already has the requested leader."],
  [85, "NO_REASSIGNMENT_IN_PROGRESS", false, 409, "No reassignment of the partition is in progress."],
  [
    86,
    "GROUP_SUBSCRIBED_TO_TOPIC",
    false,
    409,
    "The group still subscribes to the topic, so its offsets cannot be deleted.",
  ],
  [
    87,
    "INVALID_RECORD",
    false,
    422,
    "The broker rejected the record: it violates the record format or a rule of the topic.",
  ],
  [88, "UNSTABLE_OFFSET_COMMIT", true, 503, "The group has offsets pending in an open transaction; retry."],
  [89, "THROTTLING_QUOTA_EXCEEDED", true, 429, "The quota was exceeded; wait for the throttle time in the response."],
  [90, "PRODUCER_FENCED", false, 409, "A newer producer with the same transactional id has taken over."],
  [91, "RESOURCE_NOT_FOUND", false, 404, "There is no such resource."],
  [92, "DUPLICATE_RESOURCE", false, 422, "The request names the same resource twice."],
  [93, "UNACCEPTABLE_CREDENTIAL", false, 422, "The credential does not meet the requirements."],
  [94, "INCONSISTENT_VOTER_SET", false, 409, "The request's voter set differs from this node's."],
  [95, "INVALID_UPDATE_VERSION", false, 422, "The cluster cannot move to this feature level."],
  [96, "FEATURE_UPDATE_FAILED", false, 409, "The feature level could not be changed."],
  [97, "PRINCIPAL_DESERIALIZATION_FAILURE", false, 400, "The principal of a forwarded request could not be read."],
  [98, "SNAPSHOT_NOT_FOUND", false, 404, "There is no such snapshot of the metadata log."],
  [99, "POSITION_OUT_OF_RANGE", false, 416, "The position is outside the snapshot."],
  [100, "UNKNOWN_TOPIC_ID", true, 404, "This broker has no topic with this id."],
  [101, "DUPLICATE_BROKER_REGISTRATION", false, 409, "Another live broker has registered with the same id."],
  [102, "BROKER_ID_NOT_REGISTERED", false, 404, "No broker with this id is registered."],
  [103, "INCONSISTENT_TOPIC_ID", true, 409, "The topic id does not match: the topic was deleted and created again."],
  [104, "INCONSISTENT_CLUSTER_ID", false, 409, "The request comes from another cluster: the cluster ids differ."],
  [105, "TRANSACTIONAL_ID_NOT_FOUND", false, 404, "There is no such transactional id."],
  [
    106,
    "FETCH_SESSION_TOPIC_ID_ERROR",
    true,
    409,
    "The request and its fetch session use topic ids inconsistently; start a new session.",
  ],
  [107, "INELIGIBLE_REPLICA", false, 409, "The replica cannot join the ISR: its broker is fenced or shutting down."],
  [108, "NEW_LEADER_ELECTED", false, 409, "The ISR change made another broker the leader."],
  [109, "OFFSET_MOVED_TO_TIERED_STORAGE", false, 416, "The offset has moved from the broker's disk to tiered storage."],
  [
    110,
    "FENCED_MEMBER_EPOCH",
    false,
    409,
    "The member epoch does not match the coordinator's; the member must rejoin.",
  ],
  [111, "UNRELEASED_INSTANCE_ID", false, 409, "Another member still uses this group.instance.id."],
  [112, "UNSUPPORTED_ASSIGNOR", false, 422, "The group coordinator does not support this assignor."],
  [
    113,
    "STALE_MEMBER_EPOCH",
    false,
    409,
    "The member epoch is stale; the member must send a heartbeat to get the new epoch.",
  ],
  [
    114,
    "MISMATCHED_ENDPOINT_TYPE",
    false,
    400,
    "The request is for controllers but was sent to a broker, or vice versa.",
  ],
  [115, "UNSUPPORTED_ENDPOINT_TYPE", false, 400, "This node does not support this endpoint type."],
  [116, "UNKNOWN_CONTROLLER_ID", false, 404, "No controller has this id."],
  [117, "UNKNOWN_SUBSCRIPTION_ID", false, 404, "The telemetry subscription is not the client's current one."],
  [118, "TELEMETRY_TOO_LARGE", false, 413, "The telemetry payload is larger than the broker accepts."],
  [119, "INVALID_REGISTRATION", false, 422, "The controller rejected the registration."],
  [120, "TRANSACTION_ABORTABLE", false, 409, "The transaction encountered an error and must be aborted."],
  [121, "INVALID_RECORD_STATE", false, 409, "The record is not in a state that allows this acknowledgement."],
  [122, "SHARE_SESSION_NOT_FOUND", true, 409, "The share session was not found; start a new session."],
  [123, "INVALID_SHARE_SESSION_EPOCH", true, 409, "The share session epoch is invalid; start a new session."],
  [124, "FENCED_STATE_EPOCH", false, 409, "A newer owner of the share group's state has taken over."],
  [125, "INVALID_VOTER_KEY", false, 422, "The voter id or directory id does not match this node's."],
  [126, "DUPLICATE_VOTER", false, 409, "The node is already a voter."],
  [127, "VOTER_NOT_FOUND", false, 404, "The node is not a voter."],
  [128, "INVALID_REGULAR_EXPRESSION", false, 422, "The regular expression is invalid."],
  [
    129,
    "REBOOTSTRAP_REQUIRED",
    false,
    409,
    "The client's metadata is stale; it must reconnect to its bootstrap servers.",
  ],
  [130, "STREAMS_INVALID_TOPOLOGY", false, 422, "The streams group's topology is invalid."],
  [131, "STREAMS_INVALID_TOPOLOGY_EPOCH", false, 422, "The streams group's topology epoch is invalid."],
  [132, "STREAMS_TOPOLOGY_FENCED", false, 409, "The member's topology epoch is older than the group's."],
  [133, "SHARE_SESSION_LIMIT_REACHED", true, 503, "The broker has reached its limit of share sessions."],
] as const satisfies readonly (readonly [number, string, boolean, number, string])[];

/** Name of a Kafka error, as in `org.apache.kafka.common.protocol.Errors`. */
export type ErrorName = (typeof ERROR_ROWS)[number][1];

export interface ErrorInfo {
  readonly code: number;
  readonly name: ErrorName;
  /** Kafka's own flag: the same request may succeed later. */
  readonly retriable: boolean;
  /** The HTTP status of its problem document. Special cases such as 410 are decided where they arise. */
  readonly httpStatus: number;
  /** A description for users. */
  readonly message: string;
}

const byName = new Map<string, ErrorInfo>();
const byCode = new Map<number, ErrorInfo>();
for (const [code, name, retriable, httpStatus, message] of ERROR_ROWS) {
  const info: ErrorInfo = { code, name, retriable, httpStatus, message };
  byName.set(name, info);
  byCode.set(code, info);
}

/** Every error, ordered by code. */
export const ERRORS: readonly ErrorInfo[] = [...byCode.values()];

/** Looks up an error by name. */
export function errorInfo(name: ErrorName): ErrorInfo {
  return byName.get(name)!;
}

/** The error's code on the wire. */
export function errorCode(name: ErrorName): number {
  return byName.get(name)!.code;
}

/** Looks up an error by code. As in Kafka, an unknown code is UNKNOWN_SERVER_ERROR. */
export function errorFromCode(code: number): ErrorInfo {
  return byCode.get(code) ?? byCode.get(-1)!;
}

/** The error code and message of a rejected request. As in Kafka's responses, the message may be null. */
export interface Rejection {
  readonly error: ErrorName;
  readonly message: string | null;
}
