import type { Uuid } from "@vitrine/core";
import { expect, test } from "vitest";
import { PeerWatch, type ProbeResult } from "./peer-watch.ts";

const [FIRST, SECOND] = ["first", "second"] as [Uuid, Uuid];
const [INTERVAL_MS, RETRY_MS] = [1_200, 100];
const FAILED: ProbeResult = { type: "failed" };

/** Watches node 2. Each step takes a millisecond. */
function watching() {
  const watch = new PeerWatch(2, { intervalMs: INTERVAL_MS, retryMs: RETRY_MS, clockOriginMs: undefined });
  watch.registeredIncarnation = FIRST;
  const time = { nowMs: 0, wallErrorMs: 0 };
  const next = () => ({ nowMs: ++time.nowMs, wallMs: time.nowMs + time.wallErrorMs });
  const from = (incarnationId: Uuid, { nodeId = 2, aheadMs = 0 } = {}): ProbeResult => ({
    type: "response",
    response: { nodeId, incarnationId, wallMs: time.nowMs + 2 + aheadMs, atSenderAddress: "this-process" },
  });
  const send = () => watch.onProbeSent(next());
  const receive = (result: ProbeResult) => watch.onProbeResult(result, next());
  const probe = (result: ProbeResult) => (send(), receive(result));
  const hear = (incarnationId = FIRST) =>
    watch.onProbeReceived({ nodeId: 2, incarnationId, wallMs: time.nowMs }, `${incarnationId}-host`, next().nowMs);
  const findings = () => [watch.isUnreachable(time.nowMs), watch.duplicateAddress(time.nowMs)];
  return { watch, time, from, send, receive, probe, hear, findings };
}

test.each([
  ["a closed port", () => FAILED],
  ["another node at its address", (from: ReturnType<typeof watching>["from"]) => from(SECOND, { nodeId: 3 })],
])("HF2 HF3 %s makes a running broker unreachable after three probes, and one response ends that", (_what, miss) => {
  const { from, probe, hear, findings } = watching();
  const afterEach = [1, 2, 3, 4].map(() => {
    hear();
    const [isUnreachable] = findings();
    probe(miss(from));
    return isUnreachable;
  });
  expect(afterEach).toEqual([false, false, false, true]);
  probe(from(FIRST));
  expect(findings()).toEqual([false, null]);
});

test("HF3 a pause of any length costs a broker one probe", () => {
  const { send, receive, probe, hear, findings } = watching();
  hear();
  for (let count = 0; count < 20; count++) probe(FAILED);
  // It resumes just before this probe times out.
  send();
  hear();
  receive(FAILED);
  hear();
  probe(FAILED);
  hear();
  expect(findings()).toEqual([false, null]);
});

test("HF3 a process that is not registered yet, such as one at a new address, misses no probes", () => {
  const { watch, probe, hear, findings } = watching();
  for (let count = 0; count < 5; count++) {
    hear(SECOND);
    probe(FAILED);
  }
  watch.registeredIncarnation = SECOND;
  hear(SECOND);
  expect(findings()).toEqual([false, null]);
});

test("HF4 HF5 a second process is told so and reported, also while the real one is down, until it falls silent", () => {
  const { time, from, probe, hear, findings } = watching();
  probe(from(FIRST));
  expect([hear(FIRST), hear(SECOND)]).toEqual(["this-process", "no-response"]);
  probe(from(FIRST));
  expect([hear(SECOND), ...findings()]).toEqual(["another-process", false, null]);
  probe(FAILED);
  expect([hear(SECOND), ...findings()]).toEqual(["another-process", false, "second-host"]);
  time.nowMs += 3 * INTERVAL_MS;
  expect(findings()).toEqual([false, null]);
});

test("HF4 a successor is not a copy because its predecessor's response arrives late", () => {
  const { from, send, receive, probe, hear, findings } = watching();
  hear(FIRST);
  send();
  hear(SECOND);
  receive(from(FIRST));
  expect([hear(SECOND), hear(SECOND)]).toEqual(["no-response", "no-response"]);
  probe(from(SECOND));
  hear(FIRST);
  expect([hear(SECOND), ...findings()]).toEqual(["this-process", false, null]);
});

test("HF7 a copy that gets the node's address becomes the node", () => {
  const { from, probe, hear, findings } = watching();
  hear(SECOND);
  probe(from(FIRST));
  hear(SECOND);
  hear(SECOND);
  probe(from(SECOND));
  expect([hear(SECOND), ...findings()]).toEqual(["this-process", false, null]);
});

test("HF1 an unknown caller brings the next probe forward, but not beyond the retry interval", () => {
  const { watch, from, probe, hear } = watching();
  probe(from(FIRST));
  hear(FIRST);
  expect(watch.nextProbeMs).toBe(2 + INTERVAL_MS);
  hear(SECOND);
  expect(watch.nextProbeMs).toBe(1 + RETRY_MS);
});

test("HF11 HF13 a probe that spans a suspend measures no offset, and a failed one keeps the last reading", () => {
  const { watch, time, from, send, receive, probe } = watching();
  probe(from(FIRST, { aheadMs: 5_000 }));
  expect([watch.clockAheadMs, watch.clockOriginMs]).toEqual([5_000, 5_000]);
  probe(FAILED);
  expect([watch.clockAheadMs, watch.clockOriginMs]).toEqual([null, 5_000]);
  send();
  time.wallErrorMs = 3_600_000;
  receive(from(FIRST));
  expect(watch.clockAheadMs).toBeNull();
});
