/** The types of audit log entries, as they are stored and returned. */

export const ACTION_TYPES = [
  "create-topics",
  "delete-topics",
  "create-partitions",
  "delete-records",
  "alter-configs",
  "alter-partition-reassignments",
  "elect-leaders",
  "alter-client-quotas",
  "alter-user-scram-credentials",
  "update-features",
  "unregister-broker",
  "delete-groups",
  "alter-group-offsets",
  "abort-transaction",
  "control-process",
] as const;
export type ActionType = (typeof ACTION_TYPES)[number];

/** Who acted, as far as it is known. */
export interface Actor {
  /** `User:alice`. */
  readonly principal: string;
  readonly via: "kafka" | "http" | "console";
  /** Where the request came from; null: from within the cluster's own processes. */
  readonly address: string | null;
  /** What the client says it is; null: it did not say. */
  readonly software: string | null;
}

/** One thing that became another. */
export interface ActionChange {
  /** What kind of thing: "topic", "broker", "group", "user" and so on. */
  readonly of: string;
  readonly name: string;
  /** The setting, or what else of the thing changed. */
  readonly field: string;
  /** null: there was none; for a setting: the default held. */
  readonly before: string | null;
  readonly after: string | null;
  /** A value was too long to be kept whole, or is secret: it cannot be put back from here. */
  readonly isCut?: true;
}

export interface Action {
  /** Grows with time, and is never used again. */
  readonly id: number;
  /** Wall clock, milliseconds since 1970. */
  readonly timeMs: number;
  readonly type: ActionType;
  readonly by: Actor;
  readonly changes: readonly ActionChange[];
  /** Changes beyond those that are kept of one action. */
  readonly more: number;
}
