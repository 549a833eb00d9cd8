/** Batches produce calls into frames, and repeats them safely (WB1 to WB4, WB8 to WB10). It has no clock or timer. */
import {
  ABSENT_VERSION,
  type ErrorFrame,
  type Problem,
  PRODUCE_LIMITS,
  type ProducedFrame,
  type ProduceFrame,
} from "@vitrine/api";
import { framesBlocked, noResponse, userChanged } from "../problem-error.ts";

/** Even if each character takes three bytes, the frame is below the WebSocket's limit. */
const FRAME_CHARS_MAX = 250_000;
/** Per topic. Calls that arrive while this many frames are in flight form the next one. */
const IN_FLIGHT_MAX = 4;
/**
 * A partition takes one frame at a time, so a queue of small frames delays every call by several commits. Further
 * frames only help on a slow network, where this gap costs little.
 */
export const FRAME_GAP_MS = 10;
const IDLE_TOPICS_MAX = 1_000;
/** Longer than the server's own timeout, whose error is more specific. */
const TIMEOUT_MS = 40_000;
/** 16 kbit/s. */
const UPLOAD_CHARS_PER_MS = 2;

const LOST_CREATION =
  "another writer created the key first. The connection was lost during an earlier attempt, which could still be " +
  "stored if the key is deleted soon; read the key";

export interface Call {
  readonly write: ProduceFrame["writes"][number];
  readonly startMs: number;
  /** From `nextCallNumber`. */
  readonly number: number;
  /** It belongs to the known caller, whatever its number. */
  readonly isDeferred?: boolean;
  /** A schema applies to a whole frame, so such calls share none with others. */
  readonly hasSchema?: boolean;
  /** It is a store's write. That also applies to a whole frame. */
  readonly isState?: boolean;
  /** A 403 leads to a renewal of the token and a retry. */
  mayRenew: boolean;
  settle(result: ProducedFrame["results"][number] | Problem): void;
  /** Sends the call to the topic's own route instead, and settles it after `onEnd`. */
  post(onEnd: () => void): void;
}

interface Topic {
  readonly name: string;
  readonly calls: Call[];
  /** The frames without a response, in order. */
  readonly frames: Framed[];
  /** The calls that wait for a new token. */
  readonly denied: (readonly [Call, Problem])[];
  isRenewing?: boolean;
  isPosting?: boolean;
  gapEndMs: number;
  layout?: Pick<ProducedFrame, "partitions" | "keyless_partition">;
}

export interface Framed {
  readonly frame: ProduceFrame;
  readonly topic: Topic;
  readonly calls: readonly Call[];
  readonly partitions: number;
  readonly startMs: number;
  readonly isLarge: boolean;
  /** Null while it is not in flight. */
  route: "socket" | "http" | null;
  /** It is not sent over HTTP again until then. */
  retryAtMs: number;
}

/** What the driver can do at the moment. */
export interface Routes {
  readonly hasSocket: boolean;
  /** False behind a proxy that blocks `POST /frames`. */
  readonly hasFramesRoute: boolean;
  /** Calls from this number on wait for the start of a subscription to the topic. */
  readonly heldFrom: (topic: string) => number;
  /** Calls from this number on may be another user's, so they share no frame with earlier ones. */
  readonly renewedAt: number;
}

export class WriteQueue {
  readonly #newProducerId: () => string;
  readonly #topics = new Map<string, Topic>();
  readonly #frames = new Map<unknown, Framed>();
  /** Leaders remember each id for a day, so one without a frame in flight is used again. */
  readonly #producers: { id: string; seq: number }[] = [];
  #lastId = 0;

  constructor(newProducerId: () => string) {
    this.#newProducerId = newProducerId;
  }

