import { expect, test } from "vitest";
import { randomBelow, seededRandom } from "./random.ts";
import { SmallMap } from "./small-map.ts";

test("it behaves like a Map while it grows and shrinks", () => {
  const random = seededRandom(1);
  const keys = [null, 0, ""];
  const [small, model] = [new SmallMap<string | number | null, number>(), new Map<string | number | null, number>()];
  const read = (map: typeof small | typeof model) => [
    [map.size, ...map, ...map.keys(), ...map.values()],
    keys.map((key) => [map.has(key), map.get(key)]),
  ];
  for (let step = 0; step < 500; step++) {
    const [key = null, action] = [keys[randomBelow(random, keys.length)], randomBelow(random, 10)];
    const [actual, expected] = [small, model].map((map) =>
      action < 4 ? map.set(key, step).size : action < 9 ? map.delete(key) : map.clear(),
    );
    expect([actual, read(small)]).toEqual([expected, read(model)]);
  }
});
