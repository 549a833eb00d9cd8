import { expect, test } from "vitest";
import { judge, problemsIn } from "./judge.ts";

test("records may arrive in any order, but lost, duplicated, aborted and unknown ones are reported", () => {
  expect(problemsIn(judge([2, 1], ["1:0", "0:1", "0:0"]))).toEqual([]);
  const findings = judge([3, 1], ["0:0", "0:0", "0:2", "aborted 0:1", "1:7", "nonsense"]);
  expect(findings).toEqual({
    missing: ["0:1", "1:0"],
    doubled: ["0:0"],
    aborted: ["aborted 0:1"],
    strange: ["1:7", "nonsense"],
  });
  expect(problemsIn(findings)[0]).toBe("2 records are lost: 0:1, 1:0");
});
