import { Type } from "typebox";
import { Compile } from "typebox/compile";
import { expect, test } from "vitest";
import { nameChoices } from "./schema-violations.ts";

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
])("%j: one error lists the allowed constants", (value, reported) => {
  expect(nameChoices(check.Errors(value)).map((violation) => `${violation.instancePath} ${violation.message}`)).toEqual(
    reported,
  );
});

test("errors are unchanged for a union with non-constant alternatives", () => {
  const violations = check.Errors({ from: true });
  expect(nameChoices(violations)).toEqual(violations);
});
