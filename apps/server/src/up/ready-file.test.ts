import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { gitExposureWarning, saveReadyFile, removeReadyFile } from "./ready-file.ts";

const REPORT = { pid: process.pid, gateway: "http://127.0.0.1:8080", cluster_id: "c", brokers: [] };

test("the ready file is removed, but a directory at its path is not", () => {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-ready-"));
  try {
    const file = join(dir, "ready.json");
    expect(saveReadyFile(file, REPORT)).toBeNull();
    removeReadyFile(file);
    removeReadyFile(file);
    expect(existsSync(file)).toBe(false);

    const results = join(dir, "results");
    mkdirSync(results);
    writeFileSync(join(results, "kept"), "");
    expect(saveReadyFile(results, REPORT)).toContain(`The ready file ${results} could not be written`);
    expect(readdirSync(dir)).toEqual(["results"]);
    removeReadyFile(results);
    expect(existsSync(join(results, "kept"))).toBe(true);
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
});

test("a ready file causes a warning only where git would pick it up", () => {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-ready-"));
  try {
    const file = join(dir, "ready.json");
    expect(gitExposureWarning(file)).toBeNull();
    execFileSync("git", ["init"], { cwd: dir, stdio: "ignore" });
    expect(gitExposureWarning(file)).toContain("add it to .gitignore");
    writeFileSync(join(dir, ".gitignore"), "ready.json\n");
    expect(gitExposureWarning(file)).toBeNull();
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
});
