/**
 * Runs one seed: plans the faults, injects them under load, heals the cluster and runs the final checks. The same seed
 * always produces the same events.
 */
import { invariant } from "@vitrine/core";
import { SeededRandom } from "./seeded-random.ts";
import { Checkers } from "./checkers/index.ts";
import { Cluster } from "./cluster/cluster.ts";
import { Faults } from "./faults/faults.ts";
import { checkHistory } from "./history.ts";
import type { Bugs } from "./faults/planted-bugs.ts";
import { planRun, type Profile } from "./faults/profiles.ts";
import { VirtualTime } from "./cluster/scheduler.ts";
import type { SimNode } from "./cluster/sim-node.ts";
import { Workload } from "./clients/workload.ts";
import { Months } from "./months/months.ts";
import { checkSickDisk, isSickDiskKind } from "./faults/sick-disks.ts";
import { checkUnfitHost } from "./faults/unfit-hosts.ts";

export interface RunOptions {
  readonly seed: number;
  readonly profile: Profile;
  readonly bugs?: Bugs;
  /** Gets every line of the trace as it comes. */
  readonly onTrace?: (line: string) => void;
}

export interface RunReport {
  readonly seed: number;
  readonly profile: Profile;
  /** Null if the run passed. */
  readonly failure: string | null;
  /** A rolling hash of all turns and trace lines, for checking determinism. */
  readonly hash: number;
  readonly virtualMs: number;
  readonly turns: number;
  readonly acknowledged: number;
  /** Offset commits that were acknowledged. */
  readonly commits: number;
  /** Transactions whose commit was acknowledged. */
  readonly transactions: number;
  readonly elections: number;
  /** Compactions that changed a log, across all nodes. */
  readonly compactions: number;
  /** Logs that a fault damaged or rolled back. */
  readonly damagedLogs: number;
  /** Directories that were rolled back or swapped, and spells of read errors. */
  readonly returnedDisks: number;
  /** Records that were acknowledged with acks=1 and lost, and that the cluster reported. */
  readonly reportedLosses: number;
  /** The last trace lines before a failure. */
  readonly trace: readonly string[];
}

const DAMAGING_PROFILES: readonly Profile[] = ["new-disk", "disk-faults", "returning-disk"];
const HEAL_MS = 20_000;
/** Must match the cluster's `broker.session.timeout.ms`. */
const SESSION_MS = 1500;
const EVENTS_MAX = 400_000;
const TRACE_LINES = 80;

function isMoving(partition: { addingReplicas: readonly number[]; removingReplicas: readonly number[] }): boolean {
  return partition.addingReplicas.length > 0 || partition.removingReplicas.length > 0;
}

/** Runs one seed. Failures are returned in the report, not thrown. */
export function runSeed(options: RunOptions): RunReport {
  return new Run(options).run();
}

class Run {
  readonly #options: RunOptions;
  readonly #time = new VirtualTime();
  readonly #cluster: Cluster;
  readonly #checkers: Checkers;
  readonly #workload: Workload;
  readonly #faults: Faults;
  readonly #months: Months | null;
  readonly #faultMs: number;
  /** Injects one last fault, in the profiles that check how soon the cluster reacts to it. */
  readonly #checkFailover: () => void;
  readonly #traceLines: string[] = [];
  readonly #recent: string[] = [];
  #hash = 0x811c9dc5;
  #turns = 0;
  #failure: string | null = null;

