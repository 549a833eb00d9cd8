/** Serves the private tags of ListOffsets that ask where a client and its group began to fetch a partition. */
import { clientKey, type Membership } from "@vitrine/core";
import {
  FETCH_STARTS_TAG,
  type FetchingClient,
  GROUP_START_TAG,
  INTERNAL_OPERATIONS,
  jsonTag,
  type ListOffsetsRequest,
  type ListOffsetsRequestListOffsetsPartition,
  payloadOf,
  type UnknownTag,
} from "@vitrine/protocol/types";
import type { FetchSpec, Partition } from "@vitrine/replication";
import { MEMBERSHIPS_MAX } from "../groups/group-runs.ts";
import type { BrokerParts } from "../requests/request.ts";

type Topic = { readonly id: string; readonly name: string };

/** For one request. */
export class FetchStarts {
  readonly #parts: BrokerParts;
  readonly #memberships: ReadonlyMap<string, readonly Membership[]>;
  /** Infinity if the request names no current membership. */
  readonly #runSinceMs: number;
  /** Each search visits all connections, so a request cannot repeat it by listing a partition many times. */
  readonly #served = new Set<Partition>();

  constructor(parts: BrokerParts, request: ListOffsetsRequest) {
    const sent = payloadOf(request, INTERNAL_OPERATIONS.groupStart) ?? [];
    // No coordinator keeps more. Without them, the group's start is unknown.
    const memberships = sent.length <= MEMBERSHIPS_MAX ? sent : [];
    this.#parts = parts;
    this.#memberships = Map.groupBy(memberships, clientKey);
    this.#runSinceMs = memberships
      .filter(({ untilMs }) => untilMs === undefined)
      .reduce((earliestMs, { sinceMs }) => Math.min(earliestMs, sinceMs), Infinity);
  }

  /** Null if the partition has no such tag. */
  tagsFor(topic: Topic, requested: ListOffsetsRequestListOffsetsPartition, replica: Partition): UnknownTag[] | null {
    const client = payloadOf(requested, INTERNAL_OPERATIONS.fetchStarts);
    if (!client || this.#served.has(replica)) return null;
    this.#served.add(replica);
    const { log } = replica;
    const partition = requested.partitionIndex;
    const fetching = this.#fetching(client, topic, partition, log);
    const starts = jsonTag(
      FETCH_STARTS_TAG,
      fetching.map(({ start }) => start),
    );
    if (this.#runSinceMs === Infinity || fetching.length === 0) return [starts];
    const groupStart = this.#parts.traffic.fetchers.groupStart({
      topicId: topic.id,
      partition,
      logStart: log.logStartOffset,
      memberships: this.#memberships,
      runSinceMs: this.#runSinceMs,
      ownerSinceMs: Math.max(...fetching.map(({ sinceMs }) => sinceMs)),
    });
    return [starts, jsonTag(GROUP_START_TAG, groupStart)];
  }

  /** The client's connections whose last fetch is recent, and has a valid offset for the partition. */
  #fetching(client: FetchingClient, topic: Topic, partition: number, log: Partition["log"]) {
    const { traffic, sessions, runtime } = this.#parts;
    const sinceMs = runtime.nowMs - client.withinMs;
    const isValid = (spec: FetchSpec) =>
      spec.partitionIndex === partition &&
      (spec.topicId === topic.id || spec.topicName === topic.name) &&
      spec.fetchOffset >= log.logStartOffset &&
      spec.fetchOffset <= log.highWatermark;
    const fetching = [...traffic.fetchers.connectionsOf(client, topic.id, partition)].filter(
      ({ atMs, sessionId, specs }) => atMs > sinceMs && (sessions.partitionsOf(sessionId) ?? specs).some(isValid),
    );
    // A member fetches only after it has joined, so connections that began earlier are all other consumers' (GR4).
    const joins = this.#memberships.get(clientKey(client));
    const mayBeMember = (one: { readonly sinceMs: number }) =>
      joins?.some((join) => join.sinceMs <= one.sinceMs) ?? true;
    return fetching.some(mayBeMember) ? fetching : [];
  }
}
