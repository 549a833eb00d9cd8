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
])("%j: the constants that it may be are named once", (value, told) => {
  expect(nameChoices(check.Errors(value)).map((fault) => `${fault.instancePath} ${fault.message}`)).toEqual(told);
});

test("a value that may be more than constants keeps its faults", () => {
  const faults = check.Errors({ from: true });
  expect(nameChoices(faults)).toEqual(faults);
});
