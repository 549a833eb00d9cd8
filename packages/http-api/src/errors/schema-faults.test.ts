import { Type } from "typebox";
import { Compile } from "typebox/compile";
import { expect, test } from "vitest";
import { nameChoices } from "./schema-faults.ts";

const check = Compile(
  Type.Object({
    commit: Type.Optional(Type.Union([Type.Literal("manual"), Type.Literal("delivered")])),
    t: Type.Optional(Type.Literal("sub")),
    from: Type.Optional(Type.Union([Type.String(), Type.Literal(0)])),
  }),
);

test.each([
  [{ commit: "auto" }, ["/commit must be one of manual, delivered"]],
  [{ commit: 5 }, ["/commit must be one of manual, delivered"]],
  [{ t: "sob", commit: "auto" }, ["/commit must be one of manual, delivered", "/t must be sub"]],
])("%j: one error lists the allowed constants", (value, told) => {
  expect(nameChoices(check.Errors(value)).map((fault) => `${fault.instancePath} ${fault.message}`)).toEqual(told);
});

test("errors are unchanged for a union with non-constant alternatives", () => {
  const faults = check.Errors({ from: true });
  expect(nameChoices(faults)).toEqual(faults);
});
