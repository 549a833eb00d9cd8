/** The sides and the view of a primary-key table-table join (SJ11, SJ12). */
import type { BuiltInProcessor, Operator } from "../../core/operator.ts";
import type { Change } from "../../core/state.ts";
import { syncResult, type UserFunction } from "../arguments.ts";
import type { TableView, ValueGetter } from "../context.ts";

/** A join as one of its tables sees it. */
export interface TableJoinSide {
  readonly other: TableView;
  /** Whether this table's rows, and the other's, have a result without a partner. */
  readonly isOuter: boolean;
  readonly isOtherOuter: boolean;
  readonly joiner: UserFunction;
}

function resultOf(side: TableJoinSide, value: unknown, otherValue: unknown, operator: Operator): unknown {
  const { isOuter, isOtherOuter, joiner } = side;
  const hasResult = value === null ? otherValue !== null && isOtherOuter : otherValue !== null || isOuter;
  return hasResult ? syncResult(joiner(value, otherValue), operator) : null;
}

export function tableJoiner(
  side: TableJoinSide,
  sendsOldValues: boolean,
): BuiltInProcessor<unknown, Change<unknown>, unknown, unknown> {
  let getter: ValueGetter;
  return {
    init: (operator) => void (getter = side.other.open(operator)),
    process({ key, value: change, timestampMs, headers }, operator) {
      if (key === null) return operator.drop("null_key");
      if (!change.isLatest) return operator.drop("late");
      const other = getter.get(key);
      if (other !== null) timestampMs = Math.max(timestampMs, other.timestampMs);
      else if (!side.isOuter) {
        if (!side.isOtherOuter && change.newValue !== null) operator.drop("no_join_match");
        return;
      } else if (change.newValue === null && change.oldValue === null) return;
      const otherValue = other?.value ?? null;
      const newValue = resultOf(side, change.newValue, otherValue, operator);
      const oldValue = sendsOldValues ? resultOf(side, change.oldValue, otherValue, operator) : null;
      operator.emit({ key, value: { newValue, oldValue, isLatest: true }, timestampMs, headers });
    },
    close: () => getter.close?.(),
  };
}

/** Computes a row of a join that has no store from the rows of its tables. */
export function joinedView(own: TableView, side: TableJoinSide): TableView {
  return {
    stores: [...new Set([...own.stores, ...side.other.stores])],
    historyRetentionMs: null,
    open(operator) {
      const getter = own.open(operator);
      const otherGetter = side.other.open(operator);
      return {
        get(key) {
          const row = getter.get(key);
          if (row === null && !side.isOtherOuter) return null;
          const other = otherGetter.get(key);
          const value = resultOf(side, row?.value ?? null, other?.value ?? null, operator);
          return value === null
            ? null
            : { value, timestampMs: Math.max(row?.timestampMs ?? 0, other?.timestampMs ?? 0) };
        },
        close() {
          getter.close?.();
          otherGetter.close?.();
        },
      };
    },
  };
}
