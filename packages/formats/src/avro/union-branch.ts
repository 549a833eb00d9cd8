/** Which branch of a union a value means (SR33). The decoder uses the same choice to know when to name a branch. */
import { ownValue } from "@vitrine/core";
import { spend } from "../budget/bounded.ts";
import { type AvroInput, type AvroMembers, type InputForm, isMembers } from "./input.ts";
import { isExact, Mismatch, scalarValue } from "./scalar.ts";
import { type AvroRecord, type AvroType, type AvroUnion, branchesWithValue, branchName, DEPTH_MAX } from "./types.ts";

const NO = 0;
const ROUNDED = 1;
const EXACT = 2;

export interface Choice {
  readonly index: number;
  /** Without the name of the branch, if it was given. */
  readonly value: AvroInput;
  readonly fit: number;
}

/** For one value: it remembers which types its parts fit, so that nested unions do not take exponential time. */
export class BranchChooser {
  readonly #form: InputForm;
  readonly #fits = new Map<AvroType, Map<object, number>>();
  #isTooDeep = false;

  /** In the form `named`, `{"string": "a"}` names a branch even where a map would fit and no name is needed. */
  constructor(form: InputForm) {
    this.#form = form;
  }

  get isTooDeep(): boolean {
    return this.#isTooDeep;
  }

  /** null: no branch fits. */
  choose(union: AvroUnion, value: AvroInput, depth: number): Choice | null {
    const named = this.#named(union, value, depth);
    if (named !== null && branchesWithValue(union) > 1)
      if (this.#form === "named" || !this.isImplied(union, named.index, named.value, depth + 1)) return named;
    let rounded: Choice | null = null;
    for (const [index, branch] of union.branches.entries()) {
      const fit = this.#fit(branch, value, depth + 1);
      if (fit === EXACT) return { index, value, fit };
      if (fit === ROUNDED) rounded ??= { index, value, fit };
    }
    return rounded ?? named;
  }

  /** Whether the value means this branch without naming it. */
  isImplied(union: AvroUnion, index: number, value: AvroInput, depth: number): boolean {
    const choice = this.choose(union, value, depth);
    return choice?.index === index && Object.is(choice.value, value);
  }

  #named(union: AvroUnion, value: AvroInput, depth: number): Choice | null {
    const named = namedBranch(union, value);
    if (named === null) return null;
    const fit = this.#fit(union.branches[named.index]!, named.value, depth + 1);
    return fit === NO ? null : { ...named, fit };
  }

  #fit(type: AvroType, value: AvroInput, depth: number): number {
    spend(1);
    if (depth > DEPTH_MAX) {
      this.#isTooDeep = true;
      return NO;
    }
    if (typeof value !== "object" || value === null) return this.#measure(type, value, depth);
    let known = this.#fits.get(type);
    if (known === undefined) this.#fits.set(type, (known = new Map()));
    let fit = known.get(value);
    if (fit === undefined) known.set(value, (fit = this.#measure(type, value, depth)));
    return fit;
  }

  #measure(type: AvroType, value: AvroInput, depth: number): number {
    switch (type.kind) {
      case "union":
        return this.choose(type, value, depth)?.fit ?? NO;
      case "array":
        return Array.isArray(value) ? this.#worst(type.items, value as readonly AvroInput[], depth) : NO;
      case "map":
        return isMembers(value) ? this.#worst(type.values, Object.values(value), depth) : NO;
      case "record":
        return isMembers(value) ? this.#record(type, value, depth) : NO;
      default:
        if (scalarValue(type, value, this.#form) instanceof Mismatch) return NO;
        return isExact(type, value) ? EXACT : ROUNDED;
    }
  }

  #worst(type: AvroType, items: readonly AvroInput[], depth: number): number {
    let fit = EXACT;
    for (let at = 0; at < items.length && fit !== NO; at++) fit = Math.min(fit, this.#fit(type, items[at]!, depth + 1));
    return fit;
  }

  #record({ fields }: AvroRecord, value: AvroMembers, depth: number): number {
    let fit = EXACT;
    let given = 0;
    for (const field of fields) {
      const member = ownValue(value, field.name);
      if (member === undefined) {
        if (field.defaultValue === undefined) return NO;
        continue;
      }
      given++;
      fit = Math.min(fit, this.#fit(field.type, member, depth + 1));
      if (fit === NO) return NO;
    }
    return given === Object.values(value).filter((member) => member !== undefined).length ? fit : NO;
  }
}

/** Avro's own JSON names the branch: `{"long": 7}`. null: the value does not have that form. */
export function namedBranch({ branches }: AvroUnion, value: AvroInput): Omit<Choice, "fit"> | null {
  if (!isMembers(value)) return null;
  const names = Object.keys(value);
  const index = names.length === 1 ? branches.findIndex((branch) => branchName(branch) === names[0]) : -1;
  return index === -1 ? null : { index, value: ownValue(value, names[0]!)! };
}
