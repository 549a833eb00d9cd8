/** Which value of a property is in effect. The model is one list of all values, in the order of their precedence. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { QueryDefinition } from "../catalog/command.ts";
import { applicationSettingsOf, planSettingsOf, Properties, streamsSettingsOf, unsetProperty } from "./properties.ts";
import { overridesOf, propertiesOf, withDefaults } from "./query-defaults.ts";

/** Each property with the Streams setting that it becomes, its default, and ksqlDB's other spellings. */
const NUMBERS = [
  ["statestore.cache.max.bytes", "statestoreCacheMaxBytes", 10_000_000, "ksql.streams.cache.max.bytes.buffering"],
  ["commit.interval.ms", "commitIntervalMs", 500, "ksql.streams.commit.interval.ms"],
  ["max.task.idle.ms", "maxTaskIdleMs", 0, "ksql.streams.max.task.idle.ms"],
  ["replication.factor", "replicationFactor", -1, "ksql.internal.topic.replicas"],
  ["session.timeout.ms", "sessionTimeoutMs", 15_000, "ksql.streams.main.consumer.session.timeout.ms"],
  ["transaction.timeout.ms", "transactionTimeoutMs", 10_000, "producer.transaction.timeout.ms"],
] as const;

const anyOverrides = fc.array(
  fc.record({
    property: fc.constantFrom(...NUMBERS),
    isRespelled: fc.boolean(),
    value: fc.integer({ min: 100, max: 9_999 }),
  }),
  { maxLength: 4 },
);
type Overrides = typeof anyOverrides extends fc.Arbitrary<infer Value> ? Value : never;

const listOf = (overrides: Overrides) =>
  overrides.map(({ property, isRespelled, value }) => [property[isRespelled ? 3 : 0], String(value)] as const);

test("XC22 the last value wins, of a query's defaults, the server's file, ALTER SYSTEM and the session", async () => {
  await fc.assert(
    fc.property(anyOverrides, anyOverrides, anyOverrides, anyOverrides, (own, server, system, session) => {
      const defaults = own.map((one) => ({ ...one, isRespelled: false }));
      const shared = new Properties().with("server", listOf(server)).with("system", listOf(system));
      const stated = { properties: listOf(session) } as unknown as QueryDefinition;
      const query = withDefaults(stated, listOf(defaults), shared.with("session", listOf(session)));
      const properties = propertiesOf(query, shared);
      const layers = Object.entries({ default: defaults, server, system, session });
      const all = layers.flatMap(([origin, overrides]) => overrides.map((one) => ({ ...one, origin })));
      for (const property of NUMBERS) {
        const [name, setting, fallback] = property;
        const { value = fallback, origin = "default" } = all.findLast((one) => one.property === property) ?? {};
        expect(streamsSettingsOf(properties)[setting]).toBe(value);
        expect(properties.list().find((row) => row.name === `ksql.streams.${name}`)).toMatchObject({ origin });
      }
      expect(overridesOf(query)).toEqual(listOf(session));
    }),
    { numRuns: 40 },
  );
});

test("UNSET removes every spelling of one property", () => {
  const properties = new Map(NUMBERS.flatMap(([name, , , other]) => [name, other]).map((name) => [name, "100"]));
  unsetProperty(properties, NUMBERS[0][3]);
  expect([...properties.keys()]).toEqual(NUMBERS.slice(1).flatMap(([name, , , other]) => [name, other]));
});

test("values are normalized, and each reaches its own setting", () => {
  const properties = new Properties().with(
    "session",
    Object.entries({
      "processing.guarantee": "EXACTLY_ONCE",
      "compression.type": " Zstd ",
      "num.standby.replicas": "02",
      "idle.timeout.ms": "3",
      "max.timestamp.ahead.ms": "4",
      "ksql.persistence.default.format.key": "json",
      "ksql.persistence.default.format.value": "avro",
      "ksql.persistence.wrap.single.values": "FALSE",
      "ksql.output.topic.name.prefix": "sql.",
    }),
  );
  expect(streamsSettingsOf(properties)).toMatchObject({
    processingGuarantee: "exactly_once_v2",
    commitIntervalMs: 100,
    compressionType: "zstd",
    numStandbyReplicas: 2,
    idleTimeoutMs: 3,
    maxTimestampAheadMs: 4,
  });
  const plan = { defaultKeyFormat: "JSON", defaultValueFormat: "AVRO", wrapSingleValues: false, topicPrefix: "sql." };
  expect(planSettingsOf(properties)).toEqual(plan);
});

test.each([
  ["ksql.streams.cache.max.bytes.buffering", "1", "a session cannot set"],
  ["consumer.session.timeout.ms", "100", "a session cannot set"],
  ["ksql.max.push.queries", "1", "a session cannot set"],
  ["num.standby.replicas", "101", "must be an integer from 0 to 100"],
  ["ksql.streams.state.dir", "x", "it is an option of the server"],
  ["comit.interval.ms", "1", "did you mean commit.interval.ms?"],
])("a session cannot set %s to %s", (name, value, message) => {
  const denied = "statestore.cache.max.bytes, ksql.streams.session.timeout.ms";
  const properties = new Properties().with("server", [["ksql.properties.overrides.denylist", denied]]);
  expect(properties.checkOverride("commit.interval.ms", "5")).toBeNull();
  expect(() => properties.checkOverride(name, value)).toThrow(message);
});

test.each<[defaultMs: string, system: Record<string, string>, fixedMs: number | undefined]>([
  ["100", {}, undefined],
  ["50", {}, 50],
  ["100", { "commit.interval.ms": "100" }, 100],
  ["100", { "processing.guarantee": "at_least_once" }, 100],
])("Streams chooses the commit interval only in place of its own default (%s ms, %j)", (defaultMs, system, fixedMs) => {
  const defaults = Object.entries({ "processing.guarantee": "exactly_once_v2", "commit.interval.ms": defaultMs });
  const query = withDefaults({ properties: [] } as unknown as QueryDefinition, defaults, new Properties());
  const properties = propertiesOf(query, new Properties().with("system", Object.entries(system)));
  expect(applicationSettingsOf(properties).commitIntervalMs).toBe(fixedMs);
});
