/** Chooses the overload of a call and converts its arguments (XE19, XE20). */
import type { Call, FunctionDefinition, Overload } from "../functions/definition.ts";
import { parseParameters, parseTypePattern, type TypePattern } from "../functions/signature.ts";
import { type Position, SqlError, ValueError } from "../language/errors.ts";
import type { Rules } from "../language/expression.ts";
import { formatType, isSameType, type SqlType } from "../language/types.ts";
import { canCoerce } from "../values/cast.ts";
import { boundedDecimalType } from "../values/decimal.ts";
import { asTimestamp, cast, coerce, describeOperand, isTimeType, tryCoerce } from "./coercion.ts";
import type { Compiled } from "./compiled.ts";
import { checkMapKey } from "./compound.ts";
import { literalText } from "./literals.ts";
import { bind, type Bindings, instantiate } from "./type-variables.ts";

/** The digits of a DECIMAL that a lambda accumulates, as in REDUCE. */
const ACCUMULATED_DIGITS = 38;

export interface LambdaArgument {
  readonly kind: "lambda";
  readonly parameterCount: number;
  /** `toLambda` turns the body, after any conversion, into the argument. */
  compile(types: readonly SqlType[]): { body: Compiled; toLambda: (body: Compiled) => Compiled };
}

export type Argument = { readonly kind: "value" | "unit"; readonly value: Compiled } | LambdaArgument;

type CallRules = Rules & { readonly isDistinct?: true };
type Pair = readonly [pattern: TypePattern, argument: Argument];

const NUMBER_TEXT_HINT =
  "For numbers in text, write CAST(x AS DECIMAL(18, 2)), or with a decimal comma, " +
  "CAST(REPLACE(x, ',', '.') AS DECIMAL(18, 2))";

export interface Resolved<O extends Overload<unknown>> {
  readonly overload: O;
  readonly type: SqlType;
  readonly args: readonly Compiled[];
  readonly implementation: ReturnType<O["implement"]>;
}

export function resolveCall<O extends Overload<unknown>>(
  definition: FunctionDefinition<O>,
  args: readonly Argument[],
  at: Position | undefined,
  rules: CallRules = {},
): Resolved<O> {
  for (const parsesStrings of [false, true]) {
    for (const overload of definition.overloads) {
      const written = pairArguments(overload.parameters, args);
      const pairs = written && parsesStrings ? written.map(withParsedTimeText) : written;
      const bindings = pairs && bindValues(pairs, parsesStrings);
      if (pairs === null || bindings === null) continue;
      const converted = convertArguments(pairs, bindings, definition.name, at);
      return { overload, args: converted, ...implement(overload, converted, bindings, at, rules) };
    }
  }
  const { name, overloads } = definition;
  const signatures = overloads.map(({ parameters }) => `${name}(${parameters})`).join(" or ");
  const given = args.map(describeArgument).join(", ");
  const hint = given === "STRING" && (name === "SUM" || name === "AVG") ? `. ${NUMBER_TEXT_HINT}` : "";
  throw new SqlError(`${name} does not accept (${given}); use ${signatures}${hint}`, at);
}

function describeArgument(argument: Argument): string {
  if (argument.kind !== "lambda") return argument.kind === "unit" ? "UNIT" : describeOperand(argument.value);
  return `a lambda with ${argument.parameterCount} parameter${argument.parameterCount === 1 ? "" : "s"}`;
}

/** Null if the number of arguments does not fit, or a lambda or time unit is misplaced. */
function pairArguments(signature: string, args: readonly Argument[]): Pair[] | null {
  const parameters = parseParameters(signature);
  const repeats = Math.max(0, args.length - parameters.length + 1);
  const patterns = parameters.flatMap(({ type, isVariadic }) =>
    isVariadic ? Array.from({ length: repeats }, () => type) : [type],
  );
  if (patterns.length !== args.length) return null;
  const pairs: Pair[] = [];
  for (const [index, pattern] of patterns.entries()) {
    const argument = args[index];
    if (argument === undefined || !hasShape(argument, pattern)) return null;
    pairs.push([pattern, argument]);
  }
  return pairs;
}

/** XE31. A literal is checked when it is bound. */
function withParsedTimeText(pair: Pair): Pair {
  const [pattern, argument] = pair;
  if (pattern.kind !== "exact" || pattern.type.kind !== "TIMESTAMP" || argument.kind !== "value") return pair;
  if (argument.value.type.kind !== "STRING" || literalText(argument.value) !== undefined) return pair;
  return [pattern, { kind: "value", value: asTimestamp(argument.value) }];
}

