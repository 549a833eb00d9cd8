/** Chooses a run's faults from its seed. A profile lists fault kinds, and each run uses a random subset of them. */
import type { SeededRandom } from "../seeded-random.ts";
import type { ClusterOptions } from "../cluster/cluster.ts";
import type { DiskFaults } from "../cluster/sim-disk.ts";
import type { NetFaults } from "../cluster/sim-net.ts";
import type { WorkloadOptions } from "../clients/workload.ts";
import { MONTHS_PROPERTIES } from "../months/months.ts";
import { isSickDiskKind, SICK_DISK_PROPERTIES, type SickDiskKind } from "./sick-disks.ts";
import type { FileDamageKind } from "./damaged-files.ts";
import type { MetadataDamageKind } from "./damaged-metadata.ts";
import type { ReturningDiskKind } from "./returning-disks.ts";
import { HOST_FAULT_KINDS, type HostFaultKind, UNFIT_HOST_PROPERTIES } from "./unfit-hosts.ts";

export const PROFILES = [
  "no-fault",
  "network",
  "crash",
  "disk",
  "new-disk",
  "leader",
  "quiet",
  "swarm",
  "moves",
  "compact",
  "transactions",
  "groups",
  "hangs",
  "clocks",
  "shares",
  "sick-disk",
  "disk-faults",
  "returning-disk",
  "months",
  "conditions",
  "unfit-host",
] as const;
export type Profile = (typeof PROFILES)[number];

export type FaultKind =
  | SickDiskKind
  | HostFaultKind
  | FileDamageKind
  | MetadataDamageKind
  | ReturningDiskKind
  | "crash"
  | "pause"
  | "isolate"
  | "one-way"
  | "crash-leader"
  | "crash-controller"
  | "crash-many"
  | "stop"
  | "disk-full"
  | "new-disk"
  | "reassign"
  | "disk-hangs"
  | "disk-of-leader-hangs"
  | "clock-jumps"
  | "isolate-long"
  | "depose";

export interface RunPlan extends Omit<ClusterOptions, "bugs" | "onTurn" | "onFatal" | "trace"> {
  readonly faults: readonly FaultKind[];
  /** The range of the interval between faults. */
  readonly everyMs: readonly [number, number];
  readonly faultMs: number;
  readonly workload: WorkloadOptions;
}

export const CALM_NET: NetFaults = { delayMs: [0.1, 1], tailPercent: 0, tailMs: 1, resetPercent: 0 };
export const CALM_DISK: DiskFaults = { commitMs: [0.2, 3], slowPercent: 0, slowMs: 3, failPercent: 0 };
const ROUGH_NET: NetFaults = { delayMs: [0.1, 2], tailPercent: 3, tailMs: 150, resetPercent: 0.5 };
const SLOW_DISK: DiskFaults = { commitMs: [0.5, 8], slowPercent: 10, slowMs: 200, failPercent: 0 };
const BAD_DISK: DiskFaults = { commitMs: [0.5, 8], slowPercent: 5, slowMs: 150, failPercent: 0.05 };

