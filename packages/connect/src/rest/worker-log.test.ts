import { expect, test } from "vitest";
import { LogLevels } from "./log-levels.ts";
import { workerLog } from "./worker-log.ts";

test("warnings and errors go to standard error, other enabled levels to standard output", () => {
  const lines: string[] = [];
  const into = (name: string) => ({ write: (line: string) => lines.push(`${name}: ${line.replace(/^\S+ /, "")}`) });
  const levels = new LogLevels();
  const log = workerLog(levels, { stdout: into("out"), stderr: into("err") });
  log("debug", "a");
  log("info", "b");
  log("warn", "c");
  levels.set("root", "ERROR", 0);
  log("warn", "d");
  log("error", "e");
  expect(lines).toEqual(["out: INFO b\n", "err: WARN c\n", "err: ERROR e\n"]);
});
