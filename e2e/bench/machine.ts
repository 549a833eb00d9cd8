import { cpus, platform, release, totalmem } from "node:os";
import { setTimeout as delay } from "node:timers/promises";
import { measureBusyShare } from "../tools/runner/cpu-use.ts";

/** The host that a result was measured on. */
export interface Machine {
  readonly cpu: string;
  readonly cores: number;
  readonly memoryGib: number;
  readonly node: string;
  readonly system: string;
  /** The cores that other work used just before the run. */
  readonly busyCores: number;
}

/** Above this, other work visibly changes the figures of a two-core machine. */
const BUSY_CORES_MAX = 0.2;
const SAMPLE_MS = 3_000;
/** Enough for the previous benchmark's processes to exit, and for the kernel to write back their files. */
const SAMPLES_MAX = 10;

/**
 * Waits a while for the machine to become quiet. It measures CPU time, because the load average still reflects the
 * previous benchmark for minutes.
 */
export async function thisMachine(sample: () => Promise<number> = sampleBusyCores): Promise<Machine> {
  let busyCores = await sample();
  for (let count = 1; busyCores > BUSY_CORES_MAX && count < SAMPLES_MAX; count++) busyCores = await sample();
  const all = cpus();
  return {
    cpu: all[0]?.model.trim() ?? "unknown",
    cores: all.length,
    memoryGib: Math.round(totalmem() / 2 ** 30),
    node: process.version,
    system: `${platform()} ${release()}`,
    busyCores,
  };
}

/** Describes the other work on the machine, or returns null if there is too little to matter. */
export function describeOtherWork({ busyCores }: Machine): string | null {
  return busyCores > BUSY_CORES_MAX ? `other work uses ${busyCores} cores, and the limit is ${BUSY_CORES_MAX}` : null;
}

async function sampleBusyCores(): Promise<number> {
  const busyShare = measureBusyShare();
  await delay(SAMPLE_MS);
  return Number((busyShare() * cpus().length).toFixed(2));
}
