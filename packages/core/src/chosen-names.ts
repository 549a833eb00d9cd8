/**
 * Objects whose keys are chosen by users, such as topic, setting and group names. Vitrine uses a Map internally and an
 * object only at JSON boundaries. `constructor`, `toString` and `__proto__` are legal topic names, but an ordinary
 * object already has these properties. Such objects must therefore be created and read only through these two
 * functions, which `packages/chosen-names.test.ts` enforces.
 */

/**
 * Creates an object with exactly these properties and no prototype, so that it inherits none. For a duplicate name, the
 * last value wins.
 */
export function objectOf<Value>(members: Iterable<readonly [name: string, value: Value]>): Record<string, Value> {
  const object = Object.create(null) as Record<string, Value>;
  for (const [name, value] of members) object[name] = value;
  return object;
}

/** The object's own property with this name; undefined for inherited properties. */
export function ownValue<Value>(object: Readonly<Record<string, Value>>, name: string): Value | undefined {
  return Object.hasOwn(object, name) ? object[name] : undefined;
}
