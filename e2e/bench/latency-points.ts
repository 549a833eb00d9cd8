/** The points that `pnpm bench latency` measures, as rows of results.ndjson and as a table. */
import { markdownTable } from "../tools/docs/marked-section.ts";
import { cell } from "./comparison-tables.ts";
import type { BenchRow } from "./result.ts";

export const SYSTEMS = ["Vitrine", "Kafka", "Kafka with fsync"] as const;

export interface LatencyPoint {
  readonly client: string;
  readonly system: string;
  /** Scheduled records per second. */
  readonly rate: number;
  readonly reachedRate: number;
  readonly isMissed: boolean;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly maxMs: number;
  readonly failed: number;
}

const MISSED = " (void: missed its rate)";

export function rowOfPoint(point: LatencyPoint): BenchRow {
  const { client, system, rate } = point;
  return {
    shape: `${client}, ${cell(rate)} records/s: ${system}${point.isMissed ? MISSED : ""}`,
    figures: {
      client,
      system,
      "scheduled records/s": rate,
      "records/s": point.reachedRate,
      "p50 ms": point.p50Ms,
      "p99 ms": point.p99Ms,
      "max ms": point.maxMs,
      failed: point.failed,
    },
  };
}

export function pointOfRow({ shape, figures }: BenchRow): LatencyPoint {
  return {
    client: String(figures["client"]),
    system: String(figures["system"]),
    rate: Number(figures["scheduled records/s"]),
    reachedRate: Number(figures["records/s"]),
    isMissed: shape.endsWith(MISSED),
    p50Ms: Number(figures["p50 ms"]),
    p99Ms: Number(figures["p99 ms"]),
    maxMs: Number(figures["max ms"]),
    failed: Number(figures["failed"]),
  };
}

/** A row for each client and rate, and a column for each system. */
export function latencyTable(points: readonly LatencyPoint[]): string {
  const systems = SYSTEMS.filter((system) => points.some((point) => point.system === system));
  const rows = [...Map.groupBy(points, ({ client }) => client)].flatMap(([client, ofClient]) =>
    Array.from(
      Map.groupBy(ofClient, ({ rate }) => rate),
      ([rate, ofRate], at) => [
        at === 0 ? client : "",
        cell(rate),
        ...systems.map((system) => pointCell(ofRate.find((point) => point.system === system)!)),
      ],
    ),
  );
  return markdownTable(["p50 / p99 ms", "records/s", ...systems], rows, 1);
}

function pointCell({ isMissed, reachedRate, p50Ms, p99Ms, failed }: LatencyPoint): string {
  return [
    `${cell(p50Ms)} / ${cell(p99Ms)}`,
    ...(isMissed ? [`(void: ${cell(Number(reachedRate.toPrecision(2)))}/s)`] : []),
    ...(failed > 0 ? [`(${cell(failed)} failed)`] : []),
  ].join(" ");
}
