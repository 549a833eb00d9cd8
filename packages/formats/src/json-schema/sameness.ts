/**
 * Checks whether two schemas are identical, including their references. If so, they are compatible whatever keywords
 * they use.
 */
import type { Documents, Located } from "./documents.ts";

/** Equal structures have equal numbers. */
interface Shape {
  readonly number: number;
  /** Texts of the references in it; null: too many to follow. */
  readonly references: readonly string[] | null;
}

const REFERENCES_MAX = 50;

export class Sameness {
  readonly #reader: Documents;
  readonly #writer: Documents;
  readonly #numbers = new Map<string, number>();
  readonly #shapes = new WeakMap<object, Shape>();
  /** Whether references lead to the same, as earlier questions found out. */
  readonly #answers = new Map<string, boolean>();

  constructor(reader: Documents, writer: Documents) {
    this.#reader = reader;
    this.#writer = writer;
  }

  /** Each part of a schema is looked through once, however often it is asked for. `followed`: references that this question has looked at. */
  isSame(reader: Located, writer: Located, followed: Set<string> | null = null): boolean {
    const shape = this.#shapeOf(reader.schema);
    if (shape.references === null || shape.number !== this.#shapeOf(writer.schema).number) return false;
    if (shape.references.length === 0) return true;
    const seen = followed ?? new Set<string>();
    const areSame = shape.references.every((reference) => {
      const place = JSON.stringify([reader.document, writer.document, reference]);
      const known = this.#answers.get(place);
      if (known !== undefined) return known;
      if (seen.has(place)) return true;
      // Where one of them differs, the answer is no at once.
      seen.add(place);
      const read = this.#reader.follow(reference, reader.document);
      const written = this.#writer.follow(reference, writer.document);
      const leadsToSame = read === null || written === null ? read === written : this.isSame(read, written, seen);
      if (!leadsToSame) this.#answers.set(place, false);
      return leadsToSame;
    });
    // In a ring of references a yes counts only once all of it was looked at.
    if (areSame && followed === null) for (const place of seen) this.#answers.set(place, true);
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
    const number = this.#numbers.get(text) ?? this.#numbers.size;
    this.#numbers.set(text, number);
    return number;
  }
}

function isReference(name: string): boolean {
  return name === "$ref" || name === "$dynamicRef" || name === "$recursiveRef";
}
