/** Selects one scenario's rows from a broker's `node` view, without the columns that no rule reads. */
import {
  commitColumns,
  coordinatedColumns,
  type DeltaFrame,
  type GroupMemberInfo,
  missingTopicColumns,
  partitionColumns,
  type Row,
  type SnapFrame,
  writerColumns,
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
    const missing = this.#missingTopic;
    if (frame.t === "delta" && missing !== undefined && frame.gone?.includes(`missing_topics/1/${missing}`))
      this.#add("requested", [ms, "requested", missing, false]);
    for (const [table, ...row] of frame.rows) {
      if (table === "coordinated") this.#takeGroup(ms, row);
      else if (table === "commits") this.#takeCommits(ms, row);
      else if (table === "partitions") this.#takePartition(ms, row);
      else if (table === "writers") this.#takeWriter(ms, row);
      else if (table === "missing_topics" && missingTopicColumns.get(row, "topic") === missing)
        this.#add("requested", [ms, "requested", missing, true]);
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

  #takeWriter(ms: number, row: Row): void {
    const { topic, rejected, rejection } = writerColumns.fields(row);
    if (topic === this.#scenario.name && rejected > 0) this.#add("rejected", [ms, "rejected", rejected, rejection]);
  }

  #add(key: string, change: TimelineChange): void {
    const text = JSON.stringify(change.slice(1));
    if (this.#last.get(key) !== text) this.#changes.push(change);
    this.#last.set(key, text);
  }
}
