/** What a query produces besides its rows: late records, the window header and notices. See SPEC.md. */
import { serdes, TopologyTestDriver } from "@vitrine/streams";
import { expect, test } from "vitest";
import { seededDraws } from "../../../connect/test/uneven-logs.ts";
import { includingAdvice } from "../planner/advice.ts";
import { planCreateAs } from "../planner/plan-persistent.ts";
import { parse } from "../planner/test-catalog.ts";
import { SqlTestDriver } from "../testing/index.ts";
import { buildPersistent } from "./build.ts";
import { JoinMatches } from "./join-matches.ts";
import { lateRowSettings } from "./late-rows.ts";
import { MissingColumns } from "./missing-columns.ts";
import { QueryNotices } from "./notices.ts";

const { catalog } = new SqlTestDriver(
  ["a (id INT KEY, x INT, y STRING)", "b (id INT KEY, y STRING)", "c (id INT KEY, z BOOLEAN)"]
    .map((source) => `CREATE STREAM ${source} WITH (KAFKA_TOPIC='${source[0]}', FORMAT='JSON');`)
    .join(""),
);
const JSONS = { key: serdes.json(), value: serdes.json() };
const ROWS = { a: { x: 5, y: "of a" }, b: { y: "of b" }, c: { z: true } };

function start(sql: string) {
  const plan = { ...planCreateAs(parse(sql), catalog).plan, hasWindowHeader: true } as const;
  const topology = buildPersistent(plan, { registry: null, onProblem: ({ message }) => expect.unreachable(message) });
  const driver = new TopologyTestDriver(topology, lateRowSettings(plan, "late"));
  const send = (topic: keyof typeof ROWS, key: number, timestampMs: number) =>
    driver.createInputTopic(topic, JSONS).pipeInput(key, ROWS[topic], timestampMs);
  return { driver, send, late: () => driver.createOutputTopic("late", JSONS).readKeyValues() };
}

test("XT20 XT30 a late row has its group, and each result names its own key and window", () => {
  const { driver, send, late } = start(`CREATE TABLE t AS SELECT y, id, SUM(x) AS n FROM a
    WINDOW TUMBLING (SIZE 2 SECONDS, GRACE PERIOD 0 SECONDS) GROUP BY y, id`);
  send("a", 1, 2_500);
  send("a", 2, 7_000);
  send("a", 3, 3_000);
  expect(late()).toEqual([[["of a", 3], { ID: 3, X: 5, Y: "of a" }]]);
  const results = driver.createOutputTopic("T", { key: serdes.bytes(), value: serdes.bytes() }).readRecords();
  const types = "Y=string&ID=int32&N=int32&WINDOWSTART=Timestamp&WINDOWEND=Timestamp";
  expect(results.map(({ headers }) => JSON.parse(Buffer.from(headers[0]!.value!).toString()) as unknown)).toEqual([
    { topic: "T", types, key: { Y: "of a", ID: 1, WINDOWSTART: 2_000, WINDOWEND: 4_000 } },
    { topic: "T", types, key: { Y: "of a", ID: 2, WINDOWSTART: 6_000, WINDOWEND: 8_000 } },
  ]);
});

const WITHIN = "WITHIN 1 SECOND GRACE PERIOD 0 SECONDS";

test.each(["JOIN", "LEFT JOIN", "RIGHT JOIN"])("XT20 a late row of a %s has the columns of its own side", (join) => {
  const { send, late } = start(`CREATE STREAM t AS SELECT a.id, x, b.y, z FROM a
    ${join} b ${WITHIN} ON a.id = b.id ${join} c ${WITHIN} ON a.id = c.id`);
  for (const topic of ["a", "b", "c"] as const) send(topic, 1, 60_000);
  send("a", 2, 1);
  send("b", 3, 1);
  send("c", 4, 1);
  expect(late()).toMatchObject([
    [2, { A_X: 5 }],
    [3, { B_Y: "of b" }],
    [4, { C_Z: true }],
  ]);
});

