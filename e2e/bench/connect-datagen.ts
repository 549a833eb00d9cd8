/** The Datagen pipeline: generated orders, through a topic, into a file, at full speed. */
import { createReadStream, statSync } from "node:fs";
import { join } from "node:path";
import { waitFor } from "../fixtures/cluster/cluster.ts";
import { createTopic } from "../fixtures/cluster/topics.ts";
import type { PipelineResult, PipelineContext } from "./connect-pipeline.ts";

const WARM = 200_000;
const RECORDS = 1_000_000;
const TOTAL = WARM + RECORDS;

export async function datagenToFile({
  cluster,
  replication,
  connect,
  directory,
}: PipelineContext): Promise<PipelineResult> {
  const file = join(directory, "orders.ndjson");
  await createTopic(cluster, "orders", { partitions: 3, replication });
  await connect.create("file", { "connector.class": "FileStreamSink", topics: "orders", file, format: "ndjson" });
  await connect.untilStates("file", "RUNNING RUNNING");
  await connect.create("orders", {
    "connector.class": "DatagenConnector",
    "kafka.topic": "orders",
    quickstart: "orders",
    "max.interval": "0",
    iterations: String(TOTAL),
  });
  await waitFor(async () => (await connect.progress("file")).written >= TOTAL, {
    what: `${TOTAL} lines in the file`,
    timeoutMs: 180_000,
    everyMs: 500,
  });
  const endedMs = statSync(file).mtimeMs;
  const { times, lines } = await timesIn(file);
  const found = times.reduce((count, time) => count + (time > 0 ? 1 : 0), 0);
  return {
    records: TOTAL,
    perSecond: (RECORDS * 1_000) / (endedMs - times[WARM]!),
    lost: TOTAL - found,
    duplicated: lines - found,
  };
}

/** Each order's creation time by order number, or 0 if the order is missing. */
async function timesIn(file: string): Promise<{ readonly times: Float64Array; readonly lines: number }> {
  const times = new Float64Array(TOTAL);
  let lines = 0;
  let rest = "";
  for await (const chunk of createReadStream(file, { encoding: "latin1", highWaterMark: 1 << 20 })) {
    const completeLines = (rest + String(chunk)).split("\n");
    rest = completeLines.pop()!;
    lines += completeLines.length;
    for (const line of completeLines) {
      const [, time, order] = /"ordertime":(\d+),"orderid":(\d+)/.exec(line)!;
      times[Number(order)] = Number(time);
    }
  }
  return { times, lines };
}
