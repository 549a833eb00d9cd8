/** XB7 XB19: a table's topic on a real broker, before and after a rebuild. The model is the list of its records. */
import { Admin, Producer, type ProducerRecord } from "@vitrine/kafka-client";
import { partitionOfKey } from "@vitrine/protocol";
import { expect, onTestFinished, test } from "vitest";
import { startBroker } from "../../../connect/test/one-broker.ts";
import { seededDraws } from "../../../connect/test/uneven-logs.ts";
import { ObsoleteRows } from "./obsolete-rows.ts";

const PARTITIONS = [0, 1, 2];
const homeOf = (key: string) => partitionOfKey(Buffer.from(key), PARTITIONS.length);

test("rows that were not written again get a tombstone, and moved rows outrank their former partitions", async () => {
  const draws = seededDraws(Number(process.env["VITRINE_TEST_SEED"] ?? 1));
  const node = await startBroker();
  onTestFinished(() => node.stop());
  const spec = { name: "rows", partitions: PARTITIONS.length, replicationFactor: 1, configs: { "retention.ms": "-1" } };
  await new Admin(node.engine).ensureTopic(spec);
  const written = draws.shuffle(Array.from({ length: 70 }, (_, at) => 1_000 + 10 * at)).map((timestampMs, at) => {
    const [key, isNew] = [`key-${draws.between(1, 16)}`, at >= 50];
    const value = draws.between(1, 4) === 1 ? null : `value-${at}`;
    return { key, value, timestampMs, isNew, partition: isNew ? homeOf(key) : draws.pick(PARTITIONS) };
  });
  const headersOf = (timestampMs: number) => [{ key: "of", value: Buffer.from(String(timestampMs)) }];
  await new Producer(node.engine).produceAll(
    written.map((record) => ({ ...record, topic: "rows", headers: headersOf(record.timestampMs) })),
  );
  const logs = PARTITIONS.map((partition) => written.filter((record) => record.partition === partition));
  const starts = logs.map((log) => log.filter(({ isNew }) => !isNew).length);
  using rows = new ObsoleteRows(node.engine, "rows", starts);
  await rows.read(
    logs.map(({ length }) => length),
    new AbortController().signal,
  );

  const latest = logs.flatMap((log) => [...new Map(log.map((record) => [record.key, record])).values()]);
  const obsolete = latest.filter(({ isNew, value }) => !isNew && value !== null);
  const recordOf = ({ key, partition, timestampMs }: (typeof written)[number]) => {
    return {
      topic: "rows",
      partition,
      key: Buffer.from(key),
      value: null,
      timestampMs,
      headers: headersOf(timestampMs),
    };
  };
  const all = (pages: Iterable<ProducerRecord[]>) => new Set([...pages].flat());
  expect([rows.count(), all(rows.tombstones())]).toEqual([obsolete.length, new Set(obsolete.map(recordOf))]);
  const misplaced = obsolete.filter(({ key, partition }) => partition !== homeOf(key));
  expect([rows.hasMisplaced(), all(rows.misplacedTombstones())]).toEqual([true, new Set(misplaced.map(recordOf))]);

  const formerOf = (key: string) => written.filter((record) => record.key === key && record.partition !== homeOf(key));
  const moved = latest.filter(({ key, isNew, value }) => isNew && value !== null && formerOf(key).length > 0);
  const rewritten = moved.map((row) => {
    const timestampMs = Math.max(row.timestampMs, ...formerOf(row.key).map((former) => former.timestampMs + 1));
    return { ...recordOf(row), value: Buffer.from(row.value!), timestampMs };
  });
  expect(all(rows.movedRows())).toEqual(new Set(rewritten));
  const former = moved.flatMap(({ key }) => formerOf(key));
  const ends = logs.map((log, partition) => [partition, log.findLastIndex((one) => former.includes(one)) + 1] as const);
  expect(rows.formerEnds()).toEqual(new Map(ends.filter(([, end]) => end > 0)));
});
