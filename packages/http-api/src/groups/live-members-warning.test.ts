import { expect, test } from "vitest";
import { liveMembersWarning } from "./live-members-warning.ts";

function warningOf(states: Readonly<Record<string, string>>, protocolType = "consumer") {
  const common = { type: "classic", protocolType, coordinator: 1 };
  const groups = Object.entries(states).map(([group, state]) => ({ ...common, group, state }));
  return liveMembersWarning({ listGroups: async () => ({ groups, unavailable: [] }) });
}

test("groups without members, and those of the cluster's own workers, cause no warning", async () => {
  expect(await warningOf({ a: "Empty", b: "Dead", "connect-c": "Stable", "_vitrine-sql-d": "Stable" })).toBeNull();
  expect(await warningOf({ jobs: "Stable" }, "share")).toBeNull();
});

test("the warning names three groups in a form that a header can hold, and counts the others", async () => {
  const three = { "b\n🙂": "Reconciling", a: "PreparingRebalance", ["c".repeat(30_000)]: "Stable" };
  expect(await warningOf(three)).toMatch(/\(a, b\?\?, c{100}\).*clear\(\)/);
  expect(await warningOf({ ...three, d: "Stable" })).toContain("c and 1 more)");
});
