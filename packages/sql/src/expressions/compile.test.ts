import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { check, outcome, resolve, ROW } from "../../test/expression-cases.ts";
import type { ScalarFunction } from "../functions/definition.ts";
import { allFunctions } from "../functions/registry.ts";
import { type ExpressionOf, rewrite } from "../language/expression.ts";
import { parseType } from "../language/parse.ts";
import { formatType, type SqlType } from "../language/types.ts";
import { jsonWriterFor } from "../values/json-text.ts";
import { LENGTH_MAX } from "../values/limits.ts";
import { compileExpression, compileTableFunction } from "./compile.ts";
import { constantOf } from "./compiled.ts";
import { lambdaOf } from "./lambda.ts";
import { type Argument, resolveCall } from "./overloads.ts";

describe("expressions", () => {
  test("literals and constants (XE1 XE2 XE3)", () => {
    check(`
      -2147483648 ==> INTEGER -2147483648
      2147483648 ==> BIGINT 2147483648
      -9223372036854775808 ==> BIGINT -9223372036854775808
      9223372036854775808 ==> DECIMAL(19, 0) 9223372036854775808
      1.50 ==> DECIMAL(3, 2) 1.50
      .005 ==> DECIMAL(4, 3) 0.005
      1e7 ==> DOUBLE 1.0E7
      1e999 ==> rejected: the number 1e999 is out of range
      NULL ==> NULL null
      CASE WHEN I > 0 THEN 1 ELSE 1 / 0 END ==> INTEGER 1`);
    const { evaluate } = compileExpression(resolve("ARRAY[1 + 1]"));
    expect(evaluate([])).toBe(evaluate([]));
  });

  test("XE4: casts", () => {
    check(`
      CAST(-1.9 AS INT) ==> INTEGER -1
      CAST(-0.5e0 AS BIGINT) ==> BIGINT 0
      CAST(L AS INT) ==> fails: 9007199254740993 is out of range for INTEGER
      CAST(9.3e18 AS BIGINT) ==> fails: 9300000000000000000 is out of range
      CAST(0e0 / 0 AS INT) ==> fails: NaN is out of range
      CAST(L AS DECIMAL(18, 2)) ==> DECIMAL(18, 2) 9007199254740993.00
      CAST(-2.345 AS DECIMAL(3, 2)) ==> DECIMAL(3, 2) -2.35
      CAST(-0.001 AS DECIMAL(3, 2)) ==> DECIMAL(3, 2) 0.00
      CAST(9.995 AS DECIMAL(3, 2)) ==> fails: 9.995 is out of range for DECIMAL(3, 2)
      CAST('1e999999999' AS DECIMAL(3, 2)) ==> fails: 1e+999999999 is out of range
      CAST('1e-999999999' AS DECIMAL(3, 2)) ==> DECIMAL(3, 2) 0.00
      CAST(' +12 ' AS INT) ==> INTEGER 12
      CAST('1.5' AS INT) ==> fails: '1.5' is not a valid INTEGER
      CAST('' AS DOUBLE) ==> fails: '' is not a valid DOUBLE
      CAST('-Infinity' AS DOUBLE) ==> DOUBLE "-Infinity"
      CAST('TRUE' AS BOOLEAN) ==> true
      CAST('yes' AS BOOLEAN) ==> false
      CAST(NS AS INT) ==> INTEGER null
      CAST('2020-02-30' AS DATE) ==> fails: '2020-02-30' is not a valid DATE
      CAST('0001-01-01' AS DATE) ==> DATE "0001-01-01"
      CAST('24:00:00' AS TIME) ==> fails: '24:00:00' is not a valid TIME
      CAST('2017-11-17T04:53:45-0330' AS TIMESTAMP) ==> TIMESTAMP "2017-11-17T08:23:45.000"
      CAST(CAST('1969-12-31 23:59:59.9' AS TIMESTAMP) AS TIME) ==> TIME "23:59:59.900"
      CAST(CAST('1969-12-31T23' AS TIMESTAMP) AS DATE) ==> DATE "1969-12-31"
      CAST(ARRAY[1e-4, NULL, 100] AS STRING) ==> STRING "[1.0E-4, null, 100.0]"
      CAST(M AS STRING) || CAST(R AS STRING) ==> STRING "{__proto__=1}Struct{NAME=Ann}"
      CAST(A AS ARRAY<STRING>) ==> ARRAY<STRING> ["1",null,"3"]
      CAST(MAP('1' := 1, '01' := 2) AS MAP<INT, INT>) ==> fails: two map keys are equal
      CAST(R AS STRUCT<ID INT, NAME STRING>)->NAME ==> STRING "Ann"
      CAST(B AS STRING) ==> rejected: cannot cast BYTES to STRING; use FROM_BYTES
      CAST(MS AS TIMESTAMP) ==> rejected: cannot cast BIGINT to TIMESTAMP; use FROM_UNIXTIME`);
  });

  test("coercion (XE4 XE5 XE6 XE18)", () => {
    check(`
      I INTO DOUBLE ==> DOUBLE 7.0
      I INTO STRING ==> rejected: the expression must be STRING, but is INTEGER
      L INTO INT ==> rejected: the expression must be INTEGER
      1 INTO DECIMAL(3, 2) ==> DECIMAL(3, 2) 1.00
      1.234 INTO DECIMAL(3, 2) ==> rejected: the expression must be DECIMAL(3, 2), but is DECIMAL(4, 3) 1.234
      '3e2' INTO INT ==> INTEGER 300
      1.50 INTO STRING ==> STRING "1.50"
      'Fal' INTO BOOLEAN ==> false
      '2020' INTO TIMESTAMP ==> TIMESTAMP "2020-01-01T00:00:00.000"
      ARRAY[] INTO ARRAY<INT> ==> ARRAY<INTEGER> []
      MAP('k' := ARRAY['10:00']) INTO MAP<STRING, ARRAY<TIME>> ==> MAP<STRING, ARRAY<TIME>> {"k":["10:00:00"]}
      STRUCT(NAM := 'x') INTO STRUCT<NAME STRING> ==> rejected: the struct has no field NAM; did you mean NAME?
      ARRAY[NULL, 1, '2.5', L] ==> ARRAY<DECIMAL(20, 1)> [null,1.0,2.5,9007199254740993.0]
      ARRAY['a', 1, TRUE] ==> ARRAY<STRING> ["a","1","true"]
      ARRAY[1, S] ==> rejected: each element of ARRAY must be INTEGER, but is STRING
      ARRAY[STRUCT(X := 1), STRUCT(Y := 2)][2]->X ==> INTEGER null
      ARRAY[NULL] ==> rejected: the type ARRAY<NULL> is incomplete
      MAP(NS := 1) ==> fails: a map key is NULL
      MAP(B := 1) ==> rejected: a map key cannot be BYTES`);
  });

  test("arithmetic and concatenation (XE7 XE8 XE9 XE10)", () => {
    check(`
      -I / 2 ==> INTEGER -3
      -I % 4 ==> INTEGER -3
      CAST(-I * 0 AS DOUBLE) ==> DOUBLE 0.0
      I + NI ==> INTEGER null
      NULL * 1.5 ==> DECIMAL(2, 1) null
      2147483647 + I ==> fails: 2147483654 is out of range for INTEGER
      -2147483648 / -1 ==> fails: 2147483648 is out of range
      -(-9223372036854775807 - 1) ==> fails: 9223372036854775808 is out of range
      L - 2 = 9007199254740991 ==> true
      L * L ==> fails: 81129638414606699710187514626049 is out of range for BIGINT
      L % 0 ==> fails: division by zero
      1.0 / 0 ==> fails: division by zero
      1.0 % 0 ==> fails: division by zero
      I / 0e0 ==> DOUBLE "Infinity"
      0.1 + 0.2e0 ==> DOUBLE 0.30000000000000004
      0.1 + 0.20 ==> DECIMAL(4, 2) 0.30
      I - 0.5 ==> DECIMAL(12, 1) 6.5
      -(1.5) * 2.25 ==> DECIMAL(6, 3) -3.375
      2.0 / 3.0 ==> DECIMAL(8, 6) 0.666667
      -10.5 % 3.00 ==> DECIMAL(3, 2) -1.50
      S + '!' ==> STRING "2019-07-30!"
      S + NS ==> STRING null
      NS || 'x' ==> STRING "x"
      B || B ==> BYTES "Af8B/w=="
      S + 1 ==> rejected: cannot apply + to STRING and INTEGER 1
      S || 1 ==> rejected: cannot apply ||
      -S ==> rejected: cannot apply - to STRING
      TS - '2019-07-29T23:00:00-00:30' ==> BIGINT 1800000
      DATE '2019-08-01' - CAST(S AS DATE) ==> BIGINT 2
      SUBSTRING(S, 1, 4) - S ==> fails: '2019' is not a valid ISO 8601 time
      UNIX_TIMESTAMP(DATE_TRUNC('year', S)) ==> BIGINT 1546300800000
      'Été' NOT ILIKE 'é_É' ==> false
      TS - 1 ==> rejected: cannot apply - to TIMESTAMP`);
    const { evaluate } = compileExpression(resolve("X + X", [["X", "STRING"]]));
    expect(() => evaluate(["x".repeat(LENGTH_MAX / 2 + 1)])).toThrow(/the limit is/);
  });

  test("comparisons (XE11 XE12 XE13)", () => {
    check(`
      NI = 1 OR NI <> 1 OR NI < 1 OR 1 >= NI OR NULL = NULL ==> false
      NI BETWEEN 0 AND 1 OR NI IN (1, NULL) OR NS LIKE '%' OR I IN (NULL) ==> false
      NOT (NI = 1) AND NI NOT IN (1) AND NI NOT BETWEEN 0 AND 1 AND NS NOT LIKE '%' ==> true
      NI IS DISTINCT FROM 1 AND NI IS NOT DISTINCT FROM NULL AND NI IS NULL AND I IS NOT NULL ==> true
      L > 9007199254740992 AND L < 9007199254740993.5 AND L > 0.5 AND L = 9007199254740993.0 ==> true
      I = 7.0 AND I < 7.00000000000000000001 AND I BETWEEN 7 AND 7.5e0 AND I = '7' ==> true
      0e0 / 0 = 0e0 / 0 OR 0e0 / 0 IN (0e0 / 0) ==> false
      'B' < 'a' AND S LIKE S AND B < B || B AND (I > 1) = 'yes' ==> true
      TS = S AND TS = CAST(S AS DATE) AND TS < '2019-07-30T00:00:00.001' AND TS IN ('2019-07-30') ==> true
      MS = '2019-07-30T11:00' AND MS = '2019-07-30T13:00+02:00' AND MS > '2019-07' AND MS IN ('2019-07-30T11') ==> true
      MS > '2019' ==> rejected: '2019' may be a year or a number
      TS > 'today' ==> rejected: the compared value must be TIMESTAMP, but is STRING 'today'; write it as yyyy
      S = 1 ==> rejected: cannot compare STRING with INTEGER 1
      I IN (L, 10, '7', '3e2') AND I IN (1, I) AND 1.50 IN (1.5) AND A IN (ARRAY[1, NULL, 3]) ==> true
      A = ARRAY[1.0, NULL, 3] AND A <> ARRAY[1] AND R = STRUCT(AGE := NULL, NAME := 'Ann') ==> true
      MAP('a' := 1, 'b' := 2) = MAP('b' := 2, 'a' := 1) AND M <> MAP('__proto__' := 2) ==> true
      A < A ==> rejected: ARRAY<INTEGER> values have no order`);
  });

  test("XE14: LIKE", async () => {
    check(`
      '50%' LIKE '50!%' ESCAPE '!' AND '50x' NOT LIKE '50!%' ESCAPE '!' AND 'a!' LIKE 'a!!' ESCAPE '!' ==> true
      I LIKE '7' ==> rejected: the operand of LIKE must be STRING`);
    const columns = [["X", "STRING"] as const, ["Y", "STRING"] as const];
    const { evaluate } = compileExpression(resolve("X LIKE Y", columns));
    const strings = (...units: string[]) =>
      fc.string({ unit: fc.constantFrom("a", ".", "😀", "\n", ...units), maxLength: 6 });
    const property = fc.property(strings(), strings("%", "%", "%", "_", "_"), (text, pattern) => {
      const source = pattern.replaceAll(".", "[.]").replaceAll("_", ".").replaceAll("%", ".*");
      return evaluate([text, pattern]) === new RegExp(`^${source}$`, "su").test(text);
    });
    await fc.assert(property, { seed: 31, numRuns: 2_000 });
    expect(evaluate(["a".repeat(10_000), `${"%a".repeat(100)}%b%`])).toBe(false);
  });

  test("logic, CASE and elements (XE15 XE16 XE17)", () => {
    check(`
      ARRAY[NB AND TRUE, NB AND FALSE, NB OR TRUE, FALSE OR NB, NOT NB] ==> ARRAY<BOOLEAN> [null,false,true,null,null]
      (I = 7 OR I / 0 = 1) AND NOT (I = 0 AND I / 0 = 1) ==> true
      I AND TRUE ==> rejected: the left operand of AND must be BOOLEAN
      CASE WHEN NB THEN 1 WHEN I = 7 THEN 2.5 END ==> DECIMAL(11, 1) 2.5
      CASE I WHEN 1 THEN 'a' WHEN 7.0 THEN 'b' ELSE 'c' END ==> STRING "b"
      CASE NI WHEN NULL THEN 1 END ==> INTEGER null
      ARRAY[A[1], A[-1], A[-3], A[0], A[4], A[-4], A[NI], A[L]] ==> ARRAY<INTEGER> [1,3,1,null,null,null,null,null]
      ARRAY[M['__proto__'], M['constructor'], R->AGE] ==> ARRAY<INTEGER> [1,null,null]
      R->NAMES ==> rejected: the struct has no field NAMES; did you mean NAME?
      S->X ==> rejected: ->X needs a STRUCT
      R[1] ==> rejected: [...] needs an ARRAY or MAP`);
  });
});

