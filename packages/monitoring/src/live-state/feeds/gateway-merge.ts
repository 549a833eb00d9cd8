/**
 * Merges the brokers' live state in the gateway. A connection to each broker delivers its node row, the partitions it
 * leads and its quorum state. Leaders, ISR and epochs come from the gateway's own engine instead. Positions are ordered
 * by leader epoch, never by arrival time. A dead broker's last report is retained without its rates, and its age is
 * reported.
 */
import {
  type DeltaFrame,
  type EventFrame,
  type GapFrame,
  nodeColumns,
  partitionColumns,
  producerColumns,
  quorumColumns,
  type QuorumFields,
  type RepairEvent,
  type Row,
  type SnapFrame,
} from "@vitrine/api";
import { bracketed, type NodeId, partitionKey } from "@vitrine/core";
import type { BrokerInfo, Engine } from "@vitrine/kafka-client/engine";
import { BrokerRows, isBrokerTable } from "../nodes/broker-rows.ts";
import type { LiveCluster } from "../live-cluster.ts";
import type { PositionFeed } from "../live-cluster-options.ts";
import { NO_REPORT, type NodeReport } from "../nodes/node-tracker.ts";
import { RETAINED_EVENTS_MAX } from "../topics/damage-rows.ts";
import { positionsOfRow } from "../topics/partition-tracker.ts";
import { ProducerMerge } from "../producers/producer-merge.ts";
import { pollQuorum } from "./quorum-poll.ts";

export interface NodeConnectionHandlers {
  frame(frame: SnapFrame | DeltaFrame | EventFrame | GapFrame): void;
  onContact(): void;
  down(): void;
}

/** Opens and maintains a subscription to a broker's `node` view. live-client implements it. */
export type OpenNodeConnection = (baseUrl: string, handlers: NodeConnectionHandlers) => { close(): void };

interface BrokerConnection {
  readonly baseUrl: string;
  readonly close: () => void;
  /** On the monotonic clock. Null before the first frame. */
  lastContactMs: number | null;
  isSilent: boolean;
  /** The partitions that it reported, whose rates are reset if it goes silent. */
  readonly partitions: Map<string, { readonly topic: string; readonly partition: number }>;
  readonly quorum: Map<NodeId, QuorumFields>;
  /** The ids of its recent repair events, which arrive both as events and as rows. */
  readonly repairEvents: Set<string>;
}

/** A broker sends a frame every second. After this much silence, its rates are reset. */
const SILENCE_MS = 2_500;

export class GatewayMerge implements PositionFeed {
  readonly #cluster: LiveCluster;
  readonly #engine: Engine;
  readonly #connect: OpenNodeConnection;
  readonly #connections = new Map<NodeId, BrokerConnection>();
  readonly #brokerRows: BrokerRows;
  readonly #producers: ProducerMerge;
  #stopEngine: (() => void) | null = null;
  /** The dedicated controller whose polled quorum state is shown. */
  #polled: NodeId | null = null;
  /** The metadata offset at which deleted partitions were last removed. */
  #sweptOffset = -1;

  constructor(parts: {
    readonly cluster: LiveCluster;
    readonly engine: Engine;
    readonly openConnection: OpenNodeConnection;
  }) {
    this.#cluster = parts.cluster;
    this.#engine = parts.engine;
    this.#connect = parts.openConnection;
    this.#brokerRows = new BrokerRows(parts.cluster.tables);
    this.#producers = new ProducerMerge(parts.cluster.tables);
  }

  /** Connects to all registered brokers, and follows changes to that set. */
  start(): void {
    this.#cluster.setFeed(this);
    this.#stopEngine = this.#engine.onMetadata(() => this.#syncConnections());
    this.#syncConnections();
  }

