import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { EXIT_LISTED_MS } from "@vitrine/core";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import { ExitHistory, EXITS_FILE } from "./exit-history.ts";
import { diagnoseExit } from "./exit-reason.ts";

const BROKER = { type: "broker", id: "1", name: "broker 1" } as const;
const KILLED = diagnoseExit(null, null, "SIGKILL");
const source = (path: string) => JSON.stringify(new URL(path, import.meta.url));

let dataDir: string;
beforeEach(() => {
  dataDir = mkdtempSync(join(tmpdir(), "vitrine-exits-"));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
});

const open = (warn: (text: string) => void = (text) => expect.fail(text)) =>
  new ExitHistory({ dataDir, host: "a", hostNode: null, warn });

/** Runs a script with a small heap, few file descriptors and no core dump. */
function run(script: string) {
  const node = [process.execPath, "--max-old-space-size=32", "--input-type=module", "-e", script];
  return spawnSync("sh", ["-c", 'ulimit -c 0; ulimit -n 256; exec "$@"', "sh", ...node], { encoding: "utf8" });
}

const supervise = (script: string) =>
  run(`import { ExitHistory } from ${source("./exit-history.ts")};
    const exits = new ExitHistory({ dataDir: ${JSON.stringify(dataDir)}, host: "a", hostNode: null });
    exits.watchOwnProcess();
    ${script}`);

const FATAL = `import { exitAfterFatalError } from ${source("../fatal-exit.ts")}; import { openSync } from "node:fs";`;
const EXHAUST = 'for (;;) openSync("/dev/null");';

test.skipIf(process.platform === "win32").each([
  ["heap", "const leak = []; for (;;) leak.push(Array(100_000).fill(0.5));"],
  ["descriptors", `${FATAL} ${EXHAUST}`],
  ["descriptors", `${FATAL} try { ${EXHAUST} } catch { exitAfterFatalError("cannot open\\nSqliteError: stack"); }`],
  ["error", `${FATAL} exitAfterFatalError("unable to open database file");`],
  ["invariant", `${FATAL} exitAfterFatalError("InvariantViolation: the log has a gap");`],
  ["killed", 'console.error("Error: EMFILE"); process.kill(process.pid, "SIGKILL");'],
  ["signal", 'process.kill(process.pid, "SIGSEGV");'],
])("the cause %s is recognized (UE2)", (cause, script) => {
  const { status, signal, stderr } = run(script);
  const file = join(dataDir, "broker.out");
  writeFileSync(file, stderr);
  expect(diagnoseExit({ file, startByte: 0 }, status, signal).cause).toBe(cause);
});

test.skipIf(process.platform === "win32").each([
  ['process.kill(process.pid, "SIGKILL");', [{ cause: "vanished", count: 1 }]],
  ['throw new TypeError("planted");', [{ cause: "error", detail: "TypeError: planted", count: 1 }]],
  ['exits.close(); process.kill(process.pid, "SIGKILL");', []],
])("a supervisor that ends with `%s` (UE3)", (script, expected) => {
  supervise(script);
  expect([open().recent(), open().recent()]).toMatchObject([expected, expected]);
});

test.skipIf(process.platform === "win32")("a supervisor that vanished over an hour ago is not listed (UE3)", () => {
  supervise('process.kill(process.pid, "SIGKILL");');
  const lastSeen = new Date(Date.now() - EXIT_LISTED_MS);
  utimesSync(join(dataDir, "logs", EXITS_FILE), lastSeen, lastSeen);
  expect([open().recent(), readdirSync(join(dataDir, "logs"))]).toEqual([[], []]);
});

test("exits are counted across restarts, except old ones and those of a shutdown (UE1, UE4)", () => {
  const firstMs = Date.now() - 1_000;
  open().record(BROKER, KILLED, firstMs - EXIT_LISTED_MS);
  open().record(BROKER, KILLED, firstMs);
  const history = open();
  history.record(BROKER, KILLED);
  history.close();
  history.record(BROKER, KILLED);
  expect(open().recent()).toMatchObject([{ count: 2, firstMs }]);
});

test("each process has its own count and cause, also among processes of one type (UE1)", () => {
  const other = { type: "broker", id: "2", name: "broker 2" } as const;
  const sql = { type: "service", id: "sql", name: "SQL" } as const;
  const crashed = diagnoseExit(null, null, "SIGSEGV");
  const firstMs = Date.now() - 1_000;
  const history = open();
  for (const [at, exited] of [BROKER, other, sql, BROKER, other, BROKER].entries())
    history.record(exited, exited === other ? crashed : KILLED, firstMs + at);
  expect(open().recent()).toMatchObject([
    { process: sql, cause: "killed", count: 1, firstMs: firstMs + 2, lastMs: firstMs + 2 },
    { process: other, cause: "signal", count: 2, firstMs: firstMs + 1, lastMs: firstMs + 4 },
    { process: BROKER, cause: "killed", count: 3, firstMs, lastMs: firstMs + 5 },
  ]);
});

test("a damaged file is reported, and does not prevent a start", () => {
  mkdirSync(join(dataDir, "logs"));
  writeFileSync(join(dataDir, "logs", EXITS_FILE), '{"exits":[1]}');
  const warnings: string[] = [];
  expect(open((text) => warnings.push(text)).recent()).toEqual([]);
  expect(warnings).toEqual([expect.stringContaining("Cannot read")]);
});
