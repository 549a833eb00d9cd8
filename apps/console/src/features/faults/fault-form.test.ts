import { faultErrors } from "@vitrine/api";
import { expect, test } from "vitest";
import { commandArguments, type FaultForm, initialForm, PRESETS, ruleOf, withValidChoices } from "./fault-form.ts";

const read = (fields: Partial<FaultForm>) => ruleOf(withValidChoices({ ...initialForm("till"), ...fields }));

test("a rule has only the selectors that its request and transport allow", () => {
  const filled = { topic: "orders", partition: "0", group: "billing", times: "", isApplied: true };
  expect(read({ ...filled, request: "Heartbeat", via: "http" }).rule).toEqual({
    request: "Heartbeat",
    group: "billing",
    client_id: "till",
    error: "NOT_ENOUGH_REPLICAS",
  });
  expect(read({ ...filled, via: "http", error: "REQUEST_TIMED_OUT" }).rule).toEqual({
    request: "Produce",
    via: "http",
    topic: "orders",
    error: "REQUEST_TIMED_OUT",
    applied: true,
  });
});

test.each(PRESETS)("the preset $label names a Kafka error, if any", ({ fields }) => {
  expect([undefined, ...faultErrors()]).toContain(read(fields).rule.error);
});

test("a rule that counts any request has no type, error or delay", () => {
  const { rule } = read({ request: "", outcome: "count", delay: "5s", times: "" });
  expect(commandArguments(rule).join(" ")).toBe("faults add --client-id till --count-only");
});

test("invalid numbers and durations are reported by field", () => {
  const { errors } = read({ delay: "5", responseDelay: "forever", times: "0", percent: "120", expiresIn: "2d" });
  expect(Object.fromEntries(errors)).toEqual({
    delay: "Add a unit to 5: ms, s, min, h or d.",
    responseDelay: "Enter 0 ms to 5 min.",
    times: "Enter an integer of at least 1.",
    percent: "Enter more than 0, up to 100.",
    expiresIn: "Enter 1 ms to 1 d.",
  });
});

test("the command's flags are named after the rule's fields", () => {
  const { rule } = read({ error: "REQUEST_TIMED_OUT", isApplied: true, responseDelay: "1.5s", percent: "7" });
  expect(commandArguments({ ...rule, expires_in_ms: 60_000 }).join(" ")).toBe(
    "faults add --request Produce --client-id till --error REQUEST_TIMED_OUT --applied --response-delay 1500ms " +
      "--times 3 --share 0.07 --expires-in 60s",
  );
});
