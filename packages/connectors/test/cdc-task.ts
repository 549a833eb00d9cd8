/** Drives a CDC task as a worker would. Unlike `startSource`, it can pause the task and wait for other than records. */
import type { Position, SourceOffset, SourceRecord } from "@vitrine/connect/plugin";
import { onTestFinished } from "vitest";
import { postgresSource } from "../src/postgres/postgres-source.ts";
import type { PostgresSourceTask } from "../src/postgres/postgres-task.ts";
import { eventually, type useDatabase } from "./cdc-database.ts";
import { type Settings, summaryOf } from "./cdc-samples.ts";

export async function startTask(
  db: ReturnType<typeof useDatabase>,
  settings: Settings = {},
  offset: Position | null = null,
  description: Position | null = null,
) {
  const config = db.config({ "tombstones.on.delete": "false", "table.poll.interval.ms": "600000", ...settings });
  const source = postgresSource.task(config, {}) as PostgresSourceTask;
  let pausing = new AbortController();
  let polling: Promise<unknown> | null = null;
  const failures: unknown[] = [];
  const poll = async () => {
    const batch = await source.poll(pausing.signal);
    const last = batch.at(-1) ?? source.checkpoint();
    if (last !== null && task.isStoring) task.store(last);
    task.records.push(...batch);
  };
  const task = {
    source,
    /** What the two source partitions have stored. */
    offset,
    description,
    isStoring: true,
    /** Those that `take` has not returned yet. */
    records: [] as SourceRecord[],
    logs: [] as string[],
    problems: [] as readonly string[],
    connectionProblems: [] as (string | null)[],
    store(stored: SourceOffset): void {
      if (stored.sourcePartition["part"] === "description") task.description = stored.sourceOffset;
      else task.offset = stored.sourceOffset;
      source.committed([stored]);
    },
    /** Polls until the condition holds, and throws what a poll throws. */
    until: (holds: () => unknown) =>
      eventually(async () => {
        const wasIdle = polling === null;
        if (failures.length > 0) throw failures.pop();
        if (await holds()) return true;
        if (wasIdle)
          polling = poll()
            .catch((error: unknown) => failures.push(error))
            .finally(() => (polling = null));
        return false;
      }),
    streaming: () => task.until(() => task.logs.some((line) => line.startsWith("info streaming"))),
    /** At least `count` records. */
    async take(count: number): Promise<SourceRecord[]> {
      await task.until(() => task.records.length >= count);
      return task.records.splice(0);
    },
    next: async (count = 1) => (await task.take(count)).map(summaryOf),
    async pause(): Promise<void> {
      pausing.abort();
      await polling;
      pausing = new AbortController();
    },
    /** Waits until PostgreSQL has noticed. */
    async stop(): Promise<void> {
      await task.pause();
      await source.stop();
      await db.untilNoRow("SELECT FROM pg_stat_activity WHERE application_name LIKE 'vitrine-connect%'");
    },
  };
  onTestFinished(() => {
    pausing.abort();
    return source.stop();
  });
  await source.start({
    connector: settings["name"] ?? "orders",
    task: 0,
    signal: new AbortController().signal,
    log: (level, message) => void task.logs.push(`${level} ${message}`),
    reportConnection: (problem) => void task.connectionProblems.push(problem),
    reportSkipped: () => undefined,
    reportProblems: (problems) => void (task.problems = problems),
    offsets: async (partitions) => partitions.map((one) => ("part" in one ? task.description : task.offset)),
  });
  return task;
}
