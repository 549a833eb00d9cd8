/** Polls the snapshot that the pictures of a topic's partitions are drawn from. */
import { partitionColumns, type ReplicaLogsReply } from "@vitrine/api";
import { useEffect, useRef, useState } from "react";
import { useFreshness } from "../../live/selectors.ts";
import { liveStore } from "../../live/store.ts";
import { liveHttp } from "../../rest/http.ts";
import { explain } from "../../rest/problem-error.ts";
import { type Anchor, anchorText, LATEST, parseAnchors } from "./anchor.ts";
import { nextScale } from "./axis.ts";

const POLL_MS = 250;
/** While nothing changes, the live view ends the pause early for a write, so only a new reader is seen later. */
const IDLE_POLL_MS = 1_000;
const IDLE_AFTER_MS = 3_000;
/** A request that takes longer is abandoned, and the picture is marked as not current. */
const TIMEOUT_MS = 4_000;

export interface SnapshotRequest {
  readonly topic: string;
  readonly partitions: readonly number[];
  /** The anchors in the form of the URL. */
  readonly anchors: string;
  /** The most records that fit in a row. */
  readonly limit: number;
}

/** The part of a partition that was requested. It is kept with the response, which the URL may be ahead of. */
export interface Requested {
  readonly anchor: Anchor;
  readonly offsetsPerColumn: number;
}

export interface Snapshot {
  readonly reply: ReplicaLogsReply;
  readonly requested: ReadonlyMap<number, Requested>;
}

export interface PolledSnapshot {
  readonly snapshot: Snapshot | null;
  /** Why the latest request failed. The snapshot is then an earlier one. */
  readonly error: string | null;
}

/** Sends one request at a time. A null request keeps the last snapshot, and so does pausing the console. */
export function useSnapshot(request: SnapshotRequest | null): PolledSnapshot {
  const [polled, setPolled] = useState<PolledSnapshot>({ snapshot: null, error: null });
  const scales = useRef(new Map<number, number>());
  const isPaused = useFreshness() === "paused";
  const requestText = JSON.stringify(request);
  const answeredText = useRef<string | null>(null);
  useEffect(() => {
    // While the console is paused, only the user's own moves are read, and only once.
    if (request === null || (isPaused && answeredText.current === requestText)) return undefined;
    const control = new AbortController();
    const publish = (next: PolledSnapshot) => {
      answeredText.current = requestText;
      setPolled((before) => ({ snapshot: next.snapshot ?? before.snapshot, error: next.error }));
      if (isPaused) control.abort();
    };
    void poll(request, scales.current, publish, control.signal);
    return () => control.abort();
    // oxlint-disable-next-line react-hooks/exhaustive-deps -- `requestText` is the request's identity.
  }, [requestText, isPaused]);
  return polled;
}

async function poll(
  request: SnapshotRequest,
  scales: Map<number, number>,
  publish: (polled: PolledSnapshot) => void,
  signal: AbortSignal,
): Promise<void> {
  let lastText = "";
  let changedAtMs = 0;
  while (!signal.aborted) {
    const startMs = performance.now();
    const polled = await read(request, scales, signal);
    if (signal.aborted) return;
    publish(polled);
    const text = JSON.stringify(polled, (key, value: unknown) => (key === "age_ms" ? undefined : value));
    if (text !== lastText) [lastText, changedAtMs] = [text, startMs];
    await pause(request.topic, {
      // A slow response is followed by an equally long rest, so that a struggling cluster gets fewer requests.
      minMs: Math.max(POLL_MS - (performance.now() - startMs), performance.now() - startMs),
      maxMs: startMs - changedAtMs > IDLE_AFTER_MS ? IDLE_POLL_MS : 0,
    });
  }
}

async function read(
  { topic, partitions, anchors, limit }: SnapshotRequest,
  scales: Map<number, number>,
  signal: AbortSignal,
): Promise<PolledSnapshot> {
  const anchorOf = parseAnchors(anchors);
  const requested = new Map<number, Requested>();
  for (const partition of partitions) {
    const anchor = anchorOf.get(partition) ?? LATEST;
    const scale = nextScale(scales.get(partition) ?? 1, writeRate(topic, partition));
    scales.set(partition, scale);
    requested.set(partition, { anchor, offsetsPerColumn: anchor.kind === "latest" ? scale : 1 });
  }
  // Ranges need only offsets, so the brokers read no records for a busy partition.
  const outline = [...requested]
    .filter(([, { offsetsPerColumn }]) => offsetsPerColumn === 1)
    .map(([partition, { anchor }]) => (anchor.kind === "latest" ? partition : `${partition}:${anchorText(anchor)}`));
  const timeout = AbortSignal.timeout(TIMEOUT_MS);
  try {
    const reply = await liveHttp.json<ReplicaLogsReply>("GET", `/topics/${encodeURIComponent(topic)}/replica-logs`, {
      query: { partitions: partitions.join(), outline: outline.join() || "none", limit },
      signal: AbortSignal.any([signal, timeout]),
    });
    return { snapshot: { reply, requested }, error: null };
  } catch (error) {
    return { snapshot: null, error: timeout.aborted ? "The server does not respond." : explain(error).text };
  }
}

function writeRate(topic: string, partition: number): number {
  const row = liveStore.getState().views.get(`topic:${topic}`)?.rows.get(String(partition))?.row;
  return row === undefined ? 0 : partitionColumns.get(row, "in_msgs");
}

/** Waits for `minMs`, and then until the topic's live view has changed or `maxMs` has passed. */
async function pause(topic: string, { minMs, maxMs }: { minMs: number; maxMs: number }): Promise<void> {
  const version = () => liveStore.getState().views.get(`topic:${topic}`)?.version;
  const before = version();
  await new Promise((resume) => setTimeout(resume, minMs));
  if (maxMs <= minMs || version() !== before) return;
  const { promise, resolve } = Promise.withResolvers<void>();
  const timer = setTimeout(resolve, maxMs - minMs);
  const unsubscribe = liveStore.subscribe(() => version() !== before && resolve());
  await promise;
  clearTimeout(timer);
  unsubscribe();
}
