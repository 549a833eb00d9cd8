import { expect, test, vi } from "vitest";
import { isSameValue, printRecord, shown } from "./values.ts";

const LONG = "x".repeat(70);
const LONG_SHOWN = `'${"x".repeat(60)}'... 10 more characters`;

/** Functions, so that each value can be compared with a copy. */
const CASES: [create: () => unknown, printed: string, shortened: string][] = [
  [() => "text", "text", "'text'"],
  [() => null, "null", "null"],
  [() => Number.NaN, "NaN", "NaN"],
  [() => 7, "7", "7"],
  [() => 7n, "7n", "7n"],
  [() => ({ a: { b: { c: { d: 1 } } } }), "{ a: { b: { c: { d: 1 } } } }", "{ a: { b: [Object] } }"],
  [() => ({ a: { b: { c: { d: 2 } } } }), "{ a: { b: { c: { d: 2 } } } }", "{ a: { b: [Object] } }"],
  [() => [1, 2, 3, 4, 5, 6, 7], "[ 1, 2, 3, 4, 5, 6, 7 ]", "[ 1, 2, 3, 4, 5, ... 2 more items ]"],
  [
    () => [LONG, LONG, LONG],
    `[ '${LONG}', '${LONG}', '${LONG}' ]`,
    `[ ${LONG_SHOWN}, ${LONG_SHOWN}, ${LONG_SHOWN} ]`.slice(0, 200),
  ],
];

test.each(CASES)(
  "value %# is printed in full, shortened in errors, and equal only to its copy",
  (create, printed, short) => {
    using write = vi.spyOn(process.stdout, "write").mockReturnValue(true);
    printRecord("orders", "key", create());
    printRecord("payments", create(), "value");
    expect(write.mock.calls.join("")).toBe(`[orders]: key, ${printed}\n[payments]: ${printed}, value\n`);
    expect(shown(create())).toBe(short);
    expect(CASES.filter(([other]) => isSameValue(create(), other())).map(([, text]) => text)).toEqual([printed]);
  },
);