  stop(): void {
    this.#stopEngine?.();
    for (const connection of this.#connections.values()) connection.close();
    this.#connections.clear();
  }

  second(nowMs: number): void {
    this.#syncConnections();
    this.#forgetDeleted();
    const now = performance.now();
    for (const [id, connection] of this.#connections) {
      if (connection.lastContactMs !== null && now - connection.lastContactMs > SILENCE_MS)
        this.#markSilent(id, connection, nowMs);
    }
    void this.#pollController();
  }

  #forgetDeleted(): void {
    const { offset } = this.#engine.metadataPosition();
    if (offset === this.#sweptOffset) return;
    this.#sweptOffset = offset;
    for (const { partitions } of this.#connections.values())
      for (const [key, { topic }] of partitions) if (this.#engine.topic(topic) === undefined) partitions.delete(key);
  }

  /** A dedicated controller has no HTTP listener, so it is polled over the Kafka protocol. */
  async #pollController(): Promise<void> {
    const controller = this.#engine.controllerId();
    if (this.#polled !== null && this.#polled !== controller) {
      this.#cluster.quorum.setSilent(this.#polled);
      this.#polled = null;
    }
    if (controller < 0 || this.#connections.has(controller)) return;
    const polled = await pollQuorum(this.#engine, Date.now);
    if (polled === null || polled.leader !== this.#engine.controllerId()) return;
    this.#polled = polled.leader;
    this.#cluster.quorum.setReport(polled.leader, polled.rows);
  }

  ages(): ReadonlyMap<NodeId, number> {
    const now = performance.now();
    const ages = new Map(this.#engine.ages());
    for (const [id, connection] of this.#connections)
      if (connection.lastContactMs !== null) ages.set(id, now - connection.lastContactMs);
    return ages;
  }

  #syncConnections(): void {
    const brokers = new Map(this.#engine.brokers().map((broker) => [broker.id, broker]));
    for (const [id, connection] of this.#connections) {
      const broker = brokers.get(id);
      if (broker !== undefined && baseUrlOf(broker) === connection.baseUrl) continue;
      connection.close();
      this.#connections.delete(id);
      if (broker === undefined) this.#cluster.quorum.setReport(id, []);
      this.#brokerRows.clear(id);
    }
    for (const broker of brokers.values()) {
      if (broker.httpPort > 0 && !this.#connections.has(broker.id)) this.#open(broker);
    }
  }

  #open(broker: BrokerInfo): void {
    const { id } = broker;
    const baseUrl = baseUrlOf(broker);
    const connection: BrokerConnection = {
      baseUrl,
      lastContactMs: null,
      isSilent: false,
      partitions: new Map(),
      quorum: new Map(),
      repairEvents: new Set(),
      close: () => opened.close(),
    };
    this.#connections.set(id, connection);
    const opened = this.#connect(baseUrl, {
      frame: (frame) =>
        this.#cluster.errors.run("view", `the reports of broker ${id}`, () => this.#onFrame(id, connection, frame)),
      onContact: () => {
        connection.lastContactMs = performance.now();
        this.#engine.membership?.recordContact(id);
        if (connection.isSilent) this.#brokerRows.restore(id);
        connection.isSilent = false;
      },
      down: () => {
        this.#markSilent(id, connection, Date.now());
        this.#brokerRows.clear(id);
      },
    });
  }

  #onFrame(id: NodeId, connection: BrokerConnection, frame: SnapFrame | DeltaFrame | EventFrame | GapFrame): void {
    if (frame.t === "event" && frame.e.type === "group") this.#cluster.publish([frame.e]);
    if (frame.t === "event" && frame.e.type === "repair") this.#onRepair(connection, frame.e);
    if (frame.t !== "snap" && frame.t !== "delta") return;
    if (frame.t === "snap") {
      connection.quorum.clear();
      this.#brokerRows.clear(id);
    }
    this.#onGroups(id, frame);
    for (const key of (frame.t === "delta" && frame.gone) || []) this.#onRemoved(id, connection, key);
    let quorumMoved = false;
    for (const sent of frame.rows) {
      const row = sent.slice(1);
      if (sent[0] === "partitions") this.#onPartition(connection, row);
      else if (sent[0] === "nodes") this.#cluster.nodes.setReport(id, reportOf(row), frame.ts);
      else if (sent[0] === "quorum") {
        connection.quorum.set(quorumColumns.get(row, "node"), quorumColumns.fields(row));
        quorumMoved = true;
      } else if (isBrokerTable(sent[0])) this.#brokerRows.set(id, sent[0], row);
      else if (sent[0] === "producers") this.#onProducer(id, row);
      else if (sent[0] === "repair_events") this.#onRepair(connection, JSON.parse(String(row[1])) as RepairEvent);
    }
    if (isOmitted(frame.info)) this.#brokerRows.setOmitted(id, frame.info.omitted);
    if (quorumMoved) this.#cluster.quorum.setReport(id, connection.quorum.values());
  }

  /** Removals of partitions and nodes are ignored, because the metadata is authoritative for those. */
  #onRemoved(id: NodeId, connection: BrokerConnection, key: string): void {
    const { table, key: rest } = splitKey(key);
    if (isBrokerTable(table)) this.#brokerRows.remove(id, table, rest);
    else if (table === "quorum") connection.quorum.delete(Number(rest));
    else if (table === "producers") this.#producers.remove(id, rest);
  }

  #onRepair({ repairEvents }: BrokerConnection, event: RepairEvent): void {
    if (repairEvents.has(event.id)) return;
    if (repairEvents.add(event.id).size > 2 * RETAINED_EVENTS_MAX)
      repairEvents.delete(repairEvents.values().next().value!);
    this.#cluster.publish([event]);
  }

  #onProducer(id: NodeId, row: Row): void {
    const [topic, partition] = [producerColumns.get(row, "topic"), producerColumns.get(row, "p")];
    // The topic may have been deleted while the row was in flight.
    if (this.#cluster.hasPartition(topic, partition)) this.#producers.set(id, row);
    else this.#producers.forget(topic, partition);
  }

  /** Coordinator rows are applied first, so that groups that moved to another broker are not treated as deleted. */
  #onGroups(id: NodeId, frame: SnapFrame | DeltaFrame): void {
    const { groups } = this.#cluster;
    const gone = ((frame.t === "delta" && frame.gone) || []).map(splitKey);
    for (const { table, key } of gone) if (table === "coordinators") groups.gone(id, table, key);
    const loaded = frame.rows.filter((sent) => sent[0] === "coordinators").map((sent) => sent.slice(1));
    if (frame.t === "snap") groups.retainCoordinators(id, new Set(loaded.map(([partition]) => Number(partition))));
    for (const row of loaded) groups.take(id, "coordinators", row);
    for (const { table, key } of gone) if (table !== "coordinators") groups.gone(id, table, key);
    const named = new Set<string>();
    for (const sent of frame.rows) {
      if (sent[0] !== "coordinated") continue;
      named.add(String(sent[1]));
      groups.take(id, sent[0], sent.slice(1));
    }
    for (const sent of frame.rows) if (sent[0] === "commits") groups.take(id, sent[0], sent.slice(1));
    if (frame.t === "snap") groups.applySnapshot(id, named);
  }

  #onPartition(connection: BrokerConnection, row: Row): void {
    const topic = partitionColumns.get(row, "topic");
    const partition = partitionColumns.get(row, "p");
    const positions = positionsOfRow(row);
    if (positions === null) return;
    connection.partitions.set(partitionKey(topic, partition), { topic, partition });
    this.#cluster.partitions.setPositions(topic, partition, positions);
  }

