/** The types of audit log entries, as they are stored and returned. */

export const ACTION_TYPES = [
  "create-topics",
  "delete-topics",
  "create-partitions",
  "delete-records",
  "compact-topic",
  "accept-loss",
  "dismiss-loss",
  "alter-configs",
  "alter-partition-reassignments",
  "elect-leaders",
  "alter-client-quotas",
  "alter-user-scram-credentials",
  "create-acls",
  "delete-acls",
  "alter-api-tokens",
  "update-features",
  "unregister-broker",
  "delete-groups",
  "alter-group-offsets",
  "purge-queue",
  "redrive-queue",
  "abort-transaction",
  "control-process",
  "alter-connectors",
  "alter-schemas",
  "alter-sql",
  "alter-fault-rules",
  "http-request",
] as const;
export type ActionType = (typeof ACTION_TYPES)[number];

/** The actor, as far as it is known. */
export interface Actor {
  /** `User:alice`. */
  readonly principal: string;
  readonly via: "kafka" | "http" | "console";
  /** The request's source address; null if it came from one of the cluster's own processes. */
  readonly address: string | null;
  /** The client's self-reported software; null if it reported none. */
  readonly software: string | null;
}

/** One changed value. */
export interface ActionChange {
  /** The resource type: "topic", "broker", "group", "user" and so on. */
  readonly of: string;
  readonly name: string;
  /** The setting or other attribute that changed. */
  readonly field: string;
  /** null: there was no value, or the setting had its default. */
  readonly before: string | null;
  readonly after: string | null;
  /** A value was truncated or is secret, so it cannot be restored from this entry. */
  readonly isCut?: true;
  /** The topic of a SQL stream, table or query. The change is hidden from users who may not describe it. */
  readonly topic?: string;
}

export interface Action {
  /** Increases over time and is never reused. */
  readonly id: number;
  /** Wall clock, milliseconds since 1970. */
  readonly timeMs: number;
  readonly type: ActionType;
  readonly by: Actor;
  readonly changes: readonly ActionChange[];
  /** The number of changes that this entry omits. */
  readonly more: number;
}
