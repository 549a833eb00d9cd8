/**
 * Objects whose keys are chosen by users, such as topic, setting and group names. Vitrine uses a Map internally and an
 * object only at JSON boundaries. `constructor`, `toString` and `__proto__` are legal topic names, but an ordinary
 * object already has these properties. Such objects must therefore be created and read only through these two
 * functions, which `packages/chosen-names.test.ts` enforces.
 */

/** An object with exactly these members: it has no prototype, so that nobody finds in it what nobody put there. The last of equal names stays. */
export function objectOf<Value>(members: Iterable<readonly [name: string, value: Value]>): Record<string, Value> {
  const object = Object.create(null) as Record<string, Value>;
  for (const [name, value] of members) object[name] = value;
  return object;
}

/** What an object has of its own under this name; undefined for what it inherits. */
export function ownValue<Value>(object: Readonly<Record<string, Value>>, name: string): Value | undefined {
  return Object.hasOwn(object, name) ? object[name] : undefined;
}
