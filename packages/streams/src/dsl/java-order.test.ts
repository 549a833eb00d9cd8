import { expect, test } from "vitest";
import { seededDraws } from "../../../connect/test/uneven-logs.ts";
import { hashOrder, TreeOrder } from "./java-order.ts";

/** A letter's hash is its code, and "Aa" and "BB" share the hash 2112. A table doubles when it is over 3/4 full. */
test.each([
  ["b q a p", "p q a b"],
  ["b BB a Aa", "BB Aa a b"],
  ["q a b c d e f g h i j k", "q a b c d e f g h i j k"],
  ["q a b c d e f g h i j k l", "a b c d e f g h i j k l q"],
])("a HashSet of %s iterates as %s", (added, expected) => {
  expect(hashOrder(added.split(" ")).join(" ")).toBe(expected);
});

test("with a constant comparison, a tree is sorted, and no insertion compares with more than 2 log(n) names", () => {
  const names = Array.from({ length: 63 }, (_, at) => `name-${100 + at}`);
  for (const added of [names, names.toReversed(), seededDraws(1).shuffle(names)]) {
    const tree = new TreeOrder();
    for (const name of added) {
      const compared = new Set<string>();
      tree.add(name, (a, b) => (compared.add(b), a.localeCompare(b)));
      expect(compared.size).toBeLessThanOrEqual(12);
    }
    expect(tree.names()).toEqual(names);
  }
});
