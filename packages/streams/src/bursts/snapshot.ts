import { isSameValue } from "../values.ts";

/**
 * Remembers data that its emitter may change before a deferred record is processed (SB1). Objects that stay unchanged
 * keep their identity. Instances of other classes cannot be copied faithfully, and are always shared.
 */
export class Snapshot<T extends object> {
  /** A shallow copy of each reachable object, until `settle`. */
  readonly #copies = new Map<unknown, object>();
  #value: T;

  constructor(value: T) {
    this.#value = value;
    this.#add(value);
    // The iterator also visits the copies that the loop adds, so deep data needs no recursion.
    for (const copy of this.#copies.values()) for (const part of partsOf(copy)) this.#add(part);
  }

  get objectCount(): number {
    return this.#copies.size;
  }

  /** The value as it was emitted. Changes after the first call are not undone. */
  settle(): T {
    const copies = this.#copies;
    const changed = new Map<unknown, object>();
    // An object that contains a changed one must be replaced too.
    let count;
    do {
      count = changed.size;
      for (const [original, copy] of copies)
        if (differs(original as object, copy, changed)) changed.set(original, copy);
    } while (changed.size > count);
    const restored = (part: unknown) => changed.get(part) ?? part;
    for (const copy of changed.values())
      if (copy instanceof Map) for (const [key, part] of copy) copy.set(key, restored(part));
      else for (const [name, part] of Object.entries(copy)) Reflect.set(copy, name, restored(part));
    copies.clear();
    return (this.#value = restored(this.#value) as T);
  }

  #add(part: unknown): void {
    if (typeof part !== "object" || part === null || this.#copies.has(part)) return;
    const copy = shallowCopy(part);
    if (copy !== part) this.#copies.set(part, copy as object);
  }
}

function differs(original: object, copy: object, changed: ReadonlyMap<unknown, object>): boolean {
  if (copy instanceof Uint8Array || copy instanceof Date) return !isSameValue(original, copy);
  const [now, before] = [partsOf(original), partsOf(copy)];
  return now.length !== before.length || before.some((part, at) => !Object.is(part, now[at]) || changed.has(part));
}

function partsOf(value: object): unknown[] {
  if (value instanceof Uint8Array) return [];
  return (value instanceof Map || value instanceof Set ? [...value.entries()] : Object.entries(value)).flat();
}

function shallowCopy(value: object): unknown {
  if (value instanceof Uint8Array) return Uint8Array.prototype.slice.call(value);
  switch (Object.getPrototypeOf(value)) {
    case Object.prototype:
      return { ...value };
    case null:
      return Object.assign(Object.create(null), value);
    case Array.prototype:
      return Object.assign((value as unknown[]).slice(), value);
    case Map.prototype:
      return new Map(value as Map<unknown, unknown>);
    case Set.prototype:
      return new Set(value as Set<unknown>);
    case Date.prototype:
      return structuredClone(value);
    default:
      return value;
  }
}
