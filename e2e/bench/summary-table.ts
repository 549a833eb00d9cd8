/** The headline figures of the README and benchmarks.md. */
import { markdownTable } from "../tools/docs/marked-section.ts";
import { cell, comparedWorkloads } from "./comparison-tables.ts";
import { REPLICATED, REPLICATED_BENCH } from "./kafka-shapes.ts";
import type { BenchResult, BenchRow } from "./result.ts";
import type { WarmUp } from "./warm-up.ts";
import {
  CPU_PER_DELIVERY,
  CURL_TO_PAGE_BENCH,
  FAN_OUT_BENCH,
  HEADLINE,
  rowName,
  SYSTEMS,
  titleOf,
} from "./web/shapes.ts";

const UNITS = {
  "first record median ms": (ms: number) => `${(ms / 1000).toFixed(1)} s`,
  "memory MiB": (mebibytes: number) => `${cell(mebibytes)} MiB`,
  "records/s": (rate: number) => `${cell(Number(rate.toPrecision(2)))} records/s`,
  "p50 ms": (ms: number) => `${ms.toFixed(1)} ms`,
  "p99 ms": (ms: number) => `${ms.toFixed(1)} ms`,
};
type Figure = keyof typeof UNITS;

/** One system's measurement. */
interface Side {
  readonly figures: BenchRow["figures"] | undefined;
  /** Why it cannot show a lead. */
  readonly caveat?: string;
}

export function summaryTable(results: readonly BenchResult[]): string {
  const starts = results.find(({ name }) => name === "start-up")?.rows;
  const start = (...shapes: string[]) =>
    shapes.map((shape) => ({ figures: starts?.find((row) => row.shape === shape)?.figures }));
  const oneBroker = start("1 broker, ephemeral", "Apache Kafka, 1 broker");
  const threeBrokers = start("3 brokers, new cluster", "Apache Kafka, 3 brokers");
  const replicated = results.find(({ name }) => name === REPLICATED_BENCH);
  const [paced, saturated] = [sidesOf(replicated, "latency-rf3-1k"), sidesOf(replicated, "latency-rf3-100k")];
  const toPage = results.find(({ name }) => name === CURL_TO_PAGE_BENCH);
  const pages = [0, 1].map((at) => sideOf(toPage?.rows[at]?.figures, toPage?.warmUps?.[at]));
  const lines = [
    line("From starting `curl` to a page in Chromium, p50 (Kafka through `vitrine attach`)", "p50 ms", pages),
    line("Start to first record", "first record median ms", threeBrokers),
    line("Memory after start", "memory MiB", threeBrokers),
    line("Produce, 16 KB batches", "records/s", sidesOf(replicated, "produce-rf3")),
    line("Produce, 1 MB batches", "records/s", sidesOf(replicated, "produce-rf3-1m")),
    line("Consume one partition", "records/s", sidesOf(replicated, "consume-rf3")),
    line("Produce latency at 1,000 records/s, p50", "p50 ms", paced),
    line("Produce latency at 1,000 records/s, p99", "p99 ms", paced),
    line("Produce latency at saturation (100,000 records/s offered), p50", "p50 ms", saturated),
    line("Produce latency at saturation, p99", "p99 ms", saturated),
    line("One ephemeral broker: start to first record", "first record median ms", oneBroker),
    line("One ephemeral broker: memory after start", "memory MiB", oneBroker),
  ];
  return `${markdownTable(["", "Vitrine", "Apache Kafka"], lines, 1)}\n\n${fanOutTable(results)}`;
}

/** Nothing is bold, because a single round does not establish a lead. */
function fanOutTable(results: readonly BenchResult[]): string {
  const rows = results.find(({ name }) => name === FAN_OUT_BENCH)?.rows;
  const cells = [SYSTEMS.vitrine, SYSTEMS.nats].map((system) => {
    const figures = rows?.find(({ shape }) => shape === rowName(HEADLINE, system))?.figures;
    return figures ? `${cell(figures[CPU_PER_DELIVERY])} µs; ${cell(figures["p50 ms"])} ms` : "not measured";
  });
  const head = ["WebSocket fan-out", "Vitrine, one broker", "NATS, without storage"];
  return markdownTable(head, [[`${titleOf(HEADLINE)}: CPU per delivery; p50 latency`, ...cells]], 1);
}

function sidesOf(result: BenchResult | undefined, shapeName: string): Side[] {
  const { title } = REPLICATED.find(({ name }) => name === shapeName)!;
  const workload = comparedWorkloads(result?.rows ?? []).find((each) => each.title === title);
  const warmUps = result?.warmUps?.filter((each) => each.workload === title);
  return [workload?.vitrine, workload?.kafka].map((figures, at) => {
    if (workload?.isVoid) return { figures, caveat: "void" };
    return sideOf(figures, warmUps?.[at]);
  });
}

function sideOf(figures: Side["figures"], warmUp: WarmUp | undefined): Side {
  return warmUp?.isLevel ? { figures } : { figures, caveat: "not levelled off" };
}

/** A figure is bold if it is the better one, and the ranges of the rounds, where recorded, do not overlap. */
function line(label: string, figure: Figure, sides: readonly Side[]): string[] {
  const bound = ({ figures }: Side, edge: "min" | "max") => Number(figures?.[`${edge} ${figure}`] ?? figures?.[figure]);
  const isAhead = (side: Side, other: Side) =>
    figure === "records/s" ? bound(side, "min") > bound(other, "max") : bound(side, "max") < bound(other, "min");
  const cells = sides.map((side, at) => {
    const value = side.figures?.[figure];
    if (typeof value !== "number") return "not measured";
    const [text, other] = [UNITS[figure](value), sides[1 - at]!];
    if (side.caveat !== undefined) return `${text} (${side.caveat})`;
    return other.caveat === undefined && isAhead(side, other) ? `**${text}**` : text;
  });
  return [label, ...cells];
}
