import { expect, test } from "vitest";
import { findTestFiles, MAIN_JOB_FILES, SLOW_UNIT_FILES, STATIC_CHECK_FILES, suiteOf } from "./tiers.ts";

test("every test file is in exactly one tier, and the lists name only files that exist", () => {
  const files = findTestFiles();
  const long = files.filter((path) => path.includes(".long."));
  const assigned = [...long, ...MAIN_JOB_FILES, ...STATIC_CHECK_FILES, ...SLOW_UNIT_FILES];
  expect(assigned.filter((path, at) => !files.includes(path) || assigned.indexOf(path) !== at)).toEqual([]);
  expect(SLOW_UNIT_FILES.filter((path) => suiteOf(path) !== "unit")).toEqual([]);
  expect(MAIN_JOB_FILES.filter((path) => suiteOf(path) === "unit")).toEqual([]);
});
