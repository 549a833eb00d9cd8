/**
 * The gateway's merge. A connection to each broker delivers that broker's local state: its node row, the partitions it
 * leads and its quorum state. Leaders, ISR and epochs come directly from the gateway's own engine instead. Positions
 * are ordered by leader epoch, never by arrival time. A dead broker's last report is retained without its rates, and
 * its age is reported.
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
import type { NodeId } from "@vitrine/core";
import type { BrokerInfo, Engine } from "@vitrine/engine";
import { BrokerRows, isBrokerTable } from "../nodes/broker-rows.ts";
import type { LiveCluster, PositionFeed } from "../live-cluster.ts";
import { NO_REPORT, type NodeReport } from "../nodes/node-board.ts";
import { RETAINED_EVENTS_MAX } from "../topics/damage-rows.ts";
import { positionsOfRow } from "../topics/partition-board.ts";
import { ProducerMerge } from "../producers/producer-merge.ts";
import { pollQuorum } from "./quorum-poll.ts";

export interface NodeLineHandlers {
  frame(frame: SnapFrame | DeltaFrame | EventFrame | GapFrame): void;
  heard(): void;
  down(): void;
}

/** Opens a line to the `node` view of a broker by its base URL, and keeps it up; `openNodeLine` of the client package does. */
export type OpenNodeLine = (baseUrl: string, handlers: NodeLineHandlers) => { close(): void };

interface Line {
  readonly baseUrl: string;
  readonly close: () => void;
  /** Monotonic; null: never heard. */
  heardAt: number | null;
  quiet: boolean;
  /** Partitions that it reported, to stop their rates with it. */
  readonly partitions: Map<string, { readonly topic: string; readonly partition: number }>;
  readonly quorum: Map<NodeId, QuorumFields>;
  /** The ids of its recent repair events, which arrive both as events and as rows. */
  readonly repairEvents: Set<string>;
}

/** A broker speaks every second; after this silence nothing of it counts as flowing. */
const QUIET_MS = 2_500;

export class GatewayMerge implements PositionFeed {
  readonly #cluster: LiveCluster;
  readonly #engine: Engine;
  readonly #openLine: OpenNodeLine;
  readonly #lines = new Map<NodeId, Line>();
  readonly #brokerRows: BrokerRows;
  readonly #producers: ProducerMerge;
  #stopEngine: (() => void) | null = null;
  /** The controller whose answer is shown, where it is a process of its own. */
  #polled: NodeId | null = null;

  constructor(parts: { readonly cluster: LiveCluster; readonly engine: Engine; readonly openLine: OpenNodeLine }) {
    this.#cluster = parts.cluster;
    this.#engine = parts.engine;
    this.#openLine = parts.openLine;
    this.#brokerRows = new BrokerRows(parts.cluster.tables);
    this.#producers = new ProducerMerge(parts.cluster.tables);
  }

  /** Opens lines to the brokers that the metadata knows, and follows their coming and going. */
  start(): void {
    this.#cluster.setFeed(this);
    this.#stopEngine = this.#engine.onMetadata(() => this.#syncLines());
    this.#syncLines();
  }

