/** Finds the fetches of a group's member. A fetch names no group, so they are matched by client and time (PB42). */
import { fetcherColumns, type FetcherFields, type LiveTables } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";
import type { GroupTracker } from "./group-tracker.ts";

type Sources = { readonly tables: LiveTables; readonly engine: Engine; readonly groups: GroupTracker };

/** Connections whose first fetches are this close cannot be told apart. */
const SIMULTANEOUS_MS = 1_000;

export class MemberFetches {
  readonly #sources: Sources;
  #byClient = new Map<string, FetcherFields[]>();
  #version = -1;

  constructor(sources: Sources) {
    this.#sources = sources;
  }

  /** Where the member began to fetch the partition, and whether it still fetches. Undefined if that is unknown. */
  of(group: string, at: { readonly topic: string; readonly partition: number; readonly member: string }) {
    const { engine, groups } = this.#sources;
    const [topic, member] = [
      engine.topic(at.topic),
      groups.get(group)?.members.find((one) => one.member_id === at.member),
    ];
    if (topic === undefined || member === undefined) return undefined;
    const ofClient = this.#index().get(`${topic.topicId} ${member.host} ${member.client_id}`) ?? [];
    const all = ofClient.filter(({ partitions }) => partitions.includes(at.partition));
    if (all.length === 0) return undefined;
    const atLeader = all.filter(({ broker }) => broker === topic.partitions[at.partition]?.leader);
    const candidates = atLeader.length > 0 ? atLeader : all;
    const distanceMs = ({ since }: FetcherFields) => Math.abs(since - (groups.assignedMs(member) ?? since));
    const nearestMs = Math.min(...candidates.map(distanceMs));
    const own = candidates.filter((one) => distanceMs(one) <= nearestMs + SIMULTANEOUS_MS);
    return {
      start: Math.max(...own.map(({ partitions, starts }) => starts[partitions.indexOf(at.partition)]!)),
      isFetching: own.some(({ fetching }) => fetching),
    };
  }

  #index(): ReadonlyMap<string, FetcherFields[]> {
    const { tables } = this.#sources;
    if (this.#version === tables.tableVersion("fetchers")) return this.#byClient;
    this.#version = tables.tableVersion("fetchers");
    const all = tables.snapshot("fetchers").map((row) => fetcherColumns.fields(row));
    return (this.#byClient = Map.groupBy(all, (one) => `${one.topic_id} ${one.host} ${one.client_id}`));
  }
}
