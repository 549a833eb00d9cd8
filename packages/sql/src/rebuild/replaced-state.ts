/** Warns if CREATE OR REPLACE leaves a table with results that its new definition does not have (XB13). */
import { formatName } from "../language/names.ts";
import { describeRow, describeStep } from "../planner/explain.ts";
import type { PersistentPlan } from "../planner/plan.ts";
import { stepsOf } from "../planner/sources.ts";
import type { Draft, StatementContext } from "../server/statement-context.ts";
import { rebuildAdvice } from "../topology/notices.ts";

/** It omits the sources, which may have got columns that the query does not use. */
function computationOf({ root }: PersistentPlan): string {
  const steps = stepsOf(root).filter(({ kind }) => kind !== "source" && kind !== "project");
  return JSON.stringify([steps.map(describeStep), describeRow(root)]);
}

export function withReplacedStateAdvice(draft: Draft, { state }: StatementContext): Draft {
  const { change, warnings = [] } = draft;
  if (change.kind !== "query") return draft;
  const { query } = change;
  const { sink } = query.plan;
  const replaced = state.queries.get(query.id)?.definition;
  if (replaced === undefined || sink.kind !== "TABLE") return draft;
  // A table over change events writes all its rows again (XD4).
  if (query.plan.root.kind === "changes") return draft;
  const wasMixed = replaced.advice?.some(({ reason }) => reason === "replaced_state") === true;
  if (!wasMixed && computationOf(replaced.plan) === computationOf(query.plan)) return draft;
  const name = formatName(sink.name);
  const message =
    `The rows and totals that ${name} already has were computed by an earlier definition, and the new one continues ` +
    `from them, so the table can have results that neither definition gives. ${rebuildAdvice(sink)}`;
  const advice = [...(query.advice ?? []), { reason: "replaced_state", message, count: null } as const];
  return { ...draft, change: { kind: "query", query: { ...query, advice } }, warnings: [...warnings, message] };
}
