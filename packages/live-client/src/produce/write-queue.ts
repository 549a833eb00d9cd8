/** Batches produce calls into frames, and resends them after a reconnect (WB1 to WB4). It has no clock or timer. */
import { type ErrorFrame, type Problem, PRODUCE_LIMITS, type ProducedFrame, type ProduceFrame } from "@vitrine/api";
import { noResponse } from "../problem-error.ts";

/** Even if each character takes three bytes, the frame is below the server's limit. */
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

export interface Call {
  readonly write: ProduceFrame["writes"][number];
  readonly startMs: number;
  settle(result: ProducedFrame["results"][number] | Problem): void;
  /** Sends the call as an HTTP request instead, and settles it after `onEnd`. */
  post(onEnd: () => void): void;
}

interface Topic {
  readonly name: string;
  readonly calls: Call[];
  frames: number;
  requests: number;
  gapEndMs: number;
  layout?: Pick<ProducedFrame, "partitions" | "keyless_partition">;
}

interface Sent {
  readonly frame: ProduceFrame;
  readonly topic: Topic;
  readonly calls: readonly Call[];
  readonly partitions: number;
  readonly startMs: number;
}

export class WriteQueue {
  readonly #newProducerId: () => string;
  readonly #topics = new Map<string, Topic>();
  /** In the order of sending. */
  readonly #sent = new Map<unknown, Sent>();
  /** Leaders remember each id for a day, so one without a frame in flight is used again. */
  readonly #producers: { id: string; seq: number }[] = [];
  #lastId = 0;

  constructor(newProducerId: () => string) {
    this.#newProducerId = newProducerId;
  }

  get hasFrames(): boolean {
    return this.#sent.size > 0;
  }

  add(name: string, call: Call): void {
    if (!this.#topics.has(name)) this.#topics.set(name, { name, calls: [], frames: 0, requests: 0, gapEndMs: 0 });
    this.#topics.get(name)!.calls.push(call);
  }

  /** The new frames to send. */
  takeFrames(nowMs: number): ProduceFrame[] {
    const frames: ProduceFrame[] = [];
    for (const topic of this.#waiting())
      while (topic.calls.length > 0 && topic.requests === 0 && this.#sent.size < PRODUCE_LIMITS.frames) {
        const count = countForFrame(topic);
        if (topic.frames >= (count > 0 && topic.layout ? IN_FLIGHT_MAX : 1)) break;
        if (topic.frames > 0 && count === topic.calls.length && nowMs < topic.gapEndMs) break;
        if (count === 0) post(topic, 1);
        else frames.push(this.#frameOf(topic, count, nowMs));
      }
    return frames;
  }

  /** The frames to send first on a new connection. */
  resend(): ProduceFrame[] {
    return Array.from(this.#sent.values(), ({ frame, partitions }) => {
      if (frame.producer) frame.producer.resent_partitions = partitions;
      return frame;
    });
  }

  /** Sends the waiting calls over HTTP. Frames in flight fail, because a request could duplicate them. */
  postAll(): void {
    for (const sent of this.#sent.values()) this.#fail(sent, lost(sent.topic));
    for (const topic of this.#waiting()) post(topic, Infinity);
  }

  onResponse(response: ProducedFrame | ErrorFrame): void {
    const sent = this.#sent.get(response.id);
    if (sent === undefined) return;
    const { topic, calls } = sent;
    if (response.t === "error") {
      if (calls.length === 0) for (const call of topic.calls.splice(0)) call.settle(response.problem);
      return this.#fail(sent, response.problem);
    }
    const { results, ...layout } = response;
    this.#end(sent);
    topic.layout = layout;
    topic.calls.unshift(...calls.filter((_, index) => results[index]!.redirected));
    for (const [index, result] of results.entries())
      if (result.problem) calls[index]!.settle(problemOf(sent, result.problem as Problem, result.offsets.length > 0));
      else if (!result.redirected) calls[index]!.settle(result);
  }

  expire(nowMs: number): void {
    const isDue = ({ startMs }: Call | Sent) => nowMs - startMs >= TIMEOUT_MS;
    for (const sent of this.#sent.values()) if (isDue(sent)) this.#fail(sent, lost(sent.topic));
    for (const topic of this.#topics.values())
      for (const call of topic.calls.splice(0, topic.calls.filter(isDue).length))
        call.settle({ ...lost(topic), side_effects: "none" });
  }

  /** The topics with waiting calls, longest wait first, so that none starves. */
  #waiting(): Topic[] {
    const waiting: Topic[] = [];
    for (const topic of this.#topics.values())
      if (topic.calls.length > 0) waiting.push(topic);
      else if (this.#topics.size > IDLE_TOPICS_MAX && topic.frames + topic.requests === 0)
        this.#topics.delete(topic.name);
    return waiting.toSorted((a, b) => a.calls[0]!.startMs - b.calls[0]!.startMs);
  }

  /** A topic's first frame is empty: a resend must state the partition count from before the write. */
  #frameOf(topic: Topic, count: number, startMs: number): ProduceFrame {
    const { name, layout } = topic;
    const calls = topic.calls.splice(0, layout ? count : 0);
    const writes = calls.map(({ write }) => write);
    const frame: ProduceFrame = { t: "produce", id: `p${++this.#lastId}`, topic: name, writes };
    if (layout) {
      frame.keyless_partition = layout.keyless_partition;
      frame.producer = this.#producers.pop() ?? { id: this.#newProducerId(), seq: 0 };
    }
    topic.frames++;
    topic.gapEndMs = startMs + FRAME_GAP_MS;
    this.#sent.set(frame.id, { frame, topic, calls, startMs, partitions: layout?.partitions ?? 0 });
    return frame;
  }

  #fail(sent: Sent, problem: Problem): void {
    this.#end(sent);
    for (const call of sent.calls) call.settle(problemOf(sent, problem));
  }

  #end({ frame: { id, producer }, topic }: Sent): void {
    this.#sent.delete(id);
    topic.frames--;
    if (producer && producer.seq < PRODUCE_LIMITS.seq) this.#producers.push({ id: producer.id, seq: producer.seq + 1 });
  }
}

/** 0 if the first call needs HTTP: it is too large, or the route should report its invalid topic name. */
function countForFrame({ name, calls }: Topic): number {
  if (typeof name !== "string" || !/^[\w.-]{1,249}$/.test(name)) return 0;
  let [count, chars] = [0, 0];
  while (count < PRODUCE_LIMITS.writes && (chars += calls[count]?.write.body.length ?? Infinity) <= FRAME_CHARS_MAX)
    count++;
  return count;
}

function post(topic: Topic, count: number): void {
  for (const call of topic.calls.splice(0, count)) {
    topic.requests++;
    call.post(() => topic.requests--);
  }
}

function lost({ name }: Topic): Problem {
  return noResponse("produce", `to ${name}`);
}

/** A resent frame's first attempt may have been written, even if the resend is rejected. */
function problemOf({ frame }: Sent, problem: Problem, isPartial?: boolean): Problem {
  return isPartial || frame.producer?.resent_partitions ? { ...problem, side_effects: "possible" } : problem;
}
