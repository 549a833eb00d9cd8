/** The writers and groups of each topic that one viewer may see (FW12). */
import {
  fetcherColumns,
  groupColumns,
  nodeColumns,
  shareOf,
  topicColumns,
  writerColumns,
  type WriterFields,
} from "@vitrine/api";
import type { NodeId } from "@vitrine/core";
import type { Visibility } from "@vitrine/kafka-client/engine";
import type { GroupRead } from "../groups/group-reads.ts";
import { type GrouplessReader, grouplessReaders } from "../groups/groupless-readers.ts";
import type { LiveSource } from "../source.ts";

export interface TopicTraffic {
  /** Offsets appended per second, by topic. */
  readonly rates: ReadonlyMap<string, number>;
  readonly recordRates: ReadonlyMap<string, number>;
  /** Only for a viewer that may describe the cluster may these be shown by name. */
  readonly writers: readonly (Omit<WriterFields, "id" | "agent" | "seconds_ts"> & { readonly agent?: string })[];
  readonly groups: readonly {
    readonly id: string;
    readonly members: number;
    /** Its coordinator is unreachable. */
    readonly isStale: boolean;
    readonly reads: readonly GroupRead[];
  }[];
  /** As for writers, their names need DESCRIBE on the cluster. */
  readonly readers?: readonly GrouplessReader[];
  /** The brokers that lead partitions and do not report. */
  readonly silentBrokers: readonly NodeId[];
}

const SILENCE_MS = 5_000;

export function topicTraffic(source: LiveSource, visibility: Visibility | undefined): TopicTraffic {
  source.refresh();
  const { tables } = source;
  const isVisible = ({ topic }: { readonly topic: string }) => visibility?.canSee("topic", topic) !== false;
  const topics = tables.snapshot("topics", (_row, topic) => isVisible({ topic }));
  const ages = source.ages();
  const recordRates = new Map(topics.map((row) => [topicColumns.get(row, "name"), topicColumns.get(row, "in_msgs")]));
  const writers = Array.from(tables.rows("writers"), (row) => writerColumns.fields(row)).filter(isVisible);
  return {
    rates: new Map(topics.map((row) => [topicColumns.get(row, "name"), topicColumns.get(row, "in_offsets")])),
    recordRates,
    writers: asSharesOf(recordRates, writers),
    groups: tables
      .snapshot("groups", (_row, id) => visibility?.canSee("group", id) !== false)
      .map((row) => ({
        id: groupColumns.get(row, "id"),
        members: groupColumns.get(row, "members"),
        isStale: groupColumns.get(row, "coordinator") < 0,
        reads: source.groupReads?.(groupColumns.get(row, "id")).filter(isVisible) ?? [],
      })),
    readers: readersOf(source).filter(isVisible),
    silentBrokers: Array.from(tables.rows("nodes"), (row) => nodeColumns.fields(row))
      .filter(({ id, leaders }) => leaders > 0 && id !== source.selfId && (ages.get(id) ?? 0) > SILENCE_MS)
      .map(({ id }) => id)
      .toSorted((a, b) => a - b),
  };
}

function readersOf(source: LiveSource): GrouplessReader[] {
  const { tables } = source;
  const names = new Map<string, string>(
    Array.from(tables.rows("topics"), (row) => [topicColumns.get(row, "topic_id"), topicColumns.get(row, "name")]),
  );
  const fetches = Array.from(tables.rows("fetchers"), (row) => fetcherColumns.fields(row)).flatMap((fetch) => {
    const topic = names.get(fetch.topic_id);
    return topic === undefined ? [] : { ...fetch, topic };
  });
  if (fetches.length === 0) return [];
  return grouplessReaders(
    fetches,
    [...(source.trackedGroups?.().groups() ?? [])].flatMap(({ members }) => members),
  );
}

/**
 * A topic has one rate, that of its partitions, and the writers' counters only divide it among the writers. Their own
 * rates would not add up to it: after a failover, a partition shows its former leader's rate for a few seconds, while
 * the counters of that leader's writers are gone. A share is unknown while the topic has a rate and no writer has one.
 */
export function asSharesOf<Writer extends { readonly topic: string; readonly rate: number | null }>(
  topicRates: ReadonlyMap<string, number>,
  writers: readonly Writer[],
): Writer[] {
  const totals = new Map<string, number | null>();
  for (const { topic, rate } of writers) {
    const total = totals.get(topic);
    totals.set(topic, total === null || rate === null ? null : (total ?? 0) + rate);
  }
  return writers.map((writer) => ({
    ...writer,
    rate: shareOf(topicRates.get(writer.topic) ?? 0, writer.rate, totals.get(writer.topic) ?? null),
  }));
}
