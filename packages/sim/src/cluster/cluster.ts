/** A cluster of real brokers on simulated I/O, and the operations on it. */
import type { ApiRequest, PeerEndpoint, Reply } from "@vitrine/broker";
import { ANONYMOUS, randomUuid, type NodeId } from "@vitrine/core";
import type { ClientConnection } from "./client-connection.ts";
import { COPYING, ENCODING } from "./transfer.ts";
import type { SeededRandom } from "../seeded-random.ts";
import { plantInCarrier, type Bugs } from "../faults/planted-bugs.ts";
import type { VirtualTime } from "./scheduler.ts";
import { type DiskFaults, SimDisk } from "./sim-disk.ts";
import { type NetFaults, SimNetwork } from "./sim-net.ts";
import { SimNode } from "./sim-node.ts";

export interface ClusterOptions {
  readonly brokers: number;
  /** The number of dedicated controllers, with ids from 101. With 0, every broker is also a controller. */
  readonly controllers: number;
  readonly minInsyncReplicas: number;
  readonly net: NetFaults;
  readonly disk: DiskFaults;
  /** Passes every message through the real codec. */
  readonly encode: boolean;
  readonly skewed: boolean;
  /** The largest difference between skewed clocks; default 100 s. */
  readonly skewMaxMs?: number;
  /** Topics are compacted, often. */
  readonly compacts: boolean;
  /** Compaction meets tombstones and aborted records, so S101 and S102 check it instead of S48. */
  readonly deletesRecords?: boolean;
  /** Few batches stay in memory, so that readers meet damage. */
  readonly readsFromDisk?: boolean;
  /** Settings for all brokers, which override the randomly chosen ones. */
  readonly properties?: Readonly<Record<string, string>>;
  /**
   * How many partitions apply a metadata change per turn. By default this is random, and often low enough to expose
   * intermediate states.
   */
  readonly changesPerTurn?: number;
  readonly metadataRecordsPerTurn?: number;
  readonly raftLimits?: SimNode["options"]["raftLimits"];
  readonly bugs: Bugs;
  readonly onTurn: (node: SimNode) => void;
  readonly onFatal: (node: SimNode, reason: string) => void;
  readonly trace: (line: string) => void;
}

/** The outcome of a client's call. A refused connection guarantees that it had no effect. */
export type ClientResult =
  | { readonly ok: true; readonly body: unknown }
  | { readonly ok: false; readonly reason: "refused" | "disconnected" | "timeout" };

export class Cluster {
  readonly nodes: readonly SimNode[];
  readonly net: SimNetwork;
  readonly options: ClusterOptions;
  readonly #time: VirtualTime;
  readonly #rng: SeededRandom;

  constructor(options: ClusterOptions, time: VirtualTime, rng: SeededRandom) {
    this.options = options;
    this.#time = time;
    this.#rng = rng.stream("clients");
    const carrier = plantInCarrier(options.encode ? ENCODING : COPYING, options.bugs);
    this.net = new SimNetwork({ time, rng: rng.stream("net"), carrier, faults: options.net });
    const brokerIds = Array.from({ length: options.brokers }, (_, index) => index + 1);
    const controllerIds =
      options.controllers > 0 ? Array.from({ length: options.controllers }, (_, index) => index + 101) : brokerIds;
    const voters = controllerIds.map((nodeId): PeerEndpoint => ({ nodeId, host: "sim", port: 9100 + nodeId }));
    const ids = [...new Set([...brokerIds, ...controllerIds])];
    this.nodes = ids.map((nodeId) => {
      const own = rng.stream(`node ${nodeId}`);
      const disk = new SimDisk({
        directoryId: randomUuid(own.random),
        time,
        rng: own.stream("disk"),
        faults: options.disk,
        lies: options.bugs.has("disk-lies"),
      });
      const skew = options.skewed
        ? { offsetMs: own.between(0, options.skewMaxMs ?? 100_000), rate: own.between(0.98, 1.02) }
        : { offsetMs: 0, rate: 1 };
      return new SimNode({
        nodeId,
        roles: { broker: brokerIds.includes(nodeId), controller: controllerIds.includes(nodeId) },
        voters,
        properties: propertiesOf(options, own),
        disk,
        store: options.readsFromDisk ? { tailBytesMax: 2_000 } : {},
        net: this.net,
        time,
        rng: own,
        conditionKeysMax: own.stream("condition keys").pick([40, 1_000]),
        changesPerTurn: options.changesPerTurn ?? own.stream("changes").pick([1, 3, 200]),
        metadataRecordsPerTurn: options.metadataRecordsPerTurn ?? own.stream("replay").pick([2, 5, 500]),
        raftLimits: options.raftLimits ?? {},
        bugs: options.bugs,
        skew,
        onTurn: options.onTurn,
        onFatal: options.onFatal,
        trace: options.trace,
      });
    });
  }

  get brokers(): readonly SimNode[] {
    return this.nodes.filter((node) => node.options.roles.broker);
  }

  get controllerCount(): number {
    return this.nodes.filter((node) => node.options.roles.controller).length;
  }

  node(id: NodeId): SimNode | undefined {
    return this.nodes.find((node) => node.id === id);
  }

