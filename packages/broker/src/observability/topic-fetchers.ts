/**
 * Where each Kafka connection began to fetch its partitions, and whether it still fetches (PB42 in monitoring). Before
 * a consumer's first commit, nothing else shows its position.
 */
import { type ClientIdentity, clientKey, type FetcherReport, type Membership, partitionKey } from "@vitrine/core";
import type { FetchSpec } from "@vitrine/replication";

/** An incremental fetch has its partitions in its session. */
interface LastFetch {
  readonly atMs: number;
  readonly wallMs: number;
  readonly sessionId: number;
  readonly specs: readonly FetchSpec[];
}

interface FetchedPartition {
  /** The lowest fetch offset. */
  start: number;
  /** The wall-clock time of the first fetch. */
  readonly sinceMs: number;
  /** The offset after the last record that the connection has received; 0 if there is none. */
  receivedUntil: number;
}

/** By topic id. */
type FetchedTopics = Map<string, { readonly sinceMs: number; readonly partitions: Map<number, FetchedPartition> }>;

/** A connection that is no longer reported, but may have belonged to a group that is still running. */
interface PastConnection extends ClientIdentity {
  readonly topics: FetchedTopics;
  readonly lastFetchMs: number;
  readonly partitionCount: number;
}

/** Asks where a group began to fetch a partition that this broker leads. */
export interface GroupStartQuery {
  readonly topicId: string;
  readonly partition: number;
  readonly logStart: number;
  /** By `clientKey`. */
  readonly memberships: ReadonlyMap<string, readonly Membership[]>;
  /** The wall-clock time at which the group's current run began. */
  readonly runSinceMs: number;
  /** The latest first fetch among the connections of which one is the partition's present owner. */
  readonly ownerSinceMs: number;
}

interface Connection extends ClientIdentity {
  isClosed: () => boolean;
  readonly topics: FetchedTopics;
  /** When its last fetch is answered at the latest. */
  dueMs: number;
  closedMs?: number;
  last?: LastFetch;
}

/** Over all connections. In further partitions, a consumer without a commit counts from the log start. */
export const FETCHED_PARTITIONS_MAX = 50_000;
export const CONNECTIONS_MAX = 5_000;
const CLIENT_ID_CHARS_MAX = 256;
/** A consumer that polls sends its next fetch well within this time. */
const IDLE_MS = 10_000;
/** The same for a picture that follows its readers closely, and should soon drop one that has stopped. */
const PAUSED_MS = 3_000;
/** Outlasts the default session timeout, for which a dead consumer stays in its group. */
const CLOSED_RETAINED_MS = 60_000;
const closed = () => true;

export class TopicFetchers {
  readonly #connections = new Map<string, Connection>();
  /** Oldest first, with the same limits as the reported connections. */
  readonly #past = new Set<PastConnection>();
  /** When this broker took over each partition that had another leader before, by topic id and partition. */
  readonly #leaderSinceMs = new Map<string, number>();
  #partitionCount = 0;
  #pastPartitionCount = 0;
  /** Every fetch after this wall-clock time is remembered. */
  #forgottenUntilMs = -Infinity;
  #untracked = 0;
  #untrackedMs = 0;

  /** The fetch positions dropped at a limit. It is 0 again once there is room, and none was dropped for a minute. */
  get untracked(): number {
    return this.#untracked;
  }

  /** Call for each fetch, before `addPartition`. An incremental one may name no partition. */
  addFetch(id: string, dueMs: number, describe: () => Pick<Connection, "clientId" | "host" | "isClosed">): void {
    const known = this.#connections.get(id);
    if (known) known.dueMs = dueMs;
    else if (this.#connections.size < CONNECTIONS_MAX) {
      const client = describe();
      if (client.clientId.length <= CLIENT_ID_CHARS_MAX)
        this.#connections.set(id, { ...client, topics: new Map(), dueMs });
    }
  }

  addPartition(id: string, topicId: string, partition: number, offset: number, nowMs: number): void {
    const topics = this.#connections.get(id)?.topics;
    const known = topics?.get(topicId)?.partitions.get(partition);
    if (known) {
      known.start = Math.min(known.start, offset);
      return;
    }
    if (topics ? this.#partitionCount >= FETCHED_PARTITIONS_MAX : this.#connections.size >= CONNECTIONS_MAX) {
      this.#untracked++;
      this.#untrackedMs = nowMs;
      this.#forgottenUntilMs = nowMs;
      return;
    }
    if (!topics) return;
    this.#partitionCount++;
    const topic = topics.getOrInsertComputed(topicId, () => ({
      sinceMs: nowMs,
      partitions: new Map<number, FetchedPartition>(),
    }));
    topic.partitions.set(partition, { start: offset, sinceMs: nowMs, receivedUntil: 0 });
  }

  addReceived(id: string, topicId: string, partition: number, untilOffset: number): void {
    const known = this.#connections.get(id)?.topics.get(topicId)?.partitions.get(partition);
    if (known) known.receivedUntil = Math.max(known.receivedUntil, untilOffset);
  }

  /** `sinceMs` is null when the broker no longer leads the partition. */
  setLeaderSince(topicId: string, partition: number, sinceMs: number | null): void {
    if (sinceMs === null) this.#leaderSinceMs.delete(partitionKey(topicId, partition));
    else this.#leaderSinceMs.set(partitionKey(topicId, partition), sinceMs);
  }

