import {
  clientMetricColumns,
  type LiveTables,
  partitionColumns,
  partitionOfGroup,
  producerColumns,
  type ProducerFields,
  type Row,
  type TableChanges,
  type TableName,
  type ViewSpec,
  TOPIC_VIEW_WIDTH,
} from "@vitrine/api";
import { type NodeId, partitionKey } from "@vitrine/core";
import type { Visibility } from "@vitrine/kafka-client/engine";
import type { PublishedProblems } from "../source.ts";
import { isKeyVisible, isViewVisible, visibleInfo, visibleRow } from "./visible.ts";

export interface ViewContent {
  readonly rows: readonly Row[];
  /** Undefined if the view has no info. */
  readonly info: unknown;
}

export interface ViewChange {
  readonly rows: readonly Row[];
  readonly gone: readonly string[];
  /** Undefined if unchanged. */
  readonly info: unknown;
}

/** Reads one view from the tables, as a snapshot or as changes since a version. */
export interface ViewQuery {
  snapshot(): ViewContent;
  /** Returns null if nothing changed, and "lost" if the caller needs a snapshot. */
  changesSince(version: number): ViewChange | "lost" | null;
}

interface Source {
  readonly table: TableName;
  readonly row?: (row: Row, key: string) => boolean;
  readonly gone?: (key: string) => boolean;
  /** Convert a table's row and key to the view's format. */
  readonly show?: (row: Row) => Row;
  readonly showKey?: (key: string) => string;
}

/** `selfId` is the local broker, for the `node` view. */
export function viewQuery(
  tables: LiveTables,
  view: ViewSpec,
  selfId: NodeId | null,
  visibility?: Visibility,
): ViewQuery {
  const sources = sourcesOf(view, selfId).map((source) => restrictSource(tables, source, visibility));
  const info =
    view.kind === "problems"
      ? problemsQuery(tables, visibility)
      : restrictInfo(tables, infoQuery(tables, view), view, visibility);
  return {
    snapshot: () => ({ rows: sources.flatMap((source) => snapshotOf(tables, source)), info: info.read() }),
    changesSince(version) {
      const rows: Row[] = [];
      const gone: string[] = [];
      for (const source of sources) {
        const changes = changesOf(tables, source, version);
        if (changes === "lost") return "lost";
        rows.push(...changes.rows);
        gone.push(...changes.gone);
      }
      const infoChanged = info.changedSince(version);
      if (rows.length === 0 && gone.length === 0 && !infoChanged) return null;
      return { rows, gone, info: infoChanged ? info.read() : undefined };
    },
  };
}

function restrictSource(tables: LiveTables, source: Source, visibility: Visibility | undefined): Source {
  if (visibility === undefined) return source;
  const { table, show = (row) => row } = source;
  return {
    ...source,
    row: (row, key) => source.row?.(row, key) !== false && isKeyVisible(visibility, table, key),
    gone: (key) => source.gone?.(key) !== false && isKeyVisible(visibility, table, key),
    show: (row) => show(visibleRow(visibility, tables, table, row)),
  };
}

function restrictInfo(
  tables: LiveTables,
  info: InfoQuery,
  view: ViewSpec,
  visibility: Visibility | undefined,
): InfoQuery {
  if (visibility === undefined) return info;
  return {
    read: () => visibleInfo(visibility, tables, view, info.read()),
    // Even an empty delta would reveal that a hidden topic or group is active.
    changedSince: (version) => isViewVisible(visibility, view) && info.changedSince(version),
  };
}

function snapshotOf(tables: LiveTables, source: Source): readonly Row[] {
  const rows = tables.snapshot(source.table, source.row);
  return source.show === undefined ? rows : rows.map(source.show);
}

function changesOf(tables: LiveTables, source: Source, version: number): TableChanges {
  const filter = {
    row: source.row ?? (() => true),
    gone: source.gone ?? (() => true),
  };
  const changes = tables.changesSince(source.table, version, filter);
  if (changes === "lost" || (source.show === undefined && source.showKey === undefined)) return changes;
  return {
    rows: source.show === undefined ? changes.rows : changes.rows.map(source.show),
    gone: source.showKey === undefined ? changes.gone : changes.gone.map(source.showKey),
  };
}

interface InfoQuery {
  /** Returns undefined if the view has no info. */
  readonly read: () => unknown;
  readonly changedSince: (version: number) => boolean;
}

function problemsQuery(tables: LiveTables, visibility: Visibility | undefined): InfoQuery {
  const shown = () => (tables.info("problems").value as PublishedProblems | null)?.shownTo(visibility);
  return { read: () => shown()?.list ?? null, changedSince: (version) => (shown()?.version ?? 0) > version };
}

function infoQuery(tables: LiveTables, view: ViewSpec): InfoQuery {
  const name = infoOf(view);
  if (name === null) return { read: () => undefined, changedSince: () => false };
  const read = () => tables.info(name).value;
  const changedSince = (version: number) => tables.info(name).version > version;
  if (view.kind !== "partition") return { read, changedSince };
  const producers = producersOf(tables, view);
  return {
    read: () => {
      const topic = read();
      return typeof topic === "object" && topic !== null ? { ...topic, producers: producers.read() } : topic;
    },
    changedSince: (version) => changedSince(version) || producers.changedSince(version),
  };
}

