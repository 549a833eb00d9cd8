/** The parser's entry points, and the statements that neither define nor query data. */
import { Cursor } from "./cursor.ts";
import { type Position, SqlError } from "./errors.ts";
import type { Expression } from "./expression.ts";
import { START, type Token, tokenize } from "./lexer.ts";
import { SCRIPT_CHARS_MAX } from "./limits.ts";
import {
  readAlter,
  readCreate,
  readDrop,
  readInsert,
  readLiteral,
  readProperties,
  readSetting,
} from "./parse-definition.ts";
import { readExpression } from "./parse-expression.ts";
import { readDurationMs, readQuery } from "./parse-query.ts";
import { readType } from "./parse-type.ts";
import type { Listing, Name, ParseContext, Statement, StatementText } from "./statement.ts";
import type { SqlType } from "./types.ts";
import { substituteVariables } from "./variables.ts";

const FIRST_WORDS = [
  "CREATE",
  "INSERT",
  "SHOW",
  "DESCRIBE",
  "DROP",
  "EXPLAIN",
  "LIST",
  "ALTER",
  "PRINT",
  "TERMINATE",
  "PAUSE",
  "RESUME",
  "REBUILD",
  "SET",
  "UNSET",
  "DEFINE",
  "UNDEFINE",
  "ASSERT",
  "RUN",
] as const;

const UNSUPPORTED = new Map([
  ["UPDATE", "insert the whole row again with INSERT INTO ... VALUES"],
  ["DELETE", "produce a record with the row's key and a null value"],
  ["TRUNCATE", "drop the stream or table with DELETE TOPIC, and create it again"],
  ["SPOOL", "redirect the output of vitrine sql to a file"],
]);

const LISTINGS: readonly Listing[] = [
  "STREAMS",
  "TABLES",
  "TOPICS",
  "QUERIES",
  "FUNCTIONS",
  "TYPES",
  "PROPERTIES",
  "ALL TOPICS",
  "VARIABLES",
  "SOURCE CONNECTORS",
  "SINK CONNECTORS",
  "CONNECTOR PLUGINS",
  "CONNECTORS",
];
const EXTENDABLE: readonly Listing[] = ["STREAMS", "TABLES", "TOPICS", "ALL TOPICS", "QUERIES"];

const isSemicolon = ({ kind, value }: Token) => kind === "symbol" && value === ";";

/** XL2: splits at semicolons outside quotes and comments. It throws only if the script is too long. */
export function splitScript(script: string, charsMax = SCRIPT_CHARS_MAX): StatementText[] {
  if (script.length > charsMax)
    throw new SqlError(`the script has ${script.length} characters; send at most ${charsMax} at a time`, START);
  const statements: StatementText[] = [];
  let at: Position | null = null;
  for (const token of tokenize(script)) {
    if (!isSemicolon(token) && token.kind !== "end") at ??= token.at;
    else if (at !== null) {
      statements.push({ text: script.slice(at.offset, token.at.offset + token.text.length), at });
      at = null;
    }
  }
  return statements;
}

/** Whether the script has no unfinished statement, so that a prompt can send it. */
export function isScriptComplete(script: string): boolean {
  const last = tokenize(script).at(-2);
  return last === undefined || isSemicolon(last);
}

/** Throws a `SqlError` with the position in the script. */
export function parseStatement({ text, at }: StatementText, context: ParseContext = {}): Statement {
  const textFrom = ({ offset }: Position) => text.slice(offset - at.offset);
  return parseAll(text, at, context, (cursor) => {
    const statement = readStatement(cursor, textFrom);
    if (!cursor.accept(";") && cursor.peek().kind !== "end") cursor.fail();
    return statement;
  });
}

export function parseExpression(sql: string): Expression {
  return parseAll(sql, START, {}, readExpression);
}

export function parseType(sql: string): SqlType {
  return parseAll(sql, START, {}, readType);
}

function parseAll<Tree>(text: string, at: Position, context: ParseContext, read: (cursor: Cursor) => Tree): Tree {
  const tokens = tokenize(text, at);
  const cursor = new Cursor(substituteVariables(tokens, context.variables), context);
  const tree = read(cursor);
  if (cursor.peek().kind !== "end") cursor.fail("the end of the statement");
  return tree;
}

