/** Applies fault rules to the frames of one WebSocket or `/frames` request (FI14). */
import { type ClientFrame, CLOSE, PRODUCE_LIMITS, type SubId } from "@vitrine/api";
import type { FaultPoint, FaultRule, FaultSubject, InjectedFault } from "@vitrine/core";
import { DEFERRED_FRAMES_MAX } from "../reading/subscriptions/deferred-frames.ts";
import { claimFault, injectedProblem, responseDelay, takesEffect } from "./injected-fault.ts";

export interface FaultyConnection {
  serve(frame: ClientFrame): void;
  /** Sends a message without offering it to `intercept`. */
  write(text: string, onUnsent?: () => void): void;
  /** Cuts the connection without a close frame, as a network failure does. */
  destroy(): void;
  close(code: number, reason: string): void;
  /** The group of a subscription, if it has one. */
  groupOf(id: SubId): string | undefined;
}

const RESPONSE = /^\{"t":"(?:produced|acked|jobs|acknowledged|error)","id":("(?:[^"\\]|\\.)*"|-?\d+)/;

export class FrameFaults {
  readonly #point: FaultPoint;
  readonly #connection: FaultyConnection;
  /** The first frame waits for a decision or a delay. The others must not overtake it. */
  readonly #frames: ClientFrame[] = [];
  /** The requests whose response a rule acts on, by their id as JSON. */
  readonly #awaited = new Map<string, InjectedFault>();

  constructor(point: FaultPoint, connection: FaultyConnection) {
    this.#point = point;
    this.#connection = connection;
  }

  take(frame: ClientFrame): void {
    const frames = this.#frames;
    if (frames.length === 0 && (this.#point.ruleCount === 0 || this.#subjectOf(frame) === null))
      return this.#connection.serve(frame);
    const isFull =
      frames.length >= DEFERRED_FRAMES_MAX ||
      (frame.t === "produce" && frames.filter(({ t }) => t === "produce").length >= PRODUCE_LIMITS.frames);
    if (isFull)
      this.#connection.close(CLOSE.tooMany, "too many frames are waiting behind one that a fault rule delays");
    else if (frames.push(frame) === 1) void this.#run();
  }

  /** Returns true if the message is the response that a rule acts on, and must not be sent. */
  intercept(text: string, onUnsent?: () => void): boolean {
    const id = this.#awaited.size === 0 ? undefined : RESPONSE.exec(text)?.[1];
    const fault = id === undefined ? undefined : this.#awaited.get(id);
    if (fault === undefined) return false;
    this.#awaited.delete(id!);
    void responseDelay(fault).then(() => {
      if (!this.#fail(fault.rule, id!)) this.#connection.write(text, onUnsent);
    });
    return true;
  }

  /** A subscription that is already open counts as one request for a new rule that disconnects. */
  async offer(subscriptions: readonly ClientFrame[], rule: FaultRule): Promise<void> {
    for (const frame of subscriptions) {
      const fault = await claimFault(this.#point, this.#subjectOf(frame)!, rule);
      if (fault !== null) return responseDelay(fault).then(() => this.#connection.destroy());
    }
  }

  /** Discards the frames that wait. */
  end(): void {
    this.#frames.splice(1);
  }

  async #run(): Promise<void> {
    for (let frame = this.#frames[0]; frame !== undefined; frame = this.#frames[0]) {
      const subject = this.#point.ruleCount === 0 ? null : this.#subjectOf(frame);
      const fault = subject && (await claimFault(this.#point, subject));
      if (fault === null) this.#connection.serve(frame);
      else await this.#inject(frame, fault);
      this.#frames.shift();
    }
  }

  async #inject(frame: ClientFrame, fault: InjectedFault): Promise<void> {
    const id = JSON.stringify("id" in frame ? frame.id : null);
    // A subscription has no single response to act on.
    if (frame.t !== "sub" && takesEffect(fault.rule)) {
      this.#awaited.set(id, fault);
      return this.#connection.serve(frame);
    }
    await responseDelay(fault);
    if (!this.#fail(fault.rule, id)) this.#connection.serve(frame);
  }

  /** Returns false for a rule that only delays. */
  #fail(rule: FaultRule, id: string): boolean {
    if (rule.disconnect !== null) this.#connection.destroy();
    else if (rule.error !== null)
      this.#connection.write(`{"t":"error","id":${id},"problem":${JSON.stringify(injectedProblem(rule))}}`);
    return rule.disconnect !== null || rule.error !== null;
  }

  #subjectOf(frame: ClientFrame): FaultSubject | null {
    const via = "websocket";
    switch (frame.t) {
      case "produce":
        // A frame without writes only requests the partition count.
        if (frame.writes.length === 0) return null;
        return { request: "Produce", via, topics: [{ name: frame.topic, partitions: null }] };
      case "sub": {
        if (!("topics" in frame)) return null;
        const partitions = ("partitions" in frame ? frame.partitions : null) ?? null;
        const groups = "group" in frame ? [frame.group] : [];
        return { request: "Fetch", via, groups, topics: frame.topics.map((name) => ({ name, partitions })) };
      }
      case "ack": {
        const group = frame.commit === false ? undefined : this.#connection.groupOf(frame.id);
        return group === undefined ? null : { request: "OffsetCommit", via, groups: [group] };
      }
      case "receive":
        return { request: "ShareFetch", via, groups: [frame.queue] };
      case "acknowledge":
        return { request: "ShareAcknowledge", via, groups: [frame.queue] };
      default:
        return null;
    }
  }
}