  stop(): void {
    this.#stopEngine?.();
    for (const line of this.#lines.values()) line.close();
    this.#lines.clear();
  }

  refresh(): void {
    // Frames are put on the boards as they come.
  }

  second(nowMs: number): void {
    this.#syncLines();
    const now = performance.now();
    for (const [id, line] of this.#lines) {
      if (line.heardAt !== null && now - line.heardAt > QUIET_MS) this.#goQuiet(id, line, nowMs);
    }
    void this.#askController();
  }

  /** A controller that is a process of its own has no line; it is asked in Kafka's protocol. */
  async #askController(): Promise<void> {
    const controller = this.#engine.controllerId();
    if (this.#polled !== null && this.#polled !== controller) {
      this.#cluster.quorum.setSilent(this.#polled);
      this.#polled = null;
    }
    if (controller < 0 || this.#lines.has(controller)) return;
    const polled = await pollQuorum(this.#engine, Date.now);
    if (polled === null || polled.leader !== this.#engine.controllerId()) return;
    this.#polled = polled.leader;
    this.#cluster.quorum.setReport(polled.leader, polled.rows);
  }

  ages(): ReadonlyMap<NodeId, number> {
    const now = performance.now();
    const ages = new Map(this.#engine.ages());
    for (const [id, line] of this.#lines) if (line.heardAt !== null) ages.set(id, now - line.heardAt);
    return ages;
  }

  #syncLines(): void {
    const brokers = new Map(this.#engine.brokers().map((broker) => [broker.id, broker]));
    for (const [id, line] of this.#lines) {
      const broker = brokers.get(id);
      if (broker !== undefined && baseUrlOf(broker) === line.baseUrl) continue;
      line.close();
      this.#lines.delete(id);
      this.#brokerRows.clear(id);
    }
    for (const broker of brokers.values()) {
      if (broker.httpPort > 0 && !this.#lines.has(broker.id)) this.#open(broker);
    }
  }

  #open(broker: BrokerInfo): void {
    const { id } = broker;
    const baseUrl = baseUrlOf(broker);
    const line: Line = {
      baseUrl,
      heardAt: null,
      quiet: false,
      partitions: new Map(),
      quorum: new Map(),
      repairEvents: new Set(),
      close: () => opened.close(),
    };
    this.#lines.set(id, line);
    const opened = this.#openLine(baseUrl, {
      frame: (frame) =>
        this.#cluster.errors.run("view", `the reports of broker ${id}`, () => this.#onFrame(id, line, frame)),
      heard: () => {
        line.heardAt = performance.now();
        this.#engine.heardFrom?.(id);
        if (line.quiet) this.#brokerRows.speak(id);
        line.quiet = false;
      },
      down: () => {
        this.#goQuiet(id, line, Date.now());
        this.#brokerRows.clear(id);
      },
    });
  }

  #onFrame(id: NodeId, line: Line, frame: SnapFrame | DeltaFrame | EventFrame | GapFrame): void {
    if (frame.t === "event" && frame.e.type === "group") this.#cluster.tell([frame.e]);
    if (frame.t === "event" && frame.e.type === "repair") this.#onRepair(line, frame.e);
    if (frame.t !== "snap" && frame.t !== "delta") return;
    if (frame.t === "snap") {
      line.quorum.clear();
      this.#brokerRows.clear(id);
    }
    this.#onGroups(id, frame);
    for (const key of (frame.t === "delta" && frame.gone) || []) this.#onGone(id, line, key);
    let quorumMoved = false;
    for (const sent of frame.rows) {
      const row = sent.slice(1);
      if (sent[0] === "partitions") this.#onPartition(line, row);
      else if (sent[0] === "nodes") this.#cluster.nodes.setReport(id, reportOf(row), frame.ts);
      else if (sent[0] === "quorum") {
        line.quorum.set(quorumColumns.get(row, "node"), quorumColumns.fields(row));
        quorumMoved = true;
      } else if (isBrokerTable(sent[0])) this.#brokerRows.set(id, sent[0], row);
      else if (sent[0] === "producers") this.#onProducer(id, row);
      else if (sent[0] === "repair_events") this.#onRepair(line, JSON.parse(String(row[1])) as RepairEvent);
    }
    if (isOmitted(frame.info)) this.#brokerRows.setOmitted(id, frame.info.omitted);
    if (quorumMoved) this.#cluster.quorum.setReport(id, line.quorum.values());
  }

  /** Partitions and nodes are not told as gone: their metadata says it, and who led before is the wrong one to ask. */
  #onGone(id: NodeId, line: Line, key: string): void {
    const { table, key: rest } = splitKey(key);
    if (isBrokerTable(table)) return this.#brokerRows.remove(id, table, rest);
    switch (table) {
      case "quorum":
        line.quorum.delete(Number(rest));
        return;
      case "producers":
        this.#producers.remove(id, rest);
        return;
      default:
        return;
    }
  }

  #onRepair({ repairEvents }: Line, event: RepairEvent): void {
    if (repairEvents.has(event.id)) return;
    if (repairEvents.add(event.id).size > 2 * RETAINED_EVENTS_MAX)
      repairEvents.delete(repairEvents.values().next().value!);
    this.#cluster.tell([event]);
  }