const KINDS: Readonly<Record<Profile, readonly FaultKind[]>> = {
  "no-fault": [],
  network: ["isolate", "one-way", "isolate", "one-way"],
  crash: ["crash", "pause", "crash-many", "stop"],
  disk: ["crash", "disk-full", "crash-leader"],
  "new-disk": ["new-disk", "crash", "crash-controller", "isolate"],
  leader: ["crash-leader", "crash-controller", "isolate"],
  quiet: ["crash-leader", "crash-controller", "isolate", "pause"],
  swarm: [
    "crash",
    "pause",
    "isolate",
    "one-way",
    "crash-leader",
    "crash-controller",
    "crash-many",
    "stop",
    "disk-full",
  ],
  compact: ["crash", "crash-leader", "isolate", "stop", "reassign"],
  transactions: ["crash", "crash-leader", "crash-controller", "isolate", "pause", "stop", "crash-many"],
  groups: ["crash", "crash-leader", "crash-controller", "isolate", "pause", "stop"],
  hangs: ["disk-of-leader-hangs", "disk-hangs", "disk-of-leader-hangs", "crash-leader", "crash-controller", "isolate"],
  "sick-disk": ["disk-stalls", "disk-fills", "crash-leader", "crash-controller", "isolate", "pause"],
  clocks: ["clock-jumps", "clock-jumps", "clock-jumps", "crash-leader", "crash-controller", "pause"],
  shares: [
    "crash",
    "crash-leader",
    "crash-many",
    "stop",
    "pause",
    "isolate",
    "isolate-long",
    "one-way",
    "reassign",
    "depose",
    "depose",
    "disk-hangs",
    "disk-full",
  ],
  "disk-faults": [
    "bit-flips",
    "bit-flips",
    "old-file-missing",
    "old-file-missing",
    "newest-file-missing",
    "stale-file",
    "stale-file",
    "metadata-missing",
    "metadata-stale",
    "metadata-corrupt",
    "disk-stalls",
    "disk-fills",
    "crash-leader",
    "crash-many",
    "isolate",
  ],
  "returning-disk": [
    "rollback",
    "rollback",
    "rollback-in-full-restart",
    "rollback-in-full-restart",
    "swap",
    "swap-in-full-restart",
    "read-errors",
    "read-errors-at-start",
    "crash",
    "crash-leader",
    "stop",
    "isolate",
  ],
  conditions: ["crash-leader", "crash-many", "isolate-long", "one-way", "pause", "stop", "reassign", "depose"],
  "unfit-host": [...HOST_FAULT_KINDS, "crash-leader", "crash-controller", "crash-many", "isolate", "pause", "stop"],
  // It schedules its own faults, in months/absences.ts.
  months: [],
  moves: ["reassign", "reassign", "crash", "isolate", "crash-leader", "crash-controller"],
};

/** Chooses a run's cluster, workload and fault kinds. */
export function planRun(profile: Profile, rng: SeededRandom): RunPlan {
  const plan = basePlan(profile, rng);
  if (profile === "conditions") return withConditions(plan, rng);
  if (profile === "unfit-host")
    return { ...plan, faults: [...plan.faults, "starts-with-wrong-clock"], properties: UNFIT_HOST_PROPERTIES };
  if (profile === "months") return forMonths(plan, rng);
  if (profile === "returning-disk") return withReturningDisks(withDiskFaults(plan, rng), rng);
  return profile === "disk-faults" ? withDiskFaults(plan, rng) : plan;
}

function withConditions(plan: RunPlan, rng: SeededRandom): RunPlan {
  const workload = { ...plan.workload, topics: 1, writers: 1, readers: 0, committers: 0, conditionalWriters: 4 };
  return { ...plan, compacts: true, readsFromDisk: rng.percent(50), workload };
}

/** A cluster that accepts writes while any one broker is away. */
function forMonths(plan: RunPlan, rng: SeededRandom): RunPlan {
  return {
    ...plan,
    brokers: rng.pick([3, 3, 3, 4]),
    controllers: 0,
    minInsyncReplicas: 2,
    net: CALM_NET,
    disk: CALM_DISK,
    compacts: true,
    deletesRecords: true,
    readsFromDisk: rng.percent(50),
    raftLimits: { recordsRetainedBelowSnapshot: rng.pick([2, 10]) },
    properties: MONTHS_PROPERTIES,
  };
}

/** Frequent faults on replicated data. The load is light, so that many seeds can run. */
function withDiskFaults(plan: RunPlan, rng: SeededRandom): RunPlan {
  const data = rng.pick(["plain", "plain", "plain", "plain", "compacted", "compacted", "offsets", "transactions"]);
  const compacts = data === "compacted";
  const workload: WorkloadOptions = {
    ...plan.workload,
    topics: 1,
    replicationFactor: rng.pick([3, 3, 2]),
    writers: 1,
    readers: rng.below(2),
    pauseMs: [2, 150],
    compacts,
    committers: data === "offsets" ? 1 : 0,
    transactors: data === "transactions" ? 1 : 0,
  };
  const readsFromDisk = rng.percent(50);
  return { ...plan, brokers: 3, controllers: 0, compacts, readsFromDisk, everyMs: [100, 800], workload };
}

