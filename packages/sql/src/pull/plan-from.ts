/** Plans the scans and joins of one SELECT (XQ3, XQ5, XQ11). */
import { SqlError } from "../language/errors.ts";
import { conjunctsOf, type Expression } from "../language/expression.ts";
import { formatName } from "../language/names.ts";
import type { Join, SelectItem } from "../language/statement.ts";
import { BIGINT } from "../language/types.ts";
import { isWindowBound, type ScopeColumn } from "../planner/scope.ts";
import { idsIn } from "../planner/stage.ts";
import { rowLayoutOf } from "../views/row-layout.ts";
import { type JoinKey, joinKeysOf, keyRangesOf, scanBoundsOf, windowsFromMs } from "./conditions.ts";
import type { Scan, SelectPlan } from "./plan.ts";
import type { Column, QueryScope } from "./query-scope.ts";
import { localizeIn, type StepBuilder } from "./step-builder.ts";

/** Its expressions are resolved. */
interface FromClause {
  readonly joins: readonly Join[];
  readonly where: Expression | null;
  /** For each relation, its plan if it is a subquery. */
  readonly derived: readonly (SelectPlan | undefined)[];
  readonly used: readonly Column[];
  readonly isOrdered: boolean;
  readonly items: readonly SelectItem[];
}

interface Side {
  readonly scan: Scan;
  readonly columns: readonly ScopeColumn[];
}

export interface PlannedFrom {
  readonly from: Scan | null;
  /** Null for a subquery that does not select ROWTIME. */
  readonly time: Column | null;
  /** The columns that restore the order of the records, which a table's copy does not keep. */
  readonly arrival: readonly Column[];
}

const columnOf = ({ index, type }: ScopeColumn): Column => ({ kind: "slot", index, type });

function named({ columns }: Side, wanted: string): Column | null {
  const column = columns.find(({ name, type }) => name === wanted && type.kind === "BIGINT");
  return column === undefined ? null : columnOf(column);
}

export function planFrom(builder: StepBuilder, clause: FromClause): PlannedFrom {
  const { scope } = builder;
  const [first, ...others] = scope.relations.map((_, position) => sideOf(scope, position, clause));
  if (first === undefined) return { from: null, time: null, arrival: [] };
  builder.row = first.columns.map(columnOf);
  let time = named(first, "ROWTIME");
  for (const [position, side] of others.entries()) {
    const { type, within, on, isComma, at } = clause.joins[position]!;
    const isEnrichment = first.scan.kind === "topic" && side.scan.kind === "table";
    const times = [time, isEnrichment ? null : named(side, "ROWTIME")].filter((column) => column !== null);
    if (within !== null && (times.length < 2 || first.scan.kind === "table" || side.scan.kind === "table"))
      throw new SqlError("WITHIN applies only to a join of two streams; remove it", at);
    const written = isComma ? equalitiesOf(clause.where, builder, side).reduce(both, on) : on;
    const fullOn = withSameWindow(within === null ? written : withExactKeys(written, builder, side), first, side);
    const changes =
      isEnrichment && time !== null && (type === "INNER" || type === "LEFT") ? changesOf(side, clause) : null;
    const primaryKey = changes && primaryKeyIn(matchOf(builder, changes, fullOn).keys, changes, builder.row.length);
    const right = changes !== null && primaryKey !== null ? changes : side;
    const { added, row, condition, keys } = matchOf(builder, right, fullOn);
    const versionTimeSlot = primaryKey && right.columns.findIndex(({ origin }) => origin === "ROWTIME");
    const timeSlots = times.map(({ index }) => row.findIndex((column) => column.index === index));
    const rightTypes = added.map((column) => column.type);
    const joined = side === others.at(-1) ? columnOf(scope.columnsNamed("ROWTIME").at(-1)!) : scope.newColumn(BIGINT);
    builder.add(
      {
        kind: "join",
        type,
        right: right.scan,
        rightTypes,
        condition,
        keys: primaryKey ?? keys,
        versionTimeSlot,
        within,
        timeSlots,
      },
      ...added,
      joined,
    );
    time = times.length > 0 ? joined : null;
  }
  const arrival = first.scan.kind === "table" ? [time, named(first, "ROWOFFSET")] : [];
  return { from: first.scan, time, arrival: arrival.filter((column) => column !== null) };
}

const both = (left: Expression, right: Expression): Expression => ({ kind: "binary", operator: "AND", left, right });

/** A running join of streams partitions and finds its records by the bytes of their keys (XQ12). */
function withExactKeys(on: Expression, builder: StepBuilder, right: Side): Expression {
  return conjunctsOf(on)
    .map((one): Expression => (matchOf(builder, right, one).keys.length > 0 ? { ...one, isExactText: true } : one))
    .reduce(both);
}

/** The equalities of WHERE between the sources so far and the next one (XQ13). */
function equalitiesOf(where: Expression | null, builder: StepBuilder, right: Side): Expression[] {
  const available = new Set([...builder.row, ...right.columns].map(({ index }) => index));
  return (where === null ? [] : conjunctsOf(where)).filter(
    (condition) => idsIn([condition]).isSubsetOf(available) && matchOf(builder, right, condition).keys.length > 0,
  );
}

/** The joined row, and ON over that row. */
function matchOf(builder: StepBuilder, right: Side, on: Expression) {
  const added = right.columns.map(columnOf);
  const row = [...builder.row, ...added];
  const condition = localizeIn(row, on, (column) => {
    const reason = builder.scope.columnOf(column)
      ? "this column is not available before its table is joined; reorder the joins"
      : "ON cannot use a subquery or a column of the outer query; move this condition to WHERE";
    return new SqlError(reason, column.at);
  });
  const keys = joinKeysOf(condition, builder.row.length);
  return { added, row, condition, keys };
}

