import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { ErrorFollower } from "./error-follower.ts";

test("shows each new error and output line once, with its process", () => {
  const dataDir = mkdtempSync(join(tmpdir(), "vitrine-follower-"));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  const pathOf = (name: string) => join(dataDir, "logs", name);
  const log = (name: string, entry: object) => appendFileSync(pathOf(name), `${JSON.stringify(entry)}\n`);
  mkdirSync(pathOf(""));
  log("broker-1.log", { level: 50, msg: "an error of an earlier run" });
  const follower = new ErrorFollower(dataDir);

  log("broker-1.log", { level: 40, msg: "a warning" });
  log("broker-1.log", { level: 50, msg: "cannot open", error: "Error: é", stack: "Error: é\n    at open (a.ts:3:1)" });
  log("gateway.log", { level: 60, msg: "stopping", error: "no memory" });
  log("exits.json", { level: 50, msg: "not a log" });
  appendFileSync(pathOf("broker-2.out"), "Debugger listening\nunfin");
  expect(follower.poll()).toEqual([
    "[broker-1] cannot open",
    "[broker-1] Error: é",
    "[broker-1]     at open (a.ts:3:1)",
    "[broker-2] Debugger listening",
    "[gateway] stopping",
    "[gateway] no memory",
  ]);

  appendFileSync(pathOf("broker-2.out"), "ished\n");
  writeFileSync(pathOf("broker-1.log"), "");
  log("broker-1.log", { level: 50, msg: "after a rotation" });
  expect(follower.poll()).toEqual(["[broker-1] after a rotation", "[broker-2] unfinished"]);
  expect(follower.poll()).toEqual([]);
});
