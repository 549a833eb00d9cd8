/**
 * Two or three replicas of one partition under virtual time. It injects delayed, lost, duplicated and reordered
 * messages, slow disks, crashes that lose uncommitted writes, and leader changes. The invariants of `invariants.ts` are
 * checked after every event.
 */
import { type NodeId, Offset, type Random, randomBelow, seededRandom } from "@vitrine/core";
import { type AlterPartitionItem, DEFAULT_REPLICATION_SETTINGS, type ReplicationEffect } from "../src/index.ts";
import { Disk } from "./disk.ts";
import { Invariants } from "./invariants.ts";
import { makeBatch } from "./test-batch.ts";
import { type Environment, TestNode } from "./test-node.ts";
import { TinyController } from "./tiny-controller.ts";
import { VirtualTime } from "./virtual-time.ts";

export interface HarnessOptions {
  readonly seed: number;
  readonly replicas: number;
  readonly minIsr: number;
  /** Lost messages per thousand. */
  readonly lostPerMille: number;
  readonly duplicatedPerMille: number;
  /** The approximate number of crashes, leader changes and stalls per virtual second. */
  readonly faultsPerSecond: number;
  /** How long load and faults are injected, in virtual time. The cluster then recovers. */
  readonly faultPhaseMs: number;
}

interface Host {
  readonly id: NodeId;
  readonly disk: Disk;
  node: TestNode | null;
  /** Incremented on restart. Events for an earlier incarnation are dropped. */
  incarnation: number;
  stalledUntilMs: number;
}

const HEAL_MS = 20_000;

