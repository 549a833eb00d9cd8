/** Write latency by stage during a workload, from `vitrine_write_stage_seconds` of all brokers. */
import { type BenchRow, rounded } from "./result.ts";

export const STAGES_TITLE =
  "Write latency by stage of `vitrine_write_stage_seconds`: median / p99 in milliseconds, excluding the client.";

/** Cumulative histograms: write counts by stage and by upper bound in seconds. */
export type StageCounts = ReadonlyMap<string, ReadonlyMap<number, number>>;

const BUCKET = /^vitrine_write_stage_seconds_bucket\{stage="(\w+)",le="([^"]+)"\} (\S+)$/gm;

export async function readStages(brokers: readonly string[]): Promise<StageCounts> {
  const stages = new Map<string, Map<number, number>>();
  for (const broker of brokers) {
    const text = await (await fetch(new URL("/metrics", broker))).text();
    for (const [, stage, bound, count] of text.matchAll(BUCKET)) {
      const counts = stages.get(stage!) ?? new Map<number, number>();
      const seconds = bound === "+Inf" ? Infinity : Number(bound);
      stages.set(stage!, counts.set(seconds, (counts.get(seconds) ?? 0) + Number(count)));
    }
  }
  return stages;
}

/** Adds the difference between two samples to `known`. */
export function addStages(known: StageCounts | null, before: StageCounts, after: StageCounts): StageCounts {
  const sum = new Map<string, Map<number, number>>();
  for (const [stage, counts] of after) {
    const old = before.get(stage);
    const more = known?.get(stage);
    const added = Array.from(counts, ([bound, count]): [number, number] => [
      bound,
      count - (old?.get(bound) ?? 0) + (more?.get(bound) ?? 0),
    ]);
    sum.set(stage, new Map(added));
  }
  return sum;
}

/** A row per stage and a column per workload. Each cell has the median and p99. */
export function stageRows(byShape: ReadonlyMap<string, StageCounts>): BenchRow[] {
  const stages = new Set([...byShape.values()].flatMap((counts) => [...counts.keys()]));
  return Array.from(stages, (stage) => {
    const figures = Array.from(byShape, ([shape, counts]) => [shape, cellOf(counts.get(stage))] as const);
    return { shape: stage, figures: Object.fromEntries(figures) };
  });
}

function cellOf(counts: ReadonlyMap<number, number> | undefined): string | null {
  const total = Math.max(0, ...(counts?.values() ?? []));
  return counts && total > 0 ? `${quantileMs(counts, total * 0.5)} / ${quantileMs(counts, total * 0.99)}` : null;
}

/** Interpolates linearly within the bucket. */
function quantileMs(counts: ReadonlyMap<number, number>, rank: number): number {
  let below = { bound: 0, count: 0 };
  for (const [bound, count] of counts) {
    if (count >= rank && Number.isFinite(bound)) {
      const share = (rank - below.count) / Math.max(1, count - below.count);
      return rounded((below.bound + (bound - below.bound) * share) * 1000);
    }
    if (Number.isFinite(bound)) below = { bound, count };
  }
  return rounded(below.bound * 1000);
}
