/** A query has its sources' types in its plan, so it cannot read the wider values of a column until it is rebuilt. */
import type { CatalogState, StoredQuery } from "../catalog/catalog-state.ts";
import type { Column } from "../catalog/definitions.ts";
import { isSameType } from "../language/types.ts";
import { stepsOf } from "../planner/sources.ts";

/** The columns that the query reads with another type than they have now. */
export function widenedColumnsOf(
  { definition }: StoredQuery,
  state: CatalogState,
): { readonly source: string; readonly column: Column }[] {
  return stepsOf(definition.plan.root).flatMap((step) => {
    if (step.kind !== "source") return [];
    const { name: source, columns } = step.source;
    const read = step.columns.flatMap((at) => (typeof at === "number" ? columns[at]! : []));
    const current = state.sources.get(source)?.definition.columns ?? [];
    return current
      .filter((column) => read.some(({ name, type }) => name === column.name && !isSameType(type, column.type)))
      .map((column) => ({ source, column }));
  });
}
