/** Plans the FROM clause (XP11 to XP15). */
import type { Catalog, KeyWindow } from "../catalog/definitions.ts";
import { usesRegistry } from "../formats/check-format.ts";
import { SqlError } from "../language/errors.ts";
import type { Expression } from "../language/expression.ts";
import { formatExpression } from "../language/format.ts";
import { formatName } from "../language/names.ts";
import type { Join, Query } from "../language/statement.ts";
import { BIGINT, formatType, isSameType } from "../language/types.ts";
import { requireKeyType, requireScalar, typeOf } from "./expression-checks.ts";
import type { Scope } from "./scope.ts";
import { listNames } from "./sources.ts";
import {
  buildNarrow,
  idsIn,
  internalKey,
  isKeyedBy,
  type KeyPart,
  localize,
  rekeyStage,
  slotsIn,
  sourceStage,
  type Stage,
  UNUSED,
} from "./stage.ts";

interface Side {
  readonly stage: Stage;
  /** Its operand of the ON condition. */
  readonly on: Expression;
  readonly isKeyed: boolean;
}

export function planFrom(query: Query, scope: Scope, catalog: Catalog): Stage {
  const [first, ...others] = scope.relations.map((relation) => sourceStage(relation, scope, catalog));
  let stage = first!;
  for (const [index, join] of query.joins.entries()) {
    const { topic } = scope.relations[index + 1]!.source;
    if (scope.relations.slice(0, index + 1).some(({ source }) => source.topic === topic))
      throw new SqlError(
        `a streaming query cannot read the topic ${topic} twice; copy one side with CREATE ... AS SELECT *, and ` +
          "join the copy",
        join.relation.at,
      );
    const [leftOn, rightOn] = operandsOf(join, index + 1, scope);
    const [left, right] = [sideOf(stage, leftOn), sideOf(others[index]!, rightOn)];
    checkJoin(join, left, right, scope);
    const isLast = index === query.joins.length - 1;
    const timeId = isLast ? scope.columnsNamed("ROWTIME").at(-1)!.index : UNUSED;
    stage = joinStage(`join-${index + 1}`, join, left, right, timeId);
  }
  const selector = stage.keyParts[0]?.selectors[0];
  if (selector !== undefined && selector.kind !== "slot") scope.defineSyntheticKey(selector);
  return stage;
}

function sideOf(stage: Stage, on: Expression): Side {
  return { stage, on, isKeyed: isKeyedBy(stage, [on]) };
}

