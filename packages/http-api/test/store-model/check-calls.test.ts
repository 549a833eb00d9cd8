import { expect, test } from "vitest";
import type { Call } from "./books.ts";
import { explainWrites } from "./check-calls.ts";
import type { KeyHistory } from "./key-history.ts";
import type { CopiedRecord } from "./log-copy.ts";

/** Bob books the seat at about the time of Ann's first release, and Ann's tombstone follows much later. */
const HISTORY: KeyHistory = [
  { value: undefined, from: 0, certainAt: 0, until: 22 },
  { value: ["w1"], record: { sender: "bob" } as CopiedRecord, from: 17, certainAt: 22, until: 47 },
  { value: undefined, record: { sender: "ann" } as CopiedRecord, from: 41, certainAt: 47, until: Infinity },
];

const release = (calledAt: number, endedAt: number): Call => ({
  id: `w${calledAt}`,
  client: "ann",
  store: "store",
  key: "seat-1",
  method: "update",
  change: "release",
  inputs: [],
  calledAt,
  endedAt,
  outcome: { type: "resolved", value: undefined },
});

test("the model does not explain a record by a call that ended before it was stored", () => {
  const [early, late] = [release(15, 20), release(40, 50)];
  expect(explainWrites("ann", [early, late], HISTORY)).toEqual(new Map([[late, 2]]));
  expect(explainWrites("ann", [early], HISTORY)).toContain("does not agree");
});
