import type { SinkConnector, TaskConfig } from "../plugin/connector.ts";
import type { ConnectHeader, SinkRecord, TopicOffset, TopicPartition } from "../plugin/record.ts";
import type { SchemaAndValue } from "../plugin/schema.ts";
import type { SettingDefs } from "../plugin/setting.ts";
import { configOf } from "./config.ts";

export interface SinkTestOptions {
  /** The task configuration, as returned by `plan`. */
  readonly own?: TaskConfig;
}

/** A record for a sink. It defaults to the next offset in partition 0 of the topic `test`. */
export interface TestRecord {
  readonly value: SchemaAndValue;
  readonly key?: SchemaAndValue;
  readonly topic?: string;
  readonly topicId?: string;
  /** The topic name after a routing transform; `original` keeps `topic`. */
  readonly routedTo?: string;
  readonly partition?: number;
  readonly offset?: number;
  readonly headers?: readonly ConnectHeader[];
  readonly timestampMs?: number;
}

export interface TestedSink {
  put(records: readonly TestRecord[]): Promise<void>;
  /** Calls the task's `commit` and `committed`, as before a rebalance, and returns the offsets that the task allows. */
  commit(): Promise<readonly TopicOffset[]>;
  /** Closes the partitions of a topic as the worker does when the topic is deleted. */
  deleteTopic(topic: string): Promise<void>;
  /** The records that the task passed to `context.report`, with their errors. */
  readonly reported: readonly { readonly record: SinkRecord; readonly error: Error }[];
  /** What the task last passed to `reportConnection`. */
  readonly connectionProblem: string | null;
  /** What the task last passed to `reportProblems`. */
  readonly problems: readonly string[];
  stop(): Promise<void>;
}

/** Starts a sink task. `settings` are strings, as in a connector configuration. */
export async function startSink<Defs extends SettingDefs>(
  connector: SinkConnector<Defs>,
  settings: Readonly<Record<string, string>>,
  options: SinkTestOptions = {},
): Promise<TestedSink> {
  const ending = new AbortController();
  const reported: { readonly record: SinkRecord; readonly error: Error }[] = [];
  const next = new Map<string, TopicOffset>();
  const task = connector.task(configOf(connector.config, settings), options.own ?? {});
  let connectionProblem: string | null = null;
  let problems: readonly string[] = [];
  await task.start?.({
    connector: connector.name,
    task: 0,
    signal: ending.signal,
    log: () => undefined,
    reportConnection: (problem) => void (connectionProblem = problem),
    reportProblems: (lines) => void (problems = lines),
    report: async (record, error) => void reported.push({ record, error }),
  });
  return {
    reported,
    get connectionProblem() {
      return connectionProblem;
    },
    get problems() {
      return problems;
    },
    async put(given) {
      const opened: TopicPartition[] = [];
      const records = given.map((record): SinkRecord => {
        const { topic = "test", partition = 0, value, key = { value: null }, headers = [], timestampMs = 0 } = record;
        const offset = record.offset ?? next.get(`${topic}-${partition}`)?.offset ?? 0;
        if (!next.has(`${topic}-${partition}`)) opened.push({ topic, partition });
        const original = {
          topic,
          partition,
          offset,
          ...(record.topicId === undefined ? {} : { topicId: record.topicId }),
        };
        next.set(`${topic}-${partition}`, { topic, partition, offset: offset + 1 });
        return { topic: record.routedTo ?? topic, partition, key, value, headers, timestampMs, original };
      });
      if (opened.length > 0) await task.open?.(opened);
      await task.put(records);
    },
    async commit() {
      const offsets = [...next.values()];
      const allowed = (await task.commit?.(offsets)) ?? offsets;
      await task.committed?.(allowed);
      return allowed;
    },
    async deleteTopic(name) {
      const gone = [...next.values()].filter(({ topic }) => topic === name);
      await task.commit?.(gone);
      await task.close?.(gone.map(({ topic, partition }) => ({ topic, partition, deleted: true })));
      for (const { topic, partition } of gone) next.delete(`${topic}-${partition}`);
    },
    async stop() {
      const partitions: TopicPartition[] = [...next.values()].map(({ topic, partition }) => ({ topic, partition }));
      await task.close?.(partitions);
      ending.abort();
      await task.stop?.();
    },
  };
}
