import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test, vi } from "vitest";
import { openEphemeralDirectory } from "./ephemeral-directory.ts";
import { processSpace } from "../supervisor/process-identity.ts";

const parent = mkdtempSync(join(tmpdir(), "vitrine-parent-"));
vi.stubEnv("TMPDIR", parent);
const wanted = { brokers: 1, controllers: null };

afterAll(() => {
  vi.unstubAllEnvs();
  rmSync(parent, { recursive: true, force: true });
});

function opened() {
  const directory = openEphemeralDirectory(wanted);
  if (!directory.ok) throw new Error(directory.message);
  directory.value.save();
  return directory.value;
}

/** Creates an ephemeral directory with the given lock. */
function leftover(name: string, lock: object): string {
  const path = join(parent, name);
  mkdirSync(path);
  writeFileSync(join(path, "cluster.lock"), JSON.stringify(lock));
  return path;
}

test("the directory is created in the system's temporary directory and deleted on release", () => {
  const directory = opened();
  expect(directory.path.startsWith(parent)).toBe(true);
  expect(existsSync(join(directory.path, "cluster.json"))).toBe(true);
  directory.release();
  expect(existsSync(directory.path)).toBe(false);
});

test("only directories that a killed local cluster left are removed", () => {
  const gone = { pid: 2 ** 22 + 1, identity: "started-1", space: processSpace(), processes: [] };
  const running = opened();
  const killed = leftover("vitrine-ephemeral-killed", gone);
  const retained = [
    running.path,
    leftover("vitrine-ephemeral-elsewhere", { ...gone, space: "another machine" }),
    leftover("vitrine-ephemeral-foreign", { made: "by somebody else" }),
    leftover("vitrine-other", gone),
  ];
  const link = join(parent, "vitrine-ephemeral-link");
  symlinkSync(retained[3]!, link);
  opened().release();
  expect(existsSync(killed)).toBe(false);
  expect([...retained, link].filter((path) => !existsSync(path))).toEqual([]);
  running.release();
});
