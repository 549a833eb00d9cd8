import { LiveTables, producerColumns, type ProducerFields, producerKey } from "@vitrine/api";
import { randomBelow, seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import { ProducerMerge } from "./producer-merge.ts";

interface Report {
  readonly node: number;
  readonly fields: ProducerFields;
}

const byOffset = (a: ProducerFields, b: ProducerFields) => a.last_offset - b.last_offset;

test.each([1, 2, 3])("a partition has the rows of its latest leader, in any order of reports (seed %i)", (seed) => {
  const random = seededRandom(seed);
  const pick = <Item>(...items: Item[]) => items[randomBelow(random, items.length)]!;
  const tables = new LiveTables();
  const merge = new ProducerMerge(tables);
  let shown: Report[] = [];

  for (let step = 0; step < 400; step++) {
    const node = pick(1, 2, 3);
    const fields: ProducerFields = {
      topic: pick("orders", "bills"),
      p: pick(4, 5),
      producer_id: pick(1_000, 1_001, 1_002),
      epoch: pick(20, 21),
      last_sequence: 30,
      last_offset: 2_000 + step,
      last_ts: 9_000,
      leader_epoch: pick(7, 8, 9),
    };
    const row = producerColumns.row(fields);
    const inPartition = shown.filter((one) => one.fields.topic === fields.topic && one.fields.p === fields.p);
    const drop = (isDropped: (report: Report) => boolean) =>
      (shown = shown.filter((one) => !inPartition.includes(one) || !isDropped(one)));
    const isSameProducer = (one: Report) => one.fields.producer_id === fields.producer_id;
    const action = pick("set", "set", "set", "set", "remove", "remove", "remove", "forget");

    if (action === "forget") {
      merge.forget(fields.topic, fields.p);
      drop(() => true);
    } else if (action === "remove") {
      merge.remove(node, producerKey(row));
      drop((one) => one.node === node && isSameProducer(one));
    } else {
      merge.set(node, row);
      if (inPartition.every((one) => one.fields.leader_epoch <= fields.leader_epoch)) {
        drop((one) => one.node !== node || one.fields.leader_epoch < fields.leader_epoch || isSameProducer(one));
        shown.push({ node, fields });
      }
    }
    const actual = tables.snapshot("producers").map((one) => producerColumns.fields(one));
    expect(actual.toSorted(byOffset), `${action} at step ${step}`).toEqual(shown.map((one) => one.fields));
  }
});
