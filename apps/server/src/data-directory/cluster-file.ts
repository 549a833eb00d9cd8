/** `cluster.json`: the cluster ID, secret and node IDs of a data directory. Parsing and validation do no I/O. */
import { type Outcome, failure } from "../outcome.ts";

/** Incremented when the directory layout changes. Older formats are migrated; newer ones are rejected. */
export const FORMAT_VERSION = 3;
/** Only secured clusters use format 2, so that releases without security reject them and still open all others. */
const SECURED_FORMAT_VERSION = 2;
const UNSECURED_FORMAT_VERSION = 1;

/** The content of `cluster.json` while a backup is being written. Earlier versions reject it too, as incomplete. */
export const INCOMPLETE_BACKUP = { formatVersion: UNSECURED_FORMAT_VERSION, incompleteBackup: true };

export interface ClusterFile {
  readonly clusterId: string;
  /** The cluster starts only with TLS, authentication and ACLs. */
  readonly isSecured?: true;
  /** Shared by all nodes; it authenticates peer connections. */
  readonly secret: string;
  /** Ascending broker IDs, from 1 unless a container chose its node ID. A removed broker may leave a gap. */
  readonly brokers: readonly number[];
  /** The brokers that were added while the cluster ran. `--brokers` need not count them (UR5). */
  readonly addedLive?: readonly number[];
  /** IDs of dedicated controllers, from 101. Empty if the brokers are the voters. */
  readonly controllers: readonly number[];
  /** The quorum's voters. They change only offline (QV2), because a voter unknown to the others could split it. */
  readonly voters: readonly number[];
  /** The cluster has grown, and its topics may still have too few replicas (QV5). */
  readonly raisesReplication?: true;
  /** Until that is done: the broker count before the cluster grew from one or two. */
  readonly grownFrom?: number;
}

/** IDs that the user chose. They apply to a new cluster, and must match an existing one. */
export interface ClusterIdentity {
  readonly clusterId?: string | null;
  readonly firstBrokerId?: number | null;
}

export interface WantedCluster extends ClusterIdentity {
  readonly brokers: number | null;
  readonly controllers: number | null;
  /** Absent or null: as in the data directory. */
  readonly secure?: boolean | null;
}

const DEFAULT_BROKERS = 3;
const FIRST_CONTROLLER = 101;
const RAISES_REPLICATION = { raisesReplication: true } as const;

export function newClusterFile(wanted: WantedCluster, random: { clusterId: string; secret: string }): ClusterFile {
  const brokers = sequence(wanted.firstBrokerId ?? 1, wanted.brokers ?? DEFAULT_BROKERS);
  const controllers = sequence(FIRST_CONTROLLER, wanted.controllers ?? 0);
  const voters = controllers.length > 0 ? controllers : brokers.slice(0, voterCount(brokers.length));
  const clusterId = wanted.clusterId ?? random.clusterId;
  return withSecurity({ clusterId, secret: random.secret, brokers, controllers, voters }, wanted.secure ?? false);
}

/** Applies the options to an existing cluster. Brokers can be added, but not removed. */
export function fitClusterFile(known: ClusterFile, wanted: WantedCluster, dataDir: string): Outcome<ClusterFile> {
  const firstBrokerId = known.brokers[0] ?? 1;
  const ids = [
    ["cluster ID", known.clusterId, wanted.clusterId],
    ["node ID", firstBrokerId, wanted.firstBrokerId],
  ] as const;
  for (const [name, stored, given] of ids) {
    if ((given ?? stored) === stored) continue;
    return failure(`The data in ${dataDir} has ${name} ${stored}, not ${given}; use that ID, or an empty directory.`);
  }
  const brokers = wanted.brokers ?? known.brokers.length;
  if (brokers < known.brokers.length - (known.addedLive?.length ?? 0)) {
    return failure(
      `The cluster in ${dataDir} has ${known.brokers.length} brokers; --brokers ${brokers} would remove replicas ` +
        `that may hold the only copy of some records. Use --brokers ${known.brokers.length} or more, or choose ` +
        "another --data-dir.",
    );
  }
  const controllers = wanted.controllers ?? known.controllers.length;
  if (controllers !== known.controllers.length) {
    return failure(
      `The controller quorum of the cluster in ${dataDir} was fixed at its first start ` +
        `(${describeQuorum(known)}); omit --controllers, or choose another --data-dir.`,
    );
  }
  let fitted = known;
  while (fitted.brokers.length < brokers) fitted = withBroker(fitted, freeBrokerId(fitted));
  return { ok: true, value: withSecurity(fitted, wanted.secure ?? known.isSecured ?? false) };
}

export function freeBrokerId({ brokers }: ClusterFile): number {
  return sequence(brokers[0] ?? 1, brokers.length + 1).find((id) => !brokers.includes(id))!;
}

export function withBroker(known: ClusterFile, id: number): ClusterFile {
  const brokers = [...known.brokers, id].toSorted((a, b) => a - b);
  const growth = brokers.length <= 3 && { grownFrom: known.grownFrom ?? known.brokers.length };
  return { ...known, brokers, ...growth, ...(brokers.length === 3 && RAISES_REPLICATION) };
}

