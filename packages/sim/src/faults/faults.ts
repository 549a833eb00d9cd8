/** Injects the planned faults into the cluster until the run heals it. */
import { randomUuid } from "@vitrine/core";
import type { SeededRandom } from "../seeded-random.ts";
import type { World } from "../checkers/world.ts";
import { reassign } from "../clients/client-requests.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { DamagedFiles } from "./damaged-files.ts";
import { damageMetadata } from "./damaged-metadata.ts";
import { CALM_DISK, CALM_NET, type FaultKind, type RunPlan } from "./profiles.ts";
import type { VirtualTime } from "../cluster/scheduler.ts";
import type { SimNode } from "../cluster/sim-node.ts";
import { ReturningDisks } from "./returning-disks.ts";
import { setSick, SICK_MS } from "./sick-disks.ts";
import { breakHost, type HostFaultKind } from "./unfit-hosts.ts";

const HOUR_MS = 3_600_000;
/** Shorter than any retention period, so that a wrong clock cannot legitimately expire data. */
const CLOCK_ERROR_MS = 6 * HOUR_MS;

export class Faults {
  readonly files: DamagedFiles;
  readonly returning: ReturningDisks;
  readonly #cluster: Cluster;
  readonly #world: World;
  readonly #plan: RunPlan;
  readonly #time: VirtualTime;
  readonly #rng: SeededRandom;
  readonly #trace: (line: string) => void;
  #healed = false;
  #wrongClock: SimNode | null = null;

  constructor(
    plan: RunPlan,
    ports: { cluster: Cluster; world: World; time: VirtualTime; rng: SeededRandom; trace: (line: string) => void },
  ) {
    this.#world = ports.world;
    this.#plan = plan;
    this.#cluster = ports.cluster;
    this.#time = ports.time;
    this.#rng = ports.rng.stream("faults");
    this.#trace = ports.trace;
    const damagePorts = {
      ...ports,
      crash: (node: SimNode, downMs: number) => this.crash(node, downMs),
      isHealed: () => this.#healed,
    };
    this.files = new DamagedFiles({ ...damagePorts, rng: ports.rng.stream("files") });
    this.returning = new ReturningDisks({ ...damagePorts, rng: ports.rng.stream("returning disks") });
  }

  start(): void {
    if (this.#plan.faults.length > 0) this.#next();
  }

  /** Ends all faults and restarts the stopped nodes. */
  heal(): void {
    this.#healed = true;
    this.#trace("healed");
    const { net, nodes } = this.#cluster;
    net.healAll();
    net.faults = CALM_NET;
    for (const node of nodes) {
      node.options.disk.faults = CALM_DISK;
      node.options.disk.nearlyFull = false;
      node.options.disk.hangsUntilMs = 0;
      node.wallErrorMs = 0;
      node.canLoadCode = true;
      node.resume();
      if (!node.isUp) this.#restart(node);
    }
  }

  /** Restarts a broker after a fatal error, as its supervisor would. */
  died(node: SimNode): void {
    this.crash(node, this.#rng.between(20, 500));
  }

  crash(node: SimNode, downMs: number): void {
    if (!node.isUp) return;
    const { kept, lost } = node.crash();
    this.#trace(`${node.id} crashes: ${kept} writes kept, ${lost} lost; down for ${downMs.toFixed(0)} ms`);
    const { incarnation } = node;
    this.#time.after(downMs, () => {
      if (node.incarnation === incarnation && !node.isUp) this.#restart(node);
    });
  }

