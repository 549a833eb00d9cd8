/** What releases must agree on to share a cluster. `release-gates.test.ts` checks that nothing skips it. */
import { VERSION } from "./version.ts";

/** The feature whose level says which of Vitrine's own additions every broker understands (M83). */
export const VITRINE_VERSION = "vitrine.version";

/** How a node or gateway that reports no release is shown. */
export const UNREPORTED_RELEASE = "0.3.0 or earlier";

/** The first release that supports each level, from level 1. */
const LEVEL_RELEASES = ["0.4.0"];
export const LEVEL_MAX = LEVEL_RELEASES.length;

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
  /** The registered brokers that support no level, even if they are down. */
  readonly unreported: readonly number[];
  readonly connected: readonly ProcessRelease[];
  /** When the cluster was restored from a backup, if it was. */
  readonly restoredMs?: number;
}

export interface Gate {
  readonly level: number;
  /** These processes do not register, so the finalized level says nothing about them. */
  readonly role?: ProcessRelease["role"];
  /** The last release without it, if that has the level too. Only processes with `role` are checked. */
  readonly after?: string;
}

/** What an older process would reject, ignore or misread. */
export const GATES: ReadonlyMap<string, Gate> = new Map([
  ["topic vitrine.retention.arrival.enable", { level: 1 }],
  // An older broker ignores the tag, so it is always sent. A restore checks whether it has an effect.
  ["tag OWN_WRITER_TAG 126", { level: 1, role: "broker", after: "0.6.0" }],
  ["token vitrine_url_", { level: 1, role: "gateway" }],
  ["plan 3", { level: 1, role: "sql" }],
  ["sql-field kind changes", { level: 1, role: "sql", after: "0.5.0" }],
  ["plan 4", { level: 1, role: "sql", after: "0.5.0" }],
  ["plan 5", { level: 1, role: "sql", after: "0.6.0" }],
  ["sql-field rebuild", { level: 1, role: "sql", after: "0.5.0" }],
  ["connector vitrine.defaults=0.7", { level: 0, role: "connect", after: "0.6.0" }],
  ["connector FileStreamSource format=typed-csv", { level: 1, role: "connect" }],
  ["connector FileStreamSource csv.types", { level: 1, role: "connect", after: "0.6.0" }],
  ["connector JdbcSink insert.mode=replica", { level: 1, role: "connect" }],
  ["connector PostgresConnector snapshot.mode=replica", { level: 1, role: "connect" }],
]);

const rank = (text: string) => text.split(".", 3).reduce((sum, part) => sum * 1e4 + Number.parseInt(part, 10), 0);

export function levelOf(release: string): number {
  return LEVEL_RELEASES.filter((first) => rank(first) <= rank(release)).length;
}

/** Why something in `GATES` cannot be used yet, and the fix. Null if it can, or has no gate. */
export function gateObstacle(name: string, level: number, processes: readonly ProcessRelease[] = []): string | null {
  const gate = GATES.get(name);
  if (gate === undefined) return null;
  const fix = `finish the upgrade to ${gate.after === undefined ? LEVEL_RELEASES[gate.level - 1] : VERSION}, which GET /cluster/releases shows`;
  if (level < gate.level) return `the cluster has ${VITRINE_VERSION} ${level} instead of ${gate.level}; ${fix}`;
  const isOlder = (release: string) =>
    levelOf(release) < gate.level ||
    (gate.after !== undefined && release !== VERSION && rank(release) <= rank(gate.after));
  const older = processes.find(({ role, release }) => role === gate.role && isOlder(release ?? ""));
  return older === undefined ? null : `a ${older.role} process runs ${older.release}; ${fix}`;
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
