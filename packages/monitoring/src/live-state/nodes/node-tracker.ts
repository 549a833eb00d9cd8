import {
  type LiveTables,
  nodeColumns,
  type NodeFields,
  type NodeRole,
  type NodeState,
  type ProcessRow,
} from "@vitrine/api";
import type { NodeId } from "@vitrine/core";
import type { BrokerInfo } from "@vitrine/kafka-client/engine";

/** A configured node, which may not be registered. Dedicated controllers never register. */
export interface KnownNode {
  readonly id: NodeId;
  readonly roles: readonly NodeRole[];
  readonly host: string;
  readonly peerPort: number;
}

/** The columns that a process reports about itself. */
export type NodeReport = Pick<NodeFields, keyof typeof NO_REPORT>;

/** A node's partition counts. */
export interface NodeLoad {
  readonly leaders: number;
  readonly replicas: number;
  readonly urp: number;
}

interface Entry {
  known: KnownNode | null;
  broker: BrokerInfo | null;
  process: ProcessRow | null;
  report: NodeReport | null;
  load: NodeLoad;
  state: NodeState;
  since: number | null;
}

export const NO_REPORT = {
  pid: null,
  up_since: null,
  in_msgs: null,
  in_bytes: null,
  out_msgs: null,
  out_bytes: null,
  disk_used: null,
  disk_free: null,
  rss: null,
  cpu: null,
  connections: null,
  uncommitted: null,
  durability: null,
  commit_ms: null,
  write_ms: null,
  certificate_expiry: null,
  certificate_rejected: null,
  stray_logs: null,
  fault_rules: null,
  forgotten_producers: null,
  untracked_fetches: null,
  superseding_voters: null,
  disruptions: null,
  unexpected_exits: null,
  refused_connections: null,
  open_files_max: null,
};

/**
 * Rows of the `nodes` table, combined from the configuration, the metadata, the supervisor and each process's own
 * report.
 */
export class NodeTracker {
  readonly #tables: LiveTables;
  readonly #entries = new Map<NodeId, Entry>();
  readonly #knowsSince: boolean;
  #controller: NodeId = -1;

  /** `knowsSince` is false for a historical view, in which the time of each state change is unknown. */
  constructor(tables: LiveTables, { knowsSince = true }: { readonly knowsSince?: boolean } = {}) {
    this.#tables = tables;
    this.#knowsSince = knowsSince;
  }

  setKnown(node: KnownNode, nowMs: number): void {
    this.#change(node.id, nowMs, (entry) => (entry.known = node));
  }

  setBroker(broker: BrokerInfo, nowMs: number): void {
    this.#change(broker.id, nowMs, (entry) => (entry.broker = broker));
  }

  /** The row remains if the configuration or the supervisor still lists the node. */
  removeBroker(id: NodeId, nowMs: number): void {
    this.#change(id, nowMs, (entry) => (entry.broker = null));
    this.#dropIfUnlisted(id);
  }

  /** Forgets the processes that the supervisor no longer has. Voters are never removed. */
  retainProcesses(rows: readonly ProcessRow[], nowMs: number): void {
    for (const [id, { process }] of this.#entries) {
      if (process === null || process.roles.includes("controller") || rows.some((row) => row.id === id)) continue;
      this.#change(id, nowMs, (entry) => (entry.process = null));
      this.#dropIfUnlisted(id);
    }
  }

