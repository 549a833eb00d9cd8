import { ANONYMOUS, NODE_PRINCIPAL, type Principal } from "@vitrine/core";
import { expect, test } from "vitest";
import { CallerShares } from "./caller-shares.ts";

const ANN = { type: "User", name: "ann", host: "a" };
const TOKEN = { ...ANN, scope: [] };

test.each<[string, Principal[], number[]]>([
  ["a user gets three quarters", [ANN, { ...ANN, host: "b" }, { ...ANN, name: "bob" }], [8, 0, 8]],
  ["a token gets a quarter per address", [TOKEN, { ...TOKEN, host: "b" }, ANN], [3, 3, 2]],
  ["each visitor gets a quarter", ["x", "y", "z"].map((visitorId) => ({ ...TOKEN, visitorId })), [3, 3, 2]],
  ["nodes and anonymous callers get all", [NODE_PRINCIPAL, ANONYMOUS], [10, 10]],
])("of 10 slots, %s, and again after releasing them", (_, principals, counts) => {
  const shares = new CallerShares();
  for (let round = 0; round < 2; round++) {
    const taken = principals.map((one) =>
      Array.from({ length: 10 }).flatMap(() => (shares.exhaustedShare(one, 10) ? [] : [shares.add(one)])),
    );
    expect([taken.map(({ length }) => length), shares.open]).toEqual([counts, taken.flat().length]);
    for (const release of taken.flat()) release();
  }
});
