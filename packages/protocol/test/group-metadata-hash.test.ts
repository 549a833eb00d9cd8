import { Uuid } from "@vitrine/core";
import { expect, test } from "vitest";
import { groupMetadataHash, topicHash } from "../src/group-metadata-hash.ts";

test("topic and group hashes match Utils.computeTopicHash and computeGroupHash of Kafka 4.3.0", () => {
  const orders = topicHash({ id: Uuid("AAECAwQFBgcICQoLDA0ODw"), name: "orders", racks: [["b", "a"], ["a"], []] });
  const racks = Array.from({ length: 300 }, (_, partition) => [`rack-${partition % 3}`]);
  const other = topicHash({ id: Uuid("_____wECAwQFBgcICQoLDA"), name: "Zürich", racks });
  expect([orders, other]).toEqual([-7983685316606313749n, 6524478513469678285n]);
  expect(
    groupMetadataHash(
      new Map([
        ["Zürich", other],
        ["orders", orders],
      ]),
    ),
  ).toBe(8149046127716474026n);
  expect(groupMetadataHash(new Map())).toBe(0n);
});
