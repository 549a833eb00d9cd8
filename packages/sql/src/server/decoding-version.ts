/** An older server ignores type headers, so it must reject a plan whose input needs them (XP33, XF20). */
import type { SourceDefinition } from "../catalog/definitions.ts";
import { labelsIn } from "../formats/infer-topic.ts";
import { rowDecoder } from "../formats/type-header.ts";
import { formatType, structType } from "../language/types.ts";
import { columnsOf, sourcesOf } from "../planner/sources.ts";
import { sampleOf } from "./plan-select.ts";
import type { Draft, StatementContext } from "./statement-context.ts";

const valueTypeOf = (source: SourceDefinition) => structType(columnsOf(source, "value"));

export function mayNeedDecoding(source: SourceDefinition): boolean {
  return source.valueFormat.readsTypeHeader === true && /DECIMAL|DOUBLE|TIME/.test(formatType(valueTypeOf(source)));
}

async function needsDecoding(source: SourceDefinition, context: StatementContext): Promise<boolean> {
  if (!mayNeedDecoding(source)) return false;
  // An unavailable input does not prevent the creation of a query.
  const sample = await sampleOf(source.topic, context).catch(() => []);
  return rowDecoder(labelsIn(sample), valueTypeOf(source)) !== null;
}

export async function withDecodingVersion(draft: Draft, context: StatementContext): Promise<Draft> {
  if (draft.change.kind !== "query" || draft.creator !== undefined || draft.change.query.plan.version > 3) return draft;
  const { query } = draft.change;
  const needs = await Promise.all(sourcesOf(query.plan.root).map((source) => needsDecoding(source, context)));
  if (!needs.includes(true)) return draft;
  return { ...draft, change: { kind: "query", query: { ...query, plan: { ...query.plan, version: 3 } } } };
}
