/** The throughput of Vitrine's internal Kafka client, compared with the Node clients on npm. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { createTopic, deleteTopic, startVitrine, type Target } from "./kafka-targets.ts";
import { CLIENT_NAMES } from "./node-client-drivers.ts";
import type { ClientRate, ClientRun } from "./node-client-main.ts";
import { median } from "./percentiles.ts";
import { type Bench, type BenchRow, rounded } from "./result.ts";

const ROUNDS = 3;
const PARTITIONS = 6;
const VALUE_BYTES = 100;
const RUN_TIMEOUT_MS = 300_000;
/** All clients consume the same batches. */
const CONSUMED_TOPIC = "consumed";

type Workload = Omit<ClientRun, "client" | "bootstrapServers" | "topic" | "valueBytes">;

const BULK = { recordsPerCall: 1_000, concurrentCalls: 4, warmUpRecords: 100_000, records: 500_000 };
const SINGLE = { recordsPerCall: 1, concurrentCalls: 100, warmUpRecords: 4_000, records: 16_000 };
const CONSUME = { ...BULK, warmUpRecords: 300_000, records: 1_200_000 };
const WORKLOADS: Readonly<Record<string, Workload>> = {
  [`produce, ${BULK.concurrentCalls} calls of ${BULK.recordsPerCall} records`]: { workload: "produce", ...BULK },
  [`produce, ${SINGLE.concurrentCalls} calls of 1 record`]: { workload: "produce", ...SINGLE },
  "consume in a group": { workload: "consume", ...CONSUME },
};

export const nodeClients: Bench = {
  name: "node-clients",
  title: "Node clients",
  async run(options) {
    const rounds = options.repeat ?? ROUNDS;
    const target = await startVitrine(1);
    const rows: BenchRow[] = [];
    try {
      await createTopic(target, CONSUMED_TOPIC, { partitions: PARTITIONS, replication: 1 });
      await runClient(target, {
        client: "@platformatic/kafka",
        topic: CONSUMED_TOPIC,
        workload: "produce",
        ...CONSUME,
      });
      for (const [shape, workload] of Object.entries(WORKLOADS)) {
        const rates = new Map(CLIENT_NAMES.map((client) => [client, [] as ClientRate[]]));
        for (let round = 0; round < rounds; round++)
          for (const [client, measured] of rates) {
            measured.push(await measure(target, client, workload));
            options.log(`  ${shape}, ${client}: ${rounded(measured.at(-1)!.perSecond)} records/s`);
          }
        for (const [client, measured] of rates) {
          const figures = {
            "records/s": rounded(median(measured.map(({ perSecond }) => perSecond))),
            "records per client CPU-s": rounded(median(measured.map(({ perCpuSecond }) => perCpuSecond))),
          };
          rows.push({ shape: `${shape}: ${client}`, figures });
        }
      }
    } finally {
      await target.stop();
    }
    return {
      method:
        `Values of ${VALUE_BYTES} bytes with short keys, in ${PARTITIONS} partitions on one Vitrine broker, ` +
        "uncompressed and with `acks=all`. Each client runs in a new process with its default settings, so only " +
        `Vitrine's producer is idempotent. The calls are concurrent. Medians of ${rounds} alternating rounds.`,
      cpuSeconds: { brokers: null, gateway: null, client: null },
      rows,
    };
  },
};

let producedTopics = 0;

async function measure(target: Target, client: ClientRun["client"], workload: Workload): Promise<ClientRate> {
  if (workload.workload === "consume") return runClient(target, { client, topic: CONSUMED_TOPIC, ...workload });
  const topic = `produced-${producedTopics++}`;
  await createTopic(target, topic, { partitions: PARTITIONS, replication: 1 });
  const rate = await runClient(target, { client, topic, ...workload });
  await deleteTopic(target, topic);
  return rate;
}

async function runClient(
  { bootstrapServers }: Target,
  options: Omit<ClientRun, "bootstrapServers" | "valueBytes">,
): Promise<ClientRate> {
  const run: ClientRun = { ...options, bootstrapServers, valueBytes: VALUE_BYTES };
  const args = [join(import.meta.dirname, "node-client-main.ts"), JSON.stringify(run)];
  const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: RUN_TIMEOUT_MS });
  return JSON.parse(stdout) as ClientRate;
}
