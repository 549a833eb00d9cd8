import type { Cursor } from "./cursor.ts";
import { type Position, SqlError } from "./errors.ts";
import { type BinaryOperator, type Expression, mapChildren, type TimeUnit, UNIT_MS } from "./expression.ts";
import { NESTING_MAX } from "./limits.ts";
import { isInterval, readInterval } from "./parse-time.ts";
import { readType, rejectDuplicates } from "./parse-type.ts";

/** XL5: higher binds more tightly. */
const LEVEL = { or: 1, and: 2, not: 3, predicate: 4, concat: 5, sum: 6, product: 7, sign: 8 } as const;

const OPERATORS = new Map<string, readonly [BinaryOperator, number]>([
  ["OR", ["OR", LEVEL.or]],
  ["AND", ["AND", LEVEL.and]],
  ["!=", ["<>", LEVEL.predicate]],
  ...(["=", "<>", "<", "<=", ">", ">="] as const).map((sign) => [sign, [sign, LEVEL.predicate]] as const),
  ["||", ["||", LEVEL.concat]],
  ...(["+", "-"] as const).map((sign) => [sign, [sign, LEVEL.sum]] as const),
  ...(["*", "/", "%"] as const).map((sign) => [sign, [sign, LEVEL.product]] as const),
]);

const UNITS = Object.keys(UNIT_MS) as TimeUnit[];
/** DISTINCT and FILTER replace the values that they exclude with NULL. */
const IGNORES_NULL = ["COUNT", "SUM", "AVG", "MIN", "MAX"];
const TAKES_UNIT = /^(?:DATE|TIME|TIMESTAMP)(?:ADD|SUB)$/;

export function readExpression(cursor: Cursor): Expression {
  return new ExpressionParser(cursor).read();
}

/** Singular or plural. */
export function readTimeUnit(cursor: Cursor): TimeUnit {
  const unit = UNITS.find((plural) => cursor.is(plural.slice(0, -1)));
  if (unit === undefined) return cursor.expectOneOf(...UNITS);
  cursor.next();
  return unit;
}

class ExpressionParser {
  readonly #cursor: Cursor;
  /** A chain such as `a + b + c` deepens the tree without recursion, so heights are tracked as well as the depth. */
  readonly #heights = new Map<Expression, number>();
  readonly #lambdaParameters: string[] = [];

  constructor(cursor: Cursor) {
    this.#cursor = cursor;
  }

