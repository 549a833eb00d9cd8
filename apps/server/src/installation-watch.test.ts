import { mkdirSync, mkdtempSync, renameSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { CHECK_INTERVAL_MS, checkInstallation, watchInstallation } from "./installation-watch.ts";
import { chunkFileOf, runningBuild, setRunningBuild } from "./running-build.ts";

function install(dir: string, id: string): void {
  mkdirSync(dir, { recursive: true });
  writeFileSync(chunkFileOf(dir, id), "");
  writeFileSync(join(dir, "vitrine.js"), `runProgram("vitrine", "${id}")`);
}

/** Lets this thread run the build `0ld`. */
function run() {
  const root = mkdtempSync(join(tmpdir(), "vitrine-installation-"));
  const [dir, before] = [join(root, "dist"), runningBuild()];
  install(dir, "0ld");
  setRunningBuild({ dir, id: "0ld", descriptor: -1, cacheRoot: null });
  vi.useFakeTimers();
  onTestFinished(() => {
    install(dir, "0ld");
    checkInstallation();
    vi.useRealTimers();
    setRunningBuild(before!);
    rmSync(root, { recursive: true });
  });
  return dir;
}

function watch() {
  const changes: boolean[] = [];
  const watching = watchInstallation((replacement) => changes.push(replacement !== null));
  onTestFinished(() => watching.close());
  return { ...watching, changes };
}

const remove = (dir: string) => rmSync(dir, { recursive: true });

test.each<[string, boolean, (dir: string) => unknown]>([
  ["it is removed", true, remove],
  ["it is moved", true, (dir) => renameSync(dir, `${dir}-retired`)],
  ["another release takes its place", true, (dir) => [remove(dir), install(dir, "new")]],
  ["another release is unpacked over it", true, (dir) => install(dir, "new")],
  ["its code is not unpacked yet", true, (dir) => rmSync(chunkFileOf(dir, "0ld"))],
  ["the same release is installed again", false, (dir) => [remove(dir), install(dir, "0ld")]],
  ["its files are touched", false, (dir) => utimesSync(join(dir, "vitrine.js"), 0, 0)],
  ["another build is made beside it", false, (dir) => install(`${dir}-next`, "new")],
])("after %s, the installation counts as replaced: %s", (_, isReplaced, change) => {
  const dir = run();
  const watching = watch();
  change(dir);
  vi.advanceTimersByTime(3 * CHECK_INTERVAL_MS);
  expect(watching.isReplaced()).toBe(isReplaced);
  install(dir, "0ld");
  vi.advanceTimersByTime(CHECK_INTERVAL_MS);
  expect([watching.isReplaced(), watching.changes]).toEqual([false, isReplaced ? [true, false] : []]);
});

test("a check updates the watches at once, and names the directory", () => {
  const dir = run();
  const watching = watch();
  expect(checkInstallation()).toBeNull();
  remove(dir);
  expect([checkInstallation(), watching.isReplaced()]).toEqual([expect.stringContaining(dir), true]);
});

test("an error that does not prove an absence changes nothing", () => {
  const dir = run();
  rmSync(join(dir, "vitrine.js"));
  mkdirSync(join(dir, "vitrine.js"));
  expect(checkInstallation()).toBeNull();
  remove(dir);
});

test("the timer ends with the last watch", () => {
  run();
  const [first, second] = [watch(), watch()];
  first.close();
  expect(vi.getTimerCount()).toBe(1);
  second.close();
  expect(vi.getTimerCount()).toBe(0);
});
