/**
 * The reducer that builds a live view from its frames, shared by the console, clients and tests. Folding `snap`,
 * `delta`, `event` and `gap` frames in order yields the same rows as a fresh `snap`. It reads no clock and does no I/O.
 * Rows are replaced in place and each has a version, so a selector only compares a number and nothing is copied per
 * tick.
 */
import { groupColumns } from "./group-rows.ts";
import { reorderRow, type Row, sameRow } from "./columns.ts";
import type { LiveEvent } from "./events.ts";
import { partitionKey, sameItems } from "@vitrine/core";
import { maskOf, rowKey, viewCols } from "./view-rows.ts";
import { nodeColumns, parseView, partitionColumns, type ViewSpec } from "./views.ts";
import type { DeltaFrame, EventFrame, GapFrame, SnapFrame } from "../ws/ws.ts";

export interface ViewRow {
  row: Row;
  /** The view version at which this row last changed. */
  version: number;
}

export interface ViewEvent {
  readonly seq: number;
  readonly ts: number;
  readonly next: string;
  readonly e: LiveEvent;
}

export interface ClusterView {
  readonly view: ViewSpec;
  /** The columns of `rows`, in the client's order, which may differ from the server's. */
  readonly cols: readonly string[];
  readonly rows: Map<string, ViewRow>;
  info: unknown;
  infoVersion: number;
  /** Newest last; at most EVENTS_MAX. */
  readonly events: ViewEvent[];
  /** Increases with every change to rows, info or events. */
  version: number;
  /** The version at which a row was last added or removed. List selectors compare this. */
  membershipVersion: number;
  /** Whether a snapshot has been applied. */
  ready: boolean;
  /** Sequence number of the last frame; 0 before the first. */
  seq: number;
  /** Server time of the newest frame. */
  ts: number;
  /** Event cursor to resume from; null before the first. */
  next: string | null;
  /** Columns as the server sends them. */
  serverCols: readonly string[] | null;
}

/** The result of applying a frame. If `hole` is set, earlier frames are missing and the caller must resubscribe. */
export interface FoldResult {
  readonly hole: boolean;
  /** Keys of the rows that were added, changed or removed. */
  readonly changed: readonly string[];
}

/** The number of recent events that a view retains. The timeline fetches older ones from `/cluster/events`. */
export const EVENTS_MAX = 1_000;

export type ViewFrame = SnapFrame | DeltaFrame | EventFrame | GapFrame;

/** Creates an empty view. Returns null for an unknown name. */
export function newClusterView(name: string): ClusterView | null {
  const view = parseView(name);
  if (view === null) return null;
  return {
    view,
    cols: viewCols(view),
    rows: new Map(),
    info: null,
    infoVersion: 0,
    events: [],
    version: 0,
    membershipVersion: 0,
    ready: false,
    seq: 0,
    ts: 0,
    next: null,
    serverCols: null,
  };
}

/** Call on resubscribing. Sequence numbers restart, and the rows remain until the new snapshot. */
export function restartSequence(state: ClusterView): void {
  state.seq = 0;
}

/**
 * Applies a frame to the view, in place. An event changes its row at once, and so before the totals that count that
 * row. A client that shows both sets `waitsForDelta`, which leaves the rows to the next delta.
 */
export function foldFrame(state: ClusterView, frame: ViewFrame, { waitsForDelta = false } = {}): FoldResult {
  const seq = frame.seq ?? state.seq + 1;
  const hole = seq !== state.seq + 1;
  state.seq = seq;
  const changed: string[] = [];
  switch (frame.t) {
    case "snap":
      foldSnap(state, frame, changed);
      break;
    case "delta":
      foldDelta(state, frame, changed);
      break;
    case "event":
      foldEvent(state, frame);
      if (!waitsForDelta) patchFromEvent(state, frame.e, frame.ts, changed);
      break;
    case "gap":
      // The rows remain until the snapshot that follows.
      break;
  }
  return { hole, changed };
}

function foldSnap(state: ClusterView, frame: SnapFrame, changed: string[]): void {
  state.version++;
  state.serverCols = sameItems(frame.cols, state.cols) || state.view.kind === "node" ? null : frame.cols;
  const retained = new Set<string>();
  for (const sent of frame.rows) retained.add(putRow(state, sent, changed));
  for (const key of state.rows.keys()) if (!retained.has(key)) dropRow(state, key, changed);
  putInfo(state, frame.info ?? null);
  state.ts = frame.ts;
  if (frame.next !== undefined) state.next = frame.next;
  state.ready = true;
}

function foldDelta(state: ClusterView, frame: DeltaFrame, changed: string[]): void {
  state.version++;
  for (const key of frame.gone ?? []) dropRow(state, key, changed);
  for (const sent of frame.rows) putRow(state, sent, changed);
  if (frame.info !== undefined) putInfo(state, frame.info);
  state.ts = frame.ts;
}

