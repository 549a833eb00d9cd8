import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Engine } from "@vitrine/kafka-client/engine";
import { openRecordTail } from "@vitrine/kafka-client";
import { type ConnectorStatus, Connectors, type ConnectWorker, openConnectWorker } from "../src/index.ts";

export interface TestWorker {
  readonly worker: ConnectWorker;
  readonly connectors: Connectors;
  readonly logged: string[];
}

export const SETTINGS = { "offset.flush.interval.ms": "20", "session.timeout.ms": "1500" };

export async function startWorker(
  engine: Engine,
  settings: Record<string, string> = {},
  id = "one:1",
): Promise<TestWorker> {
  const logged: string[] = [];
  const worker = await openConnectWorker({
    engine,
    workerId: id,
    settings: new Map(Object.entries({ ...SETTINGS, ...settings })),
    modules: [new URL("./plugins/counting.js", import.meta.url).href],
    log: (level, message) => void logged.push(`${level} ${message}`),
  });
  return { worker, connectors: new Connectors(worker), logged };
}

export async function create(
  { connectors }: TestWorker,
  name: string,
  config: Record<string, string>,
  initialState: "RUNNING" | "PAUSED" | "STOPPED" | null = null,
): Promise<void> {
  const done = await connectors.configure(name, new Map(Object.entries(config)), { mustBeNew: true, initialState });
  if (!done.ok) throw new Error(done.message);
}

/** Polls until there is a value. Only the test's timeout limits the wait. */
export async function until<Value>(check: () => Value | Promise<Value>): Promise<NonNullable<Value>> {
  for (;;) {
    const value = await check();
    if (value !== null && value !== undefined && value !== false) return value;
    await new Promise((next) => setTimeout(next, 10));
  }
}

export function statusOf({ connectors }: TestWorker, name: string): ConnectorStatus {
  const status = connectors.status(name);
  if (!status.ok) throw new Error(status.message);
  return status.value;
}

export function untilTasks(worker: TestWorker, name: string, states: readonly string[]): Promise<ConnectorStatus> {
  return until(() => {
    const status = statusOf(worker, name);
    return status.tasks.map(({ state }) => state).join() === states.join() ? status : null;
  });
}

/** The first JSON values of a topic, up to a count or until a predicate holds. */
export async function valuesOf(
  engine: Engine,
  topic: string,
  wanted: number | ((values: readonly unknown[]) => boolean),
): Promise<unknown[]> {
  await until(() => engine.topic(topic) !== undefined);
  const context = { engine, closing: new AbortController().signal };
  const tail = await openRecordTail(context, { topic, start: { from: "earliest" }, isolation: "committed" });
  const values: unknown[] = [];
  while (typeof wanted === "number" ? values.length < wanted : !wanted(values)) {
    const event = await tail.next();
    if (event?.type === "records")
      for (const { value } of event.records)
        values.push(value === null ? null : JSON.parse(Buffer.from(value).toString()));
  }
  tail.close();
  return values;
}

export interface TestFile {
  readonly path: string;
  lines(): string[];
  remove(): void;
}

export function testFile(): TestFile {
  const directory = mkdtempSync(join(tmpdir(), "vitrine-connect-"));
  const path = join(directory, "out.txt");
  return {
    path,
    lines() {
      try {
        return readFileSync(path, "utf8").trimEnd().split("\n");
      } catch {
        // The file does not exist yet.
        return [];
      }
    },
    remove: () => rmSync(directory, { recursive: true, force: true }),
  };
}
