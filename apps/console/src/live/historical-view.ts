/** Loads a view at an earlier time as a live-view snapshot, and finds the rows that changed at that time. */
import { foldFrame, newClusterView, parseView, type SnapFrame, unknownColumns, viewCols } from "@vitrine/api";
import { liveHttp } from "../rest/http.ts";
import { explain } from "../rest/problem-error.ts";
import { pointInTimeStore } from "./point-in-time.ts";

type HistoricalSnap = SnapFrame & { readonly at: number };

/** Delivers one snapshot, which is empty if the view has no history. Returns a function that cancels the request. */
export function readHistoricalView(name: string, at: string, onSnap: (snap: SnapFrame) => void): () => void {
  const abort = new AbortController();
  const { signal } = abort;
  void read(name, at, signal).then((snap) => {
    if (!signal.aborted) onSnap(snap);
  });
  return () => abort.abort();
}

async function read(name: string, at: string, signal: AbortSignal): Promise<SnapFrame> {
  const view = parseView(name);
  const empty: SnapFrame = {
    t: "snap",
    seq: 1,
    ts: 0,
    next: "",
    cols: view === null ? [] : [...viewCols(view)],
    rows: [],
  };
  const unknown = view === null ? null : unknownColumns(view);
  if (unknown === null) return empty;
  try {
    const snap = await snapAt(name, at, unknown, signal);
    updatePointInTime(at, { offset: snap.at, ts: snap.ts, error: null });
    void markChanges(name, snap, unknown, signal);
    return snap;
  } catch (error) {
    if (!signal.aborted) updatePointInTime(at, { offset: null, ts: null, error: explain(error).text });
    return empty;
  }
}

async function snapAt(
  name: string,
  at: string,
  unknown: ReadonlySet<string>,
  signal: AbortSignal,
): Promise<HistoricalSnap> {
  const query = { view: name, at, accept: "application/json" };
  const snap = JSON.parse(await liveHttp.text("GET", "/live", { query, signal })) as HistoricalSnap;
  const isUnknown = snap.cols.map((column) => unknown.has(column));
  // Node columns are nullable. Elsewhere unknown values become NaN, because sums would treat null as zero.
  if (name === "cluster") return { ...snap, t: "snap", seq: 1 };
  const rows = snap.rows.map((row) =>
    row.map((cell, index) => (cell === null && isUnknown[index] === true ? Number.NaN : cell)),
  );
  return { ...snap, t: "snap", seq: 1, rows };
}

/** Finds the changed rows by comparing with the snapshot at the previous offset. */
async function markChanges(name: string, snap: HistoricalSnap, unknown: ReadonlySet<string>, signal: AbortSignal) {
  const view = newClusterView(name);
  try {
    if (view === null) return;
    foldFrame(view, await snapAt(name, String(snap.at - 1), unknown, signal));
    const changed = new Set(foldFrame(view, { ...snap, seq: 2 }).changed);
    pointInTimeStore.setState(({ changes }) => ({ changes: new Map(changes).set(name, changed) }));
  } catch {
    // At the start of the history there is no previous snapshot.
  }
}

function updatePointInTime(at: string, what: { offset: number | null; ts: number | null; error: string | null }): void {
  if (pointInTimeStore.getState().pointInTime?.at === at) pointInTimeStore.setState({ pointInTime: { at, ...what } });
}
