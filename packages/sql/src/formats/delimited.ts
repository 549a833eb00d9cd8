/** DELIMITED: one line of CSV as RFC 4180 defines it (XF6). */
import { ValueError } from "../language/errors.ts";
import type { Field, SqlType } from "../language/types.ts";
import { abbreviate } from "../values/invalid-value.ts";
import { textFormatterFor } from "../values/text.ts";
import type { Row, Value } from "../values/value.ts";
import type { RowCodec } from "./codec.ts";
import { inField } from "./field-names.ts";
import { isIntegral, textParserFor } from "./scalars.ts";
import { textCodec, wellFormed } from "./utf8.ts";

/** Where Apache Commons CSV quotes, so that keys have the same bytes as those of Java applications. */
// oxlint-disable-next-line no-control-regex -- control characters at either end are quoted
const NEEDS_QUOTES = /^[\0-#]|["\r\n]|[\0- ]$|^$/;

export function delimiterOf(given = ","): string {
  return given === "SPACE" ? " " : given === "TAB" ? "\t" : given;
}

/** An empty field without quotes is null. */
function splitLine(line: string, delimiter: string, countMax: number): (string | null)[] {
  const cells: (string | null)[] = [];
  for (let at = 0; cells.length <= countMax; at += delimiter.length) {
    if (line[at] === '"') {
      let end = line.indexOf('"', at + 1);
      while (end !== -1 && line[end + 1] === '"') end = line.indexOf('"', end + 2);
      if (end === -1 || (end + 1 < line.length && !line.startsWith(delimiter, end + 1)))
        throw new ValueError(`field ${cells.length + 1} does not end with its closing quote: ${abbreviate(line)}`);
      cells.push(line.slice(at + 1, end).replaceAll('""', '"'));
      at = end + 1;
    } else {
      const next = line.indexOf(delimiter, at);
      const end = next === -1 ? line.length : next;
      cells.push(end === at ? null : line.slice(at, end));
      at = end;
    }
    if (at === line.length) break;
  }
  return cells;
}

function withoutLineEnd(text: string): string {
  return text.endsWith("\n") ? text.slice(0, text.endsWith("\r\n") ? -2 : -1) : text;
}

function cellParserFor(type: SqlType): (cell: string) => Value {
  const parse = textParserFor(type);
  // Some writers quote every field, also empty ones.
  return type.kind === "STRING" || type.kind === "BYTES" ? parse : (cell) => (cell === "" ? null : parse(cell));
}

export function delimitedCodec(columns: readonly Field[], given?: string, wanted?: readonly boolean[]): RowCodec {
  const delimiter = delimiterOf(given);
  const parsers = columns.map(({ type }, index) => (wanted?.[index] === false ? () => null : cellParserFor(type)));
  const formatters = columns.map(({ type }): ((value: never) => string) =>
    isIntegral(type) ? String : textFormatterFor(type),
  );

  function parse(text: string): Row {
    const row: Value[] = splitLine(withoutLineEnd(text), delimiter, columns.length);
    if (row.length !== columns.length) {
      const found = row.length > columns.length ? "more" : row.length;
      throw new ValueError(
        `expected ${columns.length} fields separated by ${JSON.stringify(delimiter)}, found ${found}: ${abbreviate(text)}`,
      );
    }
    let index = 0;
    try {
      for (; index < row.length; index++) if (row[index] !== null) row[index] = parsers[index]!(row[index] as string);
    } catch (error) {
      throw inField(columns[index]!.name, error);
    }
    return row;
  }

  function print(row: Row): string | null {
    if (columns.length === 1 && row[0] === null) return null;
    let line = "";
    for (let index = 0; index < columns.length; index++) {
      if (index > 0) line += delimiter;
      if (row[index] === null) continue;
      const cell = formatters[index]!(row[index] as never);
      line += NEEDS_QUOTES.test(cell) || cell.includes(delimiter) ? `"${cell.replaceAll('"', '""')}"` : cell;
    }
    return wellFormed(line);
  }

  return textCodec(parse, print);
}
