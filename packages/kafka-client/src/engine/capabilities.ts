/** The parts of an engine that depend on how it reaches its cluster. */
import type { Action, NodeId, Uuid } from "@vitrine/core";

/** Vitrine's additions to the Kafka protocol. A broker without one ignores its tag, so ask before sending it. */
export const EXTENSIONS = [
  "applied-metadata", // A broker reports how much of the metadata log it has applied.
  "authorization-decisions",
  "cluster-label",
  "compaction-on-request",
  "conditional-writes",
  "delayed-jobs",
  "drains",
  "faults",
  "implicit-offsets-partition", // The group coordinator adds its partition to a transaction itself.
  "intended-replication",
  "key-index", // A leader finds a key's records without a scan, and compaction sees a key in all partitions.
  "loss-acceptance",
  "queues",
  "releases",
  "subject-acls",
  "writer-names",
] as const;

export type Extension = (typeof EXTENSIONS)[number];

export interface AuditLog {
  /** Oldest first. */
  entries(): readonly Action[];
}

/** This process is a node of the cluster, and follows its metadata log. */
export interface Membership {
  /**
   * The epoch in which the active controller was elected. After an election, `metadataPosition` has an older epoch
   * until the new controller's first record is applied.
   */
  controllerEpoch(): number;
  /** The brokers that were drained and unregistered. */
  removedBrokers(): NodeId[];
  /** Waits briefly until a broker has this process's metadata. */
  awaitBroker(node: NodeId): Promise<void>;
  /** Records activity from a broker on a connection that the engine does not own. */
  recordContact(node: NodeId): void;
}

/**
 * The metadata is fetched and not pushed. It can miss a change, such as the recreation of a topic, and it omits the
 * topics that its user may not describe.
 */
export interface MetadataCache {
  /** Whether a topic disappeared only because ACLs hide it, or once hid it, from the configured user. */
  wasHidden(topicId: Uuid): boolean;
}

/** Requests go to the brokers' client listeners. These need a login, and reach no controller and no fenced broker. */
export interface Connections {
  /** Requests carry the caller's own credentials, not the configured user's. */
  readonly hasOwnLogin: boolean;
  /** Closes a connection that `CallOptions.connection` named. */
  close(node: NodeId, name: string): void;
}
