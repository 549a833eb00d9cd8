import { spawn } from "node:child_process";
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { openDataDirectory } from "./data-directory.ts";
import { processIdentity } from "../supervisor/process-identity.ts";

const base = mkdtempSync(join(tmpdir(), "vitrine-data-"));
const wanted = { brokers: null, controllers: null };
let count = 0;
const fresh = () => join(base, `d${++count}`);

afterAll(() => rmSync(base, { recursive: true, force: true }));

function opened(path: string) {
  const result = openDataDirectory(path, wanted);
  if (!result.ok) throw new Error(result.message);
  result.value.save();
  return result.value;
}

test("a new directory gets three brokers, in a file that persists and that only its owner can read", () => {
  const path = fresh();
  const first = opened(path);
  expect([first.isNew, first.cluster.brokers, first.cluster.clusterId.length]).toEqual([true, [1, 2, 3], 22]);
  first.release();
  const second = opened(path);
  expect([second.isNew, second.cluster]).toEqual([false, first.cluster]);
  second.release();
  expect(statSync(join(path, "cluster.json")).mode & 0o777).toBe(0o600);
});

test("a start that fails before saving creates no directory and adds no broker", () => {
  const parent = fresh();
  const path = join(parent, "below");
  const failedLater = openDataDirectory(path, wanted);
  if (failedLater.ok) failedLater.value.release();
  expect(existsSync(parent)).toBe(false);

  const first = opened(path);
  first.release();
  const grown = openDataDirectory(path, { ...wanted, brokers: 5 });
  if (grown.ok) grown.value.release();
  expect([grown.ok && grown.value.cluster.brokers.length, opened(path).cluster]).toEqual([5, first.cluster]);
});

test("discarding a failed start removes only what that start created", () => {
  const failedStart = (path: string, keepLogs = false) => {
    const directory = opened(path);
    for (const node of ["broker-1", "broker-2"]) mkdirSync(join(path, node), { recursive: true });
    writeFileSync(join(path, "logs", "broker-1.log"), "");
    directory.discard({ keepLogs });
    directory.release();
    return existsSync(path) ? readdirSync(path, { recursive: true, encoding: "utf8" }).toSorted() : null;
  };
  const [parent, empty, used, existing] = [fresh(), fresh(), fresh(), fresh()];
  expect([failedStart(join(parent, "below")), existsSync(parent)]).toEqual([null, false]);
  expect(failedStart(fresh(), true)).toEqual([".gitignore", "logs", join("logs", "broker-1.log")]);
  mkdirSync(empty);
  expect(failedStart(empty)).toEqual([]);
  // Data whose cluster.json was lost.
  mkdirSync(join(used, "broker-1"), { recursive: true });
  writeFileSync(join(used, "notes.txt"), "");
  expect(failedStart(used)).toEqual(["broker-1", "notes.txt"]);
  opened(existing).release();
  expect(failedStart(existing)).toEqual(expect.arrayContaining(["broker-1", "broker-2", "cluster.json"]));
});

test("a directory in use is rejected with its supervisor's pid", async () => {
  const path = fresh();
  opened(path).release();
  const other = spawn(process.execPath, ["-e", "setInterval(() => {}, 1000)"]);
  await new Promise<void>((resolve) => other.once("spawn", () => resolve()));
  const identity = processIdentity(other.pid!);
  writeFileSync(join(path, "cluster.lock"), JSON.stringify({ pid: other.pid, identity, processes: [] }));
  const rejected = openDataDirectory(path, wanted);
  expect(rejected.ok ? "" : rejected.message).toContain(
    `in use by another cluster (its supervisor is process ${other.pid})`,
  );

  other.kill("SIGKILL");
  await new Promise<void>((resolve) => other.once("exit", () => resolve()));
  const after = opened(path);
  expect(after.isNew).toBe(false);
  after.release();
  expect(existsSync(join(path, "cluster.lock"))).toBe(false);
});

test("children of a killed supervisor are reported, unless their pids were reused", () => {
  const path = fresh();
  opened(path).release();
  const own = { pid: process.pid, identity: processIdentity(process.pid) };
  const reused = { pid: process.ppid, identity: "started-1" };
  writeFileSync(
    join(path, "cluster.lock"),
    JSON.stringify({ pid: 2 ** 22 - 1, identity: "started-1", processes: [own, reused] }),
  );
  const directory = opened(path);
  expect(directory.leftovers).toEqual([process.pid]);
  directory.recordProcesses([process.pid], null);
  expect(JSON.parse(readFileSync(join(path, "cluster.lock"), "utf8")).processes).toEqual([own]);
  directory.release();
});

test("a path that is a file, or is below one, is rejected", () => {
  const path = fresh();
  writeFileSync(path, "x");
  for (const bad of [path, join(path, "below")]) {
    const rejected = openDataDirectory(bad, wanted);
    expect(rejected.ok ? "" : rejected.message).toBe(`${bad} is not a directory; choose another one with --data-dir.`);
  }
});

test("a directory that is not writable is rejected", () => {
  // Root ignores file permissions, so it needs a path that the kernel protects.
  const isRoot = process.getuid?.() === 0;
  const path = isRoot ? "/proc/vitrine" : fresh();
  if (!isRoot) {
    opened(path).release();
    chmodSync(path, 0o500);
  }
  const rejected = openDataDirectory(path, wanted);
  if (!isRoot) chmodSync(path, 0o700);
  expect(rejected.ok ? "" : rejected.message).toContain(`Cannot write to the data directory ${path}: `);
});