  #dropIfUnlisted(id: NodeId): void {
    const entry = this.#entries.get(id);
    if (entry === undefined || entry.known !== null || entry.process !== null || entry.broker !== null) return;
    this.#entries.delete(id);
    this.#tables.remove("nodes", String(id));
  }

  setProcess(process: ProcessRow, nowMs: number): void {
    this.#change(process.id, nowMs, (entry) => (entry.process = process), process.since_ms);
  }

  setReport(id: NodeId, report: NodeReport, nowMs: number): void {
    this.#change(id, nowMs, (entry) => (entry.report = report));
  }

  /** Clears a silent node's live metrics, retaining its disk usage and process identity. */
  stopRates(id: NodeId, nowMs: number): void {
    if (!this.#entries.has(id)) return;
    this.#change(id, nowMs, (entry) => {
      if (entry.report !== null)
        entry.report = {
          ...NO_REPORT,
          ...lastingOf(entry.report),
          pid: entry.report.pid,
          up_since: entry.report.up_since,
        };
    });
  }

  setLoad(id: NodeId, load: NodeLoad, nowMs: number): void {
    this.#change(id, nowMs, (entry) => (entry.load = load));
  }

  setController(id: NodeId, nowMs: number): void {
    if (id === this.#controller) return;
    const before = this.#controller;
    this.#controller = id;
    for (const node of [before, id]) if (this.#entries.has(node)) this.#change(node, nowMs, () => undefined);
  }

  /** Returns null for an unknown node. */
  stateOf(id: NodeId): NodeState | null {
    return this.#entries.get(id)?.state ?? null;
  }

  controllers(): NodeId[] {
    const controllers: NodeId[] = [];
    for (const [id, entry] of this.#entries) if (rolesOf(entry).includes("controller")) controllers.push(id);
    return controllers;
  }

  ids(): IterableIterator<NodeId> {
    return this.#entries.keys();
  }

  #change(id: NodeId, nowMs: number, apply: (entry: Entry) => void, sinceMs?: number): void {
    let entry = this.#entries.get(id);
    if (entry === undefined) {
      const load = { leaders: 0, replicas: 0, urp: 0 };
      entry = { known: null, broker: null, process: null, report: null, load, state: "starting", since: null };
      this.#entries.set(id, entry);
    }
    apply(entry);
    const state = stateOf(entry);
    if (state !== entry.state || entry.since === null) entry.since = this.#knowsSince ? (sinceMs ?? nowMs) : null;
    entry.state = state;
    this.#tables.set("nodes", String(id), nodeColumns.row(fieldsOf(id, entry, this.#controller)));
  }
}

/** The supervisor's process state takes precedence. For a running process, the metadata determines the state. */
function stateOf({ process, broker, known }: Entry): NodeState {
  switch (process?.state) {
    case "exited":
      return process.exit?.reason === "asked" || process.exit?.code === 0 ? "stopped" : "down";
    case "starting":
      return "starting";
    case "stopping":
      return "stopping";
    case "frozen":
      return "frozen";
    case "isolated":
      return "isolated";
    case "running":
    case undefined:
      break;
  }
  if (broker === null) return rolesOf({ process, known, broker }).includes("broker") ? "starting" : "online";
  if (broker.fenced) return "fenced";
  return broker.inControlledShutdown ? "stopping" : "online";
}

/** The list of voters does not say which of them are brokers too, but their registrations do. */
function rolesOf({ process, known, broker }: Pick<Entry, "process" | "known" | "broker">): readonly NodeRole[] {
  const roles = process?.roles ?? known?.roles ?? ["broker"];
  return broker === null || roles.includes("broker") ? roles : ["broker", ...roles];
}

function fieldsOf(id: NodeId, entry: Entry, controller: NodeId): NodeFields {
  const { broker, known, process, load } = entry;
  const gone = process?.state === "exited";
  // In these states, the last report came from the previous process.
  const isSilent = gone || process?.state === "starting";
  const report = isSilent || entry.report === null ? { ...NO_REPORT, ...lastingOf(entry.report) } : entry.report;
  return {
    ...report,
    id,
    roles: rolesOf(entry),
    state: entry.state,
    state_since: entry.since,
    pid: process === null ? report.pid : process.pid,
    up_since: isSilent ? null : report.up_since,
    epoch: broker?.epoch ?? -1,
    host: broker?.host ?? known?.host ?? "",
    kafka_port: broker?.kafkaPort ?? 0,
    peer_port: broker?.peerPort ?? known?.peerPort ?? 0,
    http_port: broker?.httpPort ?? 0,
    rack: broker?.rack ?? null,
    active_controller: id === controller,
    ...load,
  };
}

/** The columns that remain valid after the process exits. */
function lastingOf(report: NodeReport | null): Partial<NodeReport> {
  if (report === null) return {};
  const { disk_used, disk_free, durability, unexpected_exits } = report;
  return { disk_used, disk_free, durability, unexpected_exits };
}
