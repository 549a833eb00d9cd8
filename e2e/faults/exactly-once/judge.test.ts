import { expect, test } from "vitest";
import { compareOutput, problemsIn } from "./compare-output.ts";

test("records may arrive in any order, but lost, duplicated, aborted and unknown ones are reported", () => {
  expect(problemsIn(compareOutput([2, 1], ["1:0", "0:1", "0:0"]))).toEqual([]);
  const findings = compareOutput([3, 1], ["0:0", "0:0", "0:2", "aborted 0:1", "1:7", "nonsense"]);
  expect(findings).toEqual({
    missing: ["0:1", "1:0"],
    duplicated: ["0:0"],
    aborted: ["aborted 0:1"],
    unknown: ["1:7", "nonsense"],
  });
  expect(problemsIn(findings)[0]).toBe("2 records are lost: 0:1, 1:0");
});