function foldEvent(state: ClusterView, frame: EventFrame): void {
  state.version++;
  const { e } = frame;
  state.events.push({ seq: frame.seq ?? state.seq, ts: frame.ts, next: frame.next, e });
  if (state.events.length > EVENTS_MAX) state.events.splice(0, state.events.length - EVENTS_MAX);
  state.next = frame.next;
  state.ts = Math.max(state.ts, frame.ts);
}

/** Applies an event to its row immediately. The next delta then replaces the whole row. */
function patchFromEvent(state: ClusterView, e: LiveEvent, ts: number, changed: string[]): void {
  switch (e.type) {
    case "leader":
    case "isr": {
      const key = partitionRowKey(state.view, e.topic, e.p);
      const existing = key === null ? undefined : state.rows.get(key);
      if (
        key === null ||
        existing === undefined ||
        partitionColumns.get(existing.row, "partition_epoch") > e.partition_epoch
      )
        return;
      const replicas = partitionColumns.get(existing.row, "replicas");
      const isr = maskOf(e.isr, replicas);
      const fields = { leader: e.leader, epoch: e.epoch, partition_epoch: e.partition_epoch, isr };
      replaceRow(
        state,
        key,
        existing,
        partitionColumns.patch(existing.row, fields).slice(0, existing.row.length),
        changed,
      );
      return;
    }
    case "broker":
    case "process": {
      if (state.view.kind !== "cluster" || e.state === null) return;
      const key = String(e.type === "broker" ? e.broker : e.node);
      const existing = state.rows.get(key);
      // An event that repeats the current state must not reset `state_since`.
      if (existing === undefined || nodeColumns.get(existing.row, "state") === e.state) return;
      replaceRow(state, key, existing, nodeColumns.patch(existing.row, { state: e.state, state_since: ts }), changed);
      return;
    }
    case "group": {
      if (state.view.kind !== "groups") return;
      const existing = state.rows.get(e.group);
      if (existing === undefined || groupColumns.get(existing.row, "generation") > e.generation) return;
      const since = groupColumns.get(existing.row, "state") === e.state ? {} : { state_since: ts };
      const fields = { state: e.state, members: e.members, generation: e.generation, ...since };
      replaceRow(state, e.group, existing, groupColumns.patch(existing.row, fields), changed);
      return;
    }
    default:
      return;
  }
}

function partitionRowKey(view: ViewSpec, topic: string, partition: number): string | null {
  switch (view.kind) {
    case "all-topics":
      return partitionKey(topic, partition);
    case "topic":
      return view.topic === topic ? String(partition) : null;
    case "partition":
      return view.topic === topic && view.partition === partition ? String(partition) : null;
    default:
      return null;
  }
}

function putRow(state: ClusterView, sent: Row, changed: string[]): string {
  const row = state.serverCols === null ? sent : reorderRow(sent, state.serverCols, state.cols);
  const key = rowKey(state.view, row);
  const existing = state.rows.get(key);
  if (existing === undefined) {
    state.rows.set(key, { row, version: state.version });
    state.membershipVersion = state.version;
    changed.push(key);
  } else replaceRow(state, key, existing, row, changed);
  return key;
}

function replaceRow(state: ClusterView, key: string, existing: ViewRow, row: Row, changed: string[]): void {
  if (sameRow(existing.row, row)) return;
  existing.row = row;
  existing.version = state.version;
  changed.push(key);
}

function dropRow(state: ClusterView, key: string, changed: string[]): void {
  if (!state.rows.delete(key)) return;
  state.membershipVersion = state.version;
  changed.push(key);
}

function putInfo(state: ClusterView, info: unknown): void {
  state.info = info;
  state.infoVersion = state.version;
}

/** Whether the event is sent to subscribers of the view. */
export function eventConcerns(view: ViewSpec, e: LiveEvent): boolean {
  switch (view.kind) {
    case "events":
      return true;
    case "cluster":
      return e.type === "broker" || e.type === "process" || e.type === "controller";
    case "quorum":
      return e.type === "controller" || e.type === "process";
    case "topics":
      return e.type === "admin" || (e.type === "config" && e.resource === "topic");
    case "all-topics":
      return e.type === "leader" || e.type === "isr" || e.type === "admin";
    case "topic":
      return topicOf(e) === view.topic;
    case "partition":
      return topicOf(e) === view.topic && (!("p" in e) || e.p === view.partition);
    case "groups":
      return e.type === "group";
    case "group":
      return e.type === "group" && e.group === view.group;
    case "node":
      // The gateway derives all other events from the metadata.
      return e.type === "group" || e.type === "repair";
    case "problems":
      return e.type === "problem";
    case "clusters":
    case "metrics":
    case "clients":
    case "client-errors":
    case "transactions":
    case "client-metrics":
      return false;
  }
}

/** The topic that an event is about, or null. */
export function topicOf(e: LiveEvent): string | null {
  if ("topic" in e) return e.topic;
  return e.type === "config" && e.resource === "topic" ? e.name : null;
}
