import { expect, test } from "vitest";
import { type Refresh, RefreshSchedule } from "../../src/network-engine/refresh-schedule.ts";

/** A schedule on a virtual clock, whose first refresh ended at time 0. */
class Harness {
  readonly schedule: RefreshSchedule;
  nowMs = 0;
  isUp = true;
  fullWorkMs = 0;

  constructor(tracksCluster: boolean, topics: readonly string[] = []) {
    this.schedule = new RefreshSchedule(tracksCluster);
    for (const name of topics) this.schedule.use(name, 0);
    this.schedule.begin(0);
    this.schedule.end(true, 0, 0);
  }

  /** Advances the clock in steps of 10 ms, and returns the refreshes with their start times. */
  run(durationMs: number, eachStep: (nowMs: number) => void = () => {}): (Refresh & { atMs: number })[] {
    const refreshes = [];
    for (const endMs = this.nowMs + durationMs; this.nowMs < endMs; this.nowMs += 10) {
      eachStep(this.nowMs);
      if (this.schedule.dueMs() > this.nowMs) continue;
      const refresh = this.schedule.begin(this.nowMs);
      refreshes.push({ ...refresh, atMs: this.nowMs });
      const workMs = refresh.isFull ? this.fullWorkMs : 0;
      this.nowMs += workMs;
      this.schedule.end(this.isUp, workMs, this.nowMs);
    }
    return refreshes;
  }

  timeline(durationMs: number, eachStep?: (nowMs: number) => void): string[] {
    return this.run(durationMs, eachStep).map(({ atMs, topics }) => `${atMs} ${topics?.join() ?? "*"}`);
  }
}

test("MD1: lookups of tracked topics leave one refresh per second, which lists all topics only for a gateway", () => {
  const client = new Harness(false, ["a", "b"]);
  expect(client.timeline(2_500, (nowMs) => client.schedule.use("a", nowMs))).toEqual(["1000 a,b", "2000 a,b"]);
  const gateway = new Harness(true);
  expect(gateway.timeline(2_500, (nowMs) => gateway.schedule.use("a", nowMs))).toEqual(["1000 *", "2000 *"]);
});

test("MD2: a first lookup is loaded at once, and not by a refresh that was already in flight", () => {
  const { schedule } = new Harness(false, ["old"]);
  schedule.use("a", 1);
  expect(schedule.dueMs()).toBeLessThanOrEqual(1);
  expect(schedule.begin(1).topics).toEqual(["a"]);
  schedule.use("b", 2);
  expect(schedule.dueMs()).toBe(Number.POSITIVE_INFINITY);
  schedule.end(true, 2, 3);
  expect([schedule.isLoading("a"), schedule.isLoading("b")]).toEqual([false, true]);
  expect(schedule.begin(3).topics).toEqual(["b"]);
  schedule.end(false, 0, 4);
  expect(schedule.isLoading("b")).toBe(false);
});

test("MD2: illegal names are never requested", () => {
  const client = new Harness(false);
  client.schedule.use("no spaces", 0);
  client.schedule.request("x".repeat(40_000), "first", 0);
  expect(client.timeline(1_500)).toEqual(["1000 "]);
});

test("MD3: a listing starts at once and continues by age", () => {
  const client = new Harness(false, ["a"]);
  client.run(20);
  client.schedule.use(null, client.nowMs);
  expect(client.timeline(1_500)).toEqual(["20 *", "1020 *"]);
  expect([client.schedule.isTracked("a"), client.schedule.isTracked("listed")]).toEqual([true, false]);
});

test("MD5: requests are coalesced into named refreshes 50 ms apart", () => {
  const gateway = new Harness(true);
  const requestBoth = (nowMs: number) => ["a", "b"].map((name) => gateway.schedule.request(name, "first", nowMs));
  expect(gateway.timeline(160, requestBoth)).toEqual(["50 a,b", "100 a,b", "150 a,b"]);
});

