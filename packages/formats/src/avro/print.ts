/** Prints Avro schemas with a fixed member order and no white space. A namespace is printed only where it changes. */
import { formatExact } from "../json/stringify.ts";
import { stableJson } from "../json/stable-json.ts";
import {
  type AvroField,
  type AvroNamed,
  type AvroType,
  isPrimitive,
  type Json,
  namespaceOf,
  type Properties,
  shortName,
} from "./types.ts";

export interface PrintOptions {
  /** Types that are defined elsewhere, and so printed by name. */
  readonly defined: Iterable<string>;
  /** Whether custom properties and aliases are sorted. */
  readonly sorted: boolean;
}

type Member = readonly [name: string, text: string];

/** Members are in Apache Avro's order, so that equivalent spellings give the same text. */
export function printAvro(type: AvroType, options: PrintOptions): string {
  const seen = new Set(options.defined);
  const text = (value: Json) => (options.sorted ? stableJson(value) : formatExact(value));
  const properties = (of: Properties): Member[] => {
    const members = Array.from(of, ([name, value]) => [name, text(value)] as const);
    return options.sorted ? members.toSorted(([a], [b]) => (a < b ? -1 : 1)) : members;
  };
  const aliases = (names: readonly string[], namespace: string): Member[] => {
    if (names.length === 0) return [];
    const shown = names.map((name) => (namespaceOf(name) === namespace ? shortName(name) : name));
    return [["aliases", JSON.stringify(options.sorted ? shown.toSorted() : shown)]];
  };
  const print = (of: AvroType, space: string): string => {
    if (isPrimitive(of))
      return of.properties.size === 0
        ? JSON.stringify(of.kind)
        : object([["type", JSON.stringify(of.kind)], ...properties(of.properties)]);
    switch (of.kind) {
      case "array":
        return object([["type", '"array"'], ["items", print(of.items, space)], ...properties(of.properties)]);
      case "map":
        return object([["type", '"map"'], ["values", print(of.values, space)], ...properties(of.properties)]);
      case "union":
        return `[${of.branches.map((branch) => print(branch, space)).join(",")}]`;
      default:
        if (seen.has(of.name)) return JSON.stringify(namespaceOf(of.name) === space ? shortName(of.name) : of.name);
        seen.add(of.name);
        return define(of, space);
    }
  };
  const define = (of: AvroNamed, outer: string): string => {
    const space = namespaceOf(of.name);
    const doc: Member[] = of.doc === null ? [] : [["doc", JSON.stringify(of.doc)]];
    const head: Member[] = [
      ["type", JSON.stringify(of.kind === "record" && of.isError ? "error" : of.kind)],
      ["name", JSON.stringify(shortName(of.name))],
      ...(space === outer ? [] : [["namespace", JSON.stringify(space)] as const]),
      ...doc,
    ];
    const tail = [...properties(of.properties), ...aliases(of.aliases, space)];
    switch (of.kind) {
      case "record":
        return object([...head, ["fields", `[${of.fields.map((field) => member(field, space)).join(",")}]`], ...tail]);
      case "enum": {
        const standard: Member[] = of.defaultSymbol === null ? [] : [["default", JSON.stringify(of.defaultSymbol)]];
        return object([...head, ["symbols", JSON.stringify(of.symbols)], ...standard, ...tail]);
      }
      case "fixed":
        return object([...head, ["size", String(of.sizeBytes)], ...tail]);
    }
  };
  const member = (field: AvroField, space: string): string =>
    object([
      ["name", JSON.stringify(field.name)],
      ["type", print(field.type, space)],
      ...(field.doc === null ? [] : [["doc", JSON.stringify(field.doc)] as const]),
      ...(field.defaultValue === undefined ? [] : [["default", text(field.defaultValue)] as const]),
      ...(field.order === "ascending" ? [] : [["order", JSON.stringify(field.order)] as const]),
      ...(field.aliases.length === 0 ? [] : [["aliases", JSON.stringify(field.aliases)] as const]),
      ...properties(field.properties),
    ]);
  return print(type, "");
}

function object(members: readonly Member[]): string {
  return `{${members.map(([name, text]) => `${JSON.stringify(name)}:${text}`).join(",")}}`;
}
