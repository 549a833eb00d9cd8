/** What the list says while the cluster recovers. */
import { afterEach, expect, test, vi } from "vitest";
import { cluster } from "../../test/consumed-cluster.ts";
import { EMPTY_PIPELINE } from "../pipeline/pipeline-source.ts";

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

function scene(pipeline = EMPTY_PIPELINE) {
  const parts = cluster(async () => pipeline);
  const titles = () =>
    parts.monitor.list(undefined).problems.flatMap((one) => [one, ...one.symptoms].map(({ title }) => title));
  /** What happens between a change of the metadata and the next frame. No time passes. */
  const showChange = () => {
    parts.live.applyMetadata();
    parts.live.refresh();
  };
  return { ...parts, titles, showChange };
}

test("PB99: a problem leaves the list with the frame that shows its repair", () => {
  const { engine, pass, titles, showChange } = scene();
  engine.setBroker(3, { fenced: true });
  for (const partition of [0, 1]) engine.setPartition("orders", partition, { isr: [1, 2] });
  showChange();
  pass(15);
  expect(titles()).toEqual(["Broker 3 is fenced", "Replicas on broker 3 are out of sync"]);
  engine.setBroker(3, { fenced: false });
  showChange();
  expect(titles()).toEqual(["Replicas on broker 3 are out of sync"]);
  for (const partition of [0, 1]) engine.setPartition("orders", partition, { isr: [1, 2, 3] });
  showChange();
  expect(titles()).toEqual([]);
});

test("PB18: without a known queue, a failure to list them is reported only if no outage explains it", async () => {
  const gaps = [{ list: "queues", reason: "not every broker has listed its groups" }] as const;
  const { engine, monitor, pass, titles, showChange } = scene({ ...EMPTY_PIPELINE, gaps });
  engine.create("__consumer_offsets", 1);
  engine.setPartition("__consumer_offsets", 0, { leader: -1 });
  showChange();
  pass(1);
  await monitor.gathered();
  pass(30);
  expect(titles()).toEqual(["Topic __consumer_offsets has 1 partition offline"]);
  engine.setPartition("__consumer_offsets", 0, { leader: 1 });
  showChange();
  pass(5);
  expect(titles()).toEqual([]);
  pass(30);
  expect(titles()).toEqual(["Some queues cannot be checked"]);
});

test("PB112: after the clock is set back, a stall is still reported and cleared, and begins in the past", () => {
  const { pass, join, problems } = scene();
  const group = join("g");
  const consume = (end: number) => group.commit(end, end);
  pass(20, consume);
  expect(pass(90)).toEqual(["warning group-stalled"]);
  vi.setSystemTime(Date.now() - 10 * 86_400_000);
  expect(pass(90)).toEqual(["warning group-stalled"]);
  expect(Date.now() - problems()[0]!.since).toBeGreaterThan(0);
  expect(pass(20, consume)).toEqual([]);
  expect(group.row()).toMatchObject({ verdict: "caught_up" });
});

test("PB112: a wait that began before the clock was set back becomes a stall", () => {
  const { pass, join } = scene();
  const group = join("g");
  pass(20, (end) => group.commit(end, end));
  pass(2);
  vi.setSystemTime(Date.now() - 10 * 86_400_000);
  expect(pass(90)).toEqual(["warning group-stalled"]);
});

/** The machine sleeps for an hour. Linux stops the monotonic clock meanwhile, but macOS and SIGSTOP do not. */
const SLEEPS: [string, () => unknown][] = [
  ["both clocks", () => vi.advanceTimersByTime(3_600_000)],
  ["the wall clock", () => vi.setSystemTime(Date.now() + 3_600_000)],
];

test.each(SLEEPS)("PB7: after a sleep that moves %s, only a lasting lack of a quorum is reported", (_name, sleep) => {
  const { engine, live, pass, titles } = scene();
  live.wakeUps.start();
  const titlesWithoutQuorum = (seconds: number) => {
    engine.quorum = false;
    pass(seconds);
    const listed = titles();
    engine.quorum = true;
    pass(20);
    return listed;
  };
  pass(20);
  sleep();
  expect(titlesWithoutQuorum(4)).toEqual([]);
  expect(titlesWithoutQuorum(4)).toContain("No controller quorum");
  sleep();
  expect(titlesWithoutQuorum(8)).toContain("No controller quorum");
});

test.each(SLEEPS)("PB112: a sleep that moves %s does not turn a wait into a stall", (_name, sleep) => {
  const { live, pass, join } = scene();
  live.wakeUps.start();
  const group = join("g");
  pass(20, (end) => group.commit(end, end));
  pass(3);
  sleep();
  for (let second = 0; second < 20; second++) expect(pass(1)).toEqual([]);
  expect(pass(90)).toEqual(["warning group-stalled"]);
});
