/**
 * Traffic to look at, made by this page until it is stopped or closed: it writes orders over HTTP and reads them as two consumer groups, one of which is too slow.
 * They are members like any other, so all that the console shows of them is real.
 */
import type { GroupLagReply } from "@vitrine/api";
import { LiveSocket, ProblemError } from "@vitrine/live-client";
import type { GroupHandle } from "@vitrine/live-client";
import { createStore } from "zustand/vanilla";
import { explain } from "../rest/problem-error.ts";
import { liveHttp } from "../rest/http.ts";
import { address } from "../url/root.ts";

export const trafficTopic = "demo-orders";
const [fastGroup, slowGroup] = ["demo-fast", "demo-slow"];
export const trafficGroups: readonly string[] = [fastGroup, slowGroup];
const partitions = 6;
const recordsPerSecond = 120;
/** Of the slow group: it falls behind before one's eyes. */
const slowPerSecond = 60;
const tickMs = 250;
/** After a pause, as of a sleeping laptop, nothing is made up for. */
const batchMax = 500;
/** A group can be deleted only when its member has left; another page may keep it in use. */
const deleteAttempts = 30;
const deleteBackoffMs = 500;

export interface TrafficState {
  readonly running: boolean;
  readonly written: number;
  /** Why it ended by itself. */
  readonly fault: string | null;
}

export const trafficStore = createStore<TrafficState>(() => ({ running: false, written: 0, fault: null }));

class TrafficMaker {
  #socket: LiveSocket | null = null;
  #groups: readonly GroupHandle[] = [];
  #timer: ReturnType<typeof setInterval> | null = null;
  #lastMs = 0;
  #isWriting = false;
  #next = 0;

  async start(): Promise<void> {
    if (trafficStore.getState().running) return;
    trafficStore.setState({ running: true, written: 0, fault: null });
    try {
      await liveHttp.createTopic(trafficTopic, { partitions });
    } catch (error) {
      return this.#end(error);
    }
    if (!trafficStore.getState().running) return;
    const socket = new LiveSocket({ gateways: [address], client: "vitrine-console/traffic" });
    this.#socket = socket;
    const join = (group: string, perSecond: number) =>
      socket.group(
        { group, topics: [trafficTopic], from: "latest" },
        {
          records: ({ records }) => new Promise((next) => setTimeout(next, (records.length * 1_000) / perSecond)),
          failed: (problem) => this.#end(new Error(problem.detail ?? problem.title)),
        },
      );
    this.#groups = [join(fastGroup, 100 * recordsPerSecond), join(slowGroup, slowPerSecond)];
    socket.start();
    this.#lastMs = performance.now();
    this.#timer = setInterval(() => void this.#write(), tickMs);
  }

  stop(): void {
    if (this.#timer !== null) clearInterval(this.#timer);
    this.#timer = null;
    const hasJoined = this.#groups.length > 0;
    for (const group of this.#groups) group.close();
    this.#groups = [];
    const socket = this.#socket;
    this.#socket = null;
    // The members say goodbye first.
    setTimeout(() => socket?.stop(), 1_000);
    trafficStore.setState({ running: false });
    if (hasJoined) for (const group of trafficGroups) void deleteDemoGroup(group);
  }

  /** A hidden tab is called less often: what is due counts, not the ticks. */
  async #write(): Promise<void> {
    if (this.#isWriting) return;
    const now = performance.now();
    const due = Math.min(batchMax, Math.floor(((now - this.#lastMs) * recordsPerSecond) / 1_000));
    if (due === 0) return;
    this.#lastMs = now;
    this.#isWriting = true;
    try {
      await liveHttp.produce(trafficTopic, JSON.stringify(Array.from({ length: due }, () => orderOf(this.#next++))));
      trafficStore.setState(({ written }) => ({ written: written + due }));
    } catch (error) {
      // A broker that was killed is part of the show; a topic that was deleted ends it.
      if (explain(error).title === "Unknown topic or partition") this.#end(error);
    } finally {
      this.#isWriting = false;
    }
  }

  #end(error: unknown): void {
    this.stop();
    trafficStore.setState({ fault: explain(error).text });
  }
}

/** Left behind, a demo group would be reported as stopped. One with offsets in another topic is not only ours. */
async function deleteDemoGroup(group: string): Promise<void> {
  for (let attempt = 0; attempt < deleteAttempts; attempt++) {
    await new Promise((resume) => setTimeout(resume, deleteBackoffMs));
    if (trafficStore.getState().running) return;
    try {
      const lag = JSON.parse(
        await liveHttp.text("GET", `/groups/${group}/lag`, { accept: "application/json" }),
      ) as GroupLagReply;
      if (lag.partitions.every(({ topic }) => topic === trafficTopic)) await liveHttp.deleteGroup(group);
      return;
    } catch (error) {
      if (error instanceof ProblemError && error.problem.status === 404) return;
    }
  }
}

export const trafficMaker = new TrafficMaker();

const goods = ["tea", "coffee", "bread", "honey", "apples"];
const cities = ["Amsterdam", "Lisbon", "Oslo", "Vienna"];

function orderOf(n: number): { readonly key: string; readonly value: object } {
  const value = { order: n, item: goods[n % goods.length], amount: 1 + (n % 4), city: cities[(n * 7) % cities.length] };
  return { key: `customer-${(n * 31) % 97}`, value };
}