  constructor(options: RunOptions) {
    this.#options = options;
    const rng = new SeededRandom(options.seed);
    const plan = planRun(options.profile, rng.stream("plan"));
    this.#faultMs = plan.faultMs;
    const trace = (line: string) => this.#trace(line);
    this.#cluster = new Cluster(
      {
        ...plan,
        bugs: options.bugs ?? new Set(),
        onTurn: (node) => this.#afterTurn(node),
        onFatal: (node, reason) => this.#onFatal(node, reason),
        trace,
      },
      this.#time,
      rng,
    );
    this.#checkers = new Checkers(this.#cluster);
    const ports = { cluster: this.#cluster, time: this.#time, rng, trace };
    this.#workload = new Workload(plan.workload, {
      ...ports,
      checkers: this.#checkers,
      onFailure: (error) => this.#fail(error),
    });
    this.#faults = new Faults(plan, { ...ports, world: this.#checkers.world });
    this.#months = options.profile === "months" ? this.#newMonths(rng.stream("months")) : null;
    this.#checkFailover = () => {
      if (this.#failure !== null) return;
      const until = (ms: number, done: () => boolean) => this.#until(ms, done);
      const checkPorts = { world: this.#checkers.world, trace, until };
      if (options.profile === "sick-disk")
        checkSickDisk(plan.faults.filter(isSickDiskKind), { ...checkPorts, rng: rng.stream("sick disk") });
      if (options.profile === "unfit-host") checkUnfitHost({ ...checkPorts, rng: rng.stream("unfit host") });
    };
  }

  run(): RunReport {
    try {
      for (const node of this.#cluster.nodes) node.start();
      if (this.#months) {
        this.#months.play();
        this.#checkers.checkRecordedLosses(false);
      } else this.#play();
    } catch (error) {
      this.#fail(error);
    }
    const { acknowledged, commits, transactions } = this.#months?.applications ?? this.#workload;
    return {
      seed: this.#options.seed,
      profile: this.#options.profile,
      failure: this.#failure,
      hash: this.#hash >>> 0,
      virtualMs: Math.round(this.#time.nowMs + this.#time.skippedMs),
      turns: this.#turns,
      acknowledged,
      commits,
      transactions,
      elections: this.#checkers.elections,
      compactions: this.#checkers.compactions,
      damagedLogs: this.#faults.files.count,
      returnedDisks: this.#faults.returning.count,
      reportedLosses: this.#checkers.discards.coveredRecords,
      trace: this.#failure === null ? [] : this.#traceLines,
    };
  }

  #newMonths(rng: SeededRandom): Months {
    const until = (ms: number, done: () => boolean) => {
      this.#until(ms, done, 0);
      if (this.#failure !== null) throw new Error(this.#failure);
    };
    return new Months({
      world: this.#checkers.world,
      time: this.#time,
      rng,
      trace: (line) => this.#trace(line),
      until,
    });
  }

  #play(): void {
    this.#workload.start();
    if (!this.#workload.isReadyForFaults) this.#until(HEAL_MS, () => this.#workload.isReadyForFaults);
    if (["disk-faults", "returning-disk"].includes(this.#options.profile))
      this.#until(HEAL_MS, () => this.#workload.acknowledged > 0);
    this.#faults.start();
    this.#until(this.#faultMs, () => false);
    this.#faults.heal();
    this.#workload.acknowledgedSince = 0;
    // A broker that was isolated may still be fenced when its session expires. Writers continue, because a healed
    // cluster must accept writes.
    this.#until(SESSION_MS + 200, () => false);
    this.#until(HEAL_MS, () => this.#workload.acknowledgedSince > 0 && this.#isRecovered());
    this.#checkFailover();
    this.#workload.stopWriting();
    this.#workload.stopReading();
    this.#until(HEAL_MS, () => !this.#workload.isWriting);
    // Followers learn the last high watermark with their next fetch, which may be parked for half a second.
    this.#until(1100, () => false);
    this.#until(HEAL_MS, () => this.#isRecovered());
    if (this.#failure !== null) return;
    invariant(this.#workload.hasAllTopics, "liveness: the topics were never created");
    const moving = [...this.#checkers.world.partitions()].filter(({ partition }) => isMoving(partition));
    invariant(
      moving.length === 0,
      `liveness: the reassignment of ${moving.map(({ name }) => name).join(", ")} did not finish after healing`,
    );
    invariant(this.#workload.acknowledgedSince > 0, "liveness: nothing was acknowledged after healing");
    this.#workload.checkQueue();
    this.#checkers.checkFinalState();
    const hadDamage = DAMAGING_PROFILES.includes(this.#options.profile);
    this.#checkers.checkRecordedLosses(hadDamage);
    const sends = this.#workload.history.filter((op) => op.f === "send");
    this.#checkers.discards.checkFinalState(sends, hadDamage);
    this.#readBack();
  }

  #readBack(): void {
    let done = false;
    this.#workload.readEverything(() => void (done = true));
    this.#until(HEAL_MS, () => done);
    if (this.#failure !== null) return;
    invariant(done, "liveness: the logs cannot be read to their end after healing");
    const [first, ...more] = checkHistory(this.#workload.history, {
      finalReads: true,
      recordsMayLeave: this.#cluster.options.compacts,
    }).anomalies;
    invariant(
      !first,
      `history: ${first?.type} in ${first?.key}: ${first?.detail}${more.length > 0 ? ` (and ${more.length} more)` : ""}`,
    );
  }

  /** Whether all brokers are up, undamaged and unfenced, all ISRs are full, and no reassignment is in progress. */
  #isRecovered(): boolean {
    const { newest } = this.#checkers.world;
    if (
      !newest ||
      !this.#workload.hasAllTopics ||
      this.#cluster.nodes.some((node) => !node.isUp || node.options.disk.isDamaged)
    )
      return false;
    for (const node of this.#cluster.brokers) if (newest.brokers.get(node.id)?.fenced !== false) return false;
    for (const { partition } of this.#checkers.world.partitions())
      if (partition.isr.length < partition.replicas.length || isMoving(partition)) return false;
    return true;
  }

  #until(ms: number, done: () => boolean, everyMs = 10): void {
    const endMs = this.#time.nowMs + ms;
    let next = this.#time.nowMs;
    // Most conditions cost more than an event, so they are not evaluated after each.
    this.#time.runUntil(endMs, () => {
      if (this.#failure !== null || this.#time.events > EVENTS_MAX) return true;
      if (this.#time.nowMs < next) return false;
      next = this.#time.nowMs + everyMs;
      return done();
    });
    if (this.#time.events > EVENTS_MAX) throw new Error("liveness: the cluster never becomes idle");
  }

  #afterTurn(node: SimNode): void {
    this.#turns += 1;
    this.#mix(node.id);
    this.#mix(Math.round(this.#time.nowMs * 1000));
    if (this.#failure !== null) return;
    try {
      this.#checkers.afterTurn(node);
    } catch (error) {
      this.#fail(error);
    }
  }

  #onFatal(node: SimNode, reason: string): void {
    this.#trace(`${node.id} died: ${reason}`);
    if (!node.options.disk.hasFailed) this.#fail(new Error(`broker ${node.id} died: ${reason}`));
    this.#time.after(0, () => this.#faults.died(node));
  }

  #fail(error: unknown): void {
    this.#failure ??= error instanceof Error ? error.message : String(error);
  }

  #trace(line: string): void {
    const stamped = `${this.#time.nowMs.toFixed(2)} ${line}`;
    for (let at = 0; at < stamped.length; at++) this.#mix(stamped.charCodeAt(at));
    this.#options.onTrace?.(stamped);
    if (this.#failure !== null || this.#recent.includes(line)) return;
    // Suppress repeated lines, because retries would otherwise fill the trace.
    this.#recent.push(line);
    if (this.#recent.length > 6) this.#recent.shift();
    this.#traceLines.push(stamped);
    if (this.#traceLines.length > TRACE_LINES) this.#traceLines.shift();
  }

  #mix(value: number): void {
    this.#hash = Math.imul(this.#hash ^ value, 0x01000193);
  }
}
