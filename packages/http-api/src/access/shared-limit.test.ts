import { ANONYMOUS, NODE_PRINCIPAL, type Principal } from "@vitrine/core";
import { expect, test } from "vitest";
import { SharedLimit } from "./shared-limit.ts";

const create = () => new SharedLimit(8, "too-many-tails", "full");
const visitor = (host: string): Principal => ({ type: "User", name: "shop", host, scope: [] });

/** Takes as many slots as the principal may. */
function fill(limit: SharedLimit, principal: Principal): (() => void)[] {
  const releases = [];
  while (limit.problemFor(principal) === null) releases.push(limit.take(principal));
  return releases;
}

test("a visitor leaves room for other visitors, and a user for other users", () => {
  const limit = create();
  const taken = ["a", "b", "c", "d"].map((host) => fill(limit, visitor(host)));
  expect(taken.map(({ length }) => length)).toEqual([2, 2, 2, 0]);
  expect(() => limit.take(visitor("d"))).toThrow("User:shop already has 6 open");
  expect(fill(limit, { type: "User", name: "bob" })).toHaveLength(2);
  for (const release of taken[0]!) release();
  expect(fill(limit, visitor("a"))).toHaveLength(2);
});

test.each([ANONYMOUS, NODE_PRINCIPAL])("$name may use the whole limit", (principal) => {
  const limit = create();
  expect(fill(limit, principal)).toHaveLength(8);
  expect(limit.problemFor(principal)).toMatchObject({ status: 503, detail: "full", retriable: true });
});

test("HA22 visitors with different keys have separate shares at one address", () => {
  const limit = create();
  const taken = ["a", "b", "c", "d"].map((visitorId) => fill(limit, { ...visitor("proxy"), visitorId }));
  expect(taken.map(({ length }) => length)).toEqual([2, 2, 2, 0]);
});
