import { expect, test } from "vitest";
import {
  setTarget,
  configure,
  type Decision,
  planRecords,
  patchOf,
  remove,
  restartConnector,
  restartTask,
} from "./commands.ts";
import { ConnectorTable, isPlanned } from "./connector-table.ts";
import { OffsetTable } from "./offset-table.ts";
import { slotOf } from "./slots.ts";
import type { StateRecord } from "./state-record.ts";
import { StatusTable, statusRecord, topicRecord } from "./status-table.ts";
import { nextSteps, type RunningUnit, type Slots, type Step, unitId } from "./units.ts";

const ALL: Slots = { count: 25, has: () => true };
const settings = (members: Record<string, string>) => new Map(Object.entries(members));

/** A log of one partition with its table. */
function log() {
  const table = new ConnectorTable();
  const records: StateRecord[] = [];
  const write = (more: readonly StateRecord[]) =>
    more.map((record) => table.apply(record.key, record.value, records.push(record) - 1));
  const run = (decision: Decision) => {
    if (!decision.ok) throw new Error(decision.message);
    return write(decision.records);
  };
  const create = (name: string, config = {}) =>
    run(configure(table, { name, config: settings(config), mustBeNew: true, initialState: null }));
  return { table, records, write, run, create };
}

const texts = (steps: readonly Step[]) =>
  steps.map((step) => {
    const more = step.do === "stop" ? `, ${step.why}` : step.do === "aim" ? `, ${step.unit.target}` : "";
    return `${step.do} ${unitId(step.unit)}${more}`;
  });

/** What a worker runs after these steps. */
function after(running: readonly RunningUnit[], steps: readonly Step[]): RunningUnit[] {
  const units = new Map(running.map((unit) => [unitId(unit), unit]));
  for (const step of steps) {
    const id = unitId(step.unit);
    if (step.do === "stop") units.delete(id);
    else units.set(id, step.unit);
  }
  return [...units.values()];
}

test("CN1 CN23 a connector is created with its target state, and deleted with all its records", () => {
  const { table, records, run, write, create } = log();
  run(configure(table, { name: "a-1", config: settings({ x: "1" }), mustBeNew: true, initialState: "STOPPED" }));
  expect(table.row("a-1")).toMatchObject({ target: "STOPPED", config: settings({ x: "1", name: "a-1" }) });
  write(planRecords("a-1", [settings({ part: "0" })]));
  run(remove(table, "a-1"));
  expect(table.size).toBe(0);
  create("a-1");
  expect(table.row("a-1")).toMatchObject({ target: "RUNNING", tasks: [] });
  expect(records.slice(0, 2)).toEqual([
    { key: "target-state-a-1", value: { state: "PAUSED", "state.v2": "STOPPED" } },
    { key: "connector-a-1", value: { properties: { x: "1", name: "a-1" }, "vitrine.defaults": "0.7" } },
  ]);
});

test("CN2 task configurations apply at their commit; an incomplete set causes replanning", () => {
  const { table, write, create } = log();
  create("a");
  const [first, second, commit] = planRecords("a", [settings({ n: "0" }), settings({ n: "1" })]) as [
    StateRecord,
    StateRecord,
    StateRecord,
  ];
  write([first, second]);
  expect(table.row("a")?.tasks).toEqual([]);
  write([commit]);
  expect(table.row("a")?.tasks).toEqual([settings({ n: "0" }), settings({ n: "1" })]);
  const compacted = log();
  compacted.create("a");
  compacted.write([second, commit]);
  expect(compacted.table.row("a")).toMatchObject({ tasks: [], plannedAt: -1 });
});

test("CN3 during replanning, running tasks continue and no task starts", () => {
  const { table, run, write, create } = log();
  create("a");
  let running: RunningUnit[] = [];
  const go = () => {
    const steps = nextSteps(table, ALL, running);
    running = after(running, steps);
    return texts(steps);
  };
  expect(go()).toEqual(["start connector a"]);
  write(planRecords("a", [settings({})]));
  expect(go()).toEqual(["start task 0 of a"]);
  run(configure(table, { name: "a", config: settings({ x: "2" }), mustBeNew: false, initialState: null }));
  expect(isPlanned(table.row("a")!)).toBe(false);
  expect(go()).toEqual(["restart connector a"]);
  expect(texts(nextSteps(table, ALL, []))).toEqual(["start connector a"]);
  write(planRecords("a", [settings({}), settings({})]));
  expect(go()).toEqual(["restart task 0 of a", "start task 1 of a"]);
  write(planRecords("a", [settings({})]));
  expect(go()).toEqual(["stop task 1 of a, removed", "restart task 0 of a"]);
});

