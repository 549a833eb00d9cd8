/** One node of the simulated cluster: a real Broker on simulated I/O, across restarts. */
import {
  Broker,
  checksInThisThread,
  type ApiRequest,
  type BatchChecks,
  type BrokerConfig,
  type Clock,
  type PeerEndpoint,
  type Reply,
  type RequestContext,
  type Scheduler,
} from "@vitrine/broker";
import { ANONYMOUS, randomUuid, type NodeId } from "@vitrine/core";
import { QueuedStore, type LogDisk, type LogStore, type QueuedStoreOptions } from "@vitrine/storage/log";
import type { SeededRandom } from "../seeded-random.ts";
import { delayOf, plantInRequest, plantInStore, type Bugs } from "../faults/planted-bugs.ts";
import { START_WALL_MS, type Timer, type VirtualTime } from "./scheduler.ts";
import type { SimDisk } from "./sim-disk.ts";
import type { SimNetwork, SimPeerNetwork } from "./sim-net.ts";
import { dropFitnessTags, echoClock } from "../faults/planted-fitness-bugs.ts";
import { readmitFollowers } from "../faults/planted-sick-disk-bugs.ts";

export interface SimNodeOptions {
  readonly nodeId: NodeId;
  /** Set for a process on another machine, which has the node's id but not its address. */
  readonly networkId?: NodeId;
  readonly roles: { readonly broker: boolean; readonly controller: boolean };
  readonly voters: readonly PeerEndpoint[];
  readonly properties: ReadonlyMap<string, string>;
  readonly disk: SimDisk;
  readonly store: QueuedStoreOptions;
  readonly net: SimNetwork;
  readonly time: VirtualTime;
  readonly rng: SeededRandom;
  readonly changesPerTurn: number;
  readonly conditionKeysMax: number;
  readonly metadataRecordsPerTurn: number;
  readonly raftLimits: { readonly recordsRetainedBelowSnapshot?: number };
  readonly bugs: Bugs;
  /** This node's clock runs ahead by `offsetMs` and at `rate` times the true speed. */
  readonly skew: { readonly offsetMs: number; readonly rate: number };
  readonly onTurn: (node: SimNode) => void;
  readonly onFatal: (node: SimNode, reason: string) => void;
  readonly trace: (line: string) => void;
}

/** A node's scheduled work is cancelled when it crashes, and delayed while it is paused. */
export class SimNode {
  readonly id: NodeId;
  readonly options: SimNodeOptions;
  broker: Broker | null = null;
  store: LogStore | null = null;
  network: SimPeerNetwork | null = null;
  incarnation = 0;
  /** The error of this node's wall clock. The monotonic clock is unaffected. */
  wallErrorMs = 0;
  canLoadCode = true;
  #paused = false;
  #waiting: (() => void)[] = [];
  #wake: Timer | null = null;

  constructor(options: SimNodeOptions) {
    this.options = options;
    this.id = options.nodeId;
  }

  get isUp(): boolean {
    return this.broker !== null;
  }

  get isPaused(): boolean {
    return this.#paused;
  }

  start(): void {
    const { options } = this;
    this.incarnation += 1;
    this.#paused = false;
    const { nodeId, disk, net, rng } = options;
    const own = rng.stream(`life ${this.incarnation}`);
    const config = this.#config(own);
    const opened = this.#guarded(disk.open(config.incarnationId));
    const store = plantInStore(new QueuedStore(opened, options.store), options.bugs);
    this.store = store;
    this.network = net.join(options.networkId ?? nodeId, {
      incarnation: this.incarnation,
      accept: (request, from, reply) =>
        this.accept(
          request,
          { listener: "peer", connectionId: `${from}`, remote: `node-${from}`, principal: ANONYMOUS },
          reply,
        ),
    });
    const broker = new Broker({
      config,
      clock: this.#clock(),
      scheduler: this.#scheduler(),
      network: this.network,
      store,
      random: own.random,
      batchChecks: this.#checks(own.stream("checks")),
      changesPerTurn: options.changesPerTurn,
      conditionKeysMax: options.conditionKeysMax,
      metadataRecordsPerTurn: options.metadataRecordsPerTurn,
      raftLimits: options.raftLimits,
      canLoadCode: () => this.canLoadCode,
      logger: (level, message) => options.trace(`${nodeId} ${level}: ${message}`),
      onFatal: (reason) => options.onFatal(this, reason),
    });
    this.broker = broker;
    broker.start();
  }