function readStatement(cursor: Cursor, textFrom: (at: Position) => string): Statement {
  const { kind, value, at } = cursor.peek();
  if (/^(?:SELECT|WITH|VALUES)$/i.test(cursor.peek().text)) return { kind: "select", query: readQuery(cursor), at };
  const fix = kind === "word" ? UNSUPPORTED.get(value) : undefined;
  if (fix !== undefined) cursor.unsupported(value, fix);
  // Tried only so that an error lists it first.
  cursor.accept("SELECT");
  const word = cursor.expectOneOf(...FIRST_WORDS);
  switch (word) {
    case "CREATE":
      return readCreate(cursor, at);
    case "ALTER":
      return readAlter(cursor, at);
    case "DROP":
      return readDrop(cursor, at);
    case "INSERT":
      return readInsert(cursor, at);
    case "SHOW":
    case "LIST": {
      const listing = cursor.expectOneOf(...LISTINGS);
      const isExtended = EXTENDABLE.includes(listing) && cursor.accept("EXTENDED");
      return { kind: "show", listing, isExtended, isDescribed: false, at };
    }
    case "DESCRIBE":
      return readDescribe(cursor, at);
    case "EXPLAIN": {
      if (!["SELECT", "WITH", "CREATE", "INSERT"].some((first) => cursor.is(first)))
        return { kind: "explainQuery", name: cursor.topicName("a query or its id"), at };
      return { kind: "explain", text: textFrom(cursor.at), statement: readStatement(cursor, textFrom), at };
    }
    case "PRINT":
      return readPrint(cursor, at);
    case "TERMINATE":
    case "PAUSE":
    case "RESUME":
      return {
        kind: "control",
        action: word,
        query: cursor.accept("ALL") ? null : readTopic(cursor, "a query id"),
        at,
      };
    case "REBUILD": {
      const name = cursor.name("a table, a stream or a query id");
      const select = cursor.accept("AS") ? { text: textFrom(cursor.at), query: readQuery(cursor) } : null;
      return { kind: "rebuild", name, select, at };
    }
    case "SET":
      return { kind: "set", ...readSetting(cursor), at };
    case "UNSET":
      return { kind: "unset", name: cursor.string("the property's name"), at };
    case "DEFINE":
    case "UNDEFINE": {
      const name = cursor.name("the variable's name", true).written;
      if (word === "UNDEFINE") return { kind: "undefine", name, at };
      cursor.expect("=");
      return { kind: "define", name, value: readLiteral(cursor), at };
    }
    case "ASSERT":
      return readAssert(cursor, at);
    case "RUN":
      cursor.expect("SCRIPT");
      return { kind: "runScript", path: cursor.string("the file's path"), at };
  }
}

/** A name, or a string. */
function readTopic(cursor: Cursor, what: string): Name {
  if (cursor.peek().kind !== "string") return cursor.topicName(what);
  const { value, at } = cursor.next();
  return { name: value, written: value, at };
}

function readDescribe(cursor: Cursor, at: Position): Statement {
  const hasOperand = cursor.peek(1).kind !== "end" && !cursor.is(";", 1);
  if (hasOperand && cursor.accept("FUNCTION"))
    return { kind: "describeFunction", name: cursor.name("the function's name", true), at };
  if (hasOperand && cursor.accept("CONNECTOR"))
    return { kind: "describeConnector", name: cursor.topicName("the connector's name"), at };
  // Older versions of ksqlDB had EXTENDED before the name.
  const isExtendedFirst = hasOperand && cursor.accept("EXTENDED");
  const listing = cursor.acceptOneOf("STREAMS", "TABLES");
  if (listing !== undefined)
    return { kind: "show", listing, isExtended: isExtendedFirst || cursor.accept("EXTENDED"), isDescribed: true, at };
  const name = cursor.topicName("the name of a stream or table");
  return { kind: "describe", name, isExtended: isExtendedFirst || cursor.accept("EXTENDED"), at };
}

function readPrint(cursor: Cursor, at: Position): Statement {
  const topic = readTopic(cursor, "a topic");
  const fromBeginning = cursor.accept("FROM");
  if (fromBeginning) cursor.expect("BEGINNING");
  const intervalAt = cursor.at;
  const interval = cursor.acceptOneOf("INTERVAL", "SAMPLE") === undefined ? null : cursor.integer("the interval");
  if (interval === 0) throw new SqlError("the interval is 0; use 1 or more", intervalAt);
  const limit = cursor.accept("LIMIT") ? cursor.integer("the limit") : null;
  return { kind: "print", topic, fromBeginning, interval, limit, at };
}

function readAssert(cursor: Cursor, at: Position): Statement {
  const exists = !cursor.accept("NOT", "EXISTS");
  const readTimeoutMs = () => (cursor.accept("TIMEOUT") ? readDurationMs(cursor) : null);
  if (cursor.expectOneOf("TOPIC", "SCHEMA") === "TOPIC") {
    const topic = readTopic(cursor, "a topic");
    return {
      kind: "assertTopic",
      exists,
      topic,
      properties: readProperties(cursor, true),
      timeoutMs: readTimeoutMs(),
      at,
    };
  }
  const subject = cursor.accept("SUBJECT") ? readTopic(cursor, "a subject").written : null;
  const id = cursor.accept("ID") ? cursor.integer("the schema id") : null;
  if (subject === null && id === null) cursor.fail();
  return { kind: "assertSchema", exists, subject, id, timeoutMs: readTimeoutMs(), at };
}
