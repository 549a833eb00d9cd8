/** The checks and defaults of a rebuild that contact the cluster, which the check of a script omits. */
import { KafkaError, upgradeObstacle } from "@vitrine/kafka-client";
import { SqlError } from "../language/errors.ts";
import { withDecodingVersion } from "../server/decoding-version.ts";
import { withDefaultGuarantee } from "../server/default-guarantee.ts";
import type { Draft, StatementContext } from "../server/statement-context.ts";
import { withSettingsOf } from "./settings.ts";
import { tombstoneProducer } from "./tombstone-producer.ts";

export async function completingRebuild(draft: Draft, context: StatementContext): Promise<Draft> {
  const { change } = draft;
  if (change.kind !== "terminate" || change.rebuild === undefined) return draft;
  const obstacle = await upgradeObstacle(context.host.engine, "sql-field rebuild");
  if (obstacle !== null) throw new SqlError(`REBUILD cannot be used yet: ${obstacle}`);
  await requireTransactions(context);
  // A query that starts with empty state gets the guarantee of a new one.
  const state = context.state.copy();
  for (const id of change.queries) state.queries.delete(id);
  const warnings = [...(draft.warnings ?? [])];
  const queries = [];
  for (const rebuilt of change.rebuild.queries) {
    const own = withSettingsOf(rebuilt, [], { ...context, state });
    let single: Draft = { change: { kind: "query", query: rebuilt.definition } };
    for (const revise of [withDefaultGuarantee, withDecodingVersion]) single = await revise(single, own);
    warnings.push(...(single.warnings ?? []));
    queries.push(single.change.kind === "query" ? { ...rebuilt, definition: single.change.query } : rebuilt);
  }
  return { ...draft, change: { ...change, rebuild: { ...change.rebuild, queries } }, warnings };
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
