/**
 * Objects whose keys are chosen by users, such as topic, setting and group names. Vitrine uses a Map internally and an
 * object only at JSON boundaries. `constructor`, `toString` and `__proto__` are legal topic names, but an ordinary
 * object already has these properties. Such objects must therefore be created and read only through these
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

/**
 * For many objects with the same properties, such as the rows of a table. Unlike those of `objectOf`, they share one
 * layout in V8, so they are several times cheaper to build and to iterate. They have a prototype, as parsed JSON has.
 */
export function objectFactory(
  names: readonly string[],
): <Value>(valueAt: (at: number) => Value) => Record<string, Value> {
  const blank: object = Object.fromEntries(names.map((name) => [name, null]));
  return <Value>(valueAt: (at: number) => Value) => {
    // Every property exists already, so even an assignment to `__proto__` sets an own property.
    const object: Record<string, Value> = { ...blank };
    for (let at = 0; at < names.length; at++) object[names[at]!] = valueAt(at);
    return object;
  };
}

/** The object's own property with this name; undefined for inherited properties. */
export function ownValue<Value>(object: Readonly<Record<string, Value>>, name: string): Value | undefined {
  return Object.hasOwn(object, name) ? object[name] : undefined;
}
