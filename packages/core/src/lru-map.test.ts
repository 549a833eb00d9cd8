import { expect, test } from "vitest";
import { LruMap } from "./lru-map.ts";
import { randomBelow, seededRandom } from "./random.ts";

test.each([1, 2, 5])("the %i most recently used entries stay, in the order of their use", (sizeMax) => {
  const random = seededRandom(sizeMax);
  const map = new LruMap<number, number>(sizeMax);
  let model: (readonly [number, number])[] = [];
  for (let step = 0; step < 500; step++) {
    const [action, key] = [randomBelow(random, 3), randomBelow(random, 8)];
    const known = model.find(([other]) => other === key)?.[1];
    const value = action === 1 ? (known ?? step) : step;
    if (action === 0) expect(map.get(key)).toBe(known);
    else {
      const insert = () => (step % 2 === 0 ? map.getOrInsert(key, step) : map.getOrInsertComputed(key, () => step));
      expect(action === 1 ? insert() : map.put(key, step)).toBe(value);
      model = [...model.filter(([other]) => other !== key), [key, value] as const].slice(-sizeMax);
    }
    expect([...map]).toEqual(model);
  }
});
