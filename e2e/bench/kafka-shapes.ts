/** The workloads of `pnpm bench kafka-replicated`. */

export interface Shape {
  /** For `--only`. */
  readonly name: string;
  readonly title: string;
  readonly kind: "produce" | "consume" | "latency";
  readonly partitions: number;
  readonly records: number;
  /** Records per second of an open loop. It is meant to use all the CPU time of two cores, so it may miss this rate. */
  readonly rate?: number;
  /** Properties of librdkafka (`-X`). */
  readonly properties: Readonly<Record<string, string>>;
}

export const REPLICATED_BENCH = "kafka-replicated";
export const STEADY_LOAD_BENCH = "steady-load";
export const RECORD_BYTES = 100;
/** Also the replication factor. */
export const BROKERS = 3;

const LINGER_5_MS = { "linger.ms": "5" };
/** Java's producer is also idempotent, and also sets TCP_NODELAY. */
export const LOW_LATENCY = { "linger.ms": "1", "enable.idempotence": "true", "socket.nagle.disable": "true" };

/** The open loop comes last, when the other workloads have warmed up the brokers. */
export const REPLICATED: readonly Shape[] = [
  {
    name: "consume-rf3",
    title: "consume one partition from the beginning",
    kind: "consume",
    partitions: 1,
    records: 4_000_000,
    properties: {},
  },
  {
    name: "produce-rf3-1m",
    title: "produce, 1 MB batches",
    kind: "produce",
    partitions: 6,
    records: 2_000_000,
    properties: LINGER_5_MS,
  },
  {
    name: "produce-rf3",
    title: "produce, 16 KB batches",
    kind: "produce",
    partitions: 6,
    records: 500_000,
    properties: { ...LINGER_5_MS, "batch.size": "16384" },
  },
  {
    name: "latency-rf3-100k",
    title: "produce at saturation, 100,000 records/s offered",
    kind: "latency",
    partitions: 6,
    records: 400_000,
    rate: 100_000,
    properties: LOW_LATENCY,
  },
];
