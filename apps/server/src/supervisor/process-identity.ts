/** Checks whether a pid still refers to the same process, since pids are reused. */
import { readFileSync, readlinkSync } from "node:fs";
import { hostname } from "node:os";

const ALIVE_AT = "alive-at-";
/** `ps` reports start times in seconds. */
const START_TOLERANCE_MS = 2_000;
const QUERY_TIMEOUT_MS = 10_000;

/**
 * A value to store with a pid for `isSameProcess`; null if the process is gone or a zombie. On Linux it is the start
 * time. Elsewhere it is the current time: a process with this pid that started later is a different one.
 */
export function processIdentity(pid: number): string | null {
  // In this order, a process that is reaped between the two checks is not mistaken for one on a system without /proc.
  const stat = statOf(pid);
  if (!exists(pid)) return null;
  if (stat === null) return `${ALIVE_AT}${Date.now()}`;
  return stat.state === "Z" || stat.state === "X" ? null : `started-${stat.startTicks}`;
}

/** Whether the process that had this pid and identity is still running. True if that cannot be determined. */
export function isSameProcess(pid: number, identity: string): boolean {
  if (!isAlive(pid)) return false;
  if (identity.startsWith("started-")) return processIdentity(pid) === identity;
  if (!identity.startsWith(ALIVE_AT)) return identity === "alive";
  const startedAtMs = queryStartTime(pid);
  return startedAtMs === null || startedAtMs <= Number(identity.slice(ALIVE_AT.length)) + START_TOLERANCE_MS;
}

/** Whether any process has this pid. Cheap on every system. */
export function isAlive(pid: number): boolean {
  return processIdentity(pid) !== null;
}

function exists(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    // EPERM: the process exists and belongs to another user.
    return error instanceof Error && "code" in error && error.code === "EPERM";
  }
}

function statOf(pid: number): { readonly state: string; readonly startTicks: string } | null {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    // Field 2 is the name in parentheses, which may contain spaces. Field 3 is the state and field 22 the start time.
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    return { state: fields[0] ?? "", startTicks: fields[19] ?? "" };
  } catch {
    return null;
  }
}

/** Milliseconds since 1970, or null if unknown. Spawns a program, so it is called only if a lock's pid is in use. */
function queryStartTime(pid: number): number | null {
  const [program, args]: [string, string[]] =
    process.platform === "win32"
      ? [
          "powershell.exe",
          ["-NoProfile", "-Command", `(Get-Process -Id ${pid}).StartTime.ToUniversalTime().ToString('o')`],
        ]
      : ["ps", ["-o", "lstart=", "-p", String(pid)]];
  const env = { ...process.env, LC_ALL: "C", TZ: "UTC" };
  // Every command loads this file, and on Linux none needs that module.
  const { spawnSync } = process.getBuiltinModule("node:child_process");
  const { stdout } = spawnSync(program, args, { encoding: "utf8", env, timeout: QUERY_TIMEOUT_MS, windowsHide: true });
  const text = (stdout ?? "").trim();
  const atMs = Date.parse(text.endsWith("Z") ? text : `${text} UTC`);
  return Number.isNaN(atMs) ? null : atMs;
}

/** Identifies this host and PID namespace, since a directory may be shared with other machines and containers. */
export function processSpace(): string {
  try {
    return `${hostname()} ${readlinkSync("/proc/self/ns/pid")}`;
  } catch {
    return hostname();
  }
}

/** How long to wait for the children of a recently killed supervisor to exit. */
const LEFTOVERS_WITHIN_MS = 5_000;

export async function waitForLeftovers(pids: readonly number[]): Promise<void> {
  const deadlineMs = performance.now() + LEFTOVERS_WITHIN_MS;
  while (pids.some(isAlive) && performance.now() < deadlineMs) await new Promise((next) => setTimeout(next, 20));
}
