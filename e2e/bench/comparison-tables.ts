/** The tables that put Vitrine and Apache Kafka side by side. */
import { markdownTable } from "../tools/docs/marked-section.ts";
import type { BenchRow } from "./result.ts";

type Figures = BenchRow["figures"];

/** The rows that kafka.ts records for a workload that ran against both. */
interface Workload {
  readonly title: string;
  readonly vitrine: Figures;
  readonly kafka: Figures;
  readonly ratio: Figures;
  /** Null for consumers. */
  readonly kafkaWithFsync: Figures | null;
}

export function cell(value: number | string | null | undefined): string {
  if (value === undefined || value === null) return "";
  return typeof value === "number" ? value.toLocaleString("en-US", { maximumFractionDigits: 3 }) : value;
}

export function comparedWorkloads(rows: readonly BenchRow[]): Workload[] {
  return rows.flatMap(({ shape, figures: ratio }, at) => {
    const title = /^(.+): ratio/.exec(shape)?.[1];
    if (title === undefined) return [];
    const [vitrine, kafka] = [rows[at - 2]!, rows[at - 1]!];
    const next = rows[at + 1];
    const kafkaWithFsync = next?.shape.startsWith(`${title}: `) ? next.figures : null;
    return [{ title, vitrine: vitrine.figures, kafka: kafka.figures, ratio, kafkaWithFsync }];
  });
}

export function comparisonTable(workloads: readonly Workload[]): string {
  const both = ({ vitrine, kafka }: Workload, figure: string) =>
    figure in vitrine ? `${cell(vitrine[figure])} / ${cell(kafka[figure])}` : "";
  const withFsync = ({ kafkaWithFsync }: Workload, figure: string) =>
    kafkaWithFsync && figure in kafkaWithFsync ? ` (with fsync ${cell(kafkaWithFsync[figure])})` : "";
  const latency = (workload: Workload, figure: string) => both(workload, figure) + withFsync(workload, figure);
  const all: [string, (workload: Workload) => string][] = [
    ["Vitrine records/s", ({ vitrine }) => cell(vitrine["records/s"])],
    ["Kafka records/s", (workload) => cell(workload.kafka["records/s"]) + withFsync(workload, "records/s")],
    ["ratio", ({ ratio }) => cell(ratio["records/s"])],
    ["ratio per CPU-s", ({ ratio }) => cell(ratio["records per broker CPU-s"])],
    ["p50 ms, Vitrine / Kafka", (workload) => latency(workload, "p50 ms")],
    ["p99 ms, Vitrine / Kafka", (workload) => latency(workload, "p99 ms")],
    ["machine busy %, Vitrine / Kafka", (workload) => both(workload, "machine busy %")],
    ["MiB afterwards, Vitrine / Kafka", (workload) => both(workload, "all brokers MiB")],
    ["client limit records/s", ({ vitrine }) => cell(vitrine["client alone records/s"])],
    ["failed", ({ vitrine }) => (vitrine["failed"] === 0 ? "" : cell(vitrine["failed"]))],
  ];
  const columns = all.filter(([, valueOf]) => workloads.some((workload) => valueOf(workload) !== ""));
  const rows = workloads.map((workload) => [workload.title, ...columns.map(([, valueOf]) => valueOf(workload))]);
  return markdownTable(["", ...columns.map(([name]) => name)], rows, 1);
}
