/** CREATE, ALTER, DROP and INSERT, after their first keyword. */
import type { Cursor } from "./cursor.ts";
import { type Position, SqlError } from "./errors.ts";
import { readExpression } from "./parse-expression.ts";
import { readQuery } from "./parse-query.ts";
import { readType, rejectDuplicates, TYPE_NAMES } from "./parse-type.ts";
import type { ColumnDeclaration, Property, Statement } from "./statement.ts";

const SOURCE_NAME = "the name of a stream or table";

export function readCreate(cursor: Cursor, at: Position): Statement {
  if (cursor.accept("TYPE")) return readCreateType(cursor, at);
  const direction = cursor.acceptOneOf("SOURCE CONNECTOR", "SINK CONNECTOR");
  if (direction !== undefined) {
    const ifNotExists = cursor.accept("IF", "NOT", "EXISTS");
    const name = cursor.topicName("the connector's name");
    if (!cursor.is("WITH")) cursor.fail("WITH and the connector's settings");
    const properties = readProperties(cursor, false);
    const isSink = direction === "SINK CONNECTOR";
    return { kind: "createConnector", direction: isSink ? "SINK" : "SOURCE", name, ifNotExists, properties, at };
  }
  const orReplace = cursor.accept("OR", "REPLACE");
  const isSource = cursor.accept("SOURCE");
  if (cursor.is("VIEW")) cursor.unsupported("CREATE VIEW", "use CREATE STREAM or CREATE MATERIALIZED VIEW");
  const keyword = cursor.expectOneOf("STREAM", "TABLE", "MATERIALIZED VIEW");
  const ifNotExists = cursor.accept("IF", "NOT", "EXISTS");
  const name = cursor.name(SOURCE_NAME);
  const sourceKind = keyword === "STREAM" ? keyword : "TABLE";
  const columnsAt = cursor.at;
  const columns = cursor.accept("(") ? cursor.listUntil(")", () => readColumn(cursor)) : [];
  rejectDuplicates(columns, "column");
  const creation = { sourceKind, name, orReplace, ifNotExists, properties: readProperties(cursor, true), at } as const;
  if (!cursor.accept("AS")) {
    if (keyword === "MATERIALIZED VIEW") cursor.fail("AS SELECT");
    return { kind: "create", isSource, columns, ...creation };
  }
  if (isSource) throw new SqlError("a SOURCE stream or table cannot have a query; remove SOURCE", at);
  if (columns.length > 0) throw new SqlError("the query defines the columns; remove this list", columnsAt);
  return { kind: "createAs", query: readQuery(cursor), ...creation };
}

function readCreateType(cursor: Cursor, at: Position): Statement {
  const ifNotExists = cursor.accept("IF", "NOT", "EXISTS");
  const name = cursor.name("the type's name");
  if (TYPE_NAMES.includes(name.name))
    throw new SqlError(`${name.name} is a built-in type; choose another name`, name.at);
  cursor.expect("AS");
  return { kind: "createType", name, type: readType(cursor), ifNotExists, at };
}

export function readAlter(cursor: Cursor, at: Position): Statement {
  const sourceKind = cursor.expectOneOf("STREAM", "TABLE", "SYSTEM");
  if (sourceKind === "SYSTEM") return { kind: "alterSystem", ...readSetting(cursor), at };
  const name = cursor.name(SOURCE_NAME);
  const added = [];
  do {
    cursor.expect("ADD");
    cursor.accept("COLUMN");
    added.push(readColumn(cursor));
  } while (cursor.is("ADD") || cursor.accept(","));
  rejectDuplicates(added, "column");
  return { kind: "alter", sourceKind, name, added, at };
}

export function readDrop(cursor: Cursor, at: Position): Statement {
  const keyword = cursor.expectOneOf("STREAM", "TABLE", "MATERIALIZED VIEW", "TYPE", "CONNECTOR");
  const ifExists = cursor.accept("IF", "EXISTS");
  if (keyword === "TYPE") return { kind: "dropType", name: cursor.name("the type's name"), ifExists, at };
  if (keyword === "CONNECTOR")
    return { kind: "dropConnector", name: cursor.topicName("the connector's name"), ifExists, at };
  const name = cursor.name(SOURCE_NAME);
  const isCascadeFirst = cursor.accept("CASCADE");
  const deleteTopic = cursor.accept("DELETE", "TOPIC");
  const cascade = isCascadeFirst || cursor.accept("CASCADE");
  return {
    kind: "drop",
    sourceKind: keyword === "STREAM" ? keyword : "TABLE",
    name,
    ifExists,
    deleteTopic,
    cascade,
    at,
  };
}

export function readInsert(cursor: Cursor, at: Position): Statement {
  cursor.expect("INTO");
  const name = cursor.name(SOURCE_NAME);
  const properties = readProperties(cursor, true);
  if (cursor.is("SELECT") || properties.length > 0)
    return { kind: "insertSelect", name, properties, query: readQuery(cursor), at };
  const columns = cursor.accept("(") ? cursor.listUntil(")", () => cursor.name("a column name")) : [];
  rejectDuplicates(columns, "column");
  if (cursor.is("SELECT")) cursor.unsupported("a column list with SELECT", "remove it, and name the columns with AS");
  cursor.expect("VALUES");
  const rows = cursor.list(() => {
    cursor.expect("(");
    return cursor.listUntil(")", () => readExpression(cursor));
  });
  return { kind: "insertValues", name, columns, rows, at };
}

/** `'name' = 'value'`. */
export function readSetting(cursor: Cursor): { readonly name: string; readonly value: string } {
  const name = cursor.string("the property's name");
  cursor.expect("=");
  return { name, value: readLiteral(cursor) };
}

/** An optional WITH clause. The names of connector settings are case-sensitive; all others are folded. */
export function readProperties(cursor: Cursor, isFolded: boolean): Property[] {
  if (!cursor.accept("WITH")) return [];
  cursor.expect("(");
  const properties = cursor.listUntil(")", () => {
    const { at } = cursor;
    const written = cursor.peek().kind === "string" ? cursor.next().value : cursor.topicName("a property name").written;
    cursor.expect("=");
    return { name: isFolded ? written.toUpperCase() : written, value: readLiteral(cursor), at };
  });
  rejectDuplicates(properties, "property");
  return properties;
}

export function readLiteral(cursor: Cursor): string {
  const sign = cursor.is("-") && cursor.peek(1).kind === "number" ? cursor.next().value : "";
  if (cursor.is("TRUE") || cursor.is("FALSE")) return cursor.next().value.toLowerCase();
  return cursor.peek().kind === "number" ? sign + cursor.next().value : cursor.string("a number or a value");
}

function readColumn(cursor: Cursor): ColumnDeclaration {
  const column = { ...cursor.name("a column name"), type: readType(cursor) };
  if (cursor.is("NOT") || cursor.is("DEFAULT") || cursor.is("UNIQUE"))
    cursor.unsupported(cursor.is("NOT") ? "NOT NULL" : cursor.peek().value, "remove it");
  const constraint = cursor.acceptOneOf("KEY", "PRIMARY KEY", "HEADERS", "HEADER") ?? null;
  if (constraint !== "HEADER") return { ...column, constraint };
  cursor.expect("(");
  const header = cursor.string("the header's key");
  cursor.expect(")");
  return { ...column, constraint: { header } };
}
