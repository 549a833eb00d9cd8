/**
 * Checks whether data written with one Avro schema can be read with another, by Apache Avro's schema resolution rules.
 */
import type { Difference } from "../schema.ts";
import {
  type AvroEnum,
  type AvroNamed,
  type AvroRecord,
  type AvroType,
  describeType,
  isNamed,
  shortName,
} from "./types.ts";

/** For each reader type, the writer types that are promoted to it. */
export const PROMOTIONS: Readonly<Record<string, readonly string[]>> = {
  long: ["int"],
  float: ["int", "long"],
  double: ["int", "long", "float"],
  bytes: ["string"],
  string: ["bytes"],
};

/** Empty if `reader` can read every value of `writer`. */
export function avroDifferences(reader: AvroType, writer: AvroType): readonly Difference[] {
  const found = new Comparison().compare(reader, writer, "");
  // A type that is used several times would repeat its differences.
  const first = new Map(found.toReversed().map((one) => [`${one.rule} ${one.path}`, one]));
  return found.filter((one) => first.get(`${one.rule} ${one.path}`) === one);
}

class Comparison {
  /** Results by reader and writer. A pair counts as compatible while it is being compared, which ends recursion. */
  readonly #known = new Map<AvroType, Map<AvroType, readonly Difference[]>>();

  compare(reader: AvroType, writer: AvroType, path: string): readonly Difference[] {
    const known = this.#known.getOrInsertComputed(reader, () => new Map());
    const before = known.get(writer);
    if (before !== undefined) return before;
    known.set(writer, []);
    const found = this.#differences(reader, writer, path);
    known.set(writer, found);
    return found;
  }

  #differences(reader: AvroType, writer: AvroType, path: string): readonly Difference[] {
    if (writer.kind === "union")
      return writer.branches.flatMap((branch) => {
        const found = this.#branch(reader, branch, path);
        return found.length === 0 ? [] : [missingBranch(path, branch, found)];
      });
    if (reader.kind === "union") {
      const found = this.#branch(reader, writer, path);
      return found.length === 0 ? [] : [missingBranch(path, writer, found)];
    }
    if (reader.kind !== writer.kind) {
      if (PROMOTIONS[reader.kind]?.includes(writer.kind)) return [];
      return [
        {
          rule: "TYPE_MISMATCH",
          path,
          detail: `the reader expects ${describeType(reader)}, but the writer has ${describeType(writer)}`,
        },
      ];
    }
    if (reader.kind === "array" && writer.kind === "array")
      return this.compare(reader.items, writer.items, `${path}/items`);
    if (reader.kind === "map" && writer.kind === "map")
      return this.compare(reader.values, writer.values, `${path}/values`);
    if (!isNamed(reader) || !isNamed(writer)) return [];
    if (!namesMatch(reader, writer))
      return [
        {
          rule: "NAME_MISMATCH",
          path,
          detail:
            `the reader expects ${reader.name}, but the writer has ${writer.name}; ` +
            `add the alias "${writer.name}" to the reader`,
        },
      ];
    if (reader.kind === "record" && writer.kind === "record") return this.#records(reader, writer, path);
    if (reader.kind === "enum" && writer.kind === "enum") return enums(reader, writer, path);
    if (reader.kind === "fixed" && writer.kind === "fixed" && reader.sizeBytes !== writer.sizeBytes)
      return [
        {
          rule: "FIXED_SIZE_MISMATCH",
          path,
          detail:
            `the reader expects ${reader.sizeBytes} bytes for ${reader.name}, ` +
            `but the writer has ${writer.sizeBytes}`,
        },
      ];
    return [];
  }

  /** Empty if the reader, or any branch of its union, can read `writer`. */
  #branch(reader: AvroType, writer: AvroType, path: string): readonly Difference[] {
    if (reader.kind !== "union") return this.compare(reader, writer, path);
    let nearest: readonly Difference[] | null = null;
    for (const [at, branch] of reader.branches.entries()) {
      const found = this.compare(branch, writer, `${path}/${at}`);
      if (found.length === 0) return [];
      if (nearest === null || (branch.kind === writer.kind && isNamed(branch))) nearest = found;
    }
    return (
      nearest ?? [
        { rule: "MISSING_UNION_BRANCH", path, detail: "the reader is an empty union, which cannot read any value" },
      ]
    );
  }

  #records(reader: AvroRecord, writer: AvroRecord, path: string): readonly Difference[] {
    const written = new Map(writer.fields.map((field) => [field.name, field]));
    return reader.fields.flatMap((field) => {
      const at = `${path}/fields/${field.name}`;
      const source = [field.name, ...field.aliases]
        .map((name) => written.get(name))
        .find((found) => found !== undefined);
      if (source !== undefined) return this.compare(field.type, source.type, at);
      if (field.defaultValue !== undefined) return [];
      return [
        {
          rule: "READER_FIELD_MISSING_DEFAULT_VALUE",
          path: at,
          detail: `the reader's field ${field.name} is missing from the writer and has no default; add a default`,
        },
      ];
    });
  }
}

/** Named types match by unqualified name, or by an alias of the reader. */
export function namesMatch(reader: AvroNamed, writer: AvroNamed): boolean {
  return shortName(reader.name) === shortName(writer.name) || reader.aliases.includes(writer.name);
}

function enums(reader: AvroEnum, writer: AvroEnum, path: string): readonly Difference[] {
  const known = new Set(reader.symbols);
  const missing = writer.symbols.filter((symbol) => !known.has(symbol));
  if (missing.length === 0 || reader.defaultSymbol !== null) return [];
  return [
    {
      rule: "MISSING_ENUM_SYMBOLS",
      path: `${path}/symbols`,
      detail:
        `the reader lacks the writer's symbols ${missing.join(", ")} of ${writer.name}, ` + "and has no default symbol",
    },
  ];
}

function missingBranch(path: string, writer: AvroType, differences: readonly Difference[]): Difference {
  const reason = differences[0]!;
  // For a matching named type, the inner difference is more specific.
  if (isNamed(writer) && reason.rule !== "TYPE_MISMATCH" && reason.rule !== "NAME_MISMATCH") return reason;
  return {
    rule: "MISSING_UNION_BRANCH",
    path,
    detail: `the reader does not accept ${describeType(writer)}, which the writer allows`,
  };
}