  /** Reads operators that bind more tightly than `level`. */
  read(level = 0): Expression {
    if (++this.#cursor.nesting.depth > NESTING_MAX) throw tooDeep(this.#cursor.at);
    let left = this.#prefixed();
    for (;;) {
      const longer = this.#infix(left, level);
      if (longer === null) break;
      left = this.#measured(longer);
    }
    this.#cursor.nesting.depth--;
    return left;
  }

  #measured(node: Expression): Expression {
    const { nesting } = this.#cursor;
    let height = node.kind === "subquery" ? nesting.height + 1 : 1;
    mapChildren(node, (child) => {
      height = Math.max(height, (this.#heights.get(child) ?? 1) + 1);
      return child;
    });
    if (height > NESTING_MAX) throw tooDeep(node.at);
    this.#heights.set(node, height);
    nesting.height = Math.max(nesting.height, height);
    return node;
  }

  #prefixed(): Expression {
    const cursor = this.#cursor;
    const { at } = cursor;
    const operator = (["NOT", "-", "+"] as const).find((one) => cursor.is(one));
    if (operator === undefined) return this.#postfixed();
    cursor.next();
    // The sign belongs to the literal, because the smallest BIGINT has no positive counterpart.
    if (operator === "-" && cursor.peek().kind === "number" && !cursor.peek().value.startsWith("-"))
      return { kind: "number", text: `-${cursor.next().value}`, at };
    const operand = this.read(operator === "NOT" ? LEVEL.not : LEVEL.sign);
    return this.#measured({ kind: "unary", operator, operand, at });
  }

  #infix(left: Expression, level: number): Expression | null {
    const cursor = this.#cursor;
    const { kind, value, at } = cursor.peek();
    if (kind !== "word" && kind !== "symbol") return null;
    const binary = OPERATORS.get(value);
    if (binary !== undefined) {
      if (binary[1] <= level) return null;
      cursor.next();
      if (value === "=" && cursor.is("=")) cursor.unsupported("==", "compare with =");
      if (binary[1] === LEVEL.sum && isInterval(cursor))
        return {
          kind: "call",
          name: "ADD_INTERVAL",
          args: [left, ...readInterval(cursor, value === "+" ? 1 : -1)],
          at,
        };
      return { kind: "binary", operator: binary[0], left, right: this.read(binary[1]), at };
    }
    if (value === "::") cursor.unsupported("::", "write CAST(value AS type)");
    if (value === "AT" && cursor.is("TIME", 1)) {
      // A TIMESTAMP has no zone, so the result is the local time of a UTC timestamp.
      cursor.expect("AT", "TIME", "ZONE");
      const args: Expression[] = [left, { kind: "string", value: "UTC", at }, this.#measured(this.#primary())];
      return { kind: "call", name: "CONVERT_TZ", args, at };
    }
    return level < LEVEL.predicate ? this.#predicate(left, at) : null;
  }

  #predicate(operand: Expression, at: Position): Expression | null {
    const cursor = this.#cursor;
    const value = () => this.read(LEVEL.predicate);
    if (cursor.is("IS")) {
      cursor.next();
      const isNegated = cursor.accept("NOT");
      if (cursor.expectOneOf("NULL", "DISTINCT FROM") === "NULL") return { kind: "isNull", operand, isNegated, at };
      const operator = isNegated ? "IS NOT DISTINCT FROM" : "IS DISTINCT FROM";
      return { kind: "binary", operator, left: operand, right: value(), at };
    }
    if (!["NOT", "BETWEEN", "IN", "LIKE", "ILIKE"].some((word) => cursor.is(word))) return null;
    const isNegated = cursor.accept("NOT");
    const keyword = cursor.expectOneOf("BETWEEN", "IN", "LIKE", "ILIKE");
    if (keyword === "BETWEEN") {
      const low = value();
      cursor.expect("AND");
      return { kind: "between", operand, low, high: value(), isNegated, at };
    }
    if (keyword === "IN" && this.#isSubquery()) {
      const test = this.#subquery("in", operand);
      return isNegated ? { kind: "unary", operator: "NOT", operand: this.#measured(test), at } : test;
    }
    if (keyword === "IN") {
      cursor.expect("(");
      const items = cursor.list(() => this.read());
      cursor.expect(")");
      return { kind: "in", operand, items, isNegated, at };
    }
    const pattern = value();
    const escapeAt = cursor.peek(1).at;
    const escape = cursor.accept("ESCAPE") ? cursor.string("the escape character") : null;
    if (escape !== null && !/^.$/su.test(escape))
      throw new SqlError("ESCAPE needs exactly one character, such as '!'", escapeAt);
    if (keyword === "LIKE") return { kind: "like", operand, pattern, escape, isNegated, at };
    if (escape !== null && escape.toLowerCase() !== escape.toUpperCase())
      throw new SqlError("ILIKE cannot have a letter as its ESCAPE character; use one such as '!'", escapeAt);
    const lower = (text: Expression) => this.#measured({ kind: "call", name: "LCASE", args: [text], at });
    return { kind: "like", operand: lower(operand), pattern: lower(pattern), escape, isNegated, at };
  }

  #isSubquery(ahead = 0): boolean {
    const cursor = this.#cursor;
    return cursor.is("(", ahead) && (cursor.is("SELECT", ahead + 1) || cursor.is("WITH", ahead + 1));
  }