  /** SIGKILL. */
  crash(): { kept: number; lost: number } {
    const { options } = this;
    this.broker = null;
    this.store = null;
    this.network = null;
    this.#waiting = [];
    this.#paused = false;
    options.time.cancel(this.#wake);
    options.net.leave(options.networkId ?? this.id);
    return options.disk.crash();
  }

  /** SIGSTOP: the kernel still accepts connections and data, but the process reads nothing. */
  pause(): void {
    if (this.isUp) this.#paused = true;
  }

  /** SIGCONT. */
  resume(): void {
    if (!this.#paused) return;
    this.#paused = false;
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const run of waiting) this.#runOrDefer(run);
  }

  /** A request reached this process. */
  accept(request: ApiRequest, from: RequestContext, reply: Reply): void {
    const { incarnation } = this;
    const { bugs, time } = this.options;
    const { onClosed } = from;
    // A process that has crashed or is paused does not notice a close.
    const context = onClosed
      ? { ...from, onClosed: (run: () => void) => onClosed(this.#inThisIncarnation(run)) }
      : from;
    const submit = () =>
      this.#runOrDefer(() =>
        this.broker?.submit(
          plantInRequest(readmitFollowers(dropFitnessTags(request, bugs), this.broker, bugs), bugs),
          context,
          (body) => {
            if (this.incarnation === incarnation && this.isUp) reply(echoClock(request, this.id, bugs) ?? body);
          },
        ),
      );
    const delayMs = delayOf(request, bugs);
    if (delayMs > 0) time.after(delayMs, submit);
    else submit();
  }

  /** Runs a callback now, or on resume if the process is paused. */
  #runOrDefer(run: () => void): void {
    if (this.#paused) this.#waiting.push(run);
    else run();
  }

  #inThisIncarnation(run: () => void): () => void {
    const { incarnation } = this;
    return () => {
      if (this.incarnation === incarnation && this.isUp) this.#runOrDefer(run);
    };
  }

  /** Nonzero only with a planted bug. */
  get #timeoutErrorMs(): number {
    return this.options.bugs.has("timeouts-by-wall-clock") ? this.wallErrorMs : 0;
  }

  #clock(): Clock {
    const { time, skew } = this.options;
    return {
      nowMs: () => skew.offsetMs + time.nowMs * skew.rate + this.#timeoutErrorMs,
      wallMs: () =>
        Math.floor(START_WALL_MS + time.skippedMs + skew.offsetMs + time.nowMs * skew.rate + this.wallErrorMs),
    };
  }

  #scheduler(): Scheduler {
    const { time, skew } = this.options;
    return {
      soon: (run) =>
        void time.after(
          0,
          this.#inThisIncarnation(() => {
            run();
            this.options.onTurn(this);
          }),
        ),
      wakeAt: (deadlineMs, run) => {
        time.cancel(this.#wake);
        this.#wake = null;
        if (deadlineMs === null) return;
        // Rounded up, because a timer that fires slightly early would be rescheduled forever.
        const atMs = (deadlineMs - skew.offsetMs - this.#timeoutErrorMs) / skew.rate + 0.01;
        this.#wake = time.after(atMs - time.nowMs, this.#inThisIncarnation(run));
      },
    };
  }

  /** Simulates the validation threads, whose results arrive out of order and sometimes late. */
  #checks(rng: SeededRandom): BatchChecks {
    return checksInThisThread((run) => {
      const afterMs = rng.percent(5) ? rng.between(20, 400) : rng.between(0.05, 3);
      this.options.time.after(afterMs, this.#inThisIncarnation(run));
    });
  }

  #config(rng: SeededRandom): BrokerConfig {
    const { nodeId, roles, voters, properties } = this.options;
    const at = (port: number) => ({ host: "sim", port });
    return {
      nodeId,
      clusterId: "sim",
      roles,
      voters,
      advertised: { clients: [{ name: "CLIENT", ...at(9000 + nodeId) }], peer: at(9100 + nodeId), http: null },
      rack: null,
      incarnationId: randomUuid(rng.random),
      properties,
    };
  }

  /** Delays the disk's reports while the process is paused, and drops those of an earlier incarnation. */
  #guarded(disk: LogDisk): LogDisk {
    const { incarnation } = this;
    return {
      loaded: disk.loaded,
      allocate: (sizeBytes) => disk.allocate(sizeBytes),
      adopt: (bytes) => disk.adopt(bytes),
      write: (writeBatch) => disk.write(writeBatch),
      read: (id, key, spec) => disk.read(id, key, spec),
      findSizeRetentionOffset: (id, key, bytes) => disk.findSizeRetentionOffset(id, key, bytes),
      findTimeRetentionOffset: (id, key, sinceMs) => disk.findTimeRetentionOffset(id, key, sinceMs),
      indexKeys: (key, isWanted) => disk.indexKeys(key, isWanted),
      findKey: (id, key, search) => disk.findKey(id, key, search),
      findTimestamp: (id, key, timestampMs, range) => disk.findTimestamp(id, key, timestampMs, range),
      survey: (id, key, spec) => disk.survey(id, key, spec),
      clean: (id, key, request) => disk.clean(id, key, request),
      onReport: (listener) =>
        disk.onReport((report) => {
          if (this.incarnation === incarnation) this.#runOrDefer(() => listener(report));
        }),
      acknowledgeLoss: (kind) => disk.acknowledgeLoss?.(kind),
      setAsideFileOf: (descriptor) => disk.setAsideFileOf?.(descriptor) ?? null,
      releaseSetAside: (key) => disk.releaseSetAside?.(key),
      health: () => disk.health(),
      close: (brokerEpoch) => disk.close(brokerEpoch),
    };
  }
}
