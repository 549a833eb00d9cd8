import { expect, test } from "vitest";
import { surveyOrder } from "./group-survey.ts";

test("a scrape reads groups with members before abandoned ones, and each group once", () => {
  const abandoned = ["b", "a", "b"].map((group) => ({ group, state: "Empty" as const }));
  expect(surveyOrder([...abandoned, { group: "shipping", state: "Stable" }])).toEqual(["shipping", "a", "b"]);
});
