import type { Engine } from "@vitrine/kafka-client/engine";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { catchUp } from "./metadata-barrier.ts";

beforeEach(() => vi.useFakeTimers());
afterEach(() => vi.useRealTimers());

const COMMITTED = {
  ok: true,
  body: { topics: [{ partitions: [{ errorCode: 0, highWatermark: 8, leaderEpoch: 2 }] }] },
};
const NO_CONTROLLER = { ok: false, reason: "no-controller" };
const [BEHIND, CURRENT] = [7, 8].map((offset) => ({ offset, epoch: 2 }));

/** Returns the values in turn, and then repeats the last. */
const inTurn = (values: unknown[]) => () => (values.length > 1 ? values.shift() : values[0]);

test.each([
  ["succeeds once the high watermark is applied", [COMMITTED], [BEHIND, BEHIND, CURRENT], true],
  ["fails if the node stays behind", [COMMITTED], [BEHIND], false],
  ["needs a record of the leader's epoch", [COMMITTED], [{ offset: 8, epoch: 1 }], false],
  ["waits out an election", [NO_CONTROLLER, COMMITTED], [BEHIND], false],
  ["accepts the local metadata if no controller responds", [NO_CONTROLLER], [BEHIND], true],
])("catching up %s", async (_title, responses, positions, isCurrent) => {
  const engine = {
    hasQuorum: () => true,
    controllerId: () => 1,
    call: inTurn(responses),
    metadataPosition: inTurn(positions),
  };
  const result = catchUp(engine as unknown as Engine);
  await vi.advanceTimersByTimeAsync(10_000);
  expect(await result).toBe(isCurrent);
});