/** Two copies of everything, so that one directory is never the only one. */
function withReturningDisks(plan: RunPlan, rng: SeededRandom): RunPlan {
  const faults: FaultKind[] = [...plan.faults, "rollback-in-full-restart"];
  return { ...plan, faults, controllers: rng.pick([0, 0, 3]), minInsyncReplicas: 2, everyMs: [100, 600] };
}

function basePlan(profile: Profile, rng: SeededRandom): RunPlan {
  const separate = rng.percent(25);
  const brokers = separate ? rng.pick([2, 3]) : rng.pick([3, 3, 3, 3, 4, 1]);
  const kinds = KINDS[profile];
  const faults = kinds.filter(() => kinds.length <= 3 || rng.percent(55));
  const isQuiet = profile === "quiet";
  const compacts = profile === "compact";
  const hasQueue = profile === "shares";
  // Hangs and clock jumps affect timeouts, so these profiles also exercise the coordinators.
  const affectsTimeouts = profile === "hangs" || profile === "clocks";
  const replicationFactor = Math.min(brokers, rng.pick([3, 3, 2]));
  return {
    brokers,
    controllers: separate ? rng.pick([1, 3]) : 0,
    minInsyncReplicas: Math.min(replicationFactor, rng.pick([2, 2, 2, 1])),
    encode: rng.percent(15),
    skewed: rng.percent(30),
    // A job's delay ends by the next leader's wall clock (SP51), and the run must outlast it.
    ...(hasQueue && { skewMaxMs: 1_000 }),
    compacts: compacts || hasQueue,
    ...(kinds.some(isSickDiskKind) && { properties: SICK_DISK_PROPERTIES }),
    net: netOf(profile, rng),
    disk: diskOf(profile, rng),
    // Always include the fault that the profile is named after.
    faults: [
      ...(faults.length > 0 ? faults : kinds.slice(0, 1)),
      ...(profile === "moves" ? ["reassign" as const] : []),
      ...(profile === "new-disk" ? ["new-disk" as const] : []),
      ...(profile === "hangs" ? ["disk-of-leader-hangs" as const] : []),
      ...(profile === "sick-disk" ? ["disk-stalls" as const] : []),
      ...(profile === "clocks" ? ["clock-jumps" as const] : []),
    ],
    everyMs: isQuiet || hasQueue ? [150, 900] : [200, 1500],
    faultMs: 3500,
    workload: {
      topics: hasQueue ? 1 : rng.pick([1, 1, 2]),
      partitions: rng.pick([1, 2]),
      replicationFactor,
      writers: isQuiet ? 1 : 1 + rng.below(hasQueue ? 2 : 4),
      readers: hasQueue ? 0 : rng.below(3),
      pauseMs: isQuiet ? [100, 800] : [2, rng.pick(hasQueue ? [40, 100] : [40, 100, 250])],
      weakPercent: 20,
      committers: hasQueue ? 0 : rng.pick([0, 1, 2]),
      compacts,
      transactors: profile === "transactions" || (affectsTimeouts && rng.percent(50)) ? 2 : 0,
      groups: profile === "groups" || (affectsTimeouts && rng.percent(50)) ? 2 : 0,
      hasQueue,
    },
  };
}

function netOf(profile: Profile, rng: SeededRandom): NetFaults {
  if (profile === "network") return ROUGH_NET;
  return profile !== "no-fault" && rng.percent(25) ? ROUGH_NET : CALM_NET;
}

function diskOf(profile: Profile, rng: SeededRandom): DiskFaults {
  if (profile === "shares") return rng.pick([CALM_DISK, CALM_DISK, SLOW_DISK, BAD_DISK]);
  if (profile === "disk") return rng.pick([SLOW_DISK, BAD_DISK]);
  return profile !== "no-fault" && rng.percent(30) ? SLOW_DISK : CALM_DISK;
}