describe("calls", () => {
  function choose(signatures: readonly (readonly [string, string])[], sql: string): string {
    const overloads = signatures.map(([parameters, returns]) => ({ parameters, returns, implement: () => () => null }));
    const definition: ScalarFunction = { name: "F", category: "", description: "", example: ["", ""], overloads };
    const args = (resolve(`F(${sql})`) as ExpressionOf<"call">).args.map((node): Argument => {
      if (node.kind !== "lambda") return { kind: "value", value: compileExpression(node) };
      const compile = (types: readonly SqlType[]) => {
        const body = rewrite(node.body, (part) => {
          const type = part.kind === "variable" ? types[node.parameters.indexOf(part.name)] : undefined;
          return type && { kind: "slot", index: 0, type };
        });
        return { body: compileExpression(body), toLambda: <T>(converted: T) => converted };
      };
      return { kind: "lambda", parameterCount: node.parameters.length, compile };
    });
    return outcome(() => formatType(resolveCall(definition, args, undefined).type));
  }

  test("XE19, XE20: overloads, type variables and lambdas", () => {
    const signatures = [
      ["x BIGINT", "BIGINT"],
      ["x DECIMAL", "DECIMAL"],
      ["x TIMESTAMP", "DATE"],
      ["first T, second T, ...rest T", "ARRAY<T>"],
      ["items ARRAY<T>, fn (T) => U", "ARRAY<U>"],
      ["items ARRAY<T>, state S, fn (S, T) => S", "S"],
    ] as const;
    const lines = `
      I ==> BIGINT
      NULL ==> BIGINT
      1.5 ==> DECIMAL(2, 1)
      '2020-01-01' ==> DATE
      S ==> DATE
      B ==> rejected: F does not accept (BYTES); use F(x BIGINT) or
      NULL, I, L, 1e0 ==> ARRAY<DOUBLE>
      '2020-01-01', TS ==> ARRAY<TIMESTAMP>
      S, 1 ==> rejected: F does not accept
      A, x => x > 1 ==> ARRAY<BOOLEAN>
      A, (x, y) => x ==> rejected: F does not accept (ARRAY<INTEGER>, a lambda with 2 parameters)
      ARRAY[L], 0, (t, x) => t + x ==> BIGINT
      ARRAY[1.25], 0, (t, x) => t + x ==> DECIMAL(40, 2)
      ARRAY[1.25], 1, (t, x) => t * x ==> rejected: the lambda of F must return DECIMAL(40, 2)`;
    check(lines, (sql) => choose(signatures, sql));
    check(`
      COUNTT(1) ==> rejected: unknown function COUNTT; did you mean COUNT?
      SUM(I) ==> rejected: the aggregate function SUM is not allowed here`);
  });

  test("XE21: the results of a lambda are limited per row", () => {
    const body = constantOf(parseType("STRING"), "x".repeat(LENGTH_MAX - 100));
    const { evaluate } = lambdaOf(body, [], { remaining: 0 }, true);
    const callTimes = (count: number) => () => Array.from({ length: count }, evaluate([]) as never);
    expect(callTimes(3)).toThrow(/a lambda exceeded the limit/);
    expect(callTimes(2)).not.toThrow();
  });

  test("table functions", () => {
    const examples = allFunctions().filter(({ kind }) => kind === "table");
    const lines = `${examples.map(({ example }) => example.join(" ==> ")).join("\n")}
      EXPLODE(A) ==> [1,null,3]
      EXPLODE(CAST(NULL AS ARRAY<INT>)) ==> []
      CUBE_EXPLODE(ARRAY[1, NI]) ==> [[null,null],[1,null]]
      CUBE_EXPLODE(ARRAY[${"1,".repeat(30)}1]) ==> fails: the result would have
      EXPLODE(M) ==> rejected: EXPLODE does not accept`;
    check(lines, (sql) =>
      outcome(() => {
        const { type, evaluate } = compileTableFunction(resolve(sql) as ExpressionOf<"call">);
        return jsonWriterFor({ kind: "ARRAY", item: type })(evaluate(ROW));
      }),
    );
  });
});
