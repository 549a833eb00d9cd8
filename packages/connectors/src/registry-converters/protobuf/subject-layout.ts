/**
 * What a subject's versions fix for the next one: field numbers, messages, and the forms of earlier releases (IO104).
 */
import { type DescField, type ProtobufSchema, ScalarType } from "@vitrine/formats/codecs";
import { LOGICAL_NAME, WRAPPER } from "./names.ts";
import { nullFlagsOf } from "./null-flags.ts";

/** A reserved name in the first message. It marks schemas in which all logical types are annotated. */
export const TYPED_MARK = "connect_logical_types";

/** Protobuf keeps these numbers for itself. */
const [INTERNAL_FIRST, INTERNAL_LAST] = [19_000, 19_999];

export class SubjectLayout {
  /** The subject has versions, and earlier releases or other writers registered them all. */
  readonly isLegacy: boolean;
  /** The messages of the latest version. The registry rejects a version that lacks one. */
  readonly messageNames: readonly string[];
  readonly #versions: readonly ProtobufSchema[];

  /** `history` is newest first. Versions of another root message, as of another table, do not count. */
  constructor(history: readonly ProtobufSchema[], rootName: string) {
    this.#versions = history.filter(({ name }) => name === rootName);
    const roots = this.#versions.map((version) => version.message(null)!);
    this.isLegacy = roots.length > 0 && !roots.some(({ proto }) => proto.reservedName.includes(TYPED_MARK));
    this.messageNames = roots[0]?.file.messages.map(({ name }) => name) ?? [];
  }

  /** A known field keeps its number, and a new one gets a number that no version has used. */
  numbers(message: string, fields: readonly string[]): number[] {
    const byName = new Map<string, number>();
    const used = new Set<number>();
    let highest = 0;
    for (const version of this.#versions)
      for (const { name, number } of version.message(message)?.fields ?? []) {
        // Stored versions may give one number to several fields; the latest of them keeps it.
        if (!byName.has(name) && !used.has(number)) byName.set(name, number);
        used.add(number);
        highest = Math.max(highest, number);
      }
    const next = () => (highest = highest + 1 === INTERNAL_FIRST ? INTERNAL_LAST + 1 : highest + 1);
    return fields.map((name) => byName.get(name) ?? next());
  }

  /** Whether the latest version that has this list or map lacks its null flag. */
  lacksNullFlag(message: string, collection: string): boolean {
    for (const version of this.#versions) {
      const found = version.message(message);
      if (found?.fields.some(({ name }) => name === collection)) return !nullFlagsOf(version, found).has(collection);
    }
    return false;
  }

  /** Whether an earlier release registered this very field as `type`, a scalar or "message", without a logical type. */
  isUntyped(message: string, name: string, type: string): boolean {
    for (const version of this.isLegacy ? this.#versions : []) {
      const field = version.message(message)?.fields.find((one) => one.name === name);
      if (field !== undefined && typeOf(field) === type) return !version.fieldParameters(field).has(LOGICAL_NAME);
      if (field?.message !== undefined) return false;
    }
    return false;
  }
}

function typeOf({ message, scalar }: DescField): string {
  if (message !== undefined && WRAPPER.test(message.typeName)) return typeOf(message.fields[0]!);
  return scalar === undefined ? "message" : ScalarType[scalar].toLowerCase();
}

/** The `reserved` statements for the gaps between the numbers. */
export function reservedGaps(numbers: readonly number[]): string[] {
  return numbers
    .toSorted((a, b) => a - b)
    .flatMap((number, at, sorted) => {
      const first = (sorted[at - 1] ?? 0) + 1;
      return first === number ? [] : [`  reserved ${first} to ${number - 1};`];
    });
}
