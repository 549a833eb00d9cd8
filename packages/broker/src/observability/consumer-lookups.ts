/**
 * What Kafka connections have looked up. It answers two questions that a group's description leaves open (GR6 and GR7
 * in operations): whether a consumer with a pattern has noticed a new topic, and why a consumer has not joined at all.
 */
import { type ClientIdentity, clientKey, type GroupEvidence, LruMap } from "@vitrine/core";

/** The least recently active connection and the oldest topics are forgotten, which only loses a hint or a warning. */
const CONNECTIONS_MAX = 5_000;
const CREATED_TOPICS_MAX = 1_000;
const MISSING_TOPICS_MAX = 10;
const NAME_CHARS_MAX = 256;
/** A consumer that finds a new matching topic sends its JoinGroup well within this time. */
const REACTION_MS = 1_000;

/** The sender of a request. */
export interface Looker extends ClientIdentity {
  readonly connectionId: string;
  readonly software: string | null;
  readonly onClosed: ((listener: () => void) => unknown) | undefined;
}

interface Lookups extends Omit<Looker, "onClosed"> {
  hasNamedTopics?: true;
  isClosed?: true;
  /** The wall-clock time of its first listing after a group lookup, unless it had named topics before. */
  afterLookupMs?: number;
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

  /** A request for some topics, of which `missing` do not exist. */
  addNamedTopics(looker: Looker, missing: readonly string[]): void {
    const lookups = this.#of(looker);
    lookups.hasNamedTopics = true;
    lookups.missingTopics = [...new Set([...missing, ...(lookups.missingTopics ?? [])])].slice(0, MISSING_TOPICS_MAX);
  }

  addListing(looker: Looker, nowMs: number, wallMs: number): void {
    const lookups = this.#of(looker);
    // librdkafka resolves its subscription before it joins: with a listing for a pattern, and otherwise by name. A
    // listing that follows the names is the application's own, such as a health check, even if it precedes the join.
    if (lookups.groupId !== undefined && !lookups.hasNamedTopics) lookups.afterLookupMs ??= wallMs;
    if (lookups.listing?.creations !== this.#creations)
      lookups.listing = { creations: this.#creations, sinceMs: nowMs };
  }

  namingClients(members: readonly ClientIdentity[]): string[] {
    const naming = new Set(
      this.#connections
        .values()
        .filter((one) => one.hasNamedTopics)
        .map(clientKey),
    );
    return [...new Set(members.map(clientKey))].filter((key) => naming.has(key));
  }

  /** The caller removes those that exist by now. */
  missingTopicsOf(groupId: string): string[] {
    const all = [...this.#connections.values()];
    const clients = new Set(all.filter((one) => one.groupId === groupId).map(clientKey));
    return [...new Set(all.flatMap((one) => (clients.has(clientKey(one)) ? (one.missingTopics ?? []) : [])))];
  }

  /**
   * Only a connection that has looked up the group or fetched counts. Default client ids are equal, so the lookups of a
   * test's admin client or producer would otherwise be taken for the consumer's.
   */
  ofMembers(
    groupId: string,
    members: readonly ClientIdentity[],
    hasFetched: (connectionId: string) => boolean,
    nowMs: number,
  ): Pick<GroupEvidence, "listings" | "awaitedTopics"> {
    const wanted = new Set(members.map(clientKey));
    const own = [...this.#connections.values()].filter(
      (one) =>
        wanted.has(clientKey(one)) &&
        (one.groupId === undefined ? hasFetched(one.connectionId) : one.groupId === groupId),
    );
    const awaitedTopics = own.flatMap(({ missingTopics = [], software, isClosed }) =>
      isClosed ? [] : missingTopics.map((topic) => ({ topic, software })),
    );
    const listers = own.filter(({ listing }) => listing !== undefined);
    return { listings: this.#listings(groupId, listers, nowMs), awaitedTopics };
  }

  /** One for each client. */
  #listings(groupId: string, listers: readonly Lookups[], nowMs: number): GroupEvidence["listings"] {
    return Array.from(Map.groupBy(listers, clientKey).values(), (ofClient) => {
      const newest = ofClient.reduce((a, b) => (b.listing!.creations > a.listing!.creations ? b : a));
      const { creations, sinceMs } = newest.listing!;
      const afterLookups = ofClient.flatMap((one) =>
        one.groupId === groupId && !one.isClosed ? (one.afterLookupMs ?? []) : [],
      );
      return {
        clientId: newest.clientId,
        host: newest.host,
        software: newest.software,
        unseen: [...this.#created].flatMap(([name, created]) => (created > creations ? [name] : [])),
        isReacting: nowMs - sinceMs < REACTION_MS,
        afterLookupMs: afterLookups.length === 0 ? null : Math.min(...afterLookups),
      };
    });
  }

  #of({ onClosed, ...looker }: Looker): Lookups {
    // A client id can have 32 kB. Such a client matches no member, so its lookups need not be stored.
    if (looker.clientId.length > NAME_CHARS_MAX) return { ...looker };
    return this.#connections.getOrInsertComputed(looker.connectionId, () => {
      const lookups: Lookups = { ...looker };
      onClosed?.(() => (lookups.isClosed = true));
      return lookups;
    });
  }
}
