/** The workloads of `pnpm bench kafka`, `kafka-replicated`, `kafka-packed` and `kafka-transactions`. */

export interface Shape {
  /** For `--only`. */
  readonly name: string;
  readonly title: string;
  readonly kind: "produce" | "consume" | "latency" | "transactions";
  readonly brokers: 1 | 3;
  readonly partitions: number;
  readonly replication: 1 | 3;
  readonly records: number;
  /** If set, the Java client writes the topic in transactions of this size. */
  readonly recordsPerTransaction?: number;
  /** Records per second of an open loop. */
  readonly rate?: number;
  /** Properties of librdkafka (`-X`). */
  readonly properties: Readonly<Record<string, string>>;
  readonly acks: 1 | -1;
  /** Runs only if `--only` names it. */
  readonly isOptional?: true;
}

export const RECORD_BYTES = 100;

const LINGER_5_MS = { "linger.ms": "5" };
const BATCH_16_KB = { ...LINGER_5_MS, "batch.size": "16384" };
const ONE_PER_REQUEST = { "linger.ms": "0", "batch.num.messages": "1", "max.in.flight": "50" };

/** Brokers decompress these batches to validate them. The load generator is built without zstd. */
export const COMPRESSED: readonly Shape[] = ["gzip", "snappy", "lz4"].map((codec) => ({
  name: `produce-${codec}`,
  title: `produce acks=1, RF 1, 1 MB batches in ${codec}`,
  kind: "produce",
  brokers: 1,
  partitions: 1,
  replication: 1,
  records: 4_000_000,
  properties: { ...LINGER_5_MS, "compression.codec": codec },
  acks: 1,
}));

/** Compares the cost of read_committed with read_uncommitted. */
const TRANSACTIONS_READ: readonly Shape[] = ["read_uncommitted", "read_committed"].map((isolation) => ({
  name: isolation.replace("_", "-"),
  title: `consume transactions of 5,000 records, ${isolation}`,
  kind: "consume",
  brokers: 3,
  partitions: 1,
  replication: 3,
  records: 1_000_000,
  recordsPerTransaction: 5_000,
  properties: { "isolation.level": isolation },
  acks: -1,
}));

export const REPLICATED_BENCH = "kafka-replicated";

/** The default configuration. The workloads with the longest rounds come last, and get the unused warm-up time. */
export const REPLICATED: readonly Shape[] = [
  {
    name: "consume-rf3",
    title: "consume one partition from the beginning, RF 3",
    kind: "consume",
    brokers: 3,
    partitions: 1,
    replication: 3,
    records: 4_000_000,
    properties: {},
    acks: -1,
  },
  {
    name: "latency-rf3-100k",
    title: "produce acks=all, RF 3, 6 partitions, open loop at 100,000 records/s, linger 1 ms",
    kind: "latency",
    brokers: 3,
    partitions: 6,
    replication: 3,
    records: 400_000,
    rate: 100_000,
    // The same producer as in `pnpm bench latency`.
    properties: { "linger.ms": "1", "enable.idempotence": "true", "socket.nagle.disable": "true" },
    acks: -1,
  },
  {
    name: "produce-rf3",
    title: "produce acks=all, RF 3, 6 partitions, batch.size=16384",
    kind: "produce",
    brokers: 3,
    partitions: 6,
    replication: 3,
    records: 2_000_000,
    properties: BATCH_16_KB,
    acks: -1,
  },
  {
    name: "produce-rf3-1m",
    title: "produce acks=all, RF 3, 6 partitions, 1 MB batches",
    kind: "produce",
    brokers: 3,
    partitions: 6,
    replication: 3,
    records: 4_000_000,
    properties: LINGER_5_MS,
    acks: -1,
  },
];

/** One broker, unless `--only` names a replicated workload. */
export const PLAIN: readonly Shape[] = [
  {
    name: "produce",
    title: "produce acks=1, RF 1, 1 MB batches",
    kind: "produce",
    brokers: 1,
    partitions: 1,
    replication: 1,
    records: 4_000_000,
    properties: LINGER_5_MS,
    acks: 1,
  },
  {
    name: "produce-16k",
    title: "produce acks=1, RF 1, batch.size=16384",
    kind: "produce",
    brokers: 1,
    partitions: 6,
    replication: 1,
    records: 4_000_000,
    properties: BATCH_16_KB,
    acks: 1,
  },
  {
    name: "one-per-request",
    title: "one record per request, one client",
    kind: "produce",
    brokers: 1,
    partitions: 1,
    replication: 1,
    records: 100_000,
    properties: ONE_PER_REQUEST,
    acks: 1,
  },
  {
    name: "consume",
    title: "consume from the beginning",
    kind: "consume",
    brokers: 1,
    partitions: 1,
    replication: 1,
    records: 4_000_000,
    properties: {},
    acks: 1,
  },
  {
    name: "latency",
    title: "produce RF 1, 6 partitions, open loop at 100,000 records/s, linger 1 ms",
    kind: "latency",
    brokers: 1,
    partitions: 6,
    replication: 1,
    records: 600_000,
    rate: 100_000,
    properties: { "linger.ms": "1" },
    acks: 1,
  },
  ...REPLICATED.map((shape): Shape => ({ ...shape, isOptional: true })),
  {
    name: "latency-rf3",
    title: "produce acks=all, RF 3, 6 partitions, open loop at 20,000 records/s, linger 1 ms",
    kind: "latency",
    brokers: 3,
    partitions: 6,
    replication: 3,
    records: 120_000,
    rate: 20_000,
    properties: { "linger.ms": "1" },
    acks: -1,
    // `pnpm bench latency` covers it.
    isOptional: true,
  },
];

export const IN_TRANSACTIONS: readonly Shape[] = [
  {
    name: "transactions",
    title: "sequential transactions of 100 records, RF 3, 6 partitions",
    kind: "transactions",
    brokers: 3,
    partitions: 6,
    replication: 3,
    records: 20_000,
    recordsPerTransaction: 100,
    properties: {},
    acks: -1,
  },
  ...TRANSACTIONS_READ,
];
