import { offsetKey } from "../data/offset-key.ts";
import type { SourceConnector, TaskConfig } from "../plugin/connector.ts";
import type { Position, SourceRecord } from "../plugin/record.ts";
import type { SettingDefs } from "../plugin/setting.ts";
import { configOf } from "./config.ts";

export interface SourceTestOptions {
  /** What `plan` gave for this task. */
  readonly own?: TaskConfig;
  /** Where a task before it came to: `tested.offsets` of that one. */
  readonly offsets?: ReadonlyMap<string, Position>;
}

export interface TestedSource {
  /** Polls until there are so many records, and tells the task that they are written and their offsets kept. */
  next(count: number): Promise<SourceRecord[]>;
  /** How far it has come, by source partition. */
  readonly offsets: ReadonlyMap<string, Position>;
  /** What the task last passed to `reportConnection`. */
  readonly connectionProblem: string | null;
  stop(): Promise<void>;
}

/** Starts a task with settings as people write them. */
export async function startSource<Defs extends SettingDefs>(
  connector: SourceConnector<Defs>,
  settings: Readonly<Record<string, string>>,
  options: SourceTestOptions = {},
): Promise<TestedSource> {
  const offsets = new Map(options.offsets);
  const ending = new AbortController();
  const task = connector.task(configOf(connector.config, settings), options.own ?? {});
  let connectionProblem: string | null = null;
  await task.start?.({
    connector: connector.name,
    task: 0,
    signal: ending.signal,
    log: () => undefined,
    reportConnection: (problem) => void (connectionProblem = problem),
    offsets: async (partitions) => partitions.map((partition) => offsets.get(offsetKey(partition)) ?? null),
  });
  let written = 0;
  return {
    offsets,
    get connectionProblem() {
      return connectionProblem;
    },
    async next(count) {
      const records: SourceRecord[] = [];
      while (records.length < count) {
        const batch = (await task.poll(ending.signal)) ?? [];
        records.push(...batch);
        const places = batch.map((record) => ({ record, topic: record.topic, partition: 0, offset: written++ }));
        await task.written?.(places);
        const checkpoint = batch.length === 0 ? task.checkpoint?.() : null;
        const stored = new Map((checkpoint ? [checkpoint] : batch).map((one) => [offsetKey(one.sourcePartition), one]));
        for (const [key, { sourceOffset }] of stored) offsets.set(key, sourceOffset);
        await task.committed?.([...stored.values()]);
      }
      return records;
    },
    async stop() {
      ending.abort();
      await task.stop?.();
    },
  };
}
