/** The live state as one viewer may see it. Request handlers get this handle, never the source or the hub. */
import { groupColumns, metricsColumns, type ProblemList, topicColumns, type ViewSpec } from "@vitrine/api";
import { awaitedTopics, type NodeId, ownValue } from "@vitrine/core";
import type { Visibility, VisibilitySource } from "@vitrine/kafka-client/engine";
import type { GroupTimes, TopicGroup } from "@vitrine/operations";
import { CLUSTER_SERIES, type MetricValues, type Minute, topicKey } from "../charts/minute.ts";
import type { RingEntry } from "../events/event-ring.ts";
import type { LiveSource } from "../source.ts";
import { type TopicTraffic, topicTraffic } from "./topic-traffic.ts";
import { snapBody, type ViewHub, type ViewRequest, type ViewSubscription } from "./view-hub.ts";
import { viewQuery } from "./view-query.ts";
import { visibleEntry, visibleLag } from "./visible.ts";

export type ChartRow = readonly [ts: number, values: MetricValues];

export class LiveViews {
  readonly #source: LiveSource;
  readonly #hub: ViewHub;
  readonly #visibility: VisibilitySource;

  constructor(source: LiveSource, hub: ViewHub, visibility: VisibilitySource) {
    this.#source = source;
    this.#hub = hub;
    this.#visibility = visibility;
  }

  /** Milliseconds since the last contact with each node, by node id. */
  ages(): Record<NodeId, number> {
    return Object.fromEntries([...this.#source.ages()].map(([node, ms]) => [node, Math.round(ms)]));
  }

  traffic(): TopicTraffic {
    return topicTraffic(this.#source, this.#visibility());
  }

  /** The groups that have commits in the topic, or members that subscribe to it. It includes hidden ones, as such. */
  groupsOf(topic: string): TopicGroup[] {
    const tracker = this.#source.trackedGroups?.();
    if (tracker === undefined) return [];
    const visibility = this.#visibility();
    const nowMs = Date.now();
    const found: TopicGroup[] = [];
    for (const { id, fields, members, commits } of tracker.groups()) {
      const committed = commits.get(topic);
      if (!committed && !members.some(({ topics, assigned }) => topics.includes(topic) || ownValue(assigned, topic)))
        continue;
      const { protocol_type: protocolType, state } = fields;
      found.push({
        id,
        isVisible: visibility?.canSee("group", id) !== false,
        state,
        awaitsTopic: awaitedTopics({ protocolType, state }, members, commits.keys()).includes(topic),
        stateAgeMs: fields.state_since === null ? null : nowMs - fields.state_since,
        members: members.map((member) => ({
          ...member,
          partitions: ownValue(member.assigned, topic) ?? [],
          assignedMs: tracker.assignedMs(member),
        })),
        commits: committed ?? new Map(),
      });
    }
    return found;
  }

  /** Gives the same lag as the groups' views, also to a viewer who may not read the topic. */
  get groupTimes(): GroupTimes | undefined {
    return this.#source.groupTimes;
  }

  isEventCursor(text: string): boolean {
    return this.#source.events.resume(text) !== null;
  }

  subscribe(request: ViewRequest): ViewSubscription {
    return this.#hub.subscribe(request, this.#visibility);
  }

  /** One `snapBody` for each view. The views are watched meanwhile, because some rows exist only then. */
  async snapshots(views: readonly ViewSpec[]): Promise<string[]> {
    const source = this.#source;
    const stops = views.map((view) => source.watch?.(view));
    try {
      await Promise.all(views.map(async (view) => source.gathered?.(view)));
      source.refresh();
      return views.map((view) => {
        const { rows, info } = viewQuery(source.tables, view, source.selfId, this.#visibility()).snapshot();
        return snapBody({ view, nowMs: Date.now(), next: source.events.cursor, rows, info });
      });
    } finally {
      for (const stop of stops) stop?.();
    }
  }

  async problems(): Promise<ProblemList> {
    const source = this.#source;
    const view = { kind: "problems" } as const;
    source.watch?.(view)();
    await source.gathered?.(view);
    const { info } = viewQuery(source.tables, view, source.selfId, this.#visibility()).snapshot();
    return (info as ProblemList | null) ?? { status: "unknown", problems: [], omitted: 0 };
  }

  /** The first `limit` events after the cursor, or without a cursor the last `limit` events. */
  events(from: string | undefined, limit: number): { readonly entries: RingEntry[]; readonly next: string } {
    const { events } = this.#source;
    const start = from === undefined ? events.begin : (events.resume(from)?.index ?? events.end);
    const visibility = this.#visibility();
    const visible = [...events.from(start)].flatMap((entry) => visibleEntry(visibility, entry) ?? []);
    const entries = from === undefined ? visible.slice(-limit) : visible.slice(0, limit);
    return { entries, next: entries.at(-1)?.next ?? events.cursor };
  }

  /** The cluster's chart with one row per second. */
  seconds(fromMs: number): ChartRow[] {
    // A broker behind a gateway takes samples only after a view has been watched.
    this.#source.watch?.({ kind: "metrics" })();
    return this.#source.tables
      .snapshot("metrics", (row) => metricsColumns.get(row, "ts") >= fromMs)
      .map((row): ChartRow => [
        metricsColumns.get(row, "ts"),
        CLUSTER_SERIES.map((name) => metricsColumns.get(row, name)),
      ])
      .toSorted(([a], [b]) => a - b);
  }

  /** The chart of a topic, a group or by default the cluster, one row per minute; null if this process stores none. */
  minutes(fromMs: number, of?: { readonly type: "topic" | "group"; readonly name: string }): ChartRow[] | null {
    const { minutes } = this.#source;
    if (!minutes) return null;
    const visibility = this.#visibility();
    if (visibility !== undefined && !(of ? visibility.canSee(of.type, of.name) : visibility.seesCluster)) return [];
    const topic = of?.type === "topic" ? this.#source.tables.get("topics", of.name) : undefined;
    const valuesOf = ({ cluster, topics, groups }: Minute) => {
      if (of?.type !== "topic") return of === undefined ? cluster : ownValue(groups, of.name);
      return (
        topic && (ownValue(topics, topicKey(of.name, topicColumns.get(topic, "topic_id"))) ?? ownValue(topics, of.name))
      );
    };
    const rows = [...minutes.since(fromMs)].flatMap((minute): ChartRow[] => {
      const values = valuesOf(minute);
      return values === undefined ? [] : [[minute.ts, values]];
    });
    return visibility !== undefined && of?.type === "group" ? this.#visibleLag(visibility, of.name, rows) : rows;
  }

  /** A group's past topics are not stored, so its current ones decide. */
  #visibleLag(visibility: Visibility, group: string, rows: ChartRow[]): ChartRow[] {
    const row = this.#source.tables.get("groups", group);
    const lag = row
      ? visibleLag(visibility, groupColumns.fields(row))
      : { records: visibility.seesCluster, seconds: false };
    if (!lag.records) return [];
    return lag.seconds ? rows : rows.map(([ts, [records = null]]) => [ts, [records, null]]);
  }
}
