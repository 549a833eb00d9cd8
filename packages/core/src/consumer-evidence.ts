/**
 * What brokers remember about a group's consumers, beyond what Kafka's protocol describes. The waits of tests read it
 * through private tags; `operations/src/waits/SPEC.md` has the rules. Times are wall-clock times.
 */

/** A fetch names no group, so a consumer is recognized by these two, as in the description of a member. */
export interface ClientIdentity {
  readonly clientId: string;
  readonly host: string;
}

/** A time in which a client was, or may have been, a member of the group. */
export interface Membership extends ClientIdentity {
  readonly sinceMs: number;
  /** Absent in the current run. */
  readonly untilMs?: number;
}

/** A run of a group begins with its first member, and ends when its last member leaves of its own accord (GR1). */
export interface GroupRun {
  /** Of this run, and of the most recent earlier ones. */
  readonly memberships: readonly Membership[];
  /** The topics to which its members subscribed by name. */
  readonly topics: readonly string[];
  /** The group had no member when this broker took it over. If they had timed out, their run continues. */
  readonly mayContinue: boolean;
}

/** One connection's request for all topics, which is how a consumer of the classic protocol resolves a pattern. */
export interface TopicListing {
  /** The name of the client library, or null if it sent none. */
  readonly software: string | null;
  /** The topics that were created after its last listing. */
  readonly unseen: readonly string[];
  /** It has only just seen a new topic, and may be about to rejoin the group. */
  readonly isReacting: boolean;
  /** When an open connection first listed the topics, after looking up the group and before naming any; or null. */
  readonly afterLookupMs: number | null;
}

/** One broker's knowledge of a group. */
export interface GroupEvidence {
  /** The broker's clock, which also dates the memberships of its `run`. Release 0.6.0 does not send it. */
  readonly wallMs?: number;
  /** Null unless this broker has coordinated the group for the whole of its latest run. */
  readonly run: GroupRun | null;
  /** By the requested members. */
  readonly listings: readonly (TopicListing & ClientIdentity)[];
  /** The requested members that have asked for topics by name, as `clientKey`. */
  readonly namingClients: readonly string[];
  /** Topics that did not exist when an open connection of a requested member asked for them. They may by now. */
  readonly awaitedTopics: readonly { readonly topic: string; readonly software: string | null }[];
  /** Topics that do not exist, and that a client requested which also looked up this group's coordinator. */
  readonly missingTopics: readonly string[];
}

export function clientKey({ clientId, host }: ClientIdentity): string {
  return `${host} ${clientId}`;
}
