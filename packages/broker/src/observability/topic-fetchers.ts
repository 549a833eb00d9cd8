/**
 * Where each Kafka connection began to fetch its partitions, and whether it still fetches (PB42 in monitoring). Before
 * a consumer's first commit, nothing else shows its position.
 */
import type { FetcherReport } from "@vitrine/core";
import type { FetchSpec } from "@vitrine/replication";

/** An incremental fetch has its partitions in its session. */
interface LastFetch {
  readonly atMs: number;
  readonly sessionId: number;
  readonly specs: readonly FetchSpec[];
}

interface Connection {
  readonly clientId: string;
  readonly host: string;
  isClosed: () => boolean;
  /** By topic id. `starts` has the lowest fetch offset of each partition. */
  readonly topics: Map<string, { readonly sinceMs: number; readonly starts: Map<number, number> }>;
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
  #partitionCount = 0;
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
    const start = topics?.get(topicId)?.starts.get(partition);
    const isFull = topics ? this.#partitionCount >= FETCHED_PARTITIONS_MAX : this.#connections.size >= CONNECTIONS_MAX;
    if (start === undefined && isFull) {
      this.#untracked++;
      this.#untrackedMs = nowMs;
      return;
    }
    if (!topics || (start !== undefined && start <= offset)) return;
    if (start === undefined) this.#partitionCount++;
    const topic = topics.get(topicId) ?? { sinceMs: nowMs, starts: new Map<number, number>() };
    topics.set(topicId, topic);
    topic.starts.set(partition, offset);
  }

  setLastFetch(id: string, last: LastFetch): void {
    const connection = this.#connections.get(id);
    if (connection) connection.last = last;
  }

  /** The client's open connections that have fetched the partition, each with its lowest fetch offset. */
  *connectionsOf(client: { readonly clientId?: unknown; readonly host?: unknown }, topicId: string, partition: number) {
    for (const { clientId, host, topics, last, isClosed } of this.#connections.values()) {
      if (clientId !== client.clientId || host !== client.host || !last || isClosed()) continue;
      const start = topics.get(topicId)?.starts.get(partition);
      if (start !== undefined) yield { ...last, start };
    }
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
      for (const [topicId, { sinceMs, starts }] of topics)
        if (isGone || !exists(topicId)) {
          topics.delete(topicId);
          this.#partitionCount -= starts.size;
        } else reports.push({ id: `${id}/${topicId}`, topicId, clientId, host, sinceMs, starts, isFetching });
      if (isGone) this.#connections.delete(id);
    }
    const hasRoom = this.#partitionCount < FETCHED_PARTITIONS_MAX && this.#connections.size < CONNECTIONS_MAX;
    if (hasRoom && nowMs - this.#untrackedMs >= CLOSED_RETAINED_MS) this.#untracked = 0;
    return reports;
  }
}
