/** Reports the stages of one traced record, line by line. */
import type { StreamReply } from "../http/stream-reply.ts";
import { followCommits, type TraceCaller } from "./commit-lines.ts";
import type { RecordFollower, RecordMark } from "./record-follower.ts";

export interface TracedPartition {
  readonly topic: string;
  readonly partition: number;
  readonly leader: number;
  readonly leaderEpoch: number;
}

export interface TraceTimes {
  /** How long to wait for the record. */
  readonly waitMs: number;
  /** The trace ends after this long without a new stage. */
  readonly quietMs: number;
}

/** Shorter than the timeout of a process that forwards the trace request. */
const TRACE_MS_MAX = 70_000;

type TraceEnd = "done" | "nothing" | "moved" | "gone";

/** Starts tracing, and queues the marks for `streamTrace`. Returns null if this broker cannot trace the partition. */
export function beginTrace(
  follower: RecordFollower,
  { topic, partition }: TracedPartition,
): { readonly offset: number; readonly marks: MarkQueue; readonly stop: () => void } | null {
  const marks = new MarkQueue();
  const followed = follower.nextRecord(topic, partition, (mark) => marks.take(mark));
  return followed === null ? null : { ...followed, marks };
}

/** Queues trace marks, which arrive during a broker turn, until the response can take them. */
export class MarkQueue {
  readonly #early: RecordMark[] = [];
  #onMark: ((mark: RecordMark) => void) | null = null;

  take(mark: RecordMark): void {
    if (this.#onMark === null) this.#early.push(mark);
    else this.#onMark(mark);
  }

  open(onMark: (mark: RecordMark) => void): void {
    for (const mark of this.#early.splice(0)) onMark(mark);
    this.#onMark = onMark;
  }
}

export async function streamTrace(
  {
    caller,
    follower,
    at,
  }: { readonly caller: TraceCaller; readonly follower: RecordFollower; readonly at: TracedPartition },
  { offset, marks }: { readonly offset: number; readonly marks: MarkQueue },
  out: StreamReply,
  { times: { waitMs, quietMs }, signal }: { readonly times: TraceTimes; readonly signal: AbortSignal },
): Promise<void> {
  const write = (line: object) => out.write(`${JSON.stringify(line)}\n`);
  const { promise: ended, resolve: end } = Promise.withResolvers<TraceEnd>();
  const finished = new AbortController();
  let receivedMs: number | null = null;
  let timer = setTimeout(() => end("nothing"), waitMs);
  const last = setTimeout(() => end("done"), TRACE_MS_MAX);
  const onMark = (mark: RecordMark) => {
    if (mark.stage === "lost") return end("moved");
    const { visibility } = caller.engine;
    if (mark.group !== undefined && visibility?.canSee("group", mark.group) === false) return;
    // Marks before the record's arrival are ignored, because a group can commit beyond the log end.
    if (mark.stage === "received") receivedMs = mark.atMs;
    if (receivedMs === null) return;
    // DESCRIBE on a group reveals its clients. Other clients require DESCRIBE on the cluster.
    const { clientId: _clientId, remote: _remote, ...anonymous } = mark;
    write(stageLine(visibility?.seesCluster === false && mark.group === undefined ? anonymous : mark, receivedMs));
    clearTimeout(timer);
    timer = setTimeout(() => end("done"), quietMs);
  };
  const { topic, partition, leader, leaderEpoch } = at;
  const position = { topic, partition, offset };
  write({ trace: { state: "waiting", ...position, leader, leader_epoch: leaderEpoch } });
  const stopCommits = follower.watchCommitsPast(position, onMark);
  followCommits(caller, position, onMark, finished.signal);
  marks.open(onMark);
  if (signal.aborted) end("gone");
  signal.addEventListener("abort", () => end("gone"), { once: true });
  const state = await ended;
  clearTimeout(timer);
  clearTimeout(last);
  finished.abort();
  stopCommits?.();
  if (state !== "gone") write({ trace: { state, ...position } });
  out.end();
}

/** `ms` is measured from when the complete request was received. */
function stageLine({ stage, atMs, broker, group, clientId, remote }: RecordMark, receivedMs: number): object {
  return {
    stage,
    ms: Math.round((atMs - receivedMs) * 1_000) / 1_000,
    ...(stage === "received" ? { timestamp: Math.round(Date.now() - (performance.now() - atMs)) } : {}),
    ...(broker === undefined ? {} : { broker }),
    ...(group === undefined ? {} : { group }),
    ...(clientId === undefined ? {} : { client_id: clientId }),
    ...(remote === undefined ? {} : { remote }),
  };
}
