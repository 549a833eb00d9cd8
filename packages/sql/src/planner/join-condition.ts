/** Reads the ON condition of a streaming join (XP11). */
import { SqlError } from "../language/errors.ts";
import { conjunctsOf, type Expression } from "../language/expression.ts";
import { formatName } from "../language/names.ts";
import type { Join } from "../language/statement.ts";
import { requireScalar } from "./expression-checks.ts";
import type { Scope } from "./scope.ts";
import { listNames } from "./sources.ts";
import { isSameExpression, slotsIn, type Stage } from "./stage.ts";

export interface Equality {
  /** The operand for the sources before the JOIN. */
  readonly left: Expression;
  readonly right: Expression;
}

/** `position` is the index of the joined source. */
export function equalitiesOf(join: Join, position: number, scope: Scope): Equality[] {
  return conjunctsOf(scope.resolve(join.on)).map((on) => equalityOf(on, join, position, scope));
}

/** One equality for each key column of that side, in the key's order. Null if a column has none. */
export function equalitiesOnKey(
  all: readonly Equality[],
  side: keyof Equality,
  { keyParts }: Stage,
): Equality[] | null {
  const found = keyParts.map(({ equals }) =>
    all.find((equality) => equals.some((part) => isSameExpression(part, equality[side]))),
  );
  return found.every((equality) => equality !== undefined) ? found : null;
}

export function conjunctionOf(equalities: readonly Equality[]): Expression {
  return equalities
    .map((equality): Expression => ({ kind: "binary", operator: "=", ...equality }))
    .reduce((left, right) => ({ kind: "binary", operator: "AND", left, right }));
}

function equalityOf(on: Expression, join: Join, position: number, scope: Scope): Equality {
  if (on.kind !== "binary" || on.operator !== "=")
    throw new SqlError(
      "ON must be an equality, such as a.id = b.id, or several combined with AND; move other conditions to WHERE",
      on.at ?? join.at,
    );
  requireScalar(on, "ON");
  const sidesOf = (operand: Expression): string => {
    const sides = slotsIn(operand).map((slot) => {
      const { relation, name } = scope.columnOf(slot)!;
      if (relation === null)
        throw new SqlError(`${name} in ON does not belong to a source; use a column of a source`, slot.at);
      const index = scope.relations.indexOf(relation);
      if (index <= position) return index === position ? "right" : "left";
      throw new SqlError(`${formatName(relation.alias)} is used before it is joined; reorder the joins`, slot.at);
    });
    return [...new Set(sides)].join();
  };
  const sides = `${sidesOf(on.left)}=${sidesOf(on.right)}`;
  // One that only filters the join has the rules of WHERE (XQ12), except in a plan of release 0.6.0.
  const rules = on.isStrict && on;
  if (sides === "left=right") return { ...rules, left: on.left, right: on.right };
  if (sides === "right=left") return { ...rules, left: on.right, right: on.left };
  const aliases = scope.relations.map(({ alias }) => alias);
  throw new SqlError(
    `ON does not compare the two sides of the join; use only columns of ${listNames(aliases.slice(0, position))} on ` +
      `one side of =, and only columns of ${formatName(aliases[position]!)} on the other`,
    on.at,
  );
}