  #restart(node: SimNode): void {
    this.#trace(`${node.id} starts`);
    node.start();
  }

  #next(): void {
    const { everyMs, faults } = this.#plan;
    this.#time.after(this.#rng.between(everyMs[0], everyMs[1]), () => {
      if (this.#healed) return;
      if (!this.returning.isRecovering) this.#inject(this.#rng.pick(faults));
      this.#next();
    });
  }

  #inject(kind: FaultKind): void {
    const rng = this.#rng;
    const { nodes } = this.#cluster;
    const node = rng.pick(nodes);
    const durationMs = rng.percent(60) ? rng.between(20, 400) : rng.between(400, 3500);
    switch (kind) {
      case "crash":
        return this.crash(node, durationMs);
      case "crash-leader":
        return this.crash(this.#leader() ?? node, durationMs);
      case "crash-controller":
        return this.crash(this.#cluster.controller() ?? node, durationMs);
      case "crash-many":
        for (const other of nodes) if (rng.percent(60)) this.crash(other, rng.between(20, 1500));
        return;
      case "pause":
        this.#trace(`${node.id} is paused`);
        node.pause();
        return void this.#time.after(rng.between(50, 2500), () => node.resume());
      case "stop":
        return this.#stop(node);
      case "isolate":
        return this.#isolate(node, durationMs);
      case "isolate-long":
        // Long enough to lose its partitions, while its clients still reach it.
        return this.#isolate(node, 3_000);
      case "depose":
        return this.#depose(durationMs);
      case "one-way": {
        const other = rng.pick(nodes.filter((candidate) => candidate !== node));
        if (!other) return;
        this.#trace(`messages from ${node.id} to ${other.id} are dropped`);
        this.#cluster.net.cut(node.id, other.id);
        return this.#untilHealed(durationMs, () => this.#cluster.net.heal(node.id, other.id));
      }
      case "bit-flips":
      case "old-file-missing":
      case "newest-file-missing":
      case "stale-file":
        return this.files.inject(kind);
      case "rollback":
      case "rollback-in-full-restart":
      case "swap":
      case "swap-in-full-restart":
      case "read-errors":
      case "read-errors-at-start":
        return this.returning.inject(kind);
      case "metadata-missing":
      case "metadata-stale":
      case "metadata-corrupt":
        return damageMetadata(kind, node, {
          world: this.#world,
          time: this.#time,
          rng,
          trace: this.#trace,
          crash: (crashed, downMs) => this.crash(crashed, downMs),
          isHealed: () => this.#healed,
        });
      case "reassign":
        return this.#reassign(node);
      case "new-disk":
        return this.#newDisk(node);
      case "disk-hangs":
        return this.#hangDisk(node, durationMs);
      case "disk-of-leader-hangs":
        return this.#hangDisk(this.#leader() ?? node, durationMs);
      case "disk-stalls":
      case "disk-fills":
        this.#trace(`${kind} on ${node.id}`);
        setSick(node.options.disk, kind, true);
        return this.#untilHealed(rng.between(...SICK_MS), () => setSick(node.options.disk, kind, false));
      case "clock-jumps": {
        // The clock is either set wrongly or corrected.
        node.wallErrorMs = rng.percent(30) ? 0 : rng.between(-CLOCK_ERROR_MS, CLOCK_ERROR_MS);
        return this.#trace(`the clock of ${node.id} is wrong by ${(node.wallErrorMs / HOUR_MS).toFixed(1)} h`);
      }
      case "starts-with-wrong-clock":
      case "port-refuses":
      case "port-drops":
      case "code-replaced":
        return this.#breakHost(node, kind, durationMs);
      case "disk-full":
        this.#trace(`the disk of ${node.id} is nearly full`);
        node.options.disk.nearlyFull = true;
        return this.#untilHealed(durationMs, () => void (node.options.disk.nearlyFull = false));
    }
  }

  /** Only one broker ever has a wrong clock, and never the only one, because a majority cannot be outvoted. */
  #breakHost(chosen: SimNode, kind: HostFaultKind, forMs: number): void {
    const { brokers } = this.#cluster;
    const isClock = kind === "starts-with-wrong-clock";
    if (isClock && brokers.length === 1) return;
    const node = isClock ? (this.#wrongClock ??= this.#rng.pick(brokers)) : chosen;
    this.#trace(`${kind} on ${node.id}`);
    this.#untilHealed(500 + forMs, breakHost(node, kind, this.#rng));
  }

  #isolate(node: SimNode, forMs: number): void {
    this.#trace(`${node.id} is isolated`);
    this.#cluster.isolate(node, true);
    this.#untilHealed(forMs, () => this.#cluster.isolate(node, false));
  }

  /** Moves every partition that a broker leads to the other brokers, while it cannot learn of that. */
  #depose(forMs: number): void {
    const { brokers } = this.#cluster;
    const controller = this.#cluster.controller();
    if (!controller || brokers.length <= this.#plan.minInsyncReplicas) return;
    const node = this.#rng.pick(brokers.filter((broker) => broker !== controller));
    const others = brokers.filter((broker) => broker !== node).map(({ id }) => id);
    this.#isolate(node, 500 + forMs);
    for (const { name, index, partition } of this.#world.partitions())
      if (partition.leader === node.id) this.#cluster.call(others[0]!, reassign(name, index, others), 1_000, () => {});
  }

  /** The process stays responsive, but none of its writes complete. */
  #hangDisk(node: SimNode, forMs: number): void {
    this.#trace(`the disk of ${node.id} hangs for ${forMs.toFixed(0)} ms`);
    node.options.disk.hangsUntilMs = this.#time.nowMs + forMs;
  }

  /**
   * Wipes a node's disk once the cluster is fully replicated, so no data may be lost. Sometimes the node crashes again
   * during its recovery.
   */
  #newDisk(node: SimNode): void {
    if (this.#world.minInsyncReplicas < 2 || this.#cluster.controllerCount === 1) return;
    if (!this.#world.isFullyReplicated()) return this.#untilHealed(50, () => this.#newDisk(node));
    const rng = this.#rng;
    const downMs = rng.between(700, 2500);
    this.crash(node, downMs);
    node.options.disk.replace(randomUuid(rng.random));
    this.#world.lostDisk(node.id);
    this.#trace(`${node.id} gets a new disk`);
    if (rng.percent(50)) this.#untilHealed(downMs + rng.between(5, 300), () => this.crash(node, rng.between(20, 400)));
  }

  /**
   * Reassigns a random partition to at least min.insync.replicas brokers, or cancels its reassignment. The request may
   * fail, and its result is ignored.
   */
  #reassign(node: SimNode): void {
    const rng = this.#rng;
    const partitions = [...this.#world.partitions()];
    if (partitions.length === 0) return;
    const { name, index } = rng.pick(partitions);
    const brokers = this.#cluster.brokers.map(({ id }) => id);
    const wanted: number[] = [];
    const count = rng.pick(brokers.map((_, at) => at + 1).filter((size) => size >= this.#plan.minInsyncReplicas));
    while (wanted.length < count) wanted.push(rng.pick(brokers.filter((id) => !wanted.includes(id))));
    const replicas = rng.percent(20) ? null : wanted;
    this.#trace(
      `${name}-${index} is reassigned to ${replicas ? `replicas ${replicas.join(",")}` : "its original replicas"}`,
    );
    this.#cluster.call(node.id, reassign(name, index, replicas), 1_000, () => {});
  }

  /** A controlled shutdown, which moves leaderships first. */
  #stop(node: SimNode): void {
    if (!node.broker || node.isPaused) return;
    this.#trace(`${node.id} begins a controlled shutdown`);
    const { incarnation } = node;
    node.broker.stop(1500, () => {
      if (node.incarnation !== incarnation || !node.isUp) return;
      this.#trace(`${node.id} shut down cleanly`);
      this.#time.after(1, () => {
        if (node.incarnation === incarnation) this.crash(node, this.#rng.between(20, 800));
      });
    });
  }

  #untilHealed(ms: number, run: () => void): void {
    this.#time.after(ms, () => {
      if (!this.#healed) run();
    });
  }

  /** A broker that leads a partition now. */
  #leader(): SimNode | undefined {
    return this.#cluster.brokers.find((node) => node.broker && [...node.broker.observer.partitions()].length > 0);
  }
}
