/** Wrong clocks, closed peer ports, replaced installations and copied directories, and their checks (S120 to S124). */
import { type HostFaultReason, invariant, isFit } from "@vitrine/core";
import type { PartitionImage, World } from "../checkers/world.ts";
import { SimDisk } from "../cluster/sim-disk.ts";
import { SimNode } from "../cluster/sim-node.ts";
import type { SeededRandom } from "../seeded-random.ts";

/** The faults that are also injected at random, among crashes and pauses. */
export const HOST_FAULT_KINDS = ["starts-with-wrong-clock", "port-refuses", "port-drops", "code-replaced"] as const;
export type HostFaultKind = (typeof HOST_FAULT_KINDS)[number];

/** Beyond the default retention of seven days, so that a leader which trusts such a clock deletes every record. */
const CLOCK_ERROR_MS = 10 * 86_400_000;
/** A silent port costs one timeout of a session, and two connection attempts of two seconds. */
const FAILOVER_MS_MAX = 15_000;
const RECOVERY_MS_MAX = 15_000;
/** The network id of a copy, which has no address under which peers could find it. */
const COPY_NETWORK_ID = 1_000;

export const UNFIT_HOST_PROPERTIES = {
  "log.retention.check.interval.ms": "100",
  "offsets.retention.check.interval.ms": "100",
  "leader.imbalance.check.interval.seconds": "1",
};

const REASONS: Readonly<Record<HostFaultKind | "copy-starts", HostFaultReason>> = {
  "starts-with-wrong-clock": "clock",
  "port-refuses": "unreachable",
  "port-drops": "unreachable",
  "code-replaced": "installation",
  "copy-starts": "duplicate-id",
};

/** Gives the node a fault, and returns the function that repairs it. */
export function breakHost(node: SimNode, kind: HostFaultKind, rng: SeededRandom): () => void {
  const { net } = node.options;
  switch (kind) {
    case "starts-with-wrong-clock":
      // A running node would notice the jump itself (DG20).
      if (node.isUp) node.crash();
      node.wallErrorMs = rng.percent(75) ? CLOCK_ERROR_MS : -CLOCK_ERROR_MS;
      node.start();
      return () => void (node.wallErrorMs = 0);
    case "port-refuses":
    case "port-drops":
      net.closePort(node.id, kind === "port-refuses" ? "refuses" : "drops");
      return () => net.openPort(node.id);
    case "code-replaced":
      node.canLoadCode = false;
      return () => void (node.canLoadCode = true);
  }
}

interface CheckPorts {
  readonly world: World;
  readonly rng: SeededRandom;
  readonly trace: (line: string) => void;
  /** Runs the cluster until the condition holds, for at most this long. */
  readonly until: (ms: number, done: () => boolean) => void;
}

/** Injects one fault into a healed cluster under load. Deadlines can be checked only without other faults. */
export function checkUnfitHost(ports: CheckPorts): void {
  awaitRecovery(ports);
  const kind = ports.rng.pick([...HOST_FAULT_KINDS, "copy-starts", "shared"] as const);
  if (kind === "shared" || ports.world.cluster.brokers.length === 1) checkSharedFaults(ports);
  else checkOneHost(kind, ports);
  awaitRecovery(ports);
}