function hasShape(argument: Argument, pattern: TypePattern): boolean {
  if (pattern.kind !== "lambda") return argument.kind === (pattern.kind === "UNIT" ? "unit" : "value");
  return argument.kind === "lambda" && argument.parameterCount === pattern.parameters.length;
}

/** Null if an argument other than a lambda does not fit its parameter. */
function bindValues(pairs: readonly Pair[], parsesStrings: boolean): Bindings | null {
  const values = pairs.flatMap(([pattern, argument]) =>
    argument.kind === "lambda"
      ? []
      : [{ pattern, value: argument.value, isText: literalText(argument.value) !== undefined }],
  );
  const bindings: Bindings = new Map();
  // String literals come last, so that they do not make a variable STRING if another argument has a time type.
  for (const { pattern, value } of values.toSorted((a, b) => Number(a.isText) - Number(b.isText))) {
    bind(pattern, value.type, bindings);
  }
  const fits = values.every(({ pattern, value, isText }) => {
    const type = instantiate(pattern, bindings, value.type);
    return (
      canCoerce(value.type, type) || (parsesStrings && isText && isTimeType(type) && tryCoerce(value, type) !== null)
    );
  });
  return fits ? bindings : null;
}

function convertArguments(
  pairs: readonly Pair[],
  bindings: Bindings,
  name: string,
  at: Position | undefined,
): Compiled[] {
  // Lambdas come first, because their results may widen a variable.
  const compiled = pairs.map(([pattern, argument]) => ({
    pattern,
    value: argument.kind === "lambda" ? compileLambda(pattern, argument, bindings, name, at) : argument.value,
  }));
  return compiled.map(({ pattern, value }) => {
    if (pattern.kind === "lambda") return value;
    return coerce(value, instantiate(pattern, bindings, value.type), `an argument of ${name}`, at);
  });
}

function compileLambda(
  pattern: TypePattern,
  lambda: LambdaArgument,
  bindings: Bindings,
  name: string,
  at: Position | undefined,
): Compiled {
  const parameters = pattern.kind === "lambda" ? pattern.parameters : [];
  const result = pattern.kind === "lambda" ? pattern.result : pattern;
  const parameterTypes = (): SqlType[] => parameters.map((parameter) => instantiate(parameter, bindings));
  const types = parameterTypes();
  let { body, toLambda } = lambda.compile(types);
  bind(result, body.type, bindings);
  // A result that is also a parameter has widened it, as a BIGINT element does to the state 0 of REDUCE.
  if (parameterTypes().some((type, index) => !isSameType(type, types[index] ?? type))) {
    const state = instantiate(result, bindings);
    if (state.kind === "DECIMAL") bind(result, boundedDecimalType(ACCUMULATED_DIGITS, state.scale), bindings);
    ({ body, toLambda } = lambda.compile(parameterTypes()));
  }
  const type = instantiate(result, bindings, body.type);
  if (type.kind === "DECIMAL" && body.type.kind === "DECIMAL" && body.type.scale <= type.scale) {
    return toLambda(cast(body, type, at));
  }
  if (canCoerce(body.type, type)) return toLambda(cast(body, type, at));
  const reason = `the lambda of ${name} must return ${formatType(type)}, but returns ${formatType(body.type)}`;
  throw new SqlError(`${reason}; change its expression or convert it with CAST`, at);
}

function implement<O extends Overload<unknown>>(
  overload: O,
  args: readonly Compiled[],
  bindings: Bindings,
  at: Position | undefined,
  { isStandard, isStrict, isDecimal, isDistinct, spelling }: CallRules,
): Pick<Resolved<O>, "type" | "implementation"> {
  const call: Call = {
    types: args.map(({ type }) => type),
    constants: args.map(({ constant }) => constant),
    isStandard: isStandard === true,
    isStrict: isStrict === true,
    isDecimal: isDecimal === true,
    isDistinct: isDistinct === true,
    spelling,
  };
  const { returns } = overload;
  try {
    const type =
      typeof returns === "string" ? instantiate(parseTypePattern(returns), bindings, call.types[0]) : returns.of(call);
    if (type.kind === "MAP") checkMapKey(type.key, at);
    return { type, implementation: overload.implement(call, type) as Resolved<O>["implementation"] };
  } catch (error) {
    if (error instanceof SqlError) throw new SqlError(error.reason, error.at ?? at, error.code);
    throw error instanceof ValueError ? new SqlError(error.message, at) : error;
  }
}
