/**
 * Checks whether two schemas are identical, including their references. If so, they are compatible whatever keywords
 * they use.
 */
import type { Documents, Located } from "./documents.ts";

/** Equal structures have equal numbers. */
interface Shape {
  readonly number: number;
  /** The references that it contains, or null if there are too many to follow. */
  readonly references: readonly string[] | null;
}

const REFERENCES_MAX = 50;

export class SchemaEquality {
  readonly #reader: Documents;
  readonly #writer: Documents;
  readonly #numbers = new Map<string, number>();
  readonly #shapes = new WeakMap<object, Shape>();
  /** For each reference that was compared, whether its two targets are identical. */
  readonly #results = new Map<string, boolean>();

  constructor(reader: Documents, writer: Documents) {
    this.#reader = reader;
    this.#writer = writer;
  }

  /** Each subschema is traversed only once. `followed` holds the references that this comparison has visited. */
  isSame(reader: Located, writer: Located, followed: Set<string> | null = null): boolean {
    const shape = this.#shapeOf(reader.schema);
    if (shape.references === null || shape.number !== this.#shapeOf(writer.schema).number) return false;
    if (shape.references.length === 0) return true;
    const seen = followed ?? new Set<string>();
    const areSame = shape.references.every((reference) => {
      const key = JSON.stringify([reader.document, writer.document, reference]);
      const known = this.#results.get(key);
      if (known !== undefined) return known;
      if (seen.has(key)) return true;
      // Assuming a visited reference to be identical is safe, because any difference fails the whole comparison.
      seen.add(key);
      const read = this.#reader.follow(reference, reader.document);
      const written = this.#writer.follow(reference, writer.document);
      const leadsToSame = read === null || written === null ? read === written : this.isSame(read, written, seen);
      if (!leadsToSame) this.#results.set(key, false);
      return leadsToSame;
    });
    // References may form a cycle, so a positive result is final only at the top level.
    if (areSame && followed === null) for (const key of seen) this.#results.set(key, true);
    return areSame;
  }

  /** Equal for schemas with equal text, wherever their references lead. */
  shapeNumber(schema: Located["schema"]): number {
    return this.#shapeOf(schema).number;
  }

  #shapeOf(value: unknown): Shape {
    if (typeof value !== "object" || value === null)
      return { number: this.#numberOf(JSON.stringify(value)), references: [] };
    const known = this.#shapes.get(value);
    if (known !== undefined) return known;
    const isList = Array.isArray(value);
    const members = isList ? Object.entries(value) : Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1));
    const shapes = members.map(([, member]) => this.#shapeOf(member));
    const text = members.map(([name], at) => `${JSON.stringify(name)}:${shapes[at]!.number}`).join();
    const own = members.flatMap(([name, member]) => (isReference(name) && typeof member === "string" ? [member] : []));
    const all = shapes.some(({ references }) => references === null)
      ? null
      : new Set([...own, ...shapes.flatMap(({ references }) => references ?? [])]);
    const shape = {
      number: this.#numberOf(isList ? `[${text}]` : `{${text}}`),
      references: all === null || all.size > REFERENCES_MAX ? null : [...all],
    };
    this.#shapes.set(value, shape);
    return shape;
  }

  #numberOf(text: string): number {
    return this.#numbers.getOrInsertComputed(text, () => this.#numbers.size);
  }
}

function isReference(name: string): boolean {
  return name === "$ref" || name === "$dynamicRef" || name === "$recursiveRef";
}
