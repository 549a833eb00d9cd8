import { parseSettings } from "@vitrine/connect";
import { expect, test } from "vitest";
import { documented } from "../../../test/documented.ts";
import { hadEnded, readCut } from "../../postgres/consistency/read-cut.ts";
import { postgresSource } from "../../postgres/postgres-source.ts";
import { jdbcSink } from "../sink/jdbc-sink.ts";
import { type Delivery, newEvents, type Progress, progressAfter } from "./progress.ts";

const LAST: Progress = { topicId: "a", offset: 10, position: "5", read: { id: "x", index: 3 } };

test.each([
  ["a later change", "new", "a", 11, "6", null],
  ["a change that the source repeats", "repeat", "a", 11, "5", null],
  ["an earlier read that Kafka repeats", "repeat", "a", 2, "1", { id: "w", index: 0 }],
  ["the next row", "new", "a", 11, "5", { id: "x", index: 4 }],
  ["a repeated start", "repeat", "a", 11, "5", { id: "x", index: 0 }],
  ["a row of a replaced task", "repeat", "a", 11, "5", { id: "w", index: 4 }],
  ["a row after a lost one", "gap", "a", 11, "5", { id: "x", index: 5 }],
  ["a new read at an earlier position", "new", "a", 11, "1", { id: "y", index: 0 }],
  ["a change in a recreated topic", "gap", "b", 0, "6", null],
  ["a read in a recreated topic", "new", "b", 0, "6", { id: "y", index: 0 }],
])("IO162 %s: %s", (_, outcome, topicId, offset, position, read) => {
  expect(progressAfter(LAST, { position, read }, { topic: "t", partition: 0, topicId, offset })).toEqual(
    outcome === "new" ? { topicId, offset, position, read: read ?? LAST.read } : outcome,
  );
});

function delivery(offset: number, position: string, read: Progress["read"] | null = null): Delivery {
  const source = { schema: "public", table: "t", slot: "s", position, read };
  return {
    event: { op: read ? "r" : "c", before: null, after: { id: position }, key: [], source },
    original: { topic: "t", partition: 0, topicId: "a", offset },
  };
}

test("each change of a batch applies once, also after repeats of Kafka and of the source (IO162)", () => {
  const batch = ["5", "6", "7", "6", "7", "8", "8"].map((position, at) => delivery(10 + at, position));
  expect(newEvents(LAST, batch)).toMatchObject({
    events: ["6", "7", "8"].map((id) => ({ after: { id } })),
    progress: { offset: 15, position: "8" },
  });
});

test("a batch with a missing row is rejected whole (IO162)", () => {
  const batch = [4, 6].map((index, at) => delivery(11 + at, "5", { id: "x", index }));
  expect(newEvents(LAST, batch)).toEqual({ gapOffset: 12 });
});

test("CP24 a read contains the transactions that had ended, also where their ids wrap around", () => {
  const wrap = 2 ** 32;
  const cut = readCut(`${wrap - 2}:${wrap + 5}:${wrap - 2},${wrap + 3}`, "0/1", null);
  expect([wrap - 3, wrap - 2, wrap - 1, 3, 4, 5].filter((id) => hadEnded(cut, id))).toEqual([wrap - 3, wrap - 1, 4]);
});

test("IO160 settings that hide or route data are rejected", async () => {
  const hiding = { "column.exclude.list": "a.b.c", "column.mask.with.3.chars": "a.b.d", "skipped.operations": "d" };
  const routing = { "table.name.format": "t", "fields.whitelist": "a", "connection.url": "sqlite:/a.db" };
  const source = documented("PostgresConnector", { "snapshot.mode": "replica", ...hiding });
  const sink = { "insert.mode": "replica", ...routing };
  const errors = [
    ...(await postgresSource.validate!(parseSettings(postgresSource.config, new Map(Object.entries(source))).config)),
    ...(await jdbcSink.validate!(parseSettings(jdbcSink.config, new Map(Object.entries(sink))).config)),
  ];
  expect(errors.map(({ setting }) => setting)).toEqual(Object.keys({ ...hiding, ...routing }));
});
