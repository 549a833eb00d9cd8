/** Feeds the picture from the live views and the data-flow graph. */
import { type FlowGraph, flowNodeId, type GroupFields, topicColumns, type TopicFields } from "@vitrine/api";
import { useEffect, useMemo, useState } from "react";
import { useStore } from "zustand";
import { serverNow } from "../../live/clock.ts";
import { connection } from "../../live/connection.ts";
import { knownGroup } from "../../live/known.ts";
import { useProblemList, useRows } from "../../live/selectors.ts";
import { liveStore } from "../../live/store.ts";
import { useOfflineNodes } from "../../nodes/offline-nodes.ts";
import { withLiveRates } from "../flow/live-figures.ts";
import { isHidden } from "../topics/hidden-topics.ts";
import { type Placement, placementOf } from "./placement.ts";
import {
  chooseClients,
  chooseTopics,
  type Client,
  type ClientColumn,
  clientSeverities,
  PARTITIONS_DRAWN,
  SEVERITIES,
} from "./selection.ts";

/** Keeps a value's identity until its JSON changes. */
function useSameJson<Value>(value: Value): Value {
  const json = JSON.stringify(value);
  return useMemo(() => JSON.parse(json) as Value, [json]);
}

export interface DrawnTopics {
  readonly names: readonly string[];
  readonly drawn: readonly TopicFields[];
  readonly others: readonly TopicFields[];
  readonly isGrouped: boolean;
}

export function useDrawnTopics(graph?: FlowGraph): DrawnTopics {
  const rows = useRows("topics");
  const [previous, setPrevious] = useState<readonly string[]>([]);
  const all = useMemo(() => rows.map((row) => topicColumns.fields(row)).filter(({ name }) => !isHidden(name)), [rows]);
  const problems = useProblemList()?.problems;
  const chosen = useMemo(() => {
    // Symptoms do not count, or a dead broker would replace the drawn topics.
    const causes = (problems ?? []).filter(({ resource }) => resource.type === "topic");
    const severities = new Map(graph && clientSeverities(graph, previous));
    for (const { resource, severity } of causes)
      severities.set(resource.name, Math.max(SEVERITIES[severity], severities.get(resource.name) ?? 0));
    return chooseTopics(all, previous, (topic) => severities.get(topic) ?? 0);
  }, [all, previous, problems, graph]);
  const names = useSameJson(chosen);
  useEffect(() => setPrevious(names), [names]);
  return useMemo(() => {
    const drawn = names.flatMap((name) => all.find((topic) => topic.name === name) ?? []);
    const partitions = drawn.reduce((sum, topic) => sum + topic.partitions, 0);
    const others = all.filter(({ name }) => !names.includes(name));
    return { names, drawn, others, isGrouped: partitions > PARTITIONS_DRAWN };
  }, [all, names]);
}

/** Subscribes only to the drawn topics, so the cost does not grow with the cluster. Null while a topic loads. */
export function usePlacements({ names, isGrouped }: DrawnTopics): readonly (Placement | null)[] {
  useEffect(() => {
    const stops = names.map((name) => connection.watch(`topic:${name}`));
    return () => stops.forEach((stop) => stop());
  }, [names]);
  const offline = useOfflineNodes();
  // Offsets change the views four times a second. Comparing JSON renders only when a replica's state does.
  const select = useMemo(() => {
    let [versions, json] = ["", "[]"];
    return () => {
      const views = names.map((name) => liveStore.getState().views.get(`topic:${name}`));
      const current = views.map((view) => (view?.ready === true ? view.version : "loading")).join();
      if (current === versions) return json;
      versions = current;
      const rowsOfViews = views.map((view) => Array.from(view?.rows.values() ?? [], ({ row }) => row));
      json = JSON.stringify(
        rowsOfViews.map((rows) => (rows.length === 0 ? null : placementOf(rows, offline, isGrouped))),
      );
      return json;
    };
  }, [names, offline, isGrouped]);
  const json = useStore(liveStore, select);
  return useMemo(() => JSON.parse(json) as (Placement | null)[], [json]);
}

/** The polled graph with the rates that the topics' rows show. */
export function useLiveRates(graph: FlowGraph | undefined): FlowGraph | undefined {
  const rows = useRows("topics");
  return useMemo(() => {
    const rates = rows.map((row) => [topicColumns.get(row, "name"), topicColumns.get(row, "in_msgs")] as const);
    return graph && withLiveRates(graph, new Map(rates));
  }, [graph, rows]);
}

/** Null until the graph has loaded. */
export function useClients(
  graph: FlowGraph | undefined,
  side: "producers" | "consumers",
  topics: readonly string[],
): ClientColumn | null {
  const [previous, setPrevious] = useState<readonly string[]>([]);
  const column = useMemo(
    () => (graph === undefined ? null : chooseClients(withUnnamedProducers(graph), side, topics, previous)),
    [graph, side, topics, previous],
  );
  const ids = useSameJson(column?.clients.map(({ node }) => node.id) ?? []);
  useEffect(() => setPrevious(ids), [ids]);
  // The selector renders the column again when a drawn group's lag changes, and for no other group.
  useStore(liveStore, () => column?.clients.map((client) => [liveLagOf(client), hasHalted(client)]).join());
  return (
    column && {
      ...column,
      clients: column.clients.map((client) => ({
        ...client,
        lag: liveLagOf(client),
        ...(hasHalted(client) && halted(client)),
      })),
    }
  );
}

/** A group's lag is the one that the chart and the group's own page show. Other readers have only the polled one. */
function liveLagOf(client: Client): number | null {
  const group = groupOf(client);
  return group === null || client.lag === null ? client.lag : group.lag;
}

/** Longer than the usual interval between commits. */
const HALTED_AFTER_MS = 10_000;

/** A group's rate is that of the last minute, so dots would keep flowing to a group that is said to be stuck. */
function hasHalted(client: Client): boolean {
  const group = groupOf(client);
  if (group === null || serverNow() - (group.commit_ts ?? 0) < HALTED_AFTER_MS) return false;
  return group.blocked_by !== null || group.verdict === "stalled" || group.verdict === "stopped";
}

function halted({ rates }: Client): Pick<Client, "rates"> {
  return { rates: new Map(Array.from(rates.keys(), (topic) => [topic, 0])) };
}

function groupOf({ node }: Client): GroupFields | null {
  const row = node.kind === "group" ? liveStore.getState().views.get("groups")?.rows.get(node.name)?.row : undefined;
  return row === undefined ? null : knownGroup(row);
}

export const UNNAMED_PRODUCERS = flowNodeId("producer", "");

/** An attached cluster does not report who writes, and some users may not know, but the topics' rates are measured. */
function withUnnamedProducers(graph: FlowGraph): Pick<FlowGraph, "nodes" | "edges"> {
  const areNamed = !graph.missing.some(
    ({ kind, reason }) => kind === "producer" && (reason === "unsupported" || reason === "forbidden"),
  );
  if (areNamed) return graph;
  const writes = graph.nodes.flatMap(({ id, kind, rate: offsetRate = 0, record_rate: rate = offsetRate }) =>
    kind === "topic" && rate > 0 ? [{ from: UNNAMED_PRODUCERS, to: id, kind: "write", rate, lag: null } as const] : [],
  );
  return {
    nodes: [
      ...graph.nodes,
      { id: UNNAMED_PRODUCERS, kind: "producer", name: "All producers", detail: null, status: "ok", problems: [] },
    ],
    edges: [...graph.edges.filter(({ kind }) => kind === "read"), ...writes],
  };
}