  #onProducer(id: NodeId, row: Row): void {
    const [topic, partition] = [producerColumns.get(row, "topic"), producerColumns.get(row, "p")];
    // The topic may have gone while the row was on its way.
    if (this.#cluster.hasPartition(topic, partition)) this.#producers.set(id, row);
    else this.#producers.forget(topic, partition);
  }

  /** Coordinators first: what a broker lost with its coordinator's role was not deleted. */
  #onGroups(id: NodeId, frame: SnapFrame | DeltaFrame): void {
    const { groups } = this.#cluster;
    const gone = ((frame.t === "delta" && frame.gone) || []).map(splitKey);
    for (const { table, key } of gone) if (table === "coordinators") groups.gone(id, table, key);
    for (const sent of frame.rows) if (sent[0] === "coordinators") groups.take(id, sent[0], sent.slice(1));
    for (const { table, key } of gone) if (table !== "coordinators") groups.gone(id, table, key);
    const named = new Set<string>();
    for (const sent of frame.rows) {
      if (sent[0] !== "coordinated") continue;
      named.add(String(sent[1]));
      groups.take(id, sent[0], sent.slice(1));
    }
    for (const sent of frame.rows) if (sent[0] === "commits") groups.take(id, sent[0], sent.slice(1));
    if (frame.t === "snap") groups.snapped(id, named);
  }

  #onPartition(line: Line, row: Row): void {
    const topic = partitionColumns.get(row, "topic");
    const partition = partitionColumns.get(row, "p");
    const positions = positionsOfRow(row);
    if (positions === null) return;
    line.partitions.set(`${topic}/${partition}`, { topic, partition });
    this.#cluster.partitions.setPositions(topic, partition, positions);
  }

  /** Nothing flows any more: rates fall to zero, the role in the quorum is unknown, positions stay as the last known. */
  #goQuiet(id: NodeId, line: Line, nowMs: number): void {
    if (line.quiet) return;
    line.quiet = true;
    for (const { topic, partition } of line.partitions.values()) {
      if (this.#engine.topic(topic)?.partitions[partition]?.leader === id || !this.#leaderIsHeard(topic, partition)) {
        this.#cluster.partitions.stopRates(topic, partition);
      }
    }
    line.partitions.clear();
    this.#cluster.quorum.setSilent(id);
    this.#brokerRows.silence(id);
    this.#cluster.nodes.stopRates(id, nowMs);
  }

  /** Another broker leads it by now and its report is the one that is shown. */
  #leaderIsHeard(topic: string, partition: number): boolean {
    const leader = this.#engine.topic(topic)?.partitions[partition]?.leader ?? -1;
    return this.#lines.get(leader)?.partitions.has(`${topic}/${partition}`) === true;
  }
}

/** Our own brokers are the only ones that are asked, so one telling field is proof enough. */
function isOmitted(info: unknown): info is { readonly omitted: number } {
  return typeof info === "object" && info !== null && "omitted" in info && typeof info.omitted === "number";
}

/** A key of the `node` view: the table's name, a slash, the key within it. */
function splitKey(key: string): { readonly table: string; readonly key: string } {
  const slash = key.indexOf("/");
  return { table: key.slice(0, slash), key: key.slice(slash + 1) };
}

function baseUrlOf(broker: BrokerInfo): string {
  const { httpHost = broker.host } = broker;
  const host = httpHost.includes(":") ? `[${httpHost}]` : httpHost;
  return `http://${host}:${broker.httpPort}`;
}

/** The columns of a broker's own row that it knows best. */
function reportOf(row: Row): NodeReport {
  const reported = Object.entries(nodeColumns.fields(row)).filter(([name]) => Object.hasOwn(NO_REPORT, name));
  return Object.fromEntries(reported) as NodeReport;
}
