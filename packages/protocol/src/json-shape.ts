/**
 * Checks that parsed JSON has a TypeScript type. Unknown fields pass, because a peer of the next release may send them.
 * No schema library does this here, because every broker would have to load it before it can register.
 */
import { ownValue } from "@vitrine/core";

export interface Shape<Value> {
  /** null if the value matches. Otherwise the path to what does not and the reason, as in `.rules[0].id must be...`. */
  readonly mismatch: (value: unknown) => string | null;
  /** Never set. It makes the compiler reject a shape that is wider or narrower than its type. */
  readonly exactly?: (value: Value) => Value;
}

type Shapes<Value> = { readonly [Key in keyof Required<Value>]: Shape<Value[Key]> };

const SHOWN_CHARACTERS_MAX = 40;

/** `expected` completes "must be". */
export function shape<Value>(expected: string, matches: (value: unknown) => boolean): Shape<Value> {
  return { mismatch: (value) => (matches(value) ? null : mustBe(expected, value)) };
}

function mustBe(expected: string, value: unknown): string {
  const kind = Array.isArray(value) ? "an array" : isObject(value) ? "an object" : null;
  const found = kind ?? (value === undefined ? "missing" : JSON.stringify(value).slice(0, SHOWN_CHARACTERS_MAX));
  return ` must be ${expected}, but is ${found}`;
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

export const NUMBER = shape<number>("a number", Number.isFinite);
export const INTEGER = shape<number>("an integer", Number.isSafeInteger);
export const BOOLEAN = shape<boolean>("true or false", (value) => typeof value === "boolean");

/** The type may be a branded string. */
export function text<Value extends string = string>(): Shape<Value> {
  return shape("a string", (value) => typeof value === "string");
}

export function oneOf<const Value extends string | boolean>(...values: readonly Value[]): Shape<Value> {
  return shape(values.map((value) => JSON.stringify(value)).join(" or "), (value) => values.includes(value as Value));
}

export function nullable<Value>({ mismatch }: Shape<Value>): Shape<Value | null> {
  return { mismatch: (value) => (value === null ? null : mismatch(value)) };
}

export function optional<Value>({ mismatch }: Shape<Value>): Shape<Value | undefined> {
  return { mismatch: (value) => (value === undefined ? null : mismatch(value)) };
}

export function list<Item>(item: Shape<Item>): Shape<readonly Item[]> {
  const mismatch = (value: unknown) => {
    if (!Array.isArray(value)) return mustBe("an array", value);
    const at = value.findIndex((one) => item.mismatch(one) !== null);
    return at < 0 ? null : `[${at}]${item.mismatch(value[at])}`;
  };
  return { mismatch };
}

export function tuple<Items extends readonly unknown[]>(
  ...items: { [At in keyof Items]: Shape<Items[At]> }
): Shape<Readonly<Items>> {
  const mismatch = (value: unknown) => {
    if (!Array.isArray(value)) return mustBe("an array", value);
    const at = items.findIndex((item, index) => item.mismatch(value[index]) !== null);
    return at < 0 ? null : `[${at}]${items[at]!.mismatch(value[at])}`;
  };
  return { mismatch };
}

export function object<Value>(fields: NoInfer<Shapes<Value>>): Shape<Value> {
  const entries = Object.entries<Pick<Shape<unknown>, "mismatch">>(fields);
  const mismatch = (value: unknown) => {
    if (!isObject(value)) return mustBe("an object", value);
    for (const [name, field] of entries) {
      const reason = field.mismatch(ownValue(value, name));
      if (reason !== null) return `.${name}${reason}`;
    }
    return null;
  };
  return { mismatch };
}

/** A union of objects that the field `key` tells apart. Each variant lists its other fields. */
export function variants<Value extends Readonly<Record<Key, string>>, Key extends string>(
  key: Key,
  byName: NoInfer<{ readonly [Name in Value[Key]]: Shapes<Omit<Extract<Value, Record<Key, Name>>, Key>> }>,
): Shape<Value> {
  const shapes = new Map(Object.entries<object>(byName).map(([name, fields]) => [name, object<object>(fields)]));
  const names = oneOf(...shapes.keys());
  const mismatch = (value: unknown) => {
    if (!isObject(value)) return mustBe("an object", value);
    const name = ownValue(value, key) as string;
    return shapes.has(name) ? shapes.get(name)!.mismatch(value) : `.${key}${names.mismatch(name)}`;
  };
  return { mismatch };
}
