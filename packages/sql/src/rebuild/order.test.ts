/** Which queries and settings a rebuild has, for a catalog in which every query reads other sources. */
import { expect, test } from "vitest";
import { seededDraws } from "../../../connect/test/uneven-logs.ts";
import type { StoredQuery } from "../catalog/catalog-state.ts";
import { planCreateAs } from "../planner/plan-persistent.ts";
import { json, parse } from "../planner/test-catalog.ts";
import { SqlTestDriver } from "../testing/index.ts";
import { awaitedBy, remainingOffsets, withDependents } from "./order.ts";
import { listGroups } from "./result-topic.ts";
import { changedSettings } from "./settings.ts";

/** Each table with the tables that it reads. S is the only one without a query. */
const INPUTS = { A: "S", B: "S", C: "A", D: "BC", E: "DA", F: "B" };
const { catalog } = new SqlTestDriver(
  ["S", ...Object.keys(INPUTS)]
    .map((name) => `CREATE TABLE ${name} (id INT PRIMARY KEY, v INT) ${json(name)};`)
    .join(""),
);
const QUERIES = Object.entries(INPUTS).map(([id, [first, second]]): StoredQuery => {
  const join = second === undefined ? "" : `JOIN ${second} ON ${first}.id = ${second}.id`;
  const { plan } = planCreateAs(
    parse(`CREATE TABLE ${id} AS SELECT ${first}.id, ${first}.v FROM ${first} ${join}`),
    catalog,
  );
  const definition = { id, applicationId: id, plan, sources: [], createsSink: true, latestTopics: [], properties: [] };
  return { definition, sql: "", creator: { type: "User", name: "ann" }, isPaused: false };
});
const idsOf = (queries: readonly StoredQuery[]) => queries.map(({ definition }) => definition.id).join("");

test.each([
  [0, /^ACDE$/],
  [1, /^B(?:FDE|DFE|DEF)$/],
  [3, /^DE$/],
  [5, /^F$/],
])("XB1 the rebuild of query %i has each dependent once, after all that it reads", (at, expected) => {
  const draws = seededDraws(Number(process.env["VITRINE_TEST_SEED"] ?? 1));
  for (let round = 0; round < 5; round++)
    expect(idsOf(withDependents(QUERIES[at]!, draws.shuffle(QUERIES)))).toMatch(expected);
});

test("XB4 a query waits for the unfinished rebuilds of its direct sources", () => {
  const rebuild = { id: 1, sinceMs: 2, phase: "waiting" } as const;
  const queries = QUERIES.map((query) => (query.definition.id === "B" ? query : { ...query, rebuild }));
  expect(queries.map((query) => idsOf(awaitedBy(query, queries)))).toEqual(["", "", "A", "C", "AD", ""]);
});

test("XB6 each partition counts from its position or its start, whichever is later, and never below zero", () => {
  const offsets = (byTopic: Record<string, number[]>) => new Map(Object.entries(byTopic));
  const [starts, positions] = [offsets({ a: [10, 20, 30], b: [40] }), offsets({ a: [15, 7, 99] })];
  expect(remainingOffsets(starts, positions, offsets({ a: [16, 22, 33], b: [44, 8] }))).toBe(1 + 2 + 0 + 4 + 8);
});

test("XB16 a session's setting is new unless the query has set the same value, in any spelling", () => {
  const own = { "cache.max.bytes.buffering": "5", "max.task.idle.ms": "6", "commit.interval.ms": "7" };
  const query = { ...QUERIES[0]!.definition, properties: Object.entries(own), defaulted: ["commit.interval.ms"] };
  const session = {
    "statestore.cache.max.bytes": "05",
    "ksql.streams.max.task.idle.ms": "8",
    "commit.interval.ms": "7",
    "auto.offset.reset": "latest",
    "linger.ms": "9",
  };
  const changed = changedSettings(query, new Map(Object.entries(session)));
  expect(Object.fromEntries(changed)).toEqual({ "max.task.idle.ms": "8", "commit.interval.ms": "7" });
});

test("groups that the caller may not describe are only counted", () => {
  expect(listGroups(["a", "secret", "b", "c"], (group) => group !== "secret")).toMatch(/^a, b, c, 1 that /);
});