  /** Resets a silent broker's rates and marks its quorum role as unknown. Its last positions remain. */
  #markSilent(id: NodeId, connection: BrokerConnection, nowMs: number): void {
    if (connection.isSilent) return;
    connection.isSilent = true;
    for (const { topic, partition } of connection.partitions.values()) {
      if (this.#engine.topic(topic)?.partitions[partition]?.leader === id || !this.#hasLeaderReport(topic, partition)) {
        this.#cluster.partitions.stopRates(topic, partition);
      }
    }
    connection.partitions.clear();
    this.#cluster.quorum.setSilent(id);
    this.#brokerRows.silence(id);
    this.#cluster.nodes.stopRates(id, nowMs);
  }

  /** Whether the partition's current leader has reported it. */
  #hasLeaderReport(topic: string, partition: number): boolean {
    const leader = this.#engine.topic(topic)?.partitions[partition]?.leader ?? -1;
    return this.#connections.get(leader)?.partitions.has(partitionKey(topic, partition)) === true;
  }
}

/** The info comes from a Vitrine broker, so checking one field is enough. */
function isOmitted(info: unknown): info is { readonly omitted: number } {
  return typeof info === "object" && info !== null && "omitted" in info && typeof info.omitted === "number";
}

/** Splits a `node` view key of the form `table/key`. */
function splitKey(key: string): { readonly table: string; readonly key: string } {
  const slash = key.indexOf("/");
  return { table: key.slice(0, slash), key: key.slice(slash + 1) };
}

function baseUrlOf(broker: BrokerInfo): string {
  const { httpHost = broker.host } = broker;
  return `http://${bracketed(httpHost)}:${broker.httpPort}`;
}

/** Extracts the columns that a broker reports about itself. */
function reportOf(row: Row): NodeReport {
  const reported = Object.entries(nodeColumns.fields(row)).filter(([name]) => Object.hasOwn(NO_REPORT, name));
  return Object.fromEntries(reported) as NodeReport;
}
