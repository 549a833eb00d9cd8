import { expect, test } from "vitest";
import { problemLink } from "./problem-link.ts";

test("errors without a resource, such as failed connections, lead to the clients", () => {
  const { route } = problemLink({ kind: "requests-rejected", resource: { type: "cluster", name: "" } }, "c");
  expect(route.to).toBe("/c/$id/clients");
});
