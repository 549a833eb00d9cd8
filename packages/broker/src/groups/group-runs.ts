/**
 * Remembers which clients have been members of each group, and since when. A partition's leader needs that to tell
 * where the group began to read, because a fetch names no group (GR1 in operations).
 *
 * It is held only in memory. A run that began under another coordinator is unknown, and readers must then assume the
 * worst: that the group owes every record.
 */
import { type ClientIdentity, clientKey, type GroupRun, type Membership, SmallMap } from "@vitrine/core";

/** A run with more clients or topics, or with a longer client id, becomes unknown. */
const RUN_CLIENTS_MAX = 1_000;
const RUN_TOPICS_MAX = 10_000;
const NAME_CHARS_MAX = 256;
const EARLIER_MEMBERSHIPS_MAX = 100;
export const MEMBERSHIPS_MAX = RUN_CLIENTS_MAX + EARLIER_MEMBERSHIPS_MAX;

/** Most groups of an old cluster have had no member since they were loaded, so an unused history must be small. */
interface History {
  /** Empty between two runs. Null while the current run is unknown. */
  current: SmallMap<string, Membership> | null;
  earlier: readonly Membership[];
  /** Of the current run, or else of the last one. Null if neither is known. */
  topics: Set<string> | null;
  mayContinue: boolean;
}

const newHistory = (): History => ({ current: new SmallMap(), earlier: [], topics: null, mayContinue: false });

export class GroupRuns {
  readonly #groups = new Map<string, History>();

  /** Call before a member learns that it has joined or changed its subscription, and so before its first fetch. */
  addMember(groupId: string, client: ClientIdentity, topics: Iterable<string>, nowMs: number): void {
    const history = this.#groups.getOrInsertComputed(groupId, () => newHistory());
    const { current } = history;
    if (current === null) return;
    if (current.size === 0 || history.topics === null) history.topics = new Set();
    if (!current.has(clientKey(client))) current.set(clientKey(client), { ...client, sinceMs: nowMs });
    for (const topic of topics) if (topic.length <= NAME_CHARS_MAX) history.topics.add(topic);
    const isTooLarge = current.size > RUN_CLIENTS_MAX || history.topics.size > RUN_TOPICS_MAX;
    if (isTooLarge || client.clientId.length > NAME_CHARS_MAX)
      this.#groups.set(groupId, { ...newHistory(), current: null });
  }

  /**
   * Call when the last member has asked to leave. A member that times out does not end the run: after a long outage,
   * the same consumer joins again, and still owes the records that were written in the meantime.
   */
  end(groupId: string, nowMs: number): void {
    const history = this.#groups.get(groupId);
    if (history === undefined) return;
    const ended = Array.from(history.current?.values() ?? [], (membership) => ({ ...membership, untilMs: nowMs }));
    history.earlier = [...history.earlier, ...ended].slice(-EARLIER_MEMBERSHIPS_MAX);
    history.current = new SmallMap();
    history.mayContinue = false;
  }

  /** Call for each group that this broker loads from the log. */
  inherit(groupId: string, hasMembers: boolean): void {
    this.#groups.set(groupId, { ...newHistory(), mayContinue: true, ...(hasMembers && { current: null }) });
  }

  forget(groupId: string): void {
    this.#groups.delete(groupId);
  }

  of(groupId: string): GroupRun | null {
    const history = this.#groups.get(groupId);
    if (!history?.current) return null;
    const { earlier, current, topics, mayContinue } = history;
    return { memberships: [...earlier, ...current.values()], topics: [...(topics ?? [])], mayContinue };
  }
}
