import { expect, test } from "vitest";
import {
  findTestFiles,
  isInSlowFolder,
  MAIN_JOB_FILES,
  SLOW_UNIT_FILES,
  SLOW_UNIT_FOLDERS,
  STATIC_CHECK_FILES,
  subjectsOf,
  suiteOf,
  tierOf,
} from "./tiers.ts";

test("every test file is in exactly one tier, and the lists name only files that exist", () => {
  const files = findTestFiles();
  const long = files.filter((path) => path.includes(".long."));
  const assigned = [...long, ...MAIN_JOB_FILES, ...STATIC_CHECK_FILES, ...SLOW_UNIT_FILES];
  expect(assigned.filter((path, at) => !files.includes(path) || assigned.indexOf(path) !== at)).toEqual([]);
  expect(SLOW_UNIT_FILES.filter((path) => suiteOf(path) !== "unit" || isInSlowFolder(path))).toEqual([]);
  expect(SLOW_UNIT_FOLDERS.filter((folder) => !files.some((path) => path.startsWith(folder)))).toEqual([]);
  expect(MAIN_JOB_FILES.filter((path) => suiteOf(path) === "unit")).toEqual([]);
});

test("every folder of end-to-end tests has a file in the full tier", () => {
  const files = findTestFiles().filter((path) => path.startsWith("e2e/tests/"));
  const folders = [...Map.groupBy(files, (path) => subjectsOf(path)[1])];
  const untested = folders.filter(([, paths]) => !paths.map(tierOf).includes("full"));
  expect(untested.map(([folder]) => folder)).toEqual([]);
});