export function withoutBroker({ raisesReplication, addedLive = [], ...known }: ClusterFile, id: number): ClusterFile {
  const brokers = known.brokers.filter((other) => other !== id);
  const growth = raisesReplication && brokers.length >= 3 && RAISES_REPLICATION;
  return { ...known, brokers, addedLive: addedLive.filter((other) => other !== id), ...growth };
}

/** The number of brokers, including the gaps between their IDs. */
export function brokerSlots({ brokers }: Pick<ClusterFile, "brokers">): number {
  return brokers.at(-1)! - brokers[0]! + 1;
}

/** The voters that the cluster should have (QV1); the same array if it has them. */
export function grownVoters({ brokers, voters }: ClusterFile): readonly number[] {
  const hasOutgrown = voters.length === 1 && voters[0] === brokers[0] && brokers.length >= 3;
  return hasOutgrown ? brokers.slice(0, voterCount(brokers.length)) : voters;
}

function withSecurity({ isSecured: _was, ...cluster }: ClusterFile, isSecured: boolean): ClusterFile {
  return isSecured ? { ...cluster, isSecured } : cluster;
}

/**
 * The content of cluster.json. A secured cluster's secret has another name, so that a node that is started by hand
 * with an earlier, unsecured configuration cannot read it, whichever release it belongs to.
 */
export function storedClusterFile({ clusterId, isSecured, secret, ...nodes }: ClusterFile): object {
  const withoutGaps = isSecured ? SECURED_FORMAT_VERSION : UNSECURED_FORMAT_VERSION;
  // Earlier releases would renumber the brokers after a gap, and start without their data.
  const formatVersion = brokerSlots(nodes) > nodes.brokers.length ? FORMAT_VERSION : withoutGaps;
  return { formatVersion, clusterId, ...(isSecured ? { securedSecret: secret } : { secret }), ...nodes };
}

export function parseClusterFile(text: string, path: string): Outcome<ClusterFile> {
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch {
    return failure(`${path} is not valid JSON; restore it from a backup, or choose another --data-dir.`);
  }
  if (typeof parsed !== "object" || parsed === null)
    return failure(`${path} does not describe a cluster; choose another --data-dir.`);
  if ("incompleteBackup" in parsed)
    return failure(`${path} belongs to a backup that is still running or was interrupted; use a completed backup.`);
  if ("member" in parsed)
    return failure(
      `${path} belongs to one node of a cluster of containers, but this command needs a whole cluster's directory.`,
    );
  const formatVersion = "formatVersion" in parsed ? parsed.formatVersion : undefined;
  if (typeof formatVersion !== "number") return failure(`${path} has no format version; choose another --data-dir.`);
  if (formatVersion > FORMAT_VERSION) {
    return failure(
      `${path} was written by a newer Vitrine (format ${formatVersion}; this version supports ${FORMAT_VERSION}); ` +
        "use the newer version, or choose another --data-dir.",
    );
  }
  const fields = { clusterId: "", secret: "", securedSecret: "", ...parsed };
  const isSecured = "securedSecret" in parsed;
  const [clusterId, secret] = [fields.clusterId, isSecured ? fields.securedSecret : fields.secret];
  const brokers = idsOf(parsed, "brokers");
  const controllers = idsOf(parsed, "controllers");
  const voters = idsOf(parsed, "voters");
  if (
    typeof clusterId !== "string" ||
    clusterId === "" ||
    typeof secret !== "string" ||
    secret === "" ||
    !brokers ||
    !controllers ||
    !voters
  ) {
    return failure(`${path} is incomplete; restore it from a backup, or choose another --data-dir.`);
  }
  const addedLive = idsOf(parsed, "addedLive");
  const grownFrom = "grownFrom" in parsed && typeof parsed.grownFrom === "number" && { grownFrom: parsed.grownFrom };
  const growth = {
    ...("raisesReplication" in parsed && RAISES_REPLICATION),
    ...grownFrom,
    ...(addedLive && { addedLive }),
  };
  return { ok: true, value: withSecurity({ clusterId, secret, brokers, controllers, voters, ...growth }, isSecured) };
}

/** An odd number, at most five: an even number of voters tolerates no more failures than one voter fewer. */
function voterCount(brokers: number): number {
  return Math.min(5, brokers % 2 === 0 ? brokers - 1 : brokers);
}

function describeQuorum(known: ClusterFile): string {
  const who = known.controllers.length > 0 ? "controllers" : "brokers";
  return `${who} ${known.voters.join(", ")}`;
}

function sequence(first: number, count: number): number[] {
  return Array.from({ length: count }, (_, at) => first + at);
}

function idsOf(parsed: object, name: string): number[] | null {
  const value: unknown = Reflect.get(parsed, name);
  return Array.isArray(value) && value.every((id) => Number.isSafeInteger(id) && id >= 0) ? value : null;
}
