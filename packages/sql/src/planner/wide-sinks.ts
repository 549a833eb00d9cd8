/** Chooses which sums of CREATE ... AS SELECT are wide (XP36, XP37). */
import type { Catalog, Column, SourceDefinition } from "../catalog/definitions.ts";
import type { StatementOf } from "../language/statement.ts";
import { formatType, isSameType } from "../language/types.ts";
import type { PlanSettings } from "./layout.ts";
import { planCreateAs } from "./plan-persistent.ts";
import type { PersistentPlan } from "./plan.ts";
import { stepsOf } from "./sources.ts";
import { checkReplacement, checkUpgrade } from "./upgrade.ts";
import { validResults } from "./valid-results.ts";
import { sumChoices, withNarrowSums } from "./wide-sums.ts";

const aggregateTypesOf = ({ root }: PersistentPlan) =>
  stepsOf(root)
    .flatMap((step) => (step.kind === "aggregate" ? step.rowTypes.map(formatType) : []))
    .join();

function withNarrowTypes(plan: PersistentPlan, narrow: PersistentPlan | undefined): PersistentPlan {
  const columns = plan.sink.columns.map((column, at): Column => {
    const narrowType = narrow?.sink.columns[at]?.type ?? column.type;
    return isSameType(narrowType, column.type) ? column : { ...column, narrowType };
  });
  return { ...plan, sink: { ...plan.sink, columns } };
}

/** In keys and in other formats, the type shows in the schema or the bytes, which joins and readers depend on. */
function keepsStoredForm({ sink }: PersistentPlan, { widensSums }: Catalog): boolean {
  const widened = sink.columns.filter(({ narrowType }) => narrowType !== undefined);
  if (["JSON", "DELIMITED"].includes(sink.valueFormat.name)) return widened.every(({ role }) => role === "value");
  return widened.length === 0 && widensSums !== true;
}

/**
 * `replaced` is the plan of the query with that name, or else the source, or a check that throws. Also returns the
 * catalog that was used.
 */
export function planWidestSink(
  statement: StatementOf<"createAs">,
  given: Catalog,
  settings: PlanSettings,
  replaced: PersistentPlan | SourceDefinition | ((plan: PersistentPlan) => void) | undefined,
) {
  const { query, name } = statement;
  const planWith = (catalog: Catalog) => ({ ...planCreateAs(statement, catalog, {}, settings), catalog });
  const narrowCatalog = withNarrowSums(query, given);
  const [narrow] = validResults([narrowCatalog], planWith);
  const choices: Catalog[] = [...sumChoices(query, given), { ...narrowCatalog, widensSums: true, narrowsSums: true }];
  const candidates = validResults(choices, planWith)
    .map((planned) => ({ ...planned, plan: withNarrowTypes(planned.plan, narrow?.plan) }))
    .filter(({ plan, catalog }) => keepsStoredForm(plan, catalog));
  if (replaced === undefined) return candidates.next().value ?? planWith(given);
  const checked = (planned: ReturnType<typeof planWith>) => {
    if (typeof replaced === "function") replaced(planned.plan);
    else if ("root" in replaced) checkUpgrade(replaced, planned.plan, name.at);
    else checkReplacement(replaced, planned.plan.sink, name.at);
    return planned;
  };
  const all = candidates.toArray();
  // The error should name what the statement changes, and not the width of a sum.
  const closest = all.find(({ plan }) => "root" in replaced && aggregateTypesOf(plan) === aggregateTypesOf(replaced));
  return validResults(all, checked).next().value ?? checked(closest ?? planWith(given));
}
