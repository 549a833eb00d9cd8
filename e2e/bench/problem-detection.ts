/** The time until each failure of a pipeline appears in the problem list, and until it clears after the repair. */
import { startCluster, waitFor } from "../fixtures/cluster/cluster.ts";
import { OrderPipeline, PIPELINE_CLUSTER, POLLS_PER_SECOND } from "../fixtures/pipeline/order-pipeline.ts";
import { PIPELINE_FAULTS } from "../fixtures/pipeline/pipeline-faults.ts";
import { addCpu, type CpuSeconds, watchCpu } from "./cpu-seconds.ts";
import { type Bench, rounded, skipped } from "./result.ts";

const POLL_INTERVAL_MS = 100;

export const problemDetection: Bench = {
  name: "problem-detection",
  title: "Time to detect a broken pipeline",
  async run(options) {
    if (process.platform !== "linux") return skipped("finding the services' processes needs Linux's /proc", options);
    const rounds = options.repeat ?? 1;
    const results = PIPELINE_FAULTS.map((fault) => ({ fault, detectedMs: 0, recoveredMs: 0 }));
    const cpu: CpuSeconds[] = [];
    // The rules adapt to earlier stalls, so each round gets a new cluster.
    for (let round = 0; round < rounds; round++) {
      await using cluster = await startCluster(PIPELINE_CLUSTER);
      await using pipeline = new OrderPipeline(cluster);
      await pipeline.start();
      await pipeline.outlastPendingTimes();
      const meter = watchCpu(cluster);
      for (const result of results) {
        const { detectedMs, recoveredMs } = await measure(pipeline, result.fault);
        options.log(`  ${result.fault.title}: detected in ${Math.round(detectedMs)} ms`);
        result.detectedMs = Math.max(result.detectedMs, detectedMs);
        result.recoveredMs = Math.max(result.recoveredMs, recoveredMs);
      }
      cpu.push(meter.result());
    }
    return {
      method:
        `A connector, a SQL query, a group and a queue process about ${POLLS_PER_SECOND} records/s on three brokers. ` +
        "Detected: from the fault until `GET /cluster/problems` lists it as a cause. Recovered: from the repair until " +
        "records flow and the list is empty. Each figure is the longest of all rounds.",
      cpuSeconds: addCpu(cpu),
      rows: results.map(({ fault, detectedMs, recoveredMs }) => ({
        shape: fault.title,
        figures: { rounds, "detected s": rounded(detectedMs / 1_000), "recovered s": rounded(recoveredMs / 1_000) },
      })),
    };
  },
};

async function measure(pipeline: OrderPipeline, fault: (typeof PIPELINE_FAULTS)[number]) {
  const isListed = async () =>
    (await pipeline.problems()).problems.some(
      ({ kind, resource }) => kind === fault.kind && `${resource.type}:${resource.name}` === fault.resource,
    );
  const repair = await fault.inject(pipeline);
  const brokenAtMs = performance.now();
  let detectedAtMs: number;
  try {
    await waitFor(isListed, { what: `${fault.kind} of ${fault.resource}`, everyMs: POLL_INTERVAL_MS });
    detectedAtMs = performance.now();
  } finally {
    await repair();
  }
  await pipeline.untilHealthy();
  return { detectedMs: detectedAtMs - brokenAtMs, recoveredMs: performance.now() - detectedAtMs };
}
