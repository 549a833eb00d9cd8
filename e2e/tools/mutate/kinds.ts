/** The kinds of mutants, as reports and `--kinds` name them. */

/** Chosen with type information, by `typed-edits.ts`. */
const TYPED_KINDS = [
  "sibling-property",
  "sibling-variable",
  "constant-index",
  "omitted-argument",
  "omitted-property",
] as const;
export type TypedKind = (typeof TYPED_KINDS)[number];

/** Stryker's mutators. `method-expression` swaps `some` and `every`, `min` and `max`, and the like. */
const SYNTACTIC_KINDS = [
  "arithmetic-operator",
  "array-declaration",
  "arrow-function",
  "assignment-operator",
  "bitwise-operator",
  "block-statement",
  "boolean-literal",
  "call-expression",
  "conditional-expression",
  "equality-operator",
  "logical-operator",
  "method-expression",
  "object-literal",
  "optional-chaining",
  "regex",
  "string-literal",
  "unary-operator",
  "update-operator",
];

const GROUPS = new Map<string, readonly string[]>([
  ["typed", TYPED_KINDS],
  ["syntactic", SYNTACTIC_KINDS],
]);
export const KINDS: readonly string[] = [...TYPED_KINDS, ...SYNTACTIC_KINDS];

export const kindOfMutator = (name: string) => name.replaceAll(/(?<=.)(?=[A-Z])/g, "-").toLowerCase();
export const includesTypedKind = (kinds: ReadonlySet<string>) => TYPED_KINDS.some((kind) => kinds.has(kind));

/** `list` has kinds and groups of kinds, separated by commas. Without it, all kinds are selected. */
export function selectKinds(list: string | undefined): ReadonlySet<string> {
  const kinds = list?.split(",").flatMap((name) => GROUPS.get(name) ?? name) ?? KINDS;
  const unknown = kinds.find((kind) => !KINDS.includes(kind));
  if (unknown === undefined) return new Set(kinds);
  throw new Error(`--kinds has the unknown kind '${unknown}'; use ${[...GROUPS.keys(), ...KINDS].join(", ")}`);
}
