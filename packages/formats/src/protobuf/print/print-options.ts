/** Prints options in one spelling, whichever they were written in. */
import { type DescMessage, isFieldSet, type Registry, ScalarType, toBinary } from "@bufbuild/protobuf";
import { type UninterpretedOption, UninterpretedOptionSchema } from "@bufbuild/protobuf/wkt";
import type { Options } from "../compile/options.ts";
import { printFloat, quote } from "../source/literals.ts";
import { optionName } from "../source/option-reader.ts";
import { type Entry, type Field, Fields, isRepeated, type Item, type ItemType } from "../values/fields.ts";
import { decodeFields } from "../values/wire.ts";

/** The name of an extension, from its full name, that resolves in a scope. */
type NameOf = (fullName: string, scope?: string) => string;

/** `name = value` for each option, by field number. Options whose extension is not imported cannot be printed. */
export function printOptions(type: DescMessage, options: Options, types: Registry, nameOf: NameOf): readonly string[] {
  const printer = new OptionPrinter(nameOf);
  return [
    ...printer.assignments(decodeFields(type, toBinary(type, options), types), ""),
    ...options.uninterpretedOption.map(printUninterpreted),
  ];
}

class OptionPrinter {
  readonly #nameOf: NameOf;

  constructor(nameOf: NameOf) {
    this.#nameOf = nameOf;
  }

  assignments(fields: Fields, prefix: string): readonly string[] {
    return fields.sorted().flatMap(([field, entries]) => {
      if (field.name === "uninterpreted_option") return [];
      const name = `${prefix}${field.kind === "extension" ? `(${this.#nameOf(`.${field.typeName}`)})` : field.name}`;
      return entries.flatMap((entry) => {
        const { item } = entry;
        // Features read better one by one, and a message that lacks a required field has no other spelling.
        const isSplit =
          item instanceof Fields &&
          !isRepeated(field) &&
          item.entries.size > 0 &&
          (field.kind === "field" || isIncomplete(item));
        return isSplit ? this.assignments(item, `${name}.`) : [`${name} = ${this.#entry(field, entry, true)}`];
      });
    });
  }

  #entry(field: Field, { key, item }: Entry, isTopLevel: boolean): string {
    if (field.fieldKind !== "map") return isTopLevel && Object.is(item, -0) ? "-0.0" : this.#item(field, item);
    return `{ key : ${this.#item({ scalar: field.mapKey }, key!)} , value : ${this.#item(field, item)} }`;
  }

  #item(type: ItemType, item: Item): string {
    if (item instanceof Uint8Array) return quote(item);
    if (item instanceof Fields) return item.entries.size === 0 ? "{}" : `{ ${this.#members(item).join(" , ")} }`;
    if (type.scalar === ScalarType.FLOAT || type.scalar === ScalarType.DOUBLE)
      return printFloat(item as number, type.scalar === ScalarType.FLOAT);
    return type.enum?.values.find(({ number }) => number === item)?.name ?? String(item);
  }

  #members(fields: Fields): readonly string[] {
    return fields.sorted().map(([field, entries]) => {
      const name =
        field.kind === "field"
          ? field.name
          : `[${this.#nameOf(`.${field.typeName}`, `.${fields.type.typeName}`).replace(/^\./, "")}]`;
      const values = entries.map((entry) => this.#entry(field, entry, false)).join(" , ");
      return `${name} : ${isRepeated(field) ? `[ ${values} ]` : values}`;
    });
  }
}

function isIncomplete(fields: Fields): boolean {
  const inner = [...fields.entries.values()].flat().map(({ item }) => item);
  return fields.missing() !== undefined || inner.some((item) => item instanceof Fields && isIncomplete(item));
}

function printUninterpreted(option: UninterpretedOption): string {
  const { field } = UninterpretedOptionSchema;
  const value = isFieldSet(option, field.stringValue)
    ? quote(option.stringValue)
    : isFieldSet(option, field.aggregateValue)
      ? `{ ${option.aggregateValue} }`
      : option.identifierValue ||
        String(option.positiveIntValue || option.negativeIntValue || printFloat(option.doubleValue, false));
  return `${optionName(option)} = ${value}`;
}
