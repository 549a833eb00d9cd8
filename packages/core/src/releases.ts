/** What releases must agree on to share a cluster. `release-gates.test.ts` checks that nothing skips it. */
import { VERSION } from "./version.ts";

/** The feature whose level says which of Vitrine's own additions every broker understands (M83). */
export const VITRINE_VERSION = "vitrine.version";
export const LEVEL_MAX = 1;

/** The oldest release that can run beside this one. The data of every release still opens after a full stop. */
export const PREVIOUS_RELEASE = "0.6.0";

/** The name of a release that is too old to report itself, for the message that rejects it. */
export const BEFORE_RELEASE_REPORTS = "0.3.0 or earlier";

/** With this client id, a node reports its release even before it has caught up. Its level may then be too low. */
export const RELEASE_CHECK_CLIENT_ID = "vitrine-release-check";

export const TOO_OLD_FIX =
  `Upgrade every process to ${PREVIOUS_RELEASE} first, one release at a time, or stop them all and start them ` +
  `together with ${VERSION}.`;

export const PROCESS_ROLES = ["broker", "controller", "gateway", "schema-registry", "connect", "sql"] as const;

export interface ProcessRelease {
  readonly role: (typeof PROCESS_ROLES)[number];
  /** A node's id, or the address from which another process connects. */
  readonly name: string;
  /** Null if the node does not respond. */
  readonly release: string | null;
}

/** A node's response to `RELEASES_TAG`. */
export interface ReleaseReport {
  readonly release: string;
  readonly level: number;
  readonly voters: readonly number[];
  /** 0.6.0 fails on a report without this field. */
  readonly unreported: readonly [];
  readonly connected: readonly ProcessRelease[];
  /** The processes that are too old to connect. 0.6.0 rejects none, and omits it. */
  readonly rejected?: readonly ProcessRelease[];
  /** When the cluster was restored from a backup, if it was. */
  readonly restoredMs?: number;
}

/**
 * What has to wait for the end of an upgrade: for a level of `vitrine.version`, or until no process with a role runs
 * the previous release. Gateways and services do not register, so the level says nothing about them.
 */
export type Gate = { readonly level: number } | { readonly role: ProcessRelease["role"] };

/** What a process of the previous release would reject, ignore or misread. */
export const GATES: ReadonlyMap<string, Gate> = new Map<string, Gate>([
  // A broker of 0.6.0 ignores the tag, so it is always sent. A restore checks whether it has an effect.
  ["tag OWN_WRITER_TAG 126", { role: "broker" }],
  ["plan 5", { role: "sql" }],
  ["connector vitrine.defaults=0.7", { role: "connect" }],
  ["connector FileStreamSource csv.types", { role: "connect" }],
]);

const rank = (text: string) => text.split(".", 3).reduce((sum, part) => sum * 1e4 + Number.parseInt(part, 10), 0);

export function isTooOld(release: string | null): boolean {
  return release !== null && /^\d+\.\d+\.\d/.test(release) && rank(release) < rank(PREVIOUS_RELEASE);
}

/** Such as "node 2 runs 0.5.0, but 0.7.0 can run only beside 0.6.0 or newer". */
export function tooOldText(processes: readonly (Omit<ProcessRelease, "role"> & { readonly role: string })[]): string {
  const each = processes.map(({ role, name, release }) => `${role} ${name} runs ${release}`);
  return `${each.join(", ")}, but ${VERSION} can run only beside ${PREVIOUS_RELEASE} or newer`;
}

/** Why something in `GATES` cannot be used yet, and the fix. Null if it can, or has no gate. */
export function gateObstacle(name: string, level: number, processes: readonly ProcessRelease[] = []): string | null {
  const gate = GATES.get(name);
  if (gate === undefined) return null;
  const fix = `finish the upgrade to ${VERSION}, which GET /cluster/releases shows`;
  if ("level" in gate)
    return level < gate.level ? `the cluster has ${VITRINE_VERSION} ${level} instead of ${gate.level}; ${fix}` : null;
  // A node that does not respond may come back with the previous release.
  const mayLackIt = (release: string | null) => release === null || rank(release) <= rank(PREVIOUS_RELEASE);
  const older = processes.find(({ role, release }) => role === gate.role && mayLackIt(release));
  return older === undefined ? null : `a ${older.role} process runs ${older.release ?? "an unknown release"}; ${fix}`;
}

/** One line per release, such as "0.4.0: broker 1, sql 10.0.0.1". */
export function releaseLines(processes: readonly ProcessRelease[]): string[] {
  return Array.from(
    Map.groupBy(processes, ({ release }) => release ?? "not responding"),
    ([release, all]) => `${release}: ${all.map(({ role, name }) => `${role} ${name}`).join(", ")}`,
  ).sort();
}

export function distinctProcesses(processes: readonly ProcessRelease[]): ProcessRelease[] {
  const byKey = new Map(processes.map((one) => [`${one.role} ${one.name} ${one.release}`, one]));
  return [...byKey.keys()].sort().map((key) => byKey.get(key)!);
}
