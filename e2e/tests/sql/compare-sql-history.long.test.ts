/**
 * Persistent queries with short grace periods replay 30 days of history on two SQL servers, one of which is killed.
 * Their results must equal DuckDB's. `SQL_HISTORY_RECORDS=N` sets the size, and prints the servers' memory.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openKafkaEngine, parseServers } from "@vitrine/kafka-client/network-engine";
import { Admin } from "@vitrine/kafka-client";
import { expect, onTestFailed, test } from "vitest";
import { findPython } from "../../references/clients/python.ts";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { Servers } from "../../faults/sql-failures/servers.ts";
import { countInputs, writeInputs } from "../../references/comparisons/sql-history/dataset.ts";
import { LARGE, LATE_QUERY, QUERIES, SOURCES, statementOf } from "../../references/comparisons/sql-history/queries.ts";
import { Results } from "../../references/comparisons/sql-history/results.ts";

const SIZE = process.env["SQL_HISTORY_RECORDS"];
const RECORDS = Number(SIZE ?? 100_000);
const SEED = Number(process.env["VITRINE_TEST_SEED"] ?? 1);
const TIMEOUT_MS = 600_000 + RECORDS;
/** The test fails after this long without a new result. */
const STALL_MS = 90_000;
const QUIET_MS = 1_000;
const REPORT_INTERVAL_MS = 10_000;
const ALL_QUERIES = [...QUERIES, LATE_QUERY];

/** Ten queries with a backlog share each server's thread, so their transactions take longer. */
const PROPERTIES = `
  ksql.streams.replication.factor=1
  ksql.streams.commit.interval.ms=500
  ksql.streams.session.timeout.ms=10000
  ksql.streams.transaction.timeout.ms=30000
`;

describeWith(findPython(), "replayed history and DuckDB", ({ program }) => {
  test("windows, joins and chained queries are exact through a kill", () => check(program), TIMEOUT_MS);
});

async function check(python: string): Promise<void> {
  await using resources = new AsyncDisposableStack();
  const directory = mkdtempSync(join(tmpdir(), "sql-history-"));
  resources.defer(() => rmSync(directory, { recursive: true, force: true }));
  // A task that moves restores from changelogs that have been compacted.
  const env = { VITRINE_SET_LOG_CLEANER_BACKOFF_MS: "500" };
  const { bootstrapServers } = resources.use(await startCluster({ args: ["--brokers", "1"], env }));
  const engine = await openKafkaEngine({ bootstrap: parseServers(bootstrapServers)! });
  resources.defer(() => engine.close());
  const servers = resources.adopt(new Servers(new Admin(engine), bootstrapServers, PROPERTIES), (all) => all.close());
  const results = resources.adopt(new Results(engine, python, directory), (opened) => opened.close());

  const inputCount = await writeInputs(engine, directory, RECORDS, SEED);
  await Promise.all([servers.start("a"), servers.start("b"), results.computeExpected(ALL_QUERIES)]);
  const log = startTimeline(resources, servers, results);
  const hasEnoughRecords = () => ALL_QUERIES.every((query) => results.progressOf(query) >= 1);

  /** Reads results until the condition holds. Its argument is whether the last read found nothing. */
  const readUntil = async (what: string, condition: (isQuiet: boolean) => boolean | Promise<boolean>) => {
    log(`wait for ${what}`);
    for (let readAtMs = performance.now(); performance.now() - readAtMs < STALL_MS;) {
      const isQuiet = !(await results.read(QUIET_MS));
      if (!isQuiet) readAtMs = performance.now();
      if (await condition(isQuiet)) return;
      // Such a result never becomes right.
      if (isQuiet && (await dropsOf(servers)).length > 0) break;
    }
    const details = [...(await results.differences()), ...(await dropsOf(servers)), ...(await backlogsOf(servers))];
    throw new Error([`gave up waiting for ${what}`, ...details, ...servers.outputs()].join("\n"));
  };

  await servers.run("a", SOURCES + QUERIES.map(statementOf).join("\n"));
  await results.follow(QUERIES);
  let victim: "a" | "b" | undefined;
  await readUntil("a server in the middle of a backlog", async () => {
    const begun = QUERIES.filter((query) => results.progressOf(query) > 0.1 && results.progressOf(query) < 1);
    if (begun.length === 0) return false;
    victim = (await servers.queries()).find(({ id, metrics }) => {
      const inputs = metrics?.tasks.flatMap((task) => task.inputs) ?? [];
      return begun.some(({ name }) => id.includes(name)) && inputs.some(({ position, lag }) => position && lag);
    })?.server;
    return victim !== undefined;
  });
  log(`kill server ${victim}, and restart it`);
  await servers.kill(victim!);
  await servers.start(victim!);

  await readUntil("the input of the late query", () => results.progressOf(LARGE) >= 1);
  await servers.run("b", statementOf(LATE_QUERY));
  await results.follow([LATE_QUERY]);

  let isExact: boolean | null = null;
  await readUntil("DuckDB's results", async (isQuiet) => {
    // Equality counts only if no record follows it, because a duplicate would come last.
    if (!isQuiet) isExact = null;
    else if (isExact !== null) return isExact;
    else if (hasEnoughRecords()) isExact = (await results.differences()).length === 0;
    return false;
  });
  log("done");
  expect(await dropsOf(servers)).toEqual([]);
  expect(await countInputs(engine), "the records of the input topics").toBe(inputCount);
}

/** Records memory and progress at intervals, and whenever the returned function is called. */
function startTimeline(resources: AsyncDisposableStack, servers: Servers, results: Results): (step: string) => void {
  const startedMs = performance.now();
  const lines: string[] = [];
  const print = (line: string) => (SIZE === undefined ? lines.push(line) : process.stderr.write(`${line}\n`));
  const log = (step: string) => {
    const seconds = Math.round((performance.now() - startedMs) / 1_000);
    const progress = ALL_QUERIES.map((query) => Math.floor(100 * results.progressOf(query))).join(" ");
    print(`${seconds} s | ${servers.describeMemory()} | ${progress} | ${step}`);
  };
  print(`time | resident memory | records per 100 rows of ${ALL_QUERIES.map(({ name }) => name).join(" ")}`);
  onTestFailed(() => console.error(lines.join("\n")));
  resources.use(setInterval(log, REPORT_INTERVAL_MS, ""));
  return log;
}

async function dropsOf(servers: Servers): Promise<string[]> {
  return (await servers.queries()).flatMap(({ id, server, metrics }) =>
    (metrics?.operators ?? []).flatMap(({ name, dropped }) =>
      dropped.map(({ reason, count }) => `${id} on ${server}: ${name} dropped ${count} records (${reason})`),
    ),
  );
}

async function backlogsOf(servers: Servers): Promise<string[]> {
  return (await servers.queries()).flatMap(({ id, server, metrics, error }) => {
    const lags = metrics?.lags.filter(({ lag }) => lag !== 0);
    if (metrics?.state === "RUNNING" && lags?.length === 0) return [];
    return `${id} on ${server}: ${JSON.stringify({ state: metrics?.state, lags, error })}`;
  });
}