/** The operand for the sources before the JOIN, and that for the joined source, which has the index `position`. */
function operandsOf(join: Join, position: number, scope: Scope): [Expression, Expression] {
  const on = scope.resolve(join.on);
  if (on.kind !== "binary" || on.operator !== "=")
    throw new SqlError(
      "ON must be a single equality, such as a.id = b.id; move other conditions to WHERE, or compare two STRUCTs",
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
  if (sides === "left=right") return [on.left, on.right];
  if (sides === "right=left") return [on.right, on.left];
  const aliases = scope.relations.map(({ alias }) => alias);
  throw new SqlError(
    `ON does not compare the two sides of the join; use only columns of ${listNames(aliases.slice(0, position))} on ` +
      `one side of =, and only columns of ${formatName(aliases[position]!)} on the other`,
    on.at,
  );
}

function checkJoin(join: Join, left: Side, right: Side, scope: Scope): void {
  const text = (expression: Expression): string => formatExpression(scope.unresolve(expression));
  const name = formatName(join.relation.name);
  const reject = (reason: string, at = join.at): never => {
    throw new SqlError(reason, at);
  };
  const isOuterOnRight = join.type === "RIGHT" || join.type === "FULL";
  if (right.stage.produces === "STREAM") {
    if (left.stage.produces === "TABLE")
      reject(`a table cannot be joined with the stream ${name}; put the stream first`);
    if (join.within === null) reject(`a join of two streams needs a window; add one before ON, such as WITHIN 1 HOUR`);
  } else {
    if (join.within !== null) reject(`WITHIN applies only to two streams, but ${name} is a table; remove WITHIN`);
    if (left.stage.produces === "STREAM" && isOuterOnRight)
      reject(`a stream and a table cannot have a ${join.type} JOIN; use an INNER or LEFT JOIN`);
    const keys = right.stage.keyParts.map(({ equals }) => text(equals[0]!));
    if (keys.length > 1)
      reject(
        `table ${name} cannot be joined, because its primary key has several columns (${keys.join(", ")}); ` +
          "create a table with a single key column, which may be a STRUCT",
        right.on.at,
      );
    if (!right.isKeyed)
      reject(
        `table ${name} can be joined only on its primary key; replace ${text(right.on)} with ${keys[0]}`,
        right.on.at,
      );
    if (left.stage.produces === "TABLE" && !left.isKeyed && isOuterOnRight)
      reject(
        `a ${join.type} JOIN of tables needs the primary key of both sides, but ${text(left.on)} is not the key of ` +
          "the left side; use an INNER or LEFT JOIN, or create a table for each join",
        left.on.at,
      );
  }
  const [leftType, rightType] = [left, right].map(({ on }) => requireKeyType(typeOf(on), on.at));
  if (!isSameType(leftType!, rightType!))
    reject(
      `the sides of a join must have the same type, but ${text(left.on)} is ${formatType(leftType!)} and ` +
        `${text(right.on)} is ${formatType(rightType!)}; write CAST(${text(left.on)} AS ${formatType(rightType!)})`,
      left.on.at,
    );
  const [leftWindow, rightWindow] = [left.stage.key.window, right.stage.key.window];
  if (leftWindow === null && rightWindow === null) return;
  if (describeWindow(leftWindow) !== describeWindow(rightWindow))
    reject(
      `the left side has ${describeWindow(leftWindow)}, but ${name} has ${describeWindow(rightWindow)}; ` +
        "join sources with the same windows",
    );
  for (const { on, isKeyed } of [left, right])
    if (!isKeyed) reject(`windowed sources can be joined only on their key; replace ${text(on)} with the key`, on.at);
}

/** Equal for windows whose keys can be compared. */
export function describeWindow(window: KeyWindow | null): string {
  if (window === null) return "no windows";
  if (window.calendar !== undefined) return `windows of 1 ${window.calendar.unit} in ${window.calendar.timeZone}`;
  return window.sizeMs === null ? "session windows" : `windows of ${window.sizeMs} ms`;
}

/** Repartitions the sides that need it, and leaves a table as it is if that is possible (XP13). */
function copartition(id: string, left: Side, right: Side): [Stage, Stage] {
  // The bytes of a Schema Registry key contain a schema id, so equal keys of two topics can be in different partitions.
  const isUsable = ({ stage, isKeyed }: Side): boolean => isKeyed && !usesRegistry(stage.key.format);
  const isLookup = left.stage.produces !== right.stage.produces;
  const model = (isLookup ? [right, left] : [left, right]).find((side) => isUsable(side))?.stage;
  const key = model?.key ?? { ...internalKey([typeOf(left.on)]), window: left.stage.key.window };
  const { partitions } = model ?? left.stage;
  const align = (side: Side, name: string): Stage => {
    const { format } = side.stage.key;
    const hasFormat = format.name === key.format.name && format.delimiter === key.format.delimiter;
    if (isUsable(side) && hasFormat && side.stage.partitions === partitions) return side.stage;
    return rekeyStage(`${id}-${name}-rekey`, side.stage, {
      key,
      expressions: side.isKeyed ? null : [side.on],
      partitions,
    });
  };
  return [align(left, "left"), align(right, "right")];
}

/** XP14. */
function joinedKey({ type }: Join, left: KeyPart, right: KeyPart, leftOn: Expression, rightOn: Expression): KeyPart {
  const either: Expression = {
    kind: "case",
    operand: null,
    branches: [{ when: { kind: "isNull", operand: leftOn, isNegated: false }, result: rightOn }],
    otherwise: leftOn,
  };
  const columns = type === "FULL" ? [] : [...left.selectors, ...right.selectors].filter(({ kind }) => kind === "slot");
  return {
    // The columns of a side that can be missing are NULL in those rows, while the key is not.
    equals: [
      ...(type === "INNER" || type === "LEFT" ? left.equals : []),
      ...(type === "INNER" || type === "RIGHT" ? right.equals : []),
    ],
    selectors: columns.length > 0 ? columns : [either],
  };
}

function joinStage(id: string, join: Join, leftSide: Side, rightSide: Side, timeId: number): Stage {
  const foreignKey = leftSide.stage.produces === "TABLE" && !leftSide.isKeyed ? leftSide.on : null;
  const [left, right] =
    foreignKey === null
      ? copartition(id, leftSide, rightSide)
      : [leftSide.stage, withoutRegistryKey(`${id}-right-rekey`, rightSide.stage)];
  const { produces, key, partitions } = left;
  const keyParts =
    foreignKey === null
      ? [joinedKey(join, left.keyParts[0]!, right.keyParts[0]!, leftSide.on, rightSide.on)]
      : left.keyParts;
  return {
    produces,
    key,
    keyParts,
    partitions,
    build(needed) {
      const builtLeft = buildNarrow(`${id}-left-columns`, left, idsIn(foreignKey === null ? [] : [foreignKey], needed));
      const builtRight = buildNarrow(`${id}-right-columns`, right, needed);
      return {
        step: {
          id,
          kind: "join",
          produces,
          key,
          rowTypes: [...builtLeft.step.rowTypes, ...builtRight.step.rowTypes, BIGINT],
          type: join.type,
          within: join.within,
          foreignKey: foreignKey && localize(foreignKey, builtLeft),
          left: builtLeft.step,
          right: builtRight.step,
        },
        ids: [...builtLeft.ids, ...builtRight.ids, timeId],
      };
    },
  };
}

/** A foreign-key join finds the partition of a right row from the bytes of its key, so it must reproduce them. */
function withoutRegistryKey(id: string, table: Stage): Stage {
  if (!usesRegistry(table.key.format)) return table;
  const key = internalKey(table.key.columns.map(({ type }) => type));
  return rekeyStage(id, table, { key, expressions: null, partitions: table.partitions });
}
