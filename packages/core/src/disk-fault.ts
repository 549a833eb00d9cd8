/** stalled: commits do not finish. unreadable: reads hang or keep failing. full: free space is below the minimum. */
export const DISK_FAULTS = ["stalled", "unreadable", "full"] as const;
export type DiskFault = (typeof DISK_FAULTS)[number];

/** Completes the message "The disk is ...". */
export function describeDiskFault(fault: DiskFault): string {
  return fault === "full" ? "nearly full" : fault;
}

export const DISK_STALL_TIMEOUT = "vitrine.disk.stall.timeout.ms";
export const DISK_STALL_TIMEOUT_DEFAULT_MS = 5_000;
export const DISK_STALL_TIMEOUT_MIN_MS = 1_000;

export interface DiskTimings {
  /** A disk is stalled after this long without a commit. */
  readonly stallMs: number;
  /** How long another disk must keep working during a fault, to show that it does not share the fault. */
  readonly confirmMs: number;
}

export function diskTimingsOf(properties: ReadonlyMap<string, string>): DiskTimings {
  const configuredMs = Number(properties.get(DISK_STALL_TIMEOUT) ?? DISK_STALL_TIMEOUT_DEFAULT_MS);
  const stallMs = Math.max(DISK_STALL_TIMEOUT_MIN_MS, configuredMs);
  return { stallMs, confirmMs: 0.6 * stallMs };
}

/** Reassignments leave this much free: the space at which a broker accepts writes again (DH13). */
export const MOVE_RESERVE_BYTES = 640 * 2 ** 20;

/** In MiB, like the free-space limits. "MB" always means 1,000,000 bytes. */
export function diskSpaceText(bytes: number): string {
  return `${Math.floor(bytes / 2 ** 20)} MiB`;
}
