/**
 * Rows of the `node` view that brokers send to gateways: the state of the groups a broker coordinates, before lag is
 * computed, and the clients that write to its topics.
 */
import { columns } from "./columns.ts";
import type { GroupState } from "./group-rows.ts";

/** A `__consumer_offsets` partition that a broker leads and has loaded. The broker reports all of its groups. */
export interface CoordinatorFields {
  readonly partition: number;
  /** The coordinator epoch. The highest one wins, regardless of arrival order. */
  readonly epoch: number;
}

export const coordinatorColumns = columns<CoordinatorFields>()(["partition", "epoch"]);

/** A group's state at its coordinator. */
export interface CoordinatedFields {
  readonly group: string;
  readonly coordinator_partition: number;
  readonly coordinator_epoch: number;
  readonly state: GroupState;
  readonly state_since: number | null;
  readonly type: string;
  readonly protocol_type: string;
  readonly protocol: string | null;
  readonly generation: number;
  /** `GroupMemberInfo[]` as JSON, so that all members are updated atomically. */
  readonly members: string;
  /** The subscription of the last member that joined, because one that crashes at once is in no frame. */
  readonly last_topics: readonly string[];
}

export const coordinatedColumns = columns<CoordinatedFields>()([
  "group",
  "coordinator_partition",
  "coordinator_epoch",
  "state",
  "state_since",
  "type",
  "protocol_type",
  "protocol",
  "generation",
  "members",
  "last_topics",
]);

/** The offsets that a group has committed in one topic; arrays in the order of `partitions`. */
export interface CommitFields {
  readonly group: string;
  readonly topic: string;
  readonly coordinator_epoch: number;
  readonly partitions: readonly number[];
  readonly offsets: readonly number[];
  readonly commit_ts: readonly number[];
  readonly metadata: readonly string[];
}

export const commitColumns = columns<CommitFields>()([
  "group",
  "topic",
  "coordinator_epoch",
  "partitions",
  "offsets",
  "commit_ts",
  "metadata",
]);

/** The topic comes first because, unlike a group id, it cannot contain a slash. */
export function commitKey(group: string, topic: string): string {
  return `${topic}/${group}`;
}

/** A client that writes to a topic on one broker. */
export interface WriterFields {
  /** `broker/number`. */
  readonly id: string;
  readonly topic: string;
  /** Null for the sum of the clients beyond the tracking limit. */
  readonly client_id: string | null;
  readonly user: string;
  /** Records per second. */
  readonly rate: number | null;
  /** The origin or User-Agent of an anonymous HTTP writer; otherwise empty. */
  readonly agent: string;
  /** Its latest timestamp that looks like seconds, until it has been corrected. */
  readonly seconds_ts: number | null;
}

export const writerColumns = columns<WriterFields>()([
  "id",
  "topic",
  "client_id",
  "user",
  "rate",
  "agent",
  "seconds_ts",
]);

/** When a leader last appended to a topic. */
export interface LastWriteFields {
  /** `broker/topic`. */
  readonly id: string;
  readonly topic: string;
  readonly topic_id: string;
  readonly ts: number;
}

export const lastWriteColumns = columns<LastWriteFields>()(["id", "topic", "topic_id", "ts"]);

/** One connection's fetches of a topic from one broker. */
export interface FetcherFields {
  /** `broker/connection/topic id`. */
  readonly id: string;
  readonly broker: number;
  readonly topic_id: string;
  readonly client_id: string;
  readonly host: string;
  /** The time of the first fetch. */
  readonly since: number;
  readonly partitions: readonly number[];
  /** The lowest fetch offset in each of `partitions`. */
  readonly starts: readonly number[];
  /** Whether the connection has fetched in the last seconds. */
  readonly fetching: boolean;
}

export const fetcherColumns = columns<FetcherFields>()([
  "id",
  "broker",
  "topic_id",
  "client_id",
  "host",
  "since",
  "partitions",
  "starts",
  "fetching",
]);
