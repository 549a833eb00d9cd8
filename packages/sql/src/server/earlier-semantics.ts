/** Lists the queries whose results can differ from those of the same pull query, with the fix (XE40). */
import type { StoredQuery } from "../catalog/catalog-state.ts";
import { tokenize } from "../language/lexer.ts";
import { formatName } from "../language/names.ts";
import { hasVariables } from "../language/variables.ts";
import type { Notice } from "../queries/query-result.ts";

/** Notice reasons of stored 0.6.0 queries. Their suggested fixes do not apply. */
const RETIRED_REASONS = new Set([
  "nonstandard",
  "swapped_arguments",
  "epoch_unit",
  "missing_year",
  "never_expires",
  "change_events",
]);

type Query = Pick<StoredQuery, "definition" | "sql">;

export function earlierSemanticsWarning({ definition: { id, plan, createsSink }, sql }: Query): string | null {
  if (plan.isStrict) return null;
  if (plan.root.kind === "changes")
    return (
      "This table has an earlier release's rules: it keeps its columns, has NULL for values that it cannot read, and " +
      `takes all events for those of one source table. Once every SQL server is upgraded, run \`REBUILD ${formatName(plan.sink.name)};\`.`
    );
  const rules = plan.isStandard ? "groups, casts and rounding" : "NULL, groups, casts and functions";
  // The values of variables are not stored, so such a statement cannot be planned again.
  const select = hasVariables(tokenize(sql)) ? " AS SELECT ..." : "";
  const fix = createsSink
    ? `run \`REBUILD ${formatName(plan.sink.name)}${select};\``
    : `run \`TERMINATE ${id};\` and repeat its statement`;
  return (
    `This query has an earlier release's rules for ${rules}, so its results can differ from a pull query's. ` +
    `Once every SQL server is upgraded, ${fix}.`
  );
}

/** The advice that is stored with the query, and the warning above. */
export function adviceOf(query: Query): Notice[] {
  const stored = query.definition.advice?.filter(({ reason }) => !RETIRED_REASONS.has(reason)) ?? [];
  const warning = earlierSemanticsWarning(query);
  if (warning === null) return stored;
  const { same = [], other = [] } = Object.groupBy(stored, ({ reason }) =>
    reason === "earlier_release" ? "same" : "other",
  );
  const message = [...same.map((notice) => notice.message), warning].join(" ");
  return [...other, { reason: "earlier_release", message, count: null }];
}
