import { expect, test } from "vitest";
import { portableOverrides, settingsToRelax, settingsToSync } from "./topic-settings.ts";

const NO_LIMIT = "9223372036854775807";
const NOW_MS = 1_000_000_000_000;
const DEFAULTS = {
  "message.timestamp.type": "CreateTime",
  "message.timestamp.before.max.ms": NO_LIMIT,
  "message.timestamp.after.max.ms": "3600000",
  "max.message.bytes": "1000",
  "cleanup.policy": "delete",
  "retention.ms": "604800000",
  "retention.bytes": "-1",
  "segment.ms": "1000",
};

type Values = Readonly<Record<string, string>>;

const topic = (overrides: Values = {}, broker: Values = {}) => ({
  name: "t",
  id: "id",
  partitions: 1,
  replication: 1,
  overrides: new Map(Object.entries(overrides)),
  effective: new Map(Object.entries({ ...DEFAULTS, ...broker, ...overrides })),
});

function relaxed(settings: Values, record: object = {}) {
  const plain = { key: Buffer.from("k"), value: null, headers: [], timestampMs: NOW_MS };
  return Object.fromEntries(settingsToRelax([{ ...plain, ...record }], topic(settings).effective, NOW_MS));
}

test("broker settings of the source that affect data become overrides of the copy; others do not", () => {
  const broker = { "retention.ms": "-1", "cleanup.policy": "compact", "max.message.bytes": "9000" };
  expect(Object.fromEntries(settingsToSync(topic({}, { ...broker, "segment.ms": "5" }), topic()))).toEqual(broker);
  expect(settingsToSync(topic(), topic({ "max.message.bytes": "9000", "segment.ms": "5" }))).toEqual([]);
});

test("an override that the source has changed or removed is followed", () => {
  expect(settingsToSync(topic({ "segment.ms": "5" }), topic({ "segment.ms": "7" }))).toEqual([["segment.ms", "5"]]);
  expect(settingsToSync(topic(), topic({ "retention.ms": "5" }))).toEqual([["retention.ms", "604800000"]]);
});

test("settings that Kafka 4.0 has removed, and throttles, are not copied", () => {
  const source = topic({
    "message.format.version": "2.8",
    "vitrine.retention.arrival.enable": "true",
    "message.timestamp.difference.max.ms": "5",
    "leader.replication.throttled.replicas": "0:1",
    "retention.ms": "5",
  });
  expect([...portableOverrides(source)]).toEqual([["retention.ms", "5"]]);
  expect(settingsToSync(source, topic({ "retention.ms": "5" }))).toEqual([]);
});

test("ordinary records need no relaxed settings, also in a compacted topic", () => {
  expect(relaxed({})).toEqual({});
  expect(relaxed({ "cleanup.policy": "compact" }, { timestampMs: 0 })).toEqual({});
});

test("only the setting that would reject or alter a record is relaxed", () => {
  expect(relaxed({ "message.timestamp.type": "LogAppendTime" })).toEqual({ "message.timestamp.type": "CreateTime" });
  for (const limit of ["message.timestamp.before.max.ms", "message.timestamp.difference.max.ms"])
    expect(relaxed({ [limit]: "86400000" }, { timestampMs: 0 })).toEqual({ [limit]: NO_LIMIT });
  expect(relaxed({}, { timestampMs: 2 * NOW_MS })).toEqual({ "message.timestamp.after.max.ms": NO_LIMIT });
  expect(Number(relaxed({}, { value: Buffer.alloc(5_000) })["max.message.bytes"])).toBeGreaterThan(5_061);
});

test("a record without a key switches compaction off without switching retention on", () => {
  const changes = { "cleanup.policy": "delete", "retention.ms": "-1" };
  expect(relaxed({ "cleanup.policy": "compact" }, { key: null })).toEqual(changes);
});