function checkOneHost(kind: HostFaultKind | "copy-starts", { world, rng, trace, until }: CheckPorts): void {
  const node = rng.pick(world.cluster.brokers);
  trace(`${kind} on ${node.id} alone`);
  const copy = kind === "copy-starts" ? startCopy(node, rng) : null;
  const repair = kind === "copy-starts" ? () => copy!.crash() : breakHost(node, kind, rng);
  const faultsOf = (id: number) => (world.newest?.brokers.get(id)?.faults ?? []).map(({ reason }) => reason).join();
  const hasFitReplica = ({ isr, elr }: PartitionImage) => [...isr, ...elr].some((id) => id !== node.id);
  const violation = () => {
    for (const { id } of world.cluster.brokers)
      if (faultsOf(id) !== (id === node.id ? REASONS[kind] : ""))
        return `S120 broker ${id} has the faults [${faultsOf(id)}] after ${kind} on ${node.id}`;
    for (const { name, index, partition } of world.partitions())
      if (partition.leader < 0 || (partition.leader === node.id && hasFitReplica(partition)))
        return `S121 ${name}-${index} has leader ${partition.leader} after ${kind} on ${node.id}`;
    return node.broker?.isActiveController ? `S121 unfit broker ${node.id} is still the active controller` : null;
  };
  until(FAILOVER_MS_MAX, () => violation() === null);
  invariant(violation() === null, `${violation()}`);
  // Several rounds of preferred elections must not undo it.
  until(3_000, () => violation() !== null);
  invariant(violation() === null, `${violation()}`);
  if (copy !== null) checkCopyStaysOut(node, copy, until);
  repair();
}

function startCopy({ options }: SimNode, rng: SeededRandom): SimNode {
  const contents = options.disk.copyContents();
  const { directoryId } = contents;
  const own = rng.stream("copy");
  const disk = new SimDisk({ directoryId, time: options.time, rng: own, faults: options.disk.faults, lies: false });
  disk.replaceContents(contents);
  const trace = (line: string) => options.trace(`copy of ${line}`);
  const copy = new SimNode({ ...options, networkId: COPY_NETWORK_ID, disk, rng: own, onTurn: () => {}, trace });
  copy.start();
  return copy;
}

function checkCopyStaysOut(original: SimNode, copy: SimNode, until: CheckPorts["until"]): void {
  original.crash();
  until(3_000, () => false);
  original.start();
  until(FAILOVER_MS_MAX, () => original.broker!.isReady);
  invariant(copy.broker!.brokerEpoch < 0, `S122 a copy has registered as broker ${original.id} during its restart`);
  invariant(original.broker!.isReady, `S122 broker ${original.id} cannot return beside its copy`);
}

/** The faults of a single machine: it wakes from a suspend, and then its only installation is replaced. */
function checkSharedFaults({ world, rng, trace, until }: CheckPorts): void {
  trace("all nodes wake from a suspend, and lose their installation");
  const { nodes, brokers } = world.cluster;
  const isSettled = () => [...world.partitions()].every(({ partition }) => partition.leader === partition.replicas[0]);
  until(RECOVERY_MS_MAX, isSettled);
  const epochs = new Map([...world.partitions()].map(({ key, partition }) => [key, partition.leaderEpoch]));
  const hasClockFault = () => brokers.some(({ id }) => !isFit(world.newest!.brokers.get(id)!.faults));
  for (const node of nodes) node.wallErrorMs = 50 * 60_000;
  until(3_000, hasClockFault);
  invariant(!hasClockFault(), "S123 a suspend of all nodes has made a broker unfit");
  for (const node of nodes) {
    node.canLoadCode = false;
    until(rng.between(0, 100), () => false);
  }
  until(3_000, () => false);
  for (const { name, index, key, partition } of world.partitions())
    invariant(
      partition.leaderEpoch === (epochs.get(key) ?? partition.leaderEpoch),
      `S123 the leader of ${name}-${index} changed because of a fault that all nodes share`,
    );
  for (const node of nodes) node.canLoadCode = true;
}

function awaitRecovery({ world, until }: CheckPorts): void {
  const hasRecovered = () =>
    world.cluster.brokers.every(
      ({ id, broker }) => broker?.isReady && world.newest?.brokers.get(id)?.faults.length === 0,
    ) && [...world.partitions()].every(({ partition }) => partition.isr.length === partition.replicas.length);
  until(RECOVERY_MS_MAX, hasRecovered);
  invariant(hasRecovered(), "S124 a broker has not returned although its host was repaired");
}