export class Harness {
  readonly options: HarnessOptions;
  readonly random: Random;
  readonly hosts: Host[];
  readonly controller: TinyController;
  /** The base offsets of acknowledged acks=all writes, by value. */
  readonly acked = new Map<number, number>();
  readonly counts = { events: 0, crashes: 0, elections: 0, truncations: 0, acked: 0, rejected: 0 };
  readonly #invariants: Invariants;
  readonly #waiting: {
    host: Host;
    incarnation: number;
    value: number;
    baseOffset: number;
    requiredOffset: Offset;
    leaderEpoch: number;
  }[] = [];
  readonly #time = new VirtualTime();
  #value = 0;
  #healing = false;

  constructor(options: HarnessOptions) {
    this.options = options;
    this.random = seededRandom(options.seed);
    const ids = Array.from({ length: options.replicas }, (_, at) => at + 1);
    this.controller = new TinyController(ids);
    this.hosts = ids.map((id) => ({ id, disk: new Disk(id), node: null, incarnation: 0, stalledUntilMs: 0 }));
    this.#invariants = new Invariants(this.hosts, this.controller, options.minIsr);
  }

  /** Values below the high watermark, by base offset. */
  get committed(): ReadonlyMap<number, number> {
    return this.#invariants.committed;
  }

  /** Runs the simulation. Throws at the first invariant violation, reporting the seed. */
  run(): void {
    try {
      for (const host of this.hosts) this.#boot(host);
      this.#at(5, () => this.#produce());
      this.#at(50, () => this.#injectFault());
      this.#runUntil(this.options.faultPhaseMs);
      this.#healing = true;
      for (const host of this.hosts) if (!host.node) this.#boot(host);
      this.#announce();
      this.#runUntil(this.options.faultPhaseMs + HEAL_MS);
      this.#invariants.checkHealed(this.acked);
    } catch (error) {
      const text = error instanceof Error ? error.message : String(error);
      throw new Error(`seed ${this.options.seed}, ${this.options.replicas} replicas, at ${this.#nowMs} ms: ${text}`, {
        cause: error,
      });
    }
  }

  get #nowMs(): number {
    return this.#time.nowMs;
  }

  #runUntil(endMs: number): void {
    this.counts.events += this.#time.runUntil(endMs);
  }

  #boot(host: Host): void {
    host.incarnation++;
    const past = [...this.controller.history];
    const brokerEpoch = this.controller.register(host.id);
    host.node = new TestNode({
      id: host.id,
      brokerEpoch,
      disk: host.disk,
      settings: { ...DEFAULT_REPLICATION_SETTINGS, replicaLagTimeMaxMs: 2_000, replicaFetchWaitMaxMs: 100 },
      minIsr: this.options.minIsr,
      random: this.random,
      environment: this.#environment(host),
    });
    this.#invariants.onStart(host.node);
    // A starting node replays the metadata log from the beginning, including its own former leaderships.
    for (const version of past) {
      host.node.onMetadata(version);
      if (this.#occurs(200)) this.#turn(host);
    }
    this.#announce();
    this.#heartbeat(host, host.incarnation);
  }

  #crash(host: Host): void {
    this.counts.crashes++;
    host.incarnation++;
    host.node = null;
    host.disk.crash(randomBelow(this.random, 3));
    // The crash is detected either by a refused connection or after a delay.
    const { id, incarnation } = host;
    this.#at(5 + randomBelow(this.random, 400), () => {
      if (host.incarnation === incarnation) this.controller.fence(id);
      this.#announce();
    });
    this.#at(20 + randomBelow(this.random, 1_500), () => {
      if (host.incarnation === incarnation && !this.#healing) this.#boot(host);
    });
  }

  /** Runs periodic turns for ticks and for fetches whose backoff has expired. */
  #heartbeat(host: Host, incarnation: number): void {
    if (host.incarnation !== incarnation) return;
    this.#turn(host);
    this.#at(10, () => this.#heartbeat(host, incarnation));
  }

  #turn(host: Host): void {
    const { node } = host;
    if (!node) return;
    node.partition.onCommitted(this.#nowMs);
    node.plans.onCommitted(node.partition);
    node.settle();
    this.#scheduleCommit(host);
    this.#acknowledge();
    this.#invariants.check(node);
  }

  #scheduleCommit(host: Host): void {
    const { incarnation } = host;
    if (host.disk.isBusy || !host.disk.hasWork) return;
    host.disk.isBusy = true;
    const stall = Math.max(0, host.stalledUntilMs - this.#nowMs);
    this.#at(1 + randomBelow(this.random, 8) + stall, () => {
      host.disk.isBusy = false;
      if (host.incarnation !== incarnation || !host.node) return;
      host.disk.commit();
      this.#turn(host);
    });
  }

  #environment(host: Host): Environment {
    const { incarnation } = host;
    return {
      nowMs: () => this.#nowMs,
      fetch: (from, to, request, requestId) => {
        this.#send(to, (node) => node.onFetch(from, request, requestId), false);
        this.#timeOut(host, incarnation, to, requestId);
      },
      respond: (from, to, response, requestId) =>
        this.#send(to, (node) => node.onResponse(from, response, requestId), true),
      alterPartition: (_from, item, requestId) => this.#alterPartition(host, incarnation, item, requestId),
      later: (_node, ms, run) =>
        this.#at(ms + 1, () => {
          if (host.incarnation !== incarnation) return;
          run();
          this.#turn(host);
        }),
      onEffect: (node, effect) => this.#onEffect(node, effect),
    };
  }

  #send(to: NodeId, deliver: (node: TestNode) => void, maybeTwice: boolean): void {
    const host = this.hosts[to - 1]!;
    const { incarnation } = host;
    const arrive = () => {
      if (host.incarnation !== incarnation || !host.node) return;
      deliver(host.node);
      this.#turn(host);
    };
    if (this.#occurs(this.options.lostPerMille)) return;
    this.#at(this.#delay(), arrive);
    if (maybeTwice && this.#occurs(this.options.duplicatedPerMille)) this.#at(this.#delay(), arrive);
  }

  /** Times out a request. Has no effect if its response has already arrived. */
  #timeOut(host: Host, incarnation: number, leader: NodeId, requestId: number): void {
    this.#at(800, () => {
      if (host.incarnation !== incarnation || !host.node) return;
      host.node.onResponse(leader, null, requestId);
      this.#turn(host);
    });
  }

  #alterPartition(host: Host, incarnation: number, item: AlterPartitionItem, requestId: number): void {
    const respond = (outcome: Parameters<TestNode["partition"]["onAlterPartition"]>[1]) =>
      this.#at(this.#delay(), () => {
        if (host.incarnation !== incarnation || !host.node) return;
        host.node.partition.onAlterPartition(requestId, outcome, this.#nowMs);
        this.#turn(host);
      });
    if (this.#occurs(this.options.lostPerMille)) {
      respond({ ok: false, error: "no-response" });
      return;
    }
    this.#at(this.#delay(), () => {
      const outcome = this.controller.alter(host.id, item);
      this.#announce();
      respond(this.#occurs(this.options.lostPerMille) ? { ok: false, error: "no-response" } : outcome);
    });
  }

  /** Delivers metadata to each node with a random delay, so versions may be reordered. */
  #announce(): void {
    const metadata = this.controller.current;
    for (const host of this.hosts) {
      const { incarnation } = host;
      this.#at(this.#delay(), () => {
        if (host.incarnation !== incarnation || !host.node) return;
        host.node.onMetadata(metadata);
        this.#turn(host);
      });
    }
  }

  #produce(): void {
    for (const host of this.hosts) {
      const { node } = host;
      if (!node?.partition.isLeader) continue;
      const value = ++this.#value;
      const { bytes, meta } = makeBatch({ value, records: 1 + randomBelow(this.random, 3) });
      const result = node.partition.append({ bytes, meta, acks: this.#occurs(300) ? 1 : -1, nowMs: this.#nowMs });
      if (result.ok) {
        const { baseOffset, requiredOffset, leaderEpoch } = result;
        this.#waiting.push({ host, incarnation: host.incarnation, value, baseOffset, requiredOffset, leaderEpoch });
      } else this.counts.rejected++;
      this.#turn(host);
    }
    if (!this.#healing) this.#at(1 + randomBelow(this.random, 20), () => this.#produce());
  }

  #acknowledge(): void {
    for (let at = this.#waiting.length - 1; at >= 0; at--) {
      const { host, incarnation, value, baseOffset, requiredOffset, leaderEpoch } = this.#waiting[at]!;
      const status =
        host.incarnation === incarnation && host.node
          ? host.node.partition.produceStatus({ requiredOffset, leaderEpoch })
          : null;
      if (status?.kind === "waiting") continue;
      this.#waiting.splice(at, 1);
      if (status?.kind !== "done") continue;
      this.acked.set(value, baseOffset);
      this.counts.acked++;
    }
  }

  #injectFault(): void {
    if (this.#healing || this.options.faultsPerSecond === 0) return;
    const host = this.hosts[randomBelow(this.random, this.hosts.length)]!;
    const kind = randomBelow(this.random, 4);
    if (kind === 0 && host.node) this.#crash(host);
    else if (kind === 1) host.stalledUntilMs = this.#nowMs + randomBelow(this.random, 3_000);
    else if (kind === 2) this.controller.moveLeader(host.id);
    else if (host.node) this.#suspect(host);
    this.#announce();
    this.#at(1 + randomBelow(this.random, 2_000 / this.options.faultsPerSecond), () => this.#injectFault());
  }

  /** Fences a live broker, which registers again shortly afterwards without restarting. */
  #suspect(host: Host): void {
    this.controller.fence(host.id);
    const { incarnation } = host;
    this.#at(randomBelow(this.random, 500), () => {
      if (host.incarnation !== incarnation || !host.node) return;
      host.incarnation++;
      host.node.store.submitWrites();
      host.disk.crash(randomBelow(this.random, 3));
      host.node = null;
      this.#boot(host);
    });
  }

  #onEffect(node: TestNode, effect: ReplicationEffect): void {
    switch (effect.type) {
      case "roleChanged":
        if (effect.role !== "leader") return;
        this.counts.elections++;
        this.#invariants.onLeader(node, effect.leaderEpoch);
        return;
      case "truncated":
        this.counts.truncations++;
        return;
      case "failed":
        throw new Error(`P14 node ${node.id}: ${effect.reason}`);
      case "highWatermark":
      case "alterPartition":
      case "isrChanged":
      case "discarded":
      case "outdated":
      case "logStart":
        return;
    }
  }

  #occurs(perMille: number): boolean {
    return !this.#healing && randomBelow(this.random, 1000) < perMille;
  }

  #delay(): number {
    return this.#occurs(30) ? 50 + randomBelow(this.random, 400) : 1 + randomBelow(this.random, 4);
  }

  #at(inMs: number, run: () => void): void {
    this.#time.at(inMs, run);
  }
}
