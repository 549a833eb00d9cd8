/** A worker's receives on a virtual clock, against a queue in memory whose requests take a commit's time. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { seededDraws } from "../../connect/test/uneven-logs.ts";
import type { ReceivedJob, ReceiveOptions } from "./backend.ts";
import {
  GATHER_MS,
  JobReserve,
  RESERVATION_MS,
  RESERVED_JOBS_MAX,
  RESERVED_LOCK_MS_MAX,
  STREAK_MIN,
} from "./job-reserve.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const COMMIT_MS = 3;
const pass = (ms: number) => vi.advanceTimersByTimeAsync(ms);

class Scenario {
  readonly reserve = new JobReserve();
  /** By offset. */
  readonly states: ("waiting" | "reserved" | "delivered" | "accepted")[] = Array(2_000).fill("waiting");
  readonly redelivered = new Set<number>();
  reservations = 0;
  lockMs = 30_000;
  failure: Error | null = null;

  count(state: Scenario["states"][number]): number {
    return this.states.filter((one) => one === state).length;
  }

  async receive(options: Partial<ReceiveOptions> = {}) {
    const queues = {
      receive: (_queue: string, { max }: ReceiveOptions) => this.#lock(max, "delivered"),
      reserve: async (_queue: string, { max }: ReceiveOptions) => {
        this.reservations++;
        if (this.failure !== null) throw this.failure;
        const jobs = await this.#lock(max, "reserved");
        const markAs = (state: "delivered" | "waiting") => (some: readonly ReceivedJob[]) => {
          for (const { record } of some) this.states[record.offset] = state;
        };
        return jobs.length === 0 ? null : { jobs, deliver: markAs("delivered"), end: markAs("waiting") };
      },
    };
    const all = { max: 1, waitMs: 0, lockMs: null, worker: "w", signal: new AbortController().signal, ...options };
    const response = this.reserve.receive(queues, "mail", all);
    const progress = { isDone: false };
    void response.then(() => (progress.isDone = true));
    for (await pass(0); !progress.isDone;) await pass(1);
    return response;
  }

  accept(jobs: readonly ReceivedJob[]): Promise<void> | undefined {
    for (const { receipt } of jobs) this.states[Number(receipt)] = "accepted";
    return this.reserve.beforeAcknowledging(jobs.map(({ receipt }) => ({ receipt, action: "accept" })));
  }

  async work(receives: number, handlerMs = 0, max = 1): Promise<ReceivedJob[][]> {
    const responses: ReceivedJob[][] = [];
    while (responses.length < receives) {
      const { jobs } = await this.receive({ max });
      responses.push([...jobs]);
      await pass(handlerMs);
      void this.accept(jobs);
    }
    return responses;
  }

  async #lock(max: number, state: "reserved" | "delivered"): Promise<ReceivedJob[]> {
    const offsets = [...this.states.keys()].filter((offset) => this.states[offset] === "waiting").slice(0, max);
    for (const offset of offsets) this.states[offset] = state;
    await new Promise((resolve) => setTimeout(resolve, COMMIT_MS));
    return offsets.map((offset) => ({
      receipt: String(offset),
      topic: "mail",
      partition: 0,
      record: { offset } as ReceivedJob["record"],
      deliveryCount: this.redelivered.has(offset) ? 2 : 1,
      lockMs: this.lockMs,
    }));
  }
}

test("QW4 a fast worker gets its jobs in order, from a few bounded reservations", async () => {
  const s = new Scenario();
  const offsets = (await s.work(1_000)).flat().map(({ record }) => record.offset);
  expect(offsets).toEqual([...Array(1_000).keys()]);
  expect(s.reservations).toBeGreaterThan(0);
  expect(s.reservations).toBeLessThan(20);
  expect(s.count("reserved")).toBeLessThanOrEqual(RESERVED_JOBS_MAX);
});

test.each([
  ["has just begun", STREAK_MIN - 1, 0],
  ["is slow", 50, 30],
  ["pauses", 50, RESERVATION_MS],
])("QW4 nothing is reserved for a worker that %s", async (_name, receives, handlerMs) => {
  const s = new Scenario();
  await s.work(receives, handlerMs);
  expect(s.reservations).toBe(0);
});

test("QW4 nothing is reserved with a long lock, which a crash of the server would leave behind", async () => {
  const s = new Scenario();
  s.lockMs = RESERVED_LOCK_MS_MAX + 1;
  await s.work(50);
  expect(s.reservations).toBe(0);
});

test("QW4 a redelivery has a response to itself", async () => {
  const s = new Scenario();
  s.redelivered.add(203).add(204);
  const responses = await s.work(60, 0, 5);
  expect(responses.filter((jobs) => jobs.some((job) => job.deliveryCount > 1)).map(({ length }) => length)).toEqual([
    1, 1,
  ]);
});

test("QW4 a failed reservation fails no receive, and is not repeated at once", async () => {
  const s = new Scenario();
  s.failure = new Error("no leader");
  expect([(await s.work(40)).flat().length, s.reservations]).toEqual([40, 1]);
});

test("QW5 accepts share one wait, but only while jobs are reserved", async () => {
  const s = new Scenario();
  expect(s.accept((await s.receive()).jobs)).toBeUndefined();
  await s.work(100);
  await pass(GATHER_MS);
  const gathered = s.accept((await s.receive()).jobs);
  expect(gathered).toBeDefined();
  expect(s.reserve.beforeAcknowledging([{ receipt: "0", action: "reject" }])).toBe(gathered);
});

test.each([1, 2, 3, 4, 5, 6])(
  "QW5 however a worker stops, only the jobs that it got stay locked (seed %d)",
  async (seed) => {
    const [s, draws] = [new Scenario(), seededDraws(seed)];
    const running: ReceivedJob[] = [];
    for (let round = 0; round < 8; round++) {
      const finished = (await s.work(draws.pick([STREAK_MIN - 1, STREAK_MIN, 24, 40]), draws.pick([0, 1]))).flat();
      running.push(...(await s.receive()).jobs);
      const stop = draws.pick(["connection", "terms", "time"]);
      if (stop === "connection") s.reserve.end();
      if (stop === "terms") running.push(...(await s.receive({ lockMs: 1_000 })).jobs);
      await pass(COMMIT_MS + (stop === "time" ? RESERVATION_MS : 0));
      expect([s.count("reserved"), s.count("delivered")]).toEqual([0, running.length]);
      expect([...finished, ...running].map(({ record }) => s.states[record.offset])).toEqual([
        ...finished.map(() => "accepted"),
        ...running.map(() => "delivered"),
      ]);
    }
    expect(s.reservations).toBeGreaterThan(0);
  },
);