  add(name: string, call: Call): void {
    if (!this.#topics.has(name)) this.#topics.set(name, { name, calls: [], frames: [], denied: [], gapEndMs: 0 });
    this.#topics.get(name)!.calls.push(call);
  }

  /** The frames to send now, each on its `route`. */
  takeFrames(nowMs: number, routes: Routes): Framed[] {
    const taken: Framed[] = [];
    for (const topic of this.#waiting())
      // Requests can overtake each other and the socket, so a topic has nothing in flight beside one.
      while (!topic.isPosting && topic.frames[0]?.route !== "http") {
        const next = topic.frames.find(({ route }) => route === null) ?? this.#nextFrame(topic, nowMs, routes);
        if (next === undefined) break;
        const isHttp = next.isLarge || !routes.hasSocket;
        if (isHttp && (next !== topic.frames[0] || nowMs < next.retryAtMs)) break;
        next.route = isHttp ? "http" : "socket";
        taken.push(next);
      }
    return taken;
  }

  /** The frames on the socket will get no response. */
  onSocketLost(): void {
    for (const framed of this.#frames.values()) if (framed.route === "socket") this.retry(framed, true, 0);
  }

  retry(framed: Framed, mayBeWritten: boolean, atMs: number): void {
    const { frame, topic, partitions } = framed;
    framed.route = null;
    framed.retryAtMs = atMs;
    if (mayBeWritten && frame.producer) frame.producer.resent_partitions = partitions;
    // The frame may now be sent with a new token, and would overtake them.
    for (const [call, problem] of topic.denied.splice(0)) call.settle(problem);
  }

  /** Takes the frame's calls back, unless they may have been written. */
  unframe(framed: Framed): void {
    if (!this.#frames.has(framed.frame.id)) return;
    if (framed.frame.producer?.resent_partitions) return this.#fail(framed, lost(framed.topic));
    this.#end(framed);
    framed.topic.calls.unshift(...framed.calls);
  }

  onResponse(response: ProducedFrame | ErrorFrame): void {
    const framed = this.#frames.get(response.id);
    if (framed === undefined) return;
    const { topic, calls, frame } = framed;
    // A 0.6.0 server. Later frames have the field too, or they could overtake this one.
    if (response.t === "error" && frame.state && /state is not a field/.test(response.problem.detail)) {
      delete frame.state;
      return this.retry(framed, false, 0);
    }
    this.#end(framed);
    if (response.t === "error") {
      for (const call of calls.length > 0 ? calls : topic.calls.splice(0)) reject(framed, call, response.problem);
      return;
    }
    const { results, ...layout } = response;
    topic.layout = layout;
    topic.calls.unshift(...calls.filter((_, index) => results[index]!.redirected));
    for (const [index, result] of results.entries())
      if (result.problem) reject(framed, calls[index]!, result.problem as Problem, result.offsets.length > 0);
      else if (!result.redirected) calls[index]!.settle(result);
  }

  /** If a topic's denied calls are ready for a new token, returns a function that queues them again. */
  takeDenied(): (() => void) | undefined {
    const topics = [...this.#topics.values()].filter(
      ({ denied, frames, isRenewing }) => denied.length > 0 && frames.length === 0 && !isRenewing,
    );
    if (topics.length === 0) return undefined;
    for (const topic of topics) topic.isRenewing = true;
    return () => {
      for (const topic of topics) {
        topic.isRenewing = false;
        for (const [call] of topic.denied.splice(0)) topic.calls.push(Object.assign(call, { mayRenew: false }));
        topic.calls.sort((a, b) => a.number - b.number);
      }
    };
  }

  /** Fails the calls with a lower number, which must not be written in the name of the next user. */
  onCallerChanged(number: number): void {
    const problem = userChanged();
    const isEarlier = (call: Call) => call.number < number || call.isDeferred;
    for (const framed of this.#frames.values()) if (framed.calls.some(isEarlier)) this.#fail(framed, problem);
    for (const { calls, denied } of this.#topics.values()) {
      calls.unshift(...denied.splice(0).map(([call]) => Object.assign(call, { mayRenew: false })));
      calls.sort((a, b) => a.number - b.number);
      for (const call of calls.splice(0))
        if (isEarlier(call)) call.settle(problem);
        else calls.push(call);
    }
  }

  expire(nowMs: number): void {
    const isDue = ({ startMs }: Call | Framed) => nowMs - startMs >= TIMEOUT_MS;
    for (const framed of this.#frames.values())
      if (isDue(framed) && (framed.route === null || nowMs - framed.startMs >= TIMEOUT_MS + uploadMs(framed)))
        this.#fail(framed, lost(framed.topic));
    for (const topic of this.#topics.values())
      for (const call of topic.calls.splice(0, topic.calls.filter(isDue).length))
        call.settle({ ...lost(topic), side_effects: "none" });
  }

  /** The topics with work, longest wait first, so that none starves. */
  #waiting(): Topic[] {
    const waiting: Topic[] = [];
    for (const topic of this.#topics.values())
      if (topic.calls.length + topic.frames.length > 0) waiting.push(topic);
      else if (this.#topics.size > IDLE_TOPICS_MAX && !topic.isPosting && topic.denied.length === 0)
        this.#topics.delete(topic.name);
    return waiting.sort((a, b) => (a.calls[0]?.number ?? 0) - (b.calls[0]?.number ?? 0));
  }

  /** A topic's first frame is empty: a resend must state the partition count from before the write. */
  #nextFrame(topic: Topic, startMs: number, routes: Routes): Framed | undefined {
    const { hasSocket, hasFramesRoute, heldFrom, renewedAt } = routes;
    const { name, layout, frames } = topic;
    if (topic.calls.length === 0 || topic.denied.length > 0 || this.#frames.size >= PRODUCE_LIMITS.frames) return;
    const until = Math.min(heldFrom(name), topic.calls[0]!.number < renewedAt ? renewedAt : Infinity);
    const count = countForFrame(topic, until);
    const isLarge = topic.calls[0]!.write.body.length > FRAME_CHARS_MAX;
    const isHttp = isLarge || !hasSocket;
    // The topic's own route reports an invalid name best.
    const isInvalid = typeof name !== "string" || !/^[\w.-]{1,249}$/.test(name);
    const isPlain = (isHttp && !hasFramesRoute) || (isInvalid && !isConditional(topic.calls[0]!));
    if (count === 0 || frames.length >= (layout && !isHttp && !isPlain ? IN_FLIGHT_MAX : 1)) return;
    if (frames.length > 0 && count === topic.calls.length && startMs < topic.gapEndMs) return;
    if (isPlain) {
      const call = topic.calls.shift()!;
      // `post` sends neither a condition nor a schema.
      if (isConditional(call) || call.hasSchema) call.settle(framesBlocked());
      else {
        topic.isPosting = true;
        call.post(() => (topic.isPosting = false));
      }
      return;
    }
    const calls = topic.calls.splice(0, layout ? count : 0);
    const writes = calls.map(({ write }) => write);
    const frame: ProduceFrame = { t: "produce", id: `p${++this.#lastId}`, topic: name, writes };
    if (calls[0]?.hasSchema) frame.schema = "latest";
    // The first frame is empty, but it is the one that creates the topic.
    if (layout ? calls[0]!.isState : topic.calls.some(({ isState }) => isState)) frame.state = true;
    if (layout) {
      frame.keyless_partition = layout.keyless_partition;
      frame.producer = this.#producers.pop() ?? { id: this.#newProducerId(), seq: 0 };
    }
    const partitions = layout?.partitions ?? 0;
    const framed: Framed = { frame, topic, calls, startMs, partitions, isLarge, route: null, retryAtMs: 0 };
    topic.gapEndMs = startMs + FRAME_GAP_MS;
    frames.push(framed);
    this.#frames.set(frame.id, framed);
    return framed;
  }

  #fail(framed: Framed, problem: Problem): void {
    this.#end(framed);
    const mayBeWritten = framed.route !== null || framed.frame.producer?.resent_partitions;
    for (const call of framed.calls) call.settle({ ...problem, side_effects: mayBeWritten ? "possible" : "none" });
  }

  #end(framed: Framed): void {
    const { frame, topic } = framed;
    const { id, producer } = frame;
    this.#frames.delete(id);
    topic.frames.splice(topic.frames.indexOf(framed), 1);
    if (producer && producer.seq < PRODUCE_LIMITS.seq) this.#producers.push({ id: producer.id, seq: producer.seq + 1 });
  }
}

/** The time that a frame's upload takes on a slow network. */
export function uploadMs({ calls }: Framed): number {
  return Math.floor(calls.reduce((sum, { write }) => sum + write.body.length, 0) / UPLOAD_CHARS_PER_MS);
}

/** The first call counts whatever its size. */
function countForFrame({ calls }: Topic, untilNumber: number): number {
  let [count, chars] = [0, 0];
  for (const call of calls) {
    const { write, number } = call;
    if (call.hasSchema !== calls[0]!.hasSchema || call.isState !== calls[0]!.isState) break;
    chars += write.body.length;
    if (number >= untilNumber || count === PRODUCE_LIMITS.writes || (count > 0 && chars > FRAME_CHARS_MAX)) break;
    count++;
  }
  return count;
}

function isConditional({ write }: Call): boolean {
  return "if_match" in write || "if_none_match" in write;
}

function lost({ name }: Topic): Problem {
  return noResponse("produce", `to ${name}`);
}

function reject({ frame, topic }: Framed, call: Call, problem: Problem, isPartial?: boolean): void {
  // A resent frame's first attempt may have been written, even if the resend is rejected. But the server looks for it
  // before it reports a conflict, and a replaced version never matches later. "No value" holds again after a delete, so
  // a delayed first attempt could still be stored.
  const isConflict = problem.status === 412;
  const isDecided = isConflict && (call.write.if_match ?? ABSENT_VERSION) !== ABSENT_VERSION;
  if (isPartial || (frame.producer?.resent_partitions && !isDecided))
    call.settle({ ...problem, ...(isConflict && { detail: LOST_CREATION }), side_effects: "possible" });
  else if (call.mayRenew && problem.status === 403 && problem.side_effects === "none")
    topic.denied.push([call, problem]);
  else call.settle(problem);
}