test("MD5: a flood of names is bounded, and a full refresh can still be requested", () => {
  const gateway = new Harness(true);
  for (let index = 0; index < 5_000; index++) gateway.schedule.request(`topic-${index}`, "retry", 0);
  expect(gateway.run(100).map(({ topics }) => topics?.length)).toEqual([1_000]);
  gateway.schedule.request(null, "first", gateway.nowMs);
  expect(gateway.timeline(100)).toEqual(["100 *"]);
});

test("MD6: retries are prompt for 30 s and then left to the full refreshes, without delaying other topics or first attempts", () => {
  const gateway = new Harness(true);
  const { schedule } = gateway;
  const retry = (nowMs: number) => schedule.request("a", "retry", nowMs);
  expect(gateway.timeline(400, retry)).toEqual(["50 a", "160 a", "270 a", "380 a"]);
  gateway.run(28_600, retry);
  expect(gateway.run(1_000, retry).length).toBeGreaterThanOrEqual(8);
  gateway.run(1_000, retry);
  expect(gateway.run(2_500, retry).map(({ isFull }) => isFull)).toEqual([true, true, true]);
  schedule.request("b", "retry", gateway.nowMs);
  expect(gateway.timeline(100)).toEqual(["33500 a,b"]);
  schedule.request("a", "first", gateway.nowMs);
  expect(gateway.timeline(100)).toEqual(["33600 a"]);
});

test("MD6: the backoff restarts after two quiet seconds", () => {
  const gateway = new Harness(true);
  gateway.run(33_500, (nowMs) => gateway.schedule.request("a", "retry", nowMs));
  gateway.run(2_000);
  gateway.schedule.request("a", "retry", gateway.nowMs);
  expect(gateway.timeline(100)).toEqual(["35500 a"]);
});

test("MD7: two slow full refreshes delay the next, but not a named one", () => {
  const gateway = new Harness(true);
  gateway.fullWorkMs = 1_000;
  expect(gateway.timeline(5_000)).toEqual(["1000 *", "3000 *"]);
  gateway.schedule.request(null, "first", gateway.nowMs);
  gateway.schedule.request("a", "retry", gateway.nowMs);
  expect(gateway.timeline(9_000)).toEqual(["5000 a", "13000 *"]);
});

test("MD8: during an outage, requests and first lookups wait for the full refresh", () => {
  const client = new Harness(false, ["a"]);
  client.isUp = false;
  client.run(1_100);
  client.schedule.use("b", client.nowMs);
  const request = (nowMs: number) => client.schedule.request("a", "first", nowMs);
  expect(client.timeline(2_000, request)).toEqual(["2000 a,b", "3000 a,b"]);
});

test("MD9: configs are read every ten seconds, and for five seconds after they were altered", () => {
  const client = new Harness(false, ["a", "b"]);
  client.schedule.configsAltered("a", 0);
  const configs = (durationMs: number) => client.run(durationMs).map((refresh) => refresh.configs?.join() ?? "*");
  expect(configs(10_500)).toEqual(["a", "a", "a", "a", "", "", "", "", "", "*"]);
  client.schedule.configsAltered(null, client.nowMs);
  expect(configs(2_000)).toEqual(["*", ""]);
});

test("MD10: unused missing names and the listing become idle, existing topics never", () => {
  const { schedule } = new Harness(false, ["existing", "awaited", "forgotten"]);
  const exists = (name: string) => name === "existing";
  schedule.use(null, 0);
  expect(schedule.idle(exists, 299_999)).toEqual([]);
  schedule.use("awaited", 300_000);
  expect(schedule.idle(exists, 300_000)).toEqual(["forgotten", null]);
  schedule.untrack("forgotten");
  schedule.untrack(null);
  expect(schedule.begin(300_000).topics).toEqual(["existing", "awaited"]);
  for (let index = 0; index < 1_000; index++) schedule.use(`missing-${index}`, 300_001);
  expect(schedule.idle(exists, 300_002)).toEqual(["awaited"]);
});
