/** A tagged field (KIP-482) that is not in the table. It is preserved and written back unchanged. */
export interface UnknownTag {
  readonly tag: number;
  readonly data: Uint8Array;
}

/** Tags from this number up are private to Vitrine's brokers. Kafka numbers its tags from 0. */
export const FIRST_PRIVATE_TAG = 10_000;

/** On a Produce partition response: the batch is a duplicate, and these are its original offsets. */
export const DUPLICATE_TAG = FIRST_PRIVATE_TAG + 1;

/**
 * On a Fetch request and on a Produce partition: identifies a process that passes its own writes to its own readers
 * (B111). On the partition response: the leader epoch of the batch, which was stored as it was sent.
 */
export const ECHO_TAG = FIRST_PRIVATE_TAG + 29;

/** On a NoOpRecord of the metadata log, and on a request that alters no configs: an audit log entry. */
export const ACTION_TAG = FIRST_PRIVATE_TAG + 2;

/** On a request to the controller: the user for whom a service sends it, for the audit log. */
export const ACTOR_TAG = FIRST_PRIVATE_TAG + 52;

/** On DescribeProducers and on its partition responses: see `producer-tags.ts`. */
export const PRODUCERS_TAG = FIRST_PRIVATE_TAG + 85;

/** On ListOffsets: a preview of what different retention settings would delete. */
export const RETENTION_TAG = FIRST_PRIVATE_TAG + 3;

/** On a ListOffsets partition and its response: a key search (`key-search-tags.ts`). */
export const KEY_SEARCH_TAG = FIRST_PRIVATE_TAG + 4;

/** Beside a key search: the ranges to read. On the response: where each range ends in `KEY_BATCHES_TAG`. */
export const KEY_READ_TAG = FIRST_PRIVATE_TAG + 86;
export const KEY_BATCHES_TAG = FIRST_PRIVATE_TAG + 87;

/** On a NoOpRecord of the metadata log, and on a request that alters no configs: a change of API tokens. */
export const API_TOKEN_TAG = FIRST_PRIVATE_TAG + 5;

/** On a request that alters no configs: disables, enables or deletes a user, or transfers its queues. */
export const USER_CHANGE_TAG = FIRST_PRIVATE_TAG + 60;

/** On DescribeAcls: the response lists the broker's recent denials instead of ACLs. */
export const DENIALS_TAG = FIRST_PRIVATE_TAG + 6;

/** On DescribeAcls: the response has the metadata offset that the node has applied instead of ACLs. */
export const APPLIED_OFFSET_TAG = FIRST_PRIVATE_TAG + 7;

/** On AlterUserScramCredentials: the fingerprint of an administrator file, which is applied only once. */
export const FIRST_ADMIN_TAG = FIRST_PRIVATE_TAG + 12;

/** On a NoOpRecord and on PartitionRecords of a metadata snapshot: deleted topics and removed replicas. */
export const DELETIONS_TAG = FIRST_PRIVATE_TAG + 24;

/** On quorum messages, and on a NoOpRecord of a metadata snapshot: the history that the metadata log belongs to. */
export const LINEAGE_TAG = FIRST_PRIVATE_TAG + 26;

/** On a NoOpRecord of the metadata log: losses of records. On a request that alters no configs: their dismissal. */
export const RECORD_LOSS_TAG = FIRST_PRIVATE_TAG + 27;

/** On a Vote response: the voter abstains, but its log is not ahead of the candidate's. */
export const ENDORSEMENT_TAG = FIRST_PRIVATE_TAG + 25;

/** On ShareFetch, ShareAcknowledge, Describe- and AlterShareGroupOffsets and their responses: see `queue-tags.ts`. */
export const QUEUE_TAG = FIRST_PRIVATE_TAG + 13;

/** On ReadShareGroupState, WriteShareGroupState and their responses: what Kafka's share state has no field for. */
export const SHARE_STATE_TAG = FIRST_PRIVATE_TAG + 14;

/**
 * On BrokerHeartbeat and on registration records: the broker's disk health. On the heartbeat response: a request for a
 * probe write. On a fetch of the metadata log: the voter should not become the leader.
 */
export const DISK_HEALTH_TAG = FIRST_PRIVATE_TAG + 20;

/** On DescribeCluster, from a gateway: its fault rules. On the response: the requests that they select. Both JSON. */
export const FAULTS_TAG = FIRST_PRIVATE_TAG + 61;

/** On a Fetch request without partitions: a JSON list of logs. On the response: how far each is compacted (PG1). */
export const CLEANED_TO_TAG = FIRST_PRIVATE_TAG + 70;

/** In a follower's Fetch response: a log's purged offset, 1 if it is damaged, and its compacted offset (F22, F23). */
export const PURGED_TO_TAG = FIRST_PRIVATE_TAG + 71;

/** On DeleteTopics: the Schema Registry's topic may be deleted too (M158). */
export const FORCE_DELETION_TAG = FIRST_PRIVATE_TAG + 95;

/** On OffsetCommit: moves the group forward to the offsets of the last clear, even if it has members. */
export const CLEAR_TAG = FIRST_PRIVATE_TAG + 96;

