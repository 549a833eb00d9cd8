import { expect, test, vi } from "vitest";
import { SilentBrokers } from "./silent-brokers.ts";

test("a busy broker is waited for, and a silent one only once, with one request at a time", async () => {
  vi.useFakeTimers();
  const brokers = new SilentBrokers(1_000);
  const sent: PromiseWithResolvers<string | null>[] = [];
  const ask = (broker: number) => {
    const asked = { result: "waiting" as string | null };
    const request = () => (sent[sent.length] = Promise.withResolvers<string | null>()).promise;
    void brokers.ask(broker, request).then((result) => (asked.result = result));
    return asked;
  };
  const after = async (ms: number, asked: ReturnType<typeof ask>, response?: string | null) => {
    await vi.advanceTimersByTimeAsync(ms);
    if (response !== undefined) sent.at(-1)!.resolve(response);
    await vi.advanceTimersByTimeAsync(0);
    return asked.result;
  };
  expect(await after(900, ask(1), "busy")).toBe("busy");
  expect(await after(1_000, ask(1))).toBeNull();
  expect([await after(0, ask(1)), await after(0, ask(1), null), sent.length]).toEqual([null, null, 2]);
  // The request has timed out, so a probe follows, and its late response ends the silence.
  expect([await after(100, ask(1)), await after(0, ask(1), "late"), sent.length]).toEqual([null, null, 3]);
  expect(await after(900, ask(1), "back")).toBe("back");
  vi.useRealTimers();
});