function isInKey(column: ScopeColumn): boolean {
  const { origin, relation } = column;
  return typeof origin === "number" ? relation!.source.columns[origin]!.role === "key" : isWindowBound(column);
}

/** Reads a table's topic instead of its copy. WHERE cannot bound the scan: a rejected version still replaces a row. */
function changesOf(table: Side, { used }: FromClause): Side {
  const ids = new Set(used.map(({ index }) => index));
  const columns = table.columns.filter(
    (column) => ids.has(column.index) || column.origin === "ROWTIME" || isInKey(column),
  );
  const { source } = columns[0]!.relation!;
  const origins = columns.map(({ origin }) => origin);
  const bounds = scanBoundsOf(null, () => -1);
  return { scan: { kind: "topic", source, columns: origins, bounds, isOrdered: true }, columns };
}

/** An equality for each part of the table's key, or null if one has none. */
function primaryKeyIn(keys: readonly JoinKey[], table: Side, firstSlot: number): JoinKey[] | null {
  const found = table.columns.flatMap((column, at) =>
    isInKey(column) ? [keys.find(({ right }) => right.kind === "slot" && right.index === firstSlot + at)] : [],
  );
  return found.every((key) => key !== undefined) ? found : null;
}

/** The window is part of a windowed stream's key (XP15). */
function withSameWindow(on: Expression, left: Side, right: Side): Expression {
  const [own, other] = [left.columns.filter(isWindowBound), right.columns.filter(isWindowBound)];
  if (left.scan.kind !== "topic" || own.length !== other.length) return on;
  return own.reduce<Expression>((all, bound, at) => {
    return both(all, { kind: "binary", operator: "=", left: columnOf(bound), right: columnOf(other[at]!) });
  }, on);
}

function sideOf(scope: QueryScope, position: number, { derived, where, used, isOrdered, items }: FromClause): Side {
  const relation = scope.relations[position]!;
  const { source } = relation;
  const own = scope.columns.filter((column) => column.relation === relation);
  const reject = (isMissing: (column: ScopeColumn) => boolean, reason: string) => {
    for (const column of own.filter(isMissing)) {
      const use = used.find(({ index }) => index === column.index);
      if (use !== undefined) throw new SqlError(`${column.name} is not available ${reason}`, use.at);
    }
  };
  const pseudoColumn = (name: string) => own.find(({ origin }) => origin === name);
  const declared = own.slice(0, source.columns.length);
  const plan = derived[position];
  if (plan !== undefined) {
    reject(({ origin }) => typeof origin !== "number", `in ${formatName(relation.alias)}; select it in the subquery`);
    return { scan: { kind: "select", plan }, columns: declared };
  }
  if (source.kind === "STREAM") {
    const ids = new Set(used.map(({ index }) => index));
    const columns = own.filter((column) => ids.has(column.index) || column.name === "ROWTIME" || isWindowBound(column));
    const bounds = scanBoundsOf(where, (name) => pseudoColumn(name)?.index ?? -1);
    const origins = columns.map(({ origin }) => origin);
    const wantsAll = items.some((item) => item.kind === "all" && (item.source ?? relation.alias) === relation.alias);
    return {
      scan: { kind: "topic", source, columns: origins, bounds, wantsAll, isOrdered: isOrdered && position === 0 },
      columns,
    };
  }
  const isOverStream = scope.relations[0]!.source.kind === "STREAM";
  reject(
    ({ origin }) => !isOverStream && (origin === "ROWPARTITION" || origin === "ROWOFFSET"),
    "in a pull query over a table; add EMIT CHANGES",
  );
  const layout = rowLayoutOf(source);
  // A declared column can hide a pseudo-column, which still has its position in the row.
  const pseudoColumns = layout.pseudoColumns.map(
    (name) => pseudoColumn(name) ?? { name, origin: name, relation, type: BIGINT, index: scope.reserveIds(1) },
  );
  const partition = pseudoColumn("ROWPARTITION");
  const hasPartition = partition !== undefined && used.some(({ index }) => index === partition.index);
  const columns = [...declared, ...pseudoColumns, ...(hasPartition ? [partition] : [])];
  const ids = columns.map(({ index }) => index);
  const access = keyRangesOf(where, layout, ids, source.window?.sizeMs ?? null);
  const fromMs = source.window ? windowsFromMs(where, ids[layout.windowStart!]!, source.window.sizeMs) : -Infinity;
  const origins = declared.flatMap(({ index }, at) => (used.some((column) => column.index === index) ? at : []));
  return { scan: { kind: "table", source, used: origins, hasPartition, fromMs, ...access }, columns };
}

/** Defines ROWKEY for the joins that have it in a push query (XP14). */
export function defineJoinKey(scope: QueryScope, { type, within, on }: Join): void {
  const [first, last] = [scope.relations[0]!.source, scope.relations.at(-1)!.source];
  if (first.kind === "TABLE" || (within === null && last.kind === "STREAM")) return;
  if (on.kind !== "binary" || on.operator !== "=") return;
  const hasColumn = on.left.kind === "slot" || on.right.kind === "slot";
  if (!hasColumn || (type === "FULL" && within !== null))
    scope.defineSyntheticKey({ kind: "call", name: "COALESCE", args: [on.left, on.right], ...scope.semantics });
}