/** The producers of one partition, the newest batch first. */
function producersOf(
  tables: LiveTables,
  view: { readonly topic: string; readonly partition: number },
): { read(): ProducerFields[]; changedSince(version: number): boolean } {
  const prefix = `${partitionKey(view.topic, view.partition)}/`;
  const ofPartition = (key: string) => key.startsWith(prefix);
  const filter = { row: (_row: Row, key: string) => ofPartition(key), gone: ofPartition };
  return {
    read: () =>
      tables
        .snapshot("producers", filter.row)
        .map((row) => producerColumns.fields(row))
        .toSorted((a, b) => b.last_offset - a.last_offset),
    changedSince(version) {
      if (tables.tableVersion("producers") <= version) return false;
      const changes = tables.changesSince("producers", version, filter);
      return changes === "lost" || changes.rows.length > 0 || changes.gone.length > 0;
    },
  };
}

function infoOf(view: ViewSpec): string | null {
  switch (view.kind) {
    case "cluster":
    case "quorum":
    case "events":
      return "cluster";
    case "topic":
    case "partition":
      return `topic:${view.topic}`;
    case "group":
      return `group:${view.group}`;
    case "transactions":
      return "transactions";
    case "clients":
    // The gateway sums the brokers' counts of omitted connections.
    case "node":
      return "clients";
    default:
      return null;
  }
}

function sourcesOf(view: ViewSpec, selfId: NodeId | null): readonly Source[] {
  switch (view.kind) {
    case "clusters":
      return [{ table: "clusters" }];
    case "cluster":
      return [{ table: "nodes" }];
    case "metrics":
      return [{ table: "metrics" }];
    case "events":
    case "problems":
      return [];
    case "topics":
      return [{ table: "topics" }];
    case "quorum":
      return [{ table: "quorum" }];
    case "groups":
      return [{ table: "groups" }];
    case "group":
      return [groupSource(view.group)];
    case "clients":
      return [{ table: "clients" }];
    case "client-errors":
      return [{ table: "client_errors" }];
    case "transactions":
      return [{ table: "transactions" }];
    case "client-metrics":
      return [{ table: "client_metrics", row: (row) => clientMetricColumns.get(row, "client_id") === view.client }];
    case "all-topics":
      return [{ table: "partitions" }];
    case "topic":
      return [topicSource(view.topic, () => true)];
    case "partition":
      return [topicSource(view.topic, (partition) => partition === view.partition)];
    case "node":
      return selfId === null ? [] : nodeSources(selfId);
  }
}

/** One topic's partitions, without the final topic column. */
function topicSource(topic: string, wanted: (partition: number) => boolean): Source {
  return {
    table: "partitions",
    row: (row) => partitionColumns.get(row, "topic") === topic && wanted(partitionColumns.get(row, "p")),
    gone: (key) => {
      const slash = key.lastIndexOf("/");
      return key.slice(0, slash) === topic && wanted(Number(key.slice(slash + 1)));
    },
    show: (row) => row.slice(0, TOPIC_VIEW_WIDTH),
    showKey: (key) => key.slice(key.lastIndexOf("/") + 1),
  };
}

/** One group's partitions; their keys hold the group's id after the partition. */
function groupSource(group: string): Source {
  return {
    table: "group_partitions",
    row: (_row, key) => partitionOfGroup(key, group) !== null,
    gone: (key) => partitionOfGroup(key, group) !== null,
    showKey: (key) => partitionOfGroup(key, group) ?? key,
  };
}

/**
 * A broker's local state: its own row, the partitions that it leads, and its local tables. Losing leadership sends no
 * removal, because the gateway orders positions by leader epoch.
 */
function nodeSources(selfId: NodeId): readonly Source[] {
  const own = String(selfId);
  return [
    nodeSource(
      "nodes",
      (row) => row[0] === selfId,
      (key) => key === own,
    ),
    nodeSource(
      "partitions",
      (row) => partitionColumns.get(row, "leader") === selfId,
      () => true,
    ),
    ...OWN_TABLES.map((table) =>
      nodeSource(
        table,
        () => true,
        () => true,
      ),
    ),
  ];
}

/** Tables that contain only the broker's local state. */
const OWN_TABLES: readonly TableName[] = [
  "quorum",
  "coordinators",
  "coordinated",
  "commits",
  "clients",
  "client_metrics",
  "compactions",
  "damage",
  "repair_events",
  "writers",
  "fetchers",
  "last_writes",
  "client_errors",
  "producers",
];

function nodeSource(table: TableName, row: (row: Row) => boolean, gone: (key: string) => boolean): Source {
  return { table, row, gone, show: (shown) => [table, ...shown], showKey: (key) => `${table}/${key}` };
}