  /** The active controller, if any. */
  controller(): SimNode | undefined {
    return this.nodes.find((node) => node.broker?.isActiveController);
  }

  /** Cuts a node off from all its peers; clients still reach it. */
  isolate(node: SimNode, on: boolean): void {
    for (const other of this.nodes) {
      if (other === node) continue;
      if (on) this.net.cut(node.id, other.id);
      else this.net.heal(node.id, other.id);
      if (on) this.net.cut(other.id, node.id);
      else this.net.heal(other.id, node.id);
    }
  }

  /** Sends a client request on a new connection, which breaks if the node dies. Calls back once, within `timeoutMs`. */
  call(nodeId: NodeId, request: ApiRequest, timeoutMs: number, onResult: (result: ClientResult) => void): void {
    this.pipeline(nodeId, [request], timeoutMs, ([result]) => onResult(result!));
  }

  /** Like `call`, on a persistent connection. */
  callOn(
    connection: ClientConnection,
    nodeId: NodeId,
    request: ApiRequest,
    timeoutMs: number,
    onResult: (result: ClientResult) => void,
  ): void {
    this.pipeline(nodeId, [request], timeoutMs, ([result]) => onResult(result!), connection);
  }

  /** Like `call`, for pipelined requests. All results are delivered together. */
  pipeline(
    nodeId: NodeId,
    requests: readonly ApiRequest[],
    timeoutMs: number,
    onResults: (results: readonly ClientResult[]) => void,
    connection?: ClientConnection,
  ): void {
    const via = connection
      ? { connectionId: connection.connectionId, onClosed: connection.onClosed }
      : { connectionId: "c" };
    const node = this.node(nodeId);
    const results: (ClientResult | undefined)[] = requests.map(() => undefined);
    let open = requests.length;
    const settle = (at: number, result: ClientResult) => {
      if (results[at]) return;
      results[at] = result;
      open -= 1;
      if (open > 0) return;
      this.#time.cancel(timer);
      onResults(results as ClientResult[]);
    };
    const settleAll = (result: ClientResult) => requests.forEach((_, at) => settle(at, result));
    const timer = this.#time.after(timeoutMs, () => settleAll({ ok: false, reason: "timeout" }));
    this.#time.after(this.#delayMs(), () => {
      if (!node?.isUp) return settleAll({ ok: false, reason: "refused" });
      const { incarnation } = node;
      const watch = () => {
        if (open === 0) return;
        if (!node.isUp || node.incarnation !== incarnation) settleAll({ ok: false, reason: "disconnected" });
        else this.#time.after(20, watch);
      };
      watch();
      requests.forEach((request, at) => {
        const reply: Reply = (body) => {
          if (body === null || body === "close") settle(at, { ok: false, reason: "disconnected" });
          else this.#time.after(this.#delayMs(), () => settle(at, { ok: true, body }));
        };
        node.accept(request, { listener: "client", ...via, remote: "client", principal: ANONYMOUS }, reply);
      });
    });
  }

  #delayMs(): number {
    return this.#rng.between(0.1, 1.5);
  }
}

/** Short timeouts and small limits make rare events frequent. */
function propertiesOf(options: ClusterOptions, rng: SeededRandom): ReadonlyMap<string, string> {
  return new Map([
    ["broker.heartbeat.interval.ms", "250"],
    ["broker.session.timeout.ms", "1500"],
    ["controller.quorum.election.timeout.ms", "400"],
    ["controller.quorum.fetch.timeout.ms", "800"],
    ["controller.quorum.election.backoff.max.ms", "300"],
    ["controller.quorum.request.timeout.ms", "600"],
    ["metadata.log.max.record.bytes.between.snapshots", String(rng.pick([1500, 6000, 1 << 20]))],
    ["replica.lag.time.max.ms", "1000"],
    ["replica.fetch.wait.max.ms", String(rng.pick([100, 500]))],
    ["replica.fetch.backoff.ms", "50"],
    ["replica.fetch.max.bytes", String(rng.pick([300, 2000, 1 << 20]))],
    ["request.timeout.ms", "1500"],
    ["default.replication.factor", String(Math.min(3, options.brokers))],
    ["min.insync.replicas", String(options.minInsyncReplicas)],
    ["offsets.topic.num.partitions", "2"],
    ["offsets.commit.timeout.ms", "800"],
    ["group.min.session.timeout.ms", "500"],
    ["group.initial.rebalance.delay.ms", "50"],
    ["group.consumer.min.session.timeout.ms", "1500"],
    ["group.consumer.session.timeout.ms", "1500"],
    ["group.consumer.min.heartbeat.interval.ms", "100"],
    ["group.consumer.heartbeat.interval.ms", "150"],
    ["group.consumer.assignment.interval.ms", "100"],
    ["group.share.min.record.lock.duration.ms", "1000"],
    ["share.coordinator.write.timeout.ms", "800"],
    ["transaction.state.log.num.partitions", "2"],
    ["transaction.state.log.min.isr", String(options.minInsyncReplicas)],
    ["transaction.abort.timed.out.transaction.cleanup.interval.ms", "200"],
    ["log.retention.check.interval.ms", "300000"],
    ...(options.compacts ? [["log.cleaner.backoff.ms", "80"] as const] : []),
    ...Object.entries(options.properties ?? {}),
  ]);
}
