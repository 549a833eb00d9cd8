import { expect, test } from "vitest";
import { type BatchOptions, testBatch } from "../../../test/log/batches.ts";
import { epochsOf } from "../../../test/sqlite/stopped-copy.ts";
import type { BatchRow } from "../reading/read-statements.ts";
import { NO_SIDE_TABLES } from "../writing/log-state.ts";
import { ReplayedState } from "./replayed-state.ts";

const rowOf = (options: BatchOptions) => ({ bytes: Buffer.from(testBatch(options).bytes) }) as BatchRow;

test("epochs continue from the shared end, and never decrease", () => {
  const state = new ReplayedState({ epochs: epochsOf([1, 0], [9, 4]), producers: [] }, 4, 0);
  expect([1, 3, 3, 2].map((epoch, at) => state.append(rowOf({ baseOffset: 4 + at, epoch })))).toEqual([
    true,
    true,
    true,
    false,
  ]);
  expect(state.sideFrom(2).epochs).toEqual(epochsOf([1, 2], [3, 5]));
});

test("only aborted transactions are recorded, each with the last stable offset after its marker", () => {
  const state = new ReplayedState(NO_SIDE_TABLES, 0, 0);
  const write = (producerId: number) => ({ producerId, isTransactional: true, baseSequence: 0 });
  const end = (producerId: number, commits = false) => ({ producerId, marker: { commits, coordinatorEpoch: 0 } });
  for (const [baseOffset, batch] of [write(1), write(2), write(3), end(1), end(2, true), end(3), end(4)].entries())
    expect(state.append(rowOf({ baseOffset, ...batch }))).toBe(true);
  expect(state.aborted).toEqual([
    { producer_id: 1, first_offset: 0, last_offset: 3, last_stable_offset: 1 },
    { producer_id: 3, first_offset: 2, last_offset: 5, last_stable_offset: 6 },
  ]);
  const { producers } = new ReplayedState(state.sideFrom(0), 1, 0).sideFrom(0);
  expect(producers.flatMap(({ batches }) => batches.map(({ lastOffset }) => lastOffset))).toEqual([0]);
});
