/** Runs `rdkafka_performance` once and parses its output. */
import type { Histogram } from "hdr-histogram-js";
import { runCommand } from "../tools/run-command.ts";
import { BROKERS, RECORD_BYTES, type Shape } from "./kafka-shapes.ts";

const RUN_TIMEOUT_MS = 120_000;

export interface ClientRun {
  readonly recordsPerSecond: number;
  /** Acknowledged, or consumed. */
  readonly records: number;
  readonly failed: number;
  /** Open loops only: the time from a record's scheduled time to the acknowledgement. */
  readonly latencyUs: Histogram | null;
}

export interface Load {
  readonly shape: Shape;
  readonly topic: string;
  readonly bootstrapServers: string;
}

/** Rejects with the client's output if the run does not complete. */
export async function produce(tool: string, load: Load): Promise<ClientRun> {
  const { records } = load.shape;
  const row = await run(tool, load, ["-P", "-s", String(RECORD_BYTES), "-c", String(records), "-a", "-1"]);
  const delivered = row.get("dr") ?? 0;
  return {
    records: delivered,
    failed: records - delivered,
    recordsPerSecond: perSecond(delivered, row.get("elapsed")),
    latencyUs: null,
  };
}

/** Reads the topic's only partition from its start. */
export async function consume(tool: string, load: Load): Promise<ClientRun> {
  const { records } = load.shape;
  const row = await run(tool, load, ["-C", "-p", "0", "-o", "beginning", "-c", String(records)]);
  const consumed = row.get("msgs") ?? 0;
  return {
    records: consumed,
    failed: (row.get("rx_err") ?? 0) + Math.max(0, records - consumed),
    recordsPerSecond: perSecond(consumed, row.get("elapsed")),
    latencyUs: null,
  };
}

/** Runs the workload against librdkafka's built-in mock broker, to measure the client's own limit. */
export function produceToMock(tool: string, shape: Shape): Promise<ClientRun> {
  const properties = { ...shape.properties, "test.mock.num.brokers": String(BROKERS) };
  return produce(tool, {
    shape: { ...shape, properties },
    topic: "mock",
    bootstrapServers: "localhost:1",
  });
}

/** The last row of the table that `-u` prints, by column. */
async function run(tool: string, load: Load, args: readonly string[]): Promise<Map<string, number>> {
  const properties = Object.entries(load.shape.properties).flatMap(([name, value]) => ["-X", `${name}=${value}`]);
  const all = ["-u", "-b", load.bootstrapServers, "-t", load.topic, ...args, ...properties];
  const { exitCode, output } = await runCommand(tool, all, { timeoutMs: RUN_TIMEOUT_MS });
  const rows = output.split("\n").filter((line) => line.startsWith("|"));
  const cells = (line: string) =>
    line
      .split("|")
      .slice(1)
      .map((cell) => cell.trim());
  const head = rows.find((line) => line.includes("elapsed"));
  const last = rows.findLast((line) => !line.includes("elapsed"));
  const values = cells(last ?? "");
  const row = new Map(cells(head ?? "").map((name, at) => [name, Number(values[at])]));
  // The tool subtracts its queue length, which includes events, from its count of sent records, and then exits with 1.
  const isDelivered = row.get("dr") === load.shape.records;
  if (last === undefined || head === undefined || (exitCode !== 0 && !isDelivered))
    throw new Error(`rdkafka_performance ${all.join(" ")} ended with ${exitCode}:\n${output.slice(-2000)}`);
  return row;
}

function perSecond(records: number | undefined, elapsedMs: number | undefined): number {
  return ((records ?? 0) * 1000) / Math.max(1, elapsedMs ?? 1);
}
