/** The model looks at one offset at a time: a replica can read an offset that it has, unless it is damaged there. */
import { Offset } from "@vitrine/core";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { reportDamage } from "./good-copies.ts";

type Replica = Parameters<typeof reportDamage>[0][number];
const range = fc
  .tuple(fc.nat(20), fc.integer({ min: 1, max: 15 }))
  .map(([from, n]) => ({ from: Offset(from), upTo: Offset(from + n) }));
const offsetsOf = ({ from, upTo }: Record<"from" | "upTo", number>) =>
  Array.from({ length: upTo - from }, (_, at) => from + at);
const canRead = ({ range: stored, damage }: Replica, offset: number) =>
  offsetsOf(stored).includes(offset) && damage.every((one) => !offsetsOf(one.range).includes(offset));

test("each damaged range names the nodes that can read a part of it, and the offsets that none can", async () => {
  const logs = fc.array(fc.tuple(range, fc.array(range, { maxLength: 2 })), { minLength: 6, maxLength: 6 });
  await fc.assert(
    fc.property(logs, (drawn) => {
      const replicas = drawn.map(([stored, damaged], at): Replica => {
        const partition = at % 2;
        return {
          node: `broker-${at >> 1}`,
          descriptor: { key: `key-${partition}`, topicName: "orders", partition } as Replica["descriptor"],
          range: stored,
          damage: damaged.map((one, fileNo) => ({ fileNo, path: `${at}-${fileNo}.db`, range: one, cause: "checksum" })),
        };
      });
      const expected = replicas.flatMap(({ descriptor: { partition }, damage }) =>
        damage.map(({ path, range: damaged }) => {
          const peers = replicas.filter(({ descriptor }) => descriptor.partition === partition);
          const offsets = offsetsOf(damaged);
          return {
            file: path,
            partition,
            first_offset: offsets[0],
            last_offset: offsets.at(-1),
            copies: peers.filter((peer) => offsets.some((offset) => canRead(peer, offset))).map(({ node }) => node),
            lost: offsets.filter((offset) => !peers.some((peer) => canRead(peer, offset))),
          };
        }),
      );
      const reports = reportDamage(replicas).map((report) => ({
        ...report,
        lost: report.without_copy.flatMap((span) => offsetsOf({ from: span.first_offset, upTo: span.last_offset + 1 })),
      }));
      expect(reports).toMatchObject(expected);
    }),
    { numRuns: 50 },
  );
});
