/** Disks that stall or fill up for long enough to be detected, and the liveness checks for them (S90 to S93). */
import { DISK_STALL_TIMEOUT, invariant } from "@vitrine/core";
import type { World } from "../checkers/world.ts";
import type { SimDisk } from "../cluster/sim-disk.ts";
import type { SeededRandom } from "../seeded-random.ts";

export type SickDiskKind = "disk-stalls" | "disk-fills";

const STALL_MS = 1_000;
const FAILOVER_MS_MAX = 5 * STALL_MS;
const RECOVERY_MS_MAX = 20 * STALL_MS;
/** The range of a random fault's duration. Some end before they are confirmed. */
export const SICK_MS = [STALL_MS, 3.5 * STALL_MS] as const;
export const SICK_DISK_PROPERTIES = { [DISK_STALL_TIMEOUT]: String(STALL_MS) };

export function isSickDiskKind(kind: string): kind is SickDiskKind {
  return kind === "disk-stalls" || kind === "disk-fills";
}

export function setSick(disk: SimDisk, kind: SickDiskKind, isSick: boolean): void {
  if (kind === "disk-fills") disk.nearlyFull = isSick;
  else disk.hangsUntilMs = isSick ? Infinity : 0;
}

interface CheckPorts {
  readonly world: World;
  readonly rng: SeededRandom;
  readonly trace: (line: string) => void;
  /** Runs the cluster until the condition holds, for at most this long. */
  readonly until: (ms: number, done: () => boolean) => void;
}

/** Injects one fault into a healed cluster under load. Failover deadlines can be checked only without other faults. */
export function checkSickDisk(kinds: readonly SickDiskKind[], ports: CheckPorts): void {
  const kind = ports.rng.pick(kinds);
  awaitRecovery(ports);
  if (ports.world.cluster.brokers.length === 1 || ports.rng.percent(25)) checkSharedDisk(kind, ports);
  else checkOneDisk(kind, ports);
  awaitRecovery(ports);
}

function checkOneDisk(kind: SickDiskKind, { world, rng, trace, until }: CheckPorts): void {
  const { cluster } = world;
  const node = rng.pick(cluster.brokers);
  trace(`${kind} on ${node.id} alone`);
  setSick(node.options.disk, kind, true);
  node.broker?.disk.probe();
  until(STALL_MS, () => false);
  const movable = () =>
    [...world.partitions()].filter(({ partition }) => partition.replicas.length > world.minInsyncReplicas);
  const writes = movable().flatMap(({ key, partition }) => {
    const log = partition.leader === node.id ? undefined : cluster.node(partition.leader)?.store?.logs.get(key);
    return log ? [{ key, log, endOffset: log.logEndOffset }] : [];
  });
  const violation = () => {
    const blocked = writes.find(({ log, endOffset }) => log.highWatermark < endOffset);
    if (blocked) return `S90 follower ${node.id} holds back the high watermark of ${world.nameOf(blocked.key)}`;
    for (const { name, index, partition } of movable()) {
      const known = node.broker?.image.topicsByName.get(name)?.partitions.get(index)?.leader;
      if (partition.leader === node.id || partition.leader < 0 || known !== partition.leader)
        return `S91 ${name}-${index} has leader ${partition.leader}, and sick broker ${node.id} reports ${known}`;
    }
    return node.broker?.isActiveController ? `S91 sick broker ${node.id} is still the active controller` : null;
  };
  until(FAILOVER_MS_MAX, () => violation() === null);
  invariant(violation() === null, `${violation()}`);
  setSick(node.options.disk, kind, false);
}

function checkSharedDisk(kind: SickDiskKind, { world, rng, trace, until }: CheckPorts): void {
  trace(`${kind} on all nodes`);
  const epochs = new Map([...world.partitions()].map(({ key, partition }) => [key, partition.leaderEpoch]));
  for (const isSick of [true, false]) {
    for (const node of world.cluster.nodes) {
      setSick(node.options.disk, kind, isSick);
      until(rng.between(0, 30), () => false);
    }
    until(2 * STALL_MS, () => false);
  }
  for (const { name, index, key, partition } of world.partitions())
    invariant(
      partition.leaderEpoch === (epochs.get(key) ?? partition.leaderEpoch),
      `S92 the leader of ${name}-${index} changed because of a disk that all nodes share`,
    );
}

function awaitRecovery({ world, until }: CheckPorts): void {
  const hasRecovered = () =>
    world.cluster.nodes.every(
      ({ id, broker }) => broker?.disk.fault === null && !world.newest?.brokers.get(id)?.diskFault,
    ) && [...world.partitions()].every(({ partition }) => partition.isr.length === partition.replicas.length);
  until(RECOVERY_MS_MAX, hasRecovered);
  invariant(hasRecovered(), "S93 a broker has not returned although its disk works again");
}