  #subquery(form: "scalar" | "exists" | "in", operand: Expression | null = null): Expression {
    const { at, nesting } = this.#cursor;
    const index = nesting.readSubquery?.() ?? this.#cursor.unsupported("a subquery outside SELECT", "write its value");
    return { kind: "subquery", form, operand, index, at };
  }

  #postfixed(): Expression {
    const cursor = this.#cursor;
    for (let operand = this.#measured(this.#primary()); ; this.#measured(operand)) {
      if (cursor.is("[")) {
        const { at } = cursor.next();
        operand = { kind: "subscript", operand, index: this.read(), at };
        cursor.expect("]");
      } else if (cursor.is("->") && !cursor.is("*", 1)) {
        cursor.next();
        const { name, at } = cursor.name("a field name", true);
        operand = { kind: "field", operand, name, at };
      } else if (cursor.is(".")) cursor.unsupported("reading a field with a dot", "write column->field");
      else return operand;
    }
  }

  #primary(): Expression {
    const cursor = this.#cursor;
    const { kind, value, at } = cursor.peek();
    if (kind === "number") return { kind, text: cursor.next().value, at };
    if (kind === "string") return { kind, value: cursor.next().value, at };
    if (this.#isSubquery()) return this.#subquery("scalar");
    if (cursor.is("(")) {
      cursor.next();
      const inner = this.read();
      cursor.expect(")");
      return inner;
    }
    const special = kind === "word" ? this.#keywordForm(value, at) : null;
    if (special !== null) return special;
    const { name } = cursor.name("an expression");
    if (cursor.is("(")) return this.#call(name.toUpperCase(), at);
    if (cursor.is(".")) {
      cursor.next();
      return { kind: "column", source: name, name: cursor.name("a column name", true).name, at };
    }
    return this.#lambdaParameters.includes(name)
      ? { kind: "variable", name, at }
      : { kind: "column", source: null, name, at };
  }

  #keywordForm(word: string, at: Position): Expression | null {
    const cursor = this.#cursor;
    if (word === "SELECT") cursor.fail("an expression", "put the subquery in parentheses");
    if (word === "EXISTS" && this.#isSubquery(1) && cursor.accept(word)) return this.#subquery("exists");
    if (word === "NULL" || word === "TRUE" || word === "FALSE") {
      cursor.next();
      return word === "NULL" ? { kind: "null", at } : { kind: "boolean", value: word === "TRUE", at };
    }
    if (word === "CASE") return this.#case(at);
    if (word === "CAST") {
      cursor.expect("CAST", "(");
      const operand = this.read();
      cursor.expect("AS");
      const type = readType(cursor);
      cursor.expect(")");
      return { kind: "cast", operand, type, at };
    }
    if ((word === "DATE" || word === "TIME" || word === "TIMESTAMP") && cursor.peek(1).kind === "string") {
      cursor.next();
      return { kind: "cast", operand: this.#primary(), type: { kind: word }, at };
    }
    return this.#timeForm(word, at) ?? this.#constructorForm(word, at);
  }

  #timeForm(word: string, at: Position): Expression | null {
    const cursor = this.#cursor;
    if (isInterval(cursor)) {
      const amounts = readInterval(cursor, 1);
      if (!cursor.accept("+"))
        throw new SqlError("an INTERVAL is not a value; add it to a time, as in b < a + INTERVAL '1' HOUR", at);
      return { kind: "call", name: "ADD_INTERVAL", args: [this.read(LEVEL.sum), ...amounts], at };
    }
    if (word !== "EXTRACT" || !cursor.accept(word, "(")) return null;
    const value = cursor.peek().kind === "string" ? cursor.next().value : cursor.name("a field such as YEAR").name;
    cursor.expect("FROM");
    const args: Expression[] = [{ kind: "string", value, at }, this.read()];
    cursor.expect(")");
    return { kind: "call", name: "DATE_PART", args, at };
  }

  #constructorForm(word: string, at: Position): Expression | null {
    const cursor = this.#cursor;
    const assigned = () => {
      cursor.expect(":=");
      return this.read();
    };
    if (word === "ARRAY" && cursor.accept(word, "["))
      return { kind: "array", items: cursor.listUntil("]", () => this.read()), at };
    if (word === "MAP" && cursor.accept(word, "("))
      return { kind: "map", entries: cursor.listUntil(")", () => ({ key: this.read(), value: assigned() })), at };
    if (word !== "STRUCT" || !cursor.accept(word, "(")) return null;
    const fields = cursor.listUntil(")", () => ({ ...cursor.name("a field name", true), value: assigned() }));
    rejectDuplicates(fields, "field");
    return { kind: "struct", fields: fields.map(({ name, value }) => ({ name, value })), at };
  }

  #case(at: Position): Expression {
    const cursor = this.#cursor;
    cursor.next();
    const operand = cursor.is("WHEN") ? null : this.read();
    const branches = [];
    cursor.expect("WHEN");
    do {
      const when = this.read();
      cursor.expect("THEN");
      branches.push({ when, result: this.read() });
    } while (cursor.accept("WHEN"));
    const otherwise = cursor.accept("ELSE") ? this.read() : null;
    cursor.expect("END");
    return { kind: "case", operand, branches, otherwise, at };
  }

  #call(written: string, at: Position): Expression {
    const cursor = this.#cursor;
    cursor.next();
    const isDistinct = cursor.is("DISTINCT");
    if (isDistinct && !IGNORES_NULL.includes(written))
      cursor.unsupported(`${written}(DISTINCT ...)`, "use COUNT_DISTINCT, COLLECT_SET or TOPKDISTINCT");
    if (isDistinct && written !== "COUNT") cursor.nesting.notePullOnly(`${written}(DISTINCT ...)`, at);
    if (isDistinct || (written === "COUNT" && cursor.is("*") && cursor.is(")", 1))) cursor.next();
    let count = 0;
    const args = cursor.listUntil(")", (): Expression => {
      if (count++ > 0 || !TAKES_UNIT.test(written)) return this.#argument();
      const unitAt = cursor.at;
      return { kind: "unit", unit: readTimeUnit(cursor), at: unitAt };
    });
    if (cursor.is("WITHIN") && cursor.is("GROUP", 1)) args.unshift(this.#withinGroup(written));
    if (cursor.is("OVER") && cursor.is("(", 1)) cursor.unsupported("OVER", "use WINDOW with GROUP BY");
    if (cursor.is("FILTER") && cursor.is("(", 1)) args[0] = this.#filtered(written, args[0]);
    if (!isDistinct) return { kind: "call", name: written, args, at };
    return { kind: "call", name: written === "COUNT" ? "COUNT_DISTINCT" : written, args, isDistinct, at };
  }

  #withinGroup(name: string): Expression {
    const cursor = this.#cursor;
    if (!name.startsWith("PERCENTILE_"))
      cursor.unsupported(`WITHIN GROUP after ${name}`, "it follows only PERCENTILE_CONT and PERCENTILE_DISC");
    cursor.expect("WITHIN", "GROUP", "(", "ORDER", "BY");
    const value = this.read();
    if (cursor.is("DESC")) cursor.unsupported("DESC in WITHIN GROUP", "subtract the fraction from 1");
    cursor.accept("ASC");
    cursor.expect(")");
    return value;
  }

  #filtered(name: string, result: Expression = { kind: "boolean", value: true }): Expression {
    const cursor = this.#cursor;
    const { at } = cursor;
    if (!IGNORES_NULL.includes(name))
      cursor.unsupported(`FILTER (WHERE ...) after ${name}`, "aggregate a CASE expression");
    cursor.expect("FILTER", "(", "WHERE");
    const when = this.read();
    cursor.expect(")");
    return this.#measured({ kind: "case", operand: null, branches: [{ when, result }], otherwise: null, at });
  }

  #argument(): Expression {
    const cursor = this.#cursor;
    const { at } = cursor;
    const isBare = cursor.isName() && cursor.is("=>", 1);
    const isListed =
      cursor.is("(") && cursor.isName(1) && (cursor.is(",", 2) || (cursor.is(")", 2) && cursor.is("=>", 3)));
    if (!isBare && !isListed) return this.read();
    const parameter = () => cursor.name("a parameter name");
    const names = cursor.accept("(") ? cursor.listUntil(")", parameter) : [parameter()];
    rejectDuplicates(names, "parameter");
    cursor.expect("=>");
    const parameters = names.map(({ name }) => name);
    this.#lambdaParameters.push(...parameters);
    const body = this.read();
    this.#lambdaParameters.length -= parameters.length;
    return this.#measured({ kind: "lambda", parameters, body, at });
  }
}

function tooDeep(at: Position | undefined): SqlError {
  const reason = `this expression is nested over ${NESTING_MAX} levels deep; use IN for long lists, or split the query`;
  return new SqlError(reason, at);
}
