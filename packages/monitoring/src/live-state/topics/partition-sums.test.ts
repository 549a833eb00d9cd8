import { partitionKey } from "@vitrine/core";
import {
  countPartitions,
  LiveTables,
  partitionColumns,
  placementOfRow,
  type Row,
  unavailableNodes,
  worstLag,
} from "@vitrine/api";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { NodeTracker } from "../nodes/node-tracker.ts";
import { PartitionSums } from "./partition-sums.ts";

const row = (topic: string, p: number, { leader, isr, hw }: { leader: number; isr: number; hw: number }) =>
  partitionColumns.row({
    p,
    leader,
    epoch: 0,
    log_start: 0,
    hw,
    lso: hw,
    isr: p === 4 ? isr & 1 : isr,
    leo: [hw, hw, Math.max(0, hw - p)],
    durable: [hw, hw, hw],
    size: 10 * hw,
    in_msgs: hw,
    in_offsets: 0,
    in_bytes: 2 * hw,
    replicas: p === 4 ? [1] : [1, 2, 3],
    elr: 0,
    partition_epoch: 0,
    min_isr: 2,
    adding: p === 1 ? 4 : 0,
    positions_epoch: 0,
    topic,
  });

const change = fc.record({
  topic: fc.constantFrom("a", "_schemas"),
  p: fc.nat(4),
  leader: fc.constantFrom(-1, 1, 2, 3),
  isr: fc.nat(7),
  hw: fc.nat(5),
  gone: fc.boolean(),
  isRead: fc.boolean(),
});

test("incremental sums equal a full recomputation, whichever nodes are down", async () => {
  await fc.assert(
    fc.property(fc.array(change, { maxLength: 80 }), fc.constantFrom("running", "exited"), (changes, state) => {
      // So few tombstones that some reads need a snapshot.
      const tables = new LiveTables({ tombstonesMax: 2 });
      const nodes = new NodeTracker(tables);
      nodes.setProcess(
        {
          kind: "broker",
          id: 2,
          roles: ["broker"],
          pid: 1,
          state,
          since_ms: 0,
          exit: null,
          verbs: [],
          unsupported: {},
        },
        0,
      );
      const sums = new PartitionSums(tables);
      const unavailable = unavailableNodes(tables.rows("nodes"));
      const count = (rows: readonly Row[]) =>
        countPartitions(
          rows.map((each) => [placementOfRow(each), 1]),
          unavailable,
        );
      for (const { topic, p, gone, isRead, ...fields } of changes) {
        if (gone) tables.remove("partitions", partitionKey(topic, p));
        else tables.set("partitions", partitionKey(topic, p), row(topic, p, fields));
        if (isRead) for (const tally of [sums.internal(), sums.all()]) tally.counts(unavailable);
      }
      const rows = tables.snapshot("partitions");
      const expected = count(rows);
      const { firstOffline, firstBelowMinIsr, ...health } = sums.health(unavailable);
      expect(health).toEqual(expected);
      expect([firstOffline === null, firstBelowMinIsr === null]).toEqual([
        expected.offline === 0,
        expected.belowMinIsr === 0,
      ]);
      expect(sums.worstLag()).toBe(Math.max(0, ...rows.map(worstLag)));
      const ofA = rows.filter((each) => partitionColumns.get(each, "topic") === "a");
      expect(sums.of("a").records).toBe(ofA.reduce((sum, each) => sum + partitionColumns.get(each, "hw"), 0));
      const internal = rows.filter((each) => !ofA.includes(each));
      expect(sums.internal().counts(unavailable)).toEqual(count(internal));
      expect(sums.all().loadOf(1, unavailable).replicas).toBe(rows.length);
    }),
  );
});
