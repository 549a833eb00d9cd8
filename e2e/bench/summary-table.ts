/** The headline figures of the README. */
import { markdownTable } from "../tools/docs/marked-section.ts";
import { cell, comparedWorkloads } from "./comparison-tables.ts";
import { REPLICATED, REPLICATED_BENCH, STEADY_LOAD_BENCH } from "./kafka-shapes.ts";
import type { BenchResult, BenchRow } from "./result.ts";
import type { WarmUp } from "./warm-up.ts";
import { CURL_TO_PAGE_BENCH } from "./web/shapes.ts";

const SYSTEMS = ["Vitrine, with fsync", "Kafka, without fsync", "Kafka, with fsync"];
const STEADY_RATE = "1,000 records/s";
const UNITS = {
  "first record median ms": (ms: number) => `${(ms / 1000).toFixed(1)} s`,
  "memory MiB": (mebibytes: number) => `${cell(mebibytes)} MiB`,
  "records/s": (rate: number) => `${cell(Number(rate.toPrecision(2)))} records/s`,
  "p50 ms": (ms: number) => `${ms.toFixed(1)} ms`,
};
type Figure = keyof typeof UNITS;

/** One system's measurement. */
interface Side {
  readonly figures: BenchRow["figures"] | undefined;
  /** Why it cannot show a lead. */
  readonly caveat?: string;
}

export function summaryTable(results: readonly BenchResult[]): string {
  const resultOf = (bench: string) => results.find(({ name }) => name === bench);
  const starts = ["3 brokers, new cluster", "Apache Kafka, 3 brokers"].map((shape) => ({
    figures: resultOf("start-up")?.rows.find((row) => row.shape === shape)?.figures,
  }));
  const [replicated, toPage] = [resultOf(REPLICATED_BENCH), resultOf(CURL_TO_PAGE_BENCH)];
  const pages = [0, 1].map((at) => sideOf(toPage?.rows[at]?.figures, toPage?.warmUps?.[at]));
  const lines = [
    line("Start to first record", "first record median ms", starts),
    line("Memory after start", "memory MiB", starts),
    line("From starting `curl` to a page, p50 (Kafka through `vitrine attach`)", "p50 ms", pages),
    line("Produce, 16 KB batches", "records/s", sidesOf(replicated, "produce-rf3")),
    line("Produce, 1 MB batches", "records/s", sidesOf(replicated, "produce-rf3-1m")),
    line(`Produce latency at ${STEADY_RATE}, p50`, "p50 ms", steadySidesOf(resultOf(STEADY_LOAD_BENCH))),
    line("Produce latency at 100,000 records/s offered, p50", "p50 ms", sidesOf(replicated, "latency-rf3-100k")),
  ];
  return markdownTable(["", ...SYSTEMS], lines, 1);
}

function sidesOf(result: BenchResult | undefined, shapeName: string): Side[] {
  const { title } = REPLICATED.find(({ name }) => name === shapeName)!;
  const workload = comparedWorkloads(result?.rows ?? []).find((each) => each.title === title);
  const [ours, theirs] = result?.warmUps?.filter((each) => each.workload === title) ?? [];
  const sides = [sideOf(workload?.vitrine, ours), sideOf(workload?.kafka, theirs)];
  // The topics with fsync are on the same Kafka cluster, so they share its warm-up.
  return workload?.kafkaWithFsync ? [...sides, sideOf(workload.kafkaWithFsync, theirs)] : sides;
}

function steadySidesOf(result: BenchResult | undefined): Side[] {
  const rows = result?.rows.filter(({ shape }) => shape.startsWith(`${STEADY_RATE}: `)) ?? [];
  return rows.map(({ figures }, at) => sideOf(figures, result?.warmUps?.[at]));
}

function sideOf(figures: Side["figures"], warmUp: WarmUp | undefined): Side {
  return warmUp?.isLevel ? { figures } : { figures, caveat: "not levelled off" };
}

/** A figure is bold if it is the best one, and the ranges of the rounds, where recorded, do not overlap. */
function line(label: string, figure: Figure, sides: readonly Side[]): string[] {
  const bound = ({ figures }: Side, edge: "min" | "max") => Number(figures?.[`${edge} ${figure}`] ?? figures?.[figure]);
  const isAhead = (side: Side, other: Side) =>
    figure === "records/s" ? bound(side, "min") > bound(other, "max") : bound(side, "max") < bound(other, "min");
  const cells = SYSTEMS.map((_, at) => {
    const side = sides[at];
    const value = side?.figures?.[figure];
    if (!side || typeof value !== "number") return "not measured";
    const text = UNITS[figure](value);
    if (side.caveat !== undefined) return `${text} (${side.caveat})`;
    const isBest = sides.every((other) => other === side || (other.caveat === undefined && isAhead(side, other)));
    return isBest ? `**${text}**` : text;
  });
  return [label, ...cells];
}
