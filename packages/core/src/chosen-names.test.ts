import * as fc from "fast-check";
import { expect, test } from "vitest";
import { objectFactory, objectOf, ownValue } from "./index.ts";

const INHERITED = [
  "constructor",
  "toString",
  "valueOf",
  "hasOwnProperty",
  "isPrototypeOf",
  "__proto__",
  "__defineGetter__",
];

test("an object has exactly the given properties, whatever their names", async () => {
  const names = fc.oneof(fc.constantFrom(...INHERITED, "1", "", " "), fc.string());
  await fc.assert(
    fc.property(fc.uniqueArray(names), names, (held, other) => {
      const object = objectOf(held.map((name, at) => [name, at]));
      for (const [at, name] of held.entries()) {
        expect(object[name]).toBe(at);
        expect(ownValue(object, name)).toBe(at);
      }
      if (!held.includes(other)) expect(object[other]).toBeUndefined();
      expect(Object.entries(objectFactory(held)((at) => at))).toEqual(Object.entries(object));
      // The properties survive a JSON round trip, although JSON.parse creates an object with a prototype.
      const parsed = JSON.parse(JSON.stringify(object)) as Record<string, number>;
      expect(Object.keys(parsed).toSorted()).toEqual(held.toSorted());
      for (const [at, name] of held.entries()) expect(ownValue(parsed, name)).toBe(at);
      if (!held.includes(other)) expect(ownValue(parsed, other)).toBeUndefined();
    }),
  );
});

test("the last value of a duplicate name wins", () => {
  expect(
    objectOf([
      ["a", 1],
      ["a", 2],
    ]),
  ).toEqual({ a: 2 });
});