  has(id: string): boolean {
    return this.#connections.has(id);
  }

  setLastFetch(id: string, last: LastFetch): void {
    const connection = this.#connections.get(id);
    if (connection) connection.last = last;
  }

  /** The client's open connections that have fetched the partition, each with its lowest fetch offset. */
  *connectionsOf(client: ClientIdentity, topicId: string, partition: number) {
    for (const { clientId, host, topics, last, isClosed } of this.#connections.values()) {
      if (clientId !== client.clientId || host !== client.host || !last || isClosed()) continue;
      const fetched = topics.get(topicId)?.partitions.get(partition);
      if (fetched) yield { ...last, start: fetched.start, sinceMs: fetched.sinceMs };
    }
  }

  /**
   * The lowest offset that a group has fetched, over all connections that may have been its own (GR2 in operations).
   * One connection is not enough. A consumer fetches offset 0, loses its connection while it handles that record, and
   * continues at 1. The new connection then looks exactly like a `latest` consumer that never owed offset 0.
   *
   * Returns null if some fetches of the group's run may have gone to another leader, or are no longer remembered.
   */
  groupStart(query: GroupStartQuery): number | null {
    const { topicId, partition, runSinceMs, ownerSinceMs, logStart } = query;
    const leaderSinceMs = this.#leaderSinceMs.get(partitionKey(topicId, partition)) ?? -Infinity;
    if (Math.max(leaderSinceMs, this.#forgottenUntilMs) >= runSinceMs) return null;
    let lowest = Infinity;
    const add = (connection: Connection | PastConnection, lastFetchMs: number) => {
      const fetched = connection.topics.get(topicId)?.partitions.get(partition);
      // The owner has read the partition since before this connection did, so this one cannot be where the group
      // began. It is typically the test's own reader, with the same default client id.
      if (!fetched || fetched.sinceMs > ownerSinceMs) return;
      const isOfGroup = ({ sinceMs, untilMs }: Membership) =>
        lastFetchMs >= sinceMs &&
        // An earlier run owes only what it has received. Records that were written between two runs are not owed.
        (untilMs === undefined || (fetched.sinceMs <= untilMs && fetched.receivedUntil > logStart));
      if (query.memberships.get(clientKey(connection))?.some(isOfGroup)) lowest = Math.min(lowest, fetched.start);
    };
    for (const connection of this.#connections.values()) add(connection, connection.last?.wallMs ?? -Infinity);
    for (const connection of this.#past) add(connection, connection.lastFetchMs);
    return lowest === Infinity ? null : lowest;
  }

  /** The open connections that have fetched the topic, and whose last fetch is waiting or has just been answered. */
  *fetching(topicId: string, nowMs: number) {
    for (const { clientId, host, topics, last, dueMs, isClosed } of this.#connections.values()) {
      const sinceMs = topics.get(topicId)?.sinceMs;
      if (sinceMs !== undefined && last && nowMs - dueMs < PAUSED_MS && !isClosed())
        yield { clientId, host, sinceMs, last };
    }
  }

  /** Removes closed connections and deleted topics, and returns the rest. */
  report(nowMs: number, exists: (topicId: string) => boolean): FetcherReport[] {
    const reports: FetcherReport[] = [];
    for (const [id, connection] of this.#connections) {
      const { clientId, host, topics, dueMs } = connection;
      const isGone = connection.isClosed() && nowMs - (connection.closedMs ??= nowMs) >= CLOSED_RETAINED_MS;
      // The original function retains the connection and its buffers.
      if (connection.closedMs !== undefined) connection.isClosed = closed;
      const isFetching = connection.closedMs === undefined && nowMs - dueMs < IDLE_MS;
      for (const [topicId, { sinceMs, partitions }] of topics)
        if (!exists(topicId)) {
          topics.delete(topicId);
          this.#partitionCount -= partitions.size;
        } else if (!isGone) {
          const starts = new Map(Array.from(partitions, ([partition, { start }]) => [partition, start]));
          reports.push({ id: `${id}/${topicId}`, topicId, clientId, host, sinceMs, starts, isFetching });
        }
      if (isGone) this.#retire(id, connection);
    }
    const hasRoom = this.#partitionCount < FETCHED_PARTITIONS_MAX && this.#connections.size < CONNECTIONS_MAX;
    if (hasRoom && nowMs - this.#untrackedMs >= CLOSED_RETAINED_MS) this.#untracked = 0;
    return reports;
  }

  #retire(id: string, { clientId, host, topics, last }: Connection): void {
    const partitionCount = topics.values().reduce((count, { partitions }) => count + partitions.size, 0);
    this.#connections.delete(id);
    this.#partitionCount -= partitionCount;
    if (last === undefined || partitionCount === 0) return;
    this.#past.add({ clientId, host, topics, lastFetchMs: last.wallMs, partitionCount });
    this.#pastPartitionCount += partitionCount;
    for (const oldest of this.#past) {
      if (this.#past.size <= CONNECTIONS_MAX && this.#pastPartitionCount <= FETCHED_PARTITIONS_MAX) break;
      this.#past.delete(oldest);
      this.#pastPartitionCount -= oldest.partitionCount;
      this.#forgottenUntilMs = Math.max(this.#forgottenUntilMs, oldest.lastFetchMs);
    }
  }
}
