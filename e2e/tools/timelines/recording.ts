/** Selects one scenario's rows from a broker's `node` view, without the columns that no rule reads. */
import {
  clientErrorColumns,
  commitColumns,
  coordinatedColumns,
  type DeltaFrame,
  type GroupMemberInfo,
  partitionColumns,
  type Row,
  type SnapFrame,
} from "@vitrine/api";
import { ownValue } from "@vitrine/core";
import type { TimelineChange, TimelineHeader, TimelineMember } from "./timeline.ts";
import type { ConsumerOptions } from "./client-host.ts";
import type { Scenario } from "./scenarios.ts";

export class Recording {
  readonly #scenario: Scenario;
  readonly #startMs: number;
  readonly #changes: TimelineChange[] = [];
  /** The last change of each row, without its time. */
  readonly #last = new Map<string, string>();
  readonly #members: string[] = [];
  readonly #settings = new Map<string, unknown>();
  /** A console consumer chooses its own. */
  #group: string;
  #missingTopic: string | undefined;

  constructor(scenario: Scenario, startMs: number) {
    this.#scenario = scenario;
    this.#startMs = startMs;
    this.#group = scenario.name;
  }

  noteSettings(options: ConsumerOptions): void {
    this.#missingTopic ??= options.topic;
    for (const [key, value] of Object.entries(options)) if (key.includes(".")) this.#settings.set(key, value);
  }

  take(frame: SnapFrame | DeltaFrame): void {
    const ms = frame.ts - this.#startMs;
    if (frame.t === "delta" && frame.gone?.includes(`coordinated/${this.#group}`))
      this.#add("group", [ms, "deleted", this.#group]);
    for (const [table, ...row] of frame.rows) {
      if (table === "coordinated") this.#takeGroup(ms, row);
      else if (table === "commits") this.#takeCommits(ms, row);
      else if (table === "partitions") this.#takePartition(ms, row);
      else if (table === "client_errors") this.#takeError(ms, row);
    }
  }

  text(seconds: number, records: ReadonlySet<number> | undefined): string {
    const { name, topic } = this.#scenario;
    const header: TimelineHeader = {
      name,
      partitions: topic?.partitions ?? 1,
      seconds,
      settings: Object.fromEntries(this.#settings),
      ...(records && { records: [...records] }),
    };
    return [header, ...this.#changes].map((line) => `${JSON.stringify(line)}\n`).join("");
  }

  #takeGroup(ms: number, row: Row): void {
    const { name } = this.#scenario;
    const { group, state, generation, members: text, last_topics: topics } = coordinatedColumns.fields(row);
    const lastTopics = topics ?? [];
    if (lastTopics.includes(name)) this.#group = group;
    if (group !== this.#group) return;
    const members = (JSON.parse(text) as GroupMemberInfo[]).map((member): TimelineMember => {
      const { member_id: id, assigned, session_timeout_ms: sessionMs, rebalance_timeout_ms: rebalanceMs } = member;
      if (!this.#members.includes(id)) this.#members.push(id);
      return [this.#members.indexOf(id), ownValue(assigned, name) ?? [], sessionMs, rebalanceMs];
    });
    this.#add("group", [ms, "group", { id: group, state, generation, lastTopics, members }]);
  }

  #takeCommits(ms: number, row: Row): void {
    const { topic, partitions, offsets, commit_ts: times } = commitColumns.fields(row);
    if (topic !== this.#scenario.name) return;
    const commits = partitions.map((partition, at) => [partition, offsets[at]!, times[at]! - this.#startMs] as const);
    this.#add("commit", [ms, "commit", commits]);
  }

  #takePartition(ms: number, row: Row): void {
    const { topic, p, log_start: logStart, hw, lso } = partitionColumns.fields(row);
    if (topic === this.#scenario.name) this.#add(`log/${p}`, [ms, "log", p, logStart, hw, lso]);
  }

  #takeError(ms: number, row: Row): void {
    const { resource, request, error, count, repeats } = clientErrorColumns.fields(row);
    if (request === "Produce" && resource === this.#scenario.name)
      this.#add("rejected", [ms, "rejected", count, error]);
    if (request === "Metadata" && resource === this.#missingTopic)
      this.#add("requested", [ms, "requested", resource, repeats > 0]);
  }

  #add(key: string, change: TimelineChange): void {
    const text = JSON.stringify(change.slice(1));
    if (this.#last.get(key) !== text) this.#changes.push(change);
    this.#last.set(key, text);
  }
}
