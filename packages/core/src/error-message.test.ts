import { expect, test } from "vitest";
import { errorMessageOf } from "./error-message.ts";

test("the final period of an error message is removed", () => {
  expect(errorMessageOf(new Error("You are not allowed to do this to the group."))).toBe(
    "You are not allowed to do this to the group",
  );
  expect(errorMessageOf(new Error("nobody listens at kafka:9092"))).toBe("nobody listens at kafka:9092");
  expect(errorMessageOf("odd...")).toBe("odd...");
});
