/** Plans the FROM clause (XP11 to XP15). */
import type { Catalog, KeyWindow } from "../catalog/definitions.ts";
import { usesRegistry } from "../formats/check-format.ts";
import { SqlError } from "../language/errors.ts";
import { type Expression, unnarrowed } from "../language/expression.ts";
import { formatExpression } from "../language/format.ts";
import { formatName } from "../language/names.ts";
import type { Join, Query } from "../language/statement.ts";
import { BIGINT, formatType, isSameType } from "../language/types.ts";
import { requireCondition, requireKeyType, typeOf } from "./expression-checks.ts";
import { conjunctionOf, equalitiesOf, equalitiesOnKey, type Equality } from "./join-condition.ts";
import type { Step } from "./plan.ts";
import type { Scope } from "./scope.ts";
import { stepsOf } from "./sources.ts";
import {
  buildNarrow,
  filterStage,
  idsIn,
  internalKey,
  isKeyedBy,
  isSameExpression,
  type KeyPart,
  localize,
  rekeyStage,
  sourceStage,
  type Stage,
  UNUSED,
} from "./stage.ts";

interface Side {
  readonly stage: Stage;
  /** Its operands of the ON condition. */
  readonly on: readonly Expression[];
  readonly isKeyed: boolean;
}

const isColumn = (node: Expression) => unnarrowed(node).kind === "slot";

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
    const joined = others[index]!;
    const equalities = equalitiesOf(join, index + 1, scope);
    const keys = joinKeyOf(equalities, stage, joined);
    const [left, right] = [sideOf(stage, keys, "left"), sideOf(joined, keys, "right")];
    checkJoin(join, left, right, scope);
    const isLast = index === query.joins.length - 1;
    const timeId = isLast ? scope.columnsNamed("ROWTIME").at(-1)!.index : UNUSED;
    const id = `join-${index + 1}`;
    const rest = equalities.filter((equality) => !keys.includes(equality));
    stage = withOtherEqualities(id, join, joinStage(id, join, left, right, timeId, catalog), rest);
  }
  for (const { selectors } of stage.keyParts) if (!isColumn(selectors[0]!)) scope.defineSyntheticKey(selectors[0]!);
  return stage;
}

/** The equalities that form the key of the join, in the order of a side's key if they match one. */
function joinKeyOf(all: Equality[], left: Stage, right: Stage): Equality[] {
  const onRight = equalitiesOnKey(all, "right", right);
  if (right.produces === "TABLE") return onRight ?? all;
  return [equalitiesOnKey(all, "left", left), onRight].find((found) => found?.length === all.length) ?? all;
}

function sideOf(stage: Stage, keys: readonly Equality[], side: keyof Equality): Side {
  const on = keys.map((equality) => equality[side]);
  const repeated = on.find((operand, index) => on.slice(0, index).some((other) => isSameExpression(operand, other)));
  if (repeated !== undefined)
    throw new SqlError("ON compares the same expression twice; move one of its equalities to WHERE", repeated.at);
  return { stage, on, isKeyed: isKeyedBy(stage, on) };
}

/** A table is looked up by its key, so equalities on its other columns filter the result (XP12). */
function withOtherEqualities(id: string, { type, relation }: Join, joined: Stage, rest: readonly Equality[]): Stage {
  if (rest.length === 0) return joined;
  if (type !== "INNER")
    throw new SqlError(
      `a ${type} JOIN can compare only the primary key of table ${formatName(relation.name)}; use an INNER JOIN, ` +
        "or move this equality to WHERE or CASE",
      rest[0]!.right.at,
    );
  const condition = conjunctionOf(rest);
  requireCondition(condition, "ON");
  return filterStage(`${id}-on`, joined, condition);
}

function checkJoin(join: Join, left: Side, right: Side, scope: Scope): void {
  const text = (...list: Expression[]): string => list.map((one) => formatExpression(scope.unresolve(one))).join(", ");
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
    if (keys.length > 1 && !right.isKeyed)
      reject(
        `the primary key of table ${name} has several columns (${keys.join(", ")}); compare each of them in ON, ` +
          "combined with AND",
        right.on[0]!.at,
      );
    if (!right.isKeyed)
      reject(
        `table ${name} can be joined only on its primary key; replace ${text(...right.on)} with ${keys[0]}`,
        right.on[0]!.at,
      );
    if (left.stage.produces === "TABLE" && !left.isKeyed && isOuterOnRight)
      reject(
        `a ${join.type} JOIN of tables needs the primary key of both sides, but ${text(...left.on)} is not the key of ` +
          "the left side; use an INNER or LEFT JOIN, or create a table for each join",
        left.on[0]!.at,
      );
  }
  for (const [index, leftOn] of left.on.entries()) {
    const rightOn = right.on[index]!;
    const [leftType, rightType] = [leftOn, rightOn].map((on) => requireKeyType(typeOf(on), on.at));
    if (!isSameType(leftType!, rightType!))
      reject(
        `the sides of a join must have the same type, but ${text(leftOn)} is ${formatType(leftType!)} and ` +
          `${text(rightOn)} is ${formatType(rightType!)}; write CAST(${text(leftOn)} AS ${formatType(rightType!)})`,
        leftOn.at,
      );
  }
  const [leftWindow, rightWindow] = [left.stage.key.window, right.stage.key.window];
  if (leftWindow === null && rightWindow === null) return;
  if (describeWindow(leftWindow) !== describeWindow(rightWindow))
    reject(
      `the left side has ${describeWindow(leftWindow)}, but ${name} has ${describeWindow(rightWindow)}; ` +
        "join sources with the same windows",
    );
  for (const { on, isKeyed } of [left, right])
    if (!isKeyed)
      reject(`windowed sources can be joined only on their key; replace ${text(...on)} with the key`, on[0]!.at);
}