test("XT40 a column is reported while its last run of absences is long enough", () => {
  const draws = seededDraws(Number(process.env["VITRINE_TEST_SEED"] ?? 1));
  const missing = new MissingColumns(false);
  const observe = missing.observerOf(catalog.source("A")!);
  /** For each record, "-" if it lacks the column. */
  const runsOf = (...lengths: number[]) =>
    lengths.map((length, at) => (at % 2 === 0 ? "+" : "-").repeat(length)).join("");
  const histories = new Map([
    ["X", runsOf(3, draws.between(5, 7), 4, 1, 2, 60).slice(0, 50)],
    ["Y", runsOf(draws.between(5, 8), 2, 1, 1, 3, draws.between(12, 15), 60).slice(0, 50)],
  ]);
  for (let at = 0; at < 50; at++) {
    observe(
      0,
      [...histories.values()].flatMap((history, column) => (history[at] === "-" ? column : [])),
    );
    const expected = [...histories].flatMap(([name, history]) => {
      const runs = history
        .slice(0, at + 1)
        .split("+")
        .map(({ length }) => length);
      const [last, present] = [runs.pop()!, runs.length];
      return present >= 5 && last >= 5 + 3 * Math.max(...runs)
        ? `${name} is missing from the last ${last} records of a`
        : [];
    });
    expect(missing.notices()[0]?.message.match(/\w is missing [\w ]+/g) ?? [], `record ${at}`).toEqual(expected);
  }
});

test("XT32 only a join with five misses and no match is reported, and committed counts replace local ones", () => {
  const joins = new JoinMatches();
  for (const [name, results] of Object.entries({ few: "0000", matched: "0001000", unmatched: "000000" })) {
    const count = joins.counterOf(name, name.toUpperCase());
    for (const result of results) count(result === "1");
  }
  expect(joins.notices()).toMatchObject([{ count: 6, message: expect.stringContaining("in UNMATCHED for any of 6") }]);
  const totals = new Map(Object.entries({ "miss:few": 7, "match:few": 1, "miss:matched": 9 }));
  expect(joins.notices(totals)).toMatchObject([{ count: 9, message: expect.stringContaining("in MATCHED for") }]);
});

test("XP34 advice does not hide a later notice with its reason", () => {
  const notice = { reason: "repeated_keys", message: "Later.", count: null } as const;
  expect(includingAdvice(notice, [{ ...notice, message: "Advice." }]).message).toBe("Advice. Later.");
});

test("notices add the drops of all operators, have each reason's latest example, and name the stalled step", () => {
  const sql = "CREATE STREAM t AS SELECT id, EXPLODE(ARRAY[x]) FROM a WHERE x > 9";
  const notices = new QueryNotices(planCreateAs(parse(sql), catalog).plan.root);
  const at = (offset: number) => ({ topic: "a", partition: 2, offset });
  notices.onProblem({ reason: "unreadable", message: "first", at: at(3) });
  notices.onProblem({ reason: "error", message: "second", at: null });
  notices.onProblem({ reason: "unreadable", message: "third", at: at(4) });
  const drops = (late: number) => [{ reason: "late", count: late, last: at(late) } as const];
  const operators = [
    { name: "source", processed: 30, forwarded: 20, dropped: drops(5) },
    { name: "where", processed: 20, forwarded: 0, dropped: drops(6) },
  ];
  const list = (totals?: Record<string, number>) =>
    notices.list(operators, totals && new Map(Object.entries(totals))).map(({ reason, count }) => `${reason} ${count}`);
  expect(list()).toEqual(["unreadable 2", "error 1", "late 11", "filtered 20"]);
  expect(list({ unreadable: 40, invalid_timestamp: 41, "drop:null_key": 42 })).toEqual([
    "unreadable 40",
    "invalid_timestamp 41",
    "null_key 42",
    "filtered 20",
  ]);
  expect(notices.list(operators)[0]!.message).toContain("(topic a, partition 2, offset 4): third.");
});