/** On DescribeCluster: the response has the node's `ReleaseReport`. */
export const RELEASES_TAG = FIRST_PRIVATE_TAG + 110;

/**
 * On a partition of a Produce request: the batch's anonymous HTTP writers, as JSON pairs of name and record count. A
 * third element of 0 means that the writer chose acks=0.
 */
export const WRITER_TAG = FIRST_PRIVATE_TAG + 125;

/** On a Produce request, without data: it comes from one of Vitrine's own writers (B120). */
export const OWN_WRITER_TAG = FIRST_PRIVATE_TAG + 126;

/** On a partition's metadata record: JSON. On a partition of AlterPartitionReassignments: its intended replication. */
export const EARLIER_ASSIGNMENT_TAG = FIRST_PRIVATE_TAG + 140;

/** On a ListOffsets partition: a client, as JSON. On the response: where its fetching connections began to fetch. */
export const FETCH_STARTS_TAG = FIRST_PRIVATE_TAG + 167;

/** On ListOffsets: a group's memberships, as JSON. On a response partition: where the group began to fetch it. */
export const GROUP_START_TAG = FIRST_PRIVATE_TAG + 221;

/** On DescribeGroups: the members' clients, as JSON. On each group of the response: the broker's `GroupEvidence`. */
export const GROUP_EVIDENCE_TAG = FIRST_PRIVATE_TAG + 222;

/**
 * On DescribeCluster between nodes, and on its response: a fitness probe. On BrokerRegistration and BrokerHeartbeat:
 * the broker's findings, which the heartbeat response confirms. On registration records: its faults. All are JSON.
 */
export const FITNESS_TAG = FIRST_PRIVATE_TAG + 210;

/** The bytes of a tag, or null when the struct does not carry it. */
export function tagData(struct: { readonly unknownTags?: readonly UnknownTag[] }, tag: number): Uint8Array | null {
  return struct.unknownTags?.find((entry) => entry.tag === tag)?.data ?? null;
}

/** A private tag that holds one safe integer (8 bytes, big-endian). */
export function numberTag(tag: number, value: number): UnknownTag {
  return numbersTag(tag, [value]);
}

/** A private tag that holds several consecutive integers. */
export function numbersTag(tag: number, values: readonly number[]): UnknownTag {
  const data = new Uint8Array(values.length * 8);
  // A DataView would force V8 to move the small array out of the heap, and every replica fetch has such tags.
  for (let index = 0; index < values.length; index++) {
    putInt32(data, index * 8, Math.floor(values[index]! / 0x1_0000_0000));
    putInt32(data, index * 8 + 4, values[index]! >>> 0);
  }
  return { tag, data };
}

/** The number of a private tag, or null when it is absent or not eight bytes long. */
export function tagNumber(struct: { readonly unknownTags?: readonly UnknownTag[] }, tag: number): number | null {
  const data = tagData(struct, tag);
  if (data?.length !== 8) return null;
  const value = int64At(data, 0);
  return Number.isSafeInteger(value) ? value : null;
}

/** The numbers of a private tag, or null when it is absent or holds anything else. */
export function tagNumbers(
  struct: { readonly unknownTags?: readonly UnknownTag[] },
  tag: number,
): readonly number[] | null {
  const data = tagData(struct, tag);
  if (data === null || data.length % 8 !== 0) return null;
  const values: number[] = [];
  for (let at = 0; at < data.length; at += 8) values.push(int64At(data, at));
  return values.every(Number.isSafeInteger) ? values : null;
}

function putInt32(data: Uint8Array, at: number, value: number): void {
  for (let byte = 0; byte < 4; byte++) data[at + byte] = value >>> (24 - 8 * byte);
}

function int64At(data: Uint8Array, at: number): number {
  return int32At(data, at) * 0x1_0000_0000 + (int32At(data, at + 4) >>> 0);
}

function int32At(data: Uint8Array, at: number): number {
  return (data[at]! << 24) | (data[at + 1]! << 16) | (data[at + 2]! << 8) | data[at + 3]!;
}

/** A private tag that holds JSON, in ASCII because state machines have no text codec. */
export function jsonTag(tag: number, value: unknown): UnknownTag {
  // Surrogate pairs are escaped one code unit at a time, as JSON requires.
  const json = JSON.stringify(value).replaceAll(
    /[\u0080-\uffff]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
  const data = new Uint8Array(json.length);
  for (let at = 0; at < json.length; at++) data[at] = json.charCodeAt(at);
  return { tag, data };
}

/** Keeps one call well within the stack. */
const ARGUMENTS_MAX = 4_096;

/** The value of a JSON tag, or null if it is absent or invalid. */
export function tagJson(struct: { readonly unknownTags?: readonly UnknownTag[] }, tag: number): unknown {
  const data = tagData(struct, tag);
  if (data === null) return null;
  let json = "";
  for (let at = 0; at < data.length; at += ARGUMENTS_MAX)
    json += Reflect.apply(String.fromCharCode, null, data.subarray(at, at + ARGUMENTS_MAX)) as string;
  try {
    return JSON.parse(json);
  } catch {
    return null;
  }
}