test("CN4 CN14 pausing retains tasks, stopping releases them, and other units are unaffected", () => {
  const { table, run, write, create } = log();
  for (const name of ["a", "b"]) {
    create(name);
    write(planRecords(name, [settings({})]));
  }
  let running = after([], nextSteps(table, ALL, []));
  const go = () => {
    const steps = nextSteps(table, ALL, running);
    running = after(running, steps);
    return texts(steps);
  };
  run(setTarget(table, "a", "PAUSED"));
  expect(go()).toEqual(["aim connector a, PAUSED", "aim task 0 of a, PAUSED"]);
  expect(go()).toEqual([]);
  run(setTarget(table, "a", "RUNNING"));
  expect(go()).toEqual(["aim connector a, RUNNING", "aim task 0 of a, RUNNING"]);
  run(setTarget(table, "a", "STOPPED"));
  expect(go()).toEqual(["stop task 0 of a, stopped", "aim connector a, STOPPED"]);
  run(remove(table, "a"));
  expect(go()).toEqual(["stop connector a, removed"]);
  expect(setTarget(table, "a", "PAUSED")).toMatchObject({ ok: false, kind: "unknown" });
});

test("CN5 a restart record yields a request, and must name an existing connector or task", () => {
  const { table, run, write, create } = log();
  create("a");
  write(planRecords("a", [settings({})]));
  expect(run(restartConnector(table, "a", { includeTasks: true, onlyFailed: true }))).toEqual([
    { type: "restart", connector: "a", task: null, includeTasks: true, onlyFailed: true },
  ]);
  expect(run(restartTask(table, "a", 0))).toMatchObject([{ connector: "a", task: 0 }]);
  expect(restartTask(table, "a", 1)).toMatchObject({ ok: false, message: "connector a has no task 1" });
});

test("CN6 unknown records are ignored", () => {
  const { table, write, create } = log();
  create("a");
  const before = [...table.rows];
  write([
    { key: "session-key", value: { key: "x" } },
    { key: "tasks-fencing-a", value: { tasks: 3 } },
    { key: "commit-a", value: { tasks: "many" } },
    { key: "commit-nobody", value: { tasks: 1 } },
    { key: "target-state-a", value: { state: "DANCING" } },
  ]);
  expect([...table.rows]).toEqual(before);
});

test("CN11 CN12 every unit has one worker, and a connector's tasks get consecutive slots", () => {
  const { table, write, create } = log();
  for (const name of ["orders", "constructor", "größe"]) {
    create(name);
    write(
      planRecords(
        name,
        Array.from({ length: 30 }, () => settings({})),
      ),
    );
  }
  const workers = [0, 1, 2].map((worker): Slots => ({ count: 25, has: (slot) => slot % 3 === worker }));
  const started = workers.map((slots) => texts(nextSteps(table, slots, [])));
  expect(started.flat().toSorted()).toEqual(texts(nextSteps(table, ALL, [])).toSorted());
  expect(Math.min(...started.map((steps) => steps.length))).toBeGreaterThan(25);
  expect([null, 0, 1].map((task) => slotOf("orders", task, 25) - slotOf("orders", null, 25))).toEqual([0, 1, 2]);
  const running = after([], nextSteps(table, workers[0]!, []));
  const given = texts(nextSteps(table, { count: 25, has: () => false }, running));
  expect(given).toEqual(running.map((unit) => `stop ${unitId(unit)}, moved`));
});

test("CN21 CN22 name validation, duplicate names and patches", () => {
  const { table, create } = log();
  create("a");
  const named = (name: string, config = {}) =>
    configure(table, { name, config: settings(config), mustBeNew: true, initialState: null });
  expect(named("a")).toMatchObject({ ok: false, kind: "exists" });
  for (const name of ["", "a\nb", "x".repeat(201)]) expect(named(name)).toMatchObject({ ok: false, kind: "invalid" });
  expect(named("b", { name: "c" })).toMatchObject({ ok: false, kind: "invalid" });
  expect(
    patchOf(
      settings({ a: "1", b: "2" }),
      new Map([
        ["a", null],
        ["c", "3"],
      ]),
    ),
  ).toEqual(settings({ b: "2", c: "3" }));
});

test("CN24 listed offsets contain only the partition and the offset", () => {
  const offsets = new OffsetTable({ parse: JSON.parse, keyOf: JSON.stringify });
  offsets.apply('["in", {"file":"a"}]', '{"position":7}');
  expect(offsets.of("in")).toEqual([{ partition: { file: "a" }, offset: { position: 7 } }]);
  expect(offsets.keyText("in", { file: "a" })).toBe('["in", {"file":"a"}]');
});

test("CN41 CN42 the owning worker's status wins, and topics are tracked until reset", () => {
  const table = new StatusTable();
  const task = { connector: "a", task: 0 };
  const put = (workerId: string, state: "RUNNING" | "UNASSIGNED") => {
    const { key, value } = statusRecord(task, { state, workerId, trace: null, version: "1", progress: null });
    table.apply(key, value);
  };
  put("one", "RUNNING");
  put("two", "RUNNING");
  put("one", "UNASSIGNED");
  expect(table.of(task)).toMatchObject({ state: "RUNNING", workerId: "two" });
  put("two", "UNASSIGNED");
  expect(table.of(task)).toMatchObject({ state: "UNASSIGNED" });
  const seen = topicRecord("a", "orders", { task: 0, atMs: 5 });
  table.apply(seen.key, seen.value);
  expect(table.topicsOf("a")).toEqual(["orders"]);
  table.apply(seen.key, null);
  expect(table.topicsOf("a")).toEqual([]);
});
