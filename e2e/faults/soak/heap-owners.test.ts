import { expect, test } from "vitest";
import { grownOwners, ownersOf } from "./heap-owners.ts";

/** A `Cache` whose field `entries` is a Map of objects. The root also refers to each object, weakly. */
function ownersWith(count: number) {
  const each = (fields: (target: number) => number[]) =>
    Array.from({ length: count }, (_, at) => fields((3 + at) * 4)).flat();
  return ownersOf({
    snapshot: {
      meta: {
        node_fields: ["type", "name", "self_size", "edge_count"],
        node_types: [["synthetic", "object"]],
        edge_types: [["element", "property", "weak"]],
      },
    },
    strings: ["", "Cache", "Map", "Object", "entries"],
    nodes: [[0, 0, 0, 1 + count], [1, 1, 8, 1], [1, 2, 8, count], each(() => [1, 3, 50, 0])].flat(),
    edges: [[0, 0, 4], each((target) => [2, 0, target]), [1, 4, 8], each((target) => [0, 0, target])].flat(),
  });
}

test("growth is attributed to the field that holds the container", () => {
  expect(grownOwners(ownersWith(1), ownersWith(4))).toEqual([{ owner: "Cache.entries", objects: 3, bytes: 150 }]);
});