/** Equal for windows whose keys can be compared. */
export function describeWindow(window: KeyWindow | null): string {
  if (window === null) return "no windows";
  if (window.calendar !== undefined) return `windows of 1 ${window.calendar.unit} in ${window.calendar.timeZone}`;
  return window.sizeMs === null ? "session windows" : `windows of ${window.sizeMs} ms`;
}

/**
 * Whether a key's values determine its bytes, and so its partition. A Schema Registry key contains a schema id, and a
 * STRUCT or several columns have their names, in the case and order that its producer chose.
 */
function hasReproducibleKey({ key, partitions }: Stage, { trustsStructKeys = false }: Catalog): boolean {
  if (usesRegistry(key.format) || key.columns.length !== 1) return false;
  return key.columns[0]!.type.kind !== "STRUCT" || partitions === 1 || trustsStructKeys;
}

/** Whether a plan joins on a source's STRUCT key without repartitioning it, as stored plans of 0.4.0 do. */
export function joinsStructKeyInPlace(root: Step): boolean {
  const sides = stepsOf(root).flatMap((step) => (step.kind === "join" ? step.right : []));
  return sides.some((side) => side.key.columns[0]?.type.kind === "STRUCT" && side.key.columns[0].name !== "KEY_0");
}

/** Repartitions the sides that need it, and leaves a table as it is if that is possible (XP13). */
function copartition(id: string, left: Side, right: Side, catalog: Catalog): [Stage, Stage] {
  const isUsable = ({ stage, isKeyed }: Side): boolean => isKeyed && hasReproducibleKey(stage, catalog);
  const isLookup = left.stage.produces !== right.stage.produces;
  const model = (isLookup ? [right, left] : [left, right]).find((side) => isUsable(side))?.stage;
  const key = model?.key ?? { ...internalKey(left.on.map((on) => typeOf(on))), window: left.stage.key.window };
  const { partitions } = model ?? left.stage;
  const align = (side: Side, name: string): Stage => {
    const { format } = side.stage.key;
    const hasFormat = format.name === key.format.name && format.delimiter === key.format.delimiter;
    if (isUsable(side) && hasFormat && side.stage.partitions === partitions) return side.stage;
    return rekeyStage(`${id}-${name}-rekey`, side.stage, {
      key,
      expressions: side.isKeyed ? null : side.on,
      partitions,
    });
  };
  return [align(left, "left"), align(right, "right")];
}

/** The key is an operand that is a column. A FULL join, where either may be NULL, gets a synthetic key (XP14). */
function joinedKey({ type }: Join, left: KeyPart, right: KeyPart, leftOn: Expression, rightOn: Expression): KeyPart {
  const either: Expression = {
    kind: "case",
    operand: null,
    branches: [{ when: { kind: "isNull", operand: leftOn, isNegated: false }, result: rightOn }],
    otherwise: leftOn,
  };
  const columns = type === "FULL" ? [] : [...left.selectors, ...right.selectors].filter(isColumn);
  return {
    // The columns of a side that can be missing are NULL in those rows, while the key is not.
    equals: [
      ...(type === "INNER" || type === "LEFT" ? left.equals : []),
      ...(type === "INNER" || type === "RIGHT" ? right.equals : []),
    ],
    selectors: columns.length > 0 ? columns : [either],
  };
}

function foreignKeyOf({ on }: Side): Expression {
  return on.length === 1 ? on[0]! : { kind: "struct", fields: on.map((value, at) => ({ name: `KEY_${at}`, value })) };
}

function joinStage(id: string, join: Join, leftSide: Side, rightSide: Side, timeId: number, catalog: Catalog): Stage {
  const foreignKey = leftSide.stage.produces === "TABLE" && !leftSide.isKeyed ? foreignKeyOf(leftSide) : null;
  const [left, right] =
    foreignKey === null
      ? copartition(id, leftSide, rightSide, catalog)
      : [leftSide.stage, withReproducibleKey(`${id}-right-rekey`, rightSide.stage, catalog)];
  const { produces, key, partitions } = left;
  const keyParts =
    foreignKey === null
      ? leftSide.on.map((on, at) => joinedKey(join, left.keyParts[at]!, right.keyParts[at]!, on, rightSide.on[at]!))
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
function withReproducibleKey(id: string, table: Stage, catalog: Catalog): Stage {
  if (hasReproducibleKey(table, catalog)) return table;
  const key = internalKey(table.key.columns.map(({ type }) => type));
  return rekeyStage(id, table, { key, expressions: null, partitions: table.partitions });
}
