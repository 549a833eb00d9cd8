import { ProblemError, problemOf } from "@vitrine/api";
import { failureOf, KafkaError } from "@vitrine/kafka-client";
import { expect, test } from "vitest";
import { toProblem } from "./to-problem.ts";

test("every error becomes a problem document, and an unexpected one reveals no internals", () => {
  expect(toProblem(new KafkaError(failureOf("INVALID_RECORD", "bad")))).toMatchObject({ status: 422, detail: "bad" });
  expect(toProblem(new ProblemError(problemOf(failureOf("INVALID_RECORD", "bad"))))).toMatchObject({ detail: "bad" });
  expect(toProblem(new TypeError("inside"))).toMatchObject({
    status: 500,
    detail: expect.not.stringContaining("inside"),
  });
});
