/**
 * Copies data that its emitter may change before a deferred record is processed (SB1). Instances of other classes
 * cannot be copied faithfully, and are shared. `copies` receives every copied object.
 */
export function snapshot<T>(value: T, copies: Map<unknown, unknown>): T {
  const copyOf = (part: unknown): unknown => {
    if (typeof part !== "object" || part === null) return part;
    const copy = copies.get(part) ?? shallowCopy(part);
    if (copy !== part) copies.set(part, copy);
    return copy;
  };
  const root = copyOf(value);
  // The iterator also visits the copies that the loop adds, so deep data needs no recursion.
  for (const copy of copies.values())
    if (copy instanceof Map) for (const [key, part] of copy) copy.set(key, copyOf(part));
    else if (!(copy instanceof Uint8Array))
      for (const [name, part] of Object.entries(copy as object)) Reflect.set(copy as object, name, copyOf(part));
  return root as T;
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
      return new Date(value as Date);
    default:
      return value;
  }
}
