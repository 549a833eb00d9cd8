/** The checks and defaults around a rebuild that contact the cluster, which the check of a script omits. */
import { KafkaError } from "@vitrine/kafka-client";
import { SqlError } from "../language/errors.ts";
import { sourcesOf } from "../planner/sources.ts";
import { withDefaultGuarantee } from "../server/default-guarantee.ts";
import type { Draft, StatementContext } from "../server/statement-context.ts";
import { offsetsOf, rebuiltFrom } from "./offsets.ts";
import { withSettingsOf } from "./settings.ts";
import { tombstoneProducer } from "./tombstone-producer.ts";

export async function completingRebuild(draft: Draft, context: StatementContext): Promise<Draft> {
  const { change } = draft;
  if (change.kind !== "terminate" || change.rebuild === undefined) return draft;
  await requireTransactions(context);
  // A query that starts with empty state gets the guarantee of a new one.
  const state = context.state.copy();
  for (const id of change.queries) state.queries.delete(id);
  const warnings = [...(draft.warnings ?? [])];
  const queries = [];
  for (const rebuilt of change.rebuild.queries) {
    const own = withSettingsOf(rebuilt, [], { ...context, state });
    const single = await withDefaultGuarantee({ change: { kind: "query", query: rebuilt.definition } }, own);
    warnings.push(...(single.warnings ?? []));
    queries.push(single.change.kind === "query" ? { ...rebuilt, definition: single.change.query } : rebuilt);
  }
  return { ...draft, change: { ...change, rebuild: { ...change.rebuild, queries } }, warnings };
}

/** A new query reads a rebuilt table from its result start, after the rows of keys that have moved (XB9). */
export async function startingAtRebuiltResults(draft: Draft, { host, state }: StatementContext): Promise<Draft> {
  const { change } = draft;
  if (change.kind !== "query" || state.queries.has(change.query.id)) return draft;
  const startOffsets = new Map<string, readonly number[]>();
  for (const { kind, topic } of sourcesOf(change.query.plan.root)) {
    const starts = kind === "TABLE" ? rebuiltFrom(host.engine, state, topic) : [];
    if (starts.length === 0) continue;
    // An offset that retention has passed would be reported as lost input.
    const firsts = await offsetsOf(host.engine, topic, "earliest");
    startOffsets.set(
      topic,
      firsts.map((first, partition) => Math.max(first, starts[partition] ?? 0)),
    );
  }
  return { ...draft, startOffsets };
}

async function requireTransactions({ host }: StatementContext): Promise<void> {
  const producer = tombstoneProducer(host, "probe");
  try {
    await producer.initTransactions();
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    throw new SqlError(
      `REBUILD needs transactions, and the cluster did not start one (${error.failure.error}); check the brokers, and ` +
        `that the SQL server may WRITE the transactional ids with the prefix _vitrine-sql-${host.serviceId}-`,
    );
  } finally {
    producer.cancel();
  }
}
