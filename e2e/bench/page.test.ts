import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { REPLICATED, REPLICATED_BENCH, STEADY_LOAD_BENCH } from "./kafka-shapes.ts";
import { PAGE_FILE, readResults, reasonNotToKeep, renderPage } from "./page.ts";
import type { BenchResult } from "./result.ts";
import { summaryTable } from "./summary-table.ts";

const page = readFileSync(PAGE_FILE, "utf8");
const { title } = REPLICATED.find(({ name }) => name === "produce-rf3-1m")!;

function resultWith(kafkaMax: number, isKafkaLevel: boolean): BenchResult {
  return {
    ...readResults()[0]!,
    name: REPLICATED_BENCH,
    command: `pnpm bench ${REPLICATED_BENCH} --peer kafka`,
    rows: [
      { shape: `${title}: Vitrine`, figures: { "records/s": 80, "min records/s": 75, "max records/s": 85 } },
      { shape: `${title}: Kafka`, figures: { "records/s": 70, "min records/s": 50, "max records/s": kafkaMax } },
      { shape: `${title}: ratio`, figures: {} },
    ],
    warmUps: [
      { workload: title, system: "Vitrine", rates: [], isLevel: true },
      { workload: title, system: "Kafka", rates: [], isLevel: isKafkaLevel },
    ],
  };
}

test("the summary shows a lead only if both rates levelled off and their rounds do not overlap", () => {
  expect(summaryTable([resultWith(72, true)])).toContain("| **80 records/s** | 70 records/s |");
  expect(summaryTable([resultWith(120, true)])).toContain("| 80 records/s | 70 records/s |");
  expect(summaryTable([resultWith(72, false)])).toContain("| 80 records/s | 70 records/s (not levelled off) |");
  expect(summaryTable([])).toContain("| Produce, 1 MB batches | not measured | not measured |");
});

test("a result whose command runs another benchmark is rejected", () => {
  const result = { ...resultWith(72, true), command: "pnpm bench kafka --peer kafka" };
  expect(() => renderPage(page, [result])).toThrow("runs another benchmark");
});

test("the summary has a column for Kafka with fsync, which a lead must also beat", () => {
  const result = resultWith(72, true);
  const rows = [...result.rows, { shape: `${title}: Kafka, fsync`, figures: { "records/s": 78 } }];
  expect(summaryTable([{ ...result, rows }])).toContain("| 80 records/s | 70 records/s | 78 records/s |");
});

test("the summary's latency at 1,000 records/s is that of the warm clusters under everyday load", () => {
  const p50sMs = [
    ["1,000 records/s: Vitrine", 4],
    ["1,000 records/s: Kafka", 2],
    ["200 records/s: Vitrine", 1],
    ["1,000 records/s, a new cluster's first 10 s: Vitrine", 1],
  ] as const;
  const rows = p50sMs.map(([shape, p50Ms]) => ({ shape, figures: { "p50 ms": p50Ms } }));
  const summary = summaryTable([{ ...resultWith(72, true), name: STEADY_LOAD_BENCH, rows }]);
  expect(summary).toContain("| Produce latency at 1,000 records/s, p50 | 4.0 ms | **2.0 ms** | not measured |");
});

test("a result without rows, or with a void row, does not replace the stored one", () => {
  const result = resultWith(72, true);
  const rows = [...result.rows, { shape: "200 records/s (void: missed its rate)", figures: {} }];
  expect(reasonNotToKeep(result)).toBeNull();
  expect(reasonNotToKeep({ ...result, rows })).toContain("200 records/s");
  expect(reasonNotToKeep({ ...result, rows: [], method: "Java is missing" })).toBe("Java is missing");
});
