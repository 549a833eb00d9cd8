/** Timing that a real cluster cannot reproduce on demand. Everything else is in `e2e/tests/clients/contract/`. */
import { afterEach, expect, test, vi } from "vitest";
import { Consumer } from "./consumer.ts";
import { fakeEngine } from "../../test/fake-engine.ts";

const PARTITION = { topic: "t", partition: 0 };

function consumerOf(call: () => Promise<unknown>): Consumer {
  const topic = { name: "t", topicId: "first", partitions: [{ partition: 0, leader: 1, leaderEpoch: 0 }] };
  const consumer = new Consumer(fakeEngine({ topic: () => topic, onMetadata: () => () => {}, call }));
  consumer.assign([PARTITION]);
  consumer.seek(PARTITION, 0);
  return consumer;
}

afterEach(() => {
  vi.restoreAllMocks();
  vi.useRealTimers();
});

test("CO9 a partition is retried even if its delay ends just before the poll starts to wait", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  // The clock advances whenever it is read, so for some step the delay ends between any two readings.
  for (let stepMs = 10; stepMs <= 60; stepMs += 5) {
    let nowMs = 0;
    vi.spyOn(performance, "now").mockImplementation(() => (nowMs += stepMs));
    const call = vi.fn(() => new Promise(() => {})).mockResolvedValueOnce({ ok: false, reason: "disconnected" });
    const consumer = consumerOf(call);
    const poll = consumer.poll({ timeoutMs: Infinity });
    await vi.advanceTimersByTimeAsync(1_000);
    expect(call, `with a step of ${stepMs} ms`).toHaveBeenCalledTimes(2);
    await consumer.close();
    await poll;
  }
});

test("an unexpected error in a fetch is thrown by the poll", async () => {
  const consumer = consumerOf(() => Promise.reject(new RangeError("out of memory")));
  await expect(consumer.poll({ timeoutMs: Infinity })).rejects.toThrow("out of memory");
  await consumer.close();
});
