/**
 * What Kafka connections have looked up. It answers two questions that a group's description leaves open (GR6 and GR7
 * in operations): whether a consumer with a pattern has noticed a new topic, and why a consumer has not joined at all.
 */
import { type ClientIdentity, clientKey, type GroupEvidence, LruMap, type TopicListing } from "@vitrine/core";

/** The least recently active connection and the oldest topics are forgotten, which only loses a hint or a warning. */
const CONNECTIONS_MAX = 5_000;
const CREATED_TOPICS_MAX = 1_000;
const MISSING_TOPICS_MAX = 10;
const NAME_CHARS_MAX = 256;
/** A consumer that finds a new matching topic sends its JoinGroup well within this time. */
export const REACTION_MS = 1_000;

/** The sender of a request. */
export interface Looker extends ClientIdentity {
  readonly connectionId: string;
  readonly software: string | null;
}

interface Lookups extends Looker {
  /** The last group whose coordinator it looked up. */
  groupId?: string;
  missingTopics?: readonly string[];
  /** `creations` is the value of the counter at its last listing, and `sinceMs` the first listing with that value. */
  listing?: { readonly creations: number; readonly sinceMs: number };
}

export class ConsumerLookups {
  readonly #connections = new LruMap<string, Lookups>(CONNECTIONS_MAX);
  /** The value of `#creations` after each topic was created. */
  readonly #created = new LruMap<string, number>(CREATED_TOPICS_MAX);
  #creations = 0;

  addTopic(name: string): void {
    this.#created.set(name, ++this.#creations);
  }

  removeTopic(name: string): void {
    this.#created.delete(name);
  }

  addGroupLookup(looker: Looker, groupId: string): void {
    if (groupId.length <= NAME_CHARS_MAX) this.#of(looker).groupId = groupId;
  }

  addMissingTopics(looker: Looker, names: readonly string[]): void {
    this.#of(looker).missingTopics = names.slice(0, MISSING_TOPICS_MAX);
  }

  addListing(looker: Looker, nowMs: number): void {
    const lookups = this.#of(looker);
    if (lookups.listing?.creations !== this.#creations)
      lookups.listing = { creations: this.#creations, sinceMs: nowMs };
  }

  /** The caller removes those that exist by now. */
  missingTopicsOf(groupId: string): string[] {
    const all = [...this.#connections.values()];
    const clients = new Set(all.filter((one) => one.groupId === groupId).map(clientKey));
    return [...new Set(all.flatMap((one) => (clients.has(clientKey(one)) ? (one.missingTopics ?? []) : [])))];
  }

  /**
   * Only a connection that has looked up the group or fetched counts. Default client ids are equal, so a test's admin
   * client that lists the topics would otherwise make a plain consumer look like one with a pattern.
   */
  listingsOf(
    groupId: string,
    members: readonly ClientIdentity[],
    hasFetched: (connectionId: string) => boolean,
    nowMs: number,
  ): GroupEvidence["listings"] {
    const wanted = new Set(members.map(clientKey));
    const newest = new Map<string, Lookups>();
    for (const [id, lookups] of this.#connections) {
      const key = clientKey(lookups);
      if (!lookups.listing || !wanted.has(key) || (lookups.groupId !== groupId && !hasFetched(id))) continue;
      if (lookups.listing.creations > (newest.get(key)?.listing?.creations ?? -1)) newest.set(key, lookups);
    }
    return Array.from(newest.values(), (one) => ({ clientId: one.clientId, host: one.host, ...this.#age(one, nowMs) }));
  }

  #age({ software, listing }: Lookups, nowMs: number): TopicListing {
    const unseen = [...this.#created].flatMap(([name, creations]) => (creations > listing!.creations ? [name] : []));
    return { software, unseen, isReacting: nowMs - listing!.sinceMs < REACTION_MS };
  }

  #of(looker: Looker): Lookups {
    // A client id can have 32 kB. Such a client matches no member, so its lookups need not be stored.
    if (looker.clientId.length > NAME_CHARS_MAX) return { ...looker };
    return this.#connections.of(looker.connectionId, () => ({ ...looker }));
  }
}
