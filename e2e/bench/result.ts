import type { CpuSeconds } from "./cpu-seconds.ts";
import type { Machine } from "./machine.ts";
import type { WarmUp } from "./warm-up.ts";

/** One workload's figures. Each name ends with its unit, and null means that it could not be measured. */
export interface BenchRow {
  readonly shape: string;
  readonly figures: Readonly<Record<string, number | string | null>>;
}

/** What one benchmark prints: one JSON object. */
export interface BenchResult {
  readonly name: string;
  /** The command that reproduces the result. */
  readonly command: string;
  /** The commit that was checked out. */
  readonly commit: string;
  readonly startedAt: string;
  readonly tookSeconds: number;
  readonly machine: Machine;
  /** A short description of the workload. */
  readonly method: string;
  readonly cpuSeconds: CpuSeconds;
  readonly rows: readonly BenchRow[];
  /** Absent if the warm-up had a fixed length. */
  readonly warmUps?: readonly WarmUp[];
  /** Additional tables. */
  readonly details?: readonly { readonly title: string; readonly rows: readonly BenchRow[] }[];
}

/** Apache Kafka with its defaults, or with Vitrine's durability: an fsync per batch (`flush.messages=1`). */
export const PEERS = ["kafka", "kafka-fsync"] as const;
export type Peer = (typeof PEERS)[number];

export interface BenchOptions {
  /** Rounds per workload, or null for the benchmark's default. */
  readonly repeat: number | null;
  /** The workloads to run, or null for all. */
  readonly only: readonly string[] | null;
  /** The system to alternate with Vitrine, if any. */
  readonly peer: Peer | null;
  /** Multiplies the size or duration of a scalable benchmark. */
  readonly scale: number;
  /** The time limit for all warm-ups of a benchmark that waits for its rates to level off. */
  readonly warmUpSeconds: number;
  /** Where to keep generated data for later runs, or null to delete it. */
  readonly keepDir: string | null;
  /** Prints progress to standard error, because standard output is reserved for JSON. */
  log(line: string): void;
}

export interface Bench {
  readonly name: string;
  readonly title: string;
  /** The workload names that `--only` accepts. */
  readonly shapes?: readonly string[];
  /** Whether it accepts `--scale`. */
  readonly isScalable?: true;
  run(options: BenchOptions): Promise<Measured>;
}

/** The fields that a benchmark returns. `main.ts` adds the rest. */
export type Measured = Pick<BenchResult, "method" | "cpuSeconds" | "rows" | "warmUps" | "details">;

/** The result of a benchmark that cannot run on this machine. */
export function skipped(reason: string, options: BenchOptions): Measured {
  options.log(`  skipped: ${reason}`);
  return { method: `Not measured: ${reason}.`, cpuSeconds: { brokers: null, gateway: null, client: null }, rows: [] };
}

/** Rounds to about three significant digits, but never beyond an integer. */
export function rounded(value: number): number {
  if (!Number.isFinite(value) || value === 0) return 0;
  const digits = Math.max(0, 2 - Math.floor(Math.log10(Math.abs(value))));
  return Number(value.toFixed(Math.min(digits, 3)));
}
