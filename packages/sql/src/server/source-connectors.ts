/**
 * What the connector behind a table over change events reports about itself (XD16).
 *
 * The events cannot show what was never sent. If the connector skips a TRUNCATE, or has failed, its topic merely looks
 * quiet, and the table would be served as exact and current. Connect's status topic has the missing facts: which
 * connector writes a topic, whether it runs, and the problems that Vitrine's connector has found in the database.
 */
import { ConnectStatuses, findStatusTopic, type TopicWriter } from "@vitrine/api/connect-statuses";
import { type Admin, TopicReplay } from "@vitrine/kafka-client";
import type { StoredQuery } from "../catalog/catalog-state.ts";
import type { QueryDefinition } from "../catalog/command.ts";
import { deletedConnector, differenceInConnectors } from "../cdc/differences.ts";
import type { Totals } from "../cdc/totals.ts";
import { RecentRead } from "./recent-read.ts";
import type { StatementContext } from "./statement-context.ts";
import { lookUpTopic } from "./topics.ts";

const newReader = () => new TopicReplay(() => new ConnectStatuses());

async function readStatuses(admin: Admin, reader: TopicReplay<ConnectStatuses>, signal: AbortSignal) {
  const { engine } = admin;
  await engine.loadTopics(null);
  const [name = "connect-status"] = findStatusTopic(Array.from(engine.topics(), (topic) => topic.name));
  const topic = await lookUpTopic({ admin }, name);
  return topic && reader.read(engine, topic, signal);
}

/** A deleted connector leaves its group behind, so only the status topic shows whether the sink still exists. */
export async function sinkGroupsAmong(groups: readonly string[], { admin, session }: StatementContext) {
  const named = groups.filter((group) => group.startsWith("connect-"));
  const statuses = named.length === 0 ? null : await readStatuses(admin, newReader(), session.signal);
  return statuses?.connectors(new Set(named)).flatMap(({ group }) => group ?? []) ?? named;
}

/**
 * Adds the connector of a query over change events, or else that of its `earlier` definition. Once a connector is
 * deleted, the status topic soon has no trace of it, and the events would look like those of any other producer.
 */
export async function withConnector(
  definition: QueryDefinition,
  earlier: QueryDefinition | undefined,
  { admin, session }: StatementContext,
): Promise<QueryDefinition> {
  const connectors = new SourceConnectors(admin, session.signal);
  await connectors.read();
  const connector = connectors.behind({ definition })[0]?.name ?? earlier?.connector;
  return connector === undefined ? definition : { ...definition, connector };
}

export class SourceConnectors {
  readonly #admin: Admin;
  readonly #closing: AbortSignal;
  readonly #reader = newReader();
  readonly #recent = new RecentRead();
  #byTopic: ReadonlyMap<string, readonly TopicWriter[]> = new Map();
  #byName: ReadonlyMap<string, TopicWriter> = new Map();
  #groupIds: ReadonlySet<string> = new Set();
  /** The connectors that queries have recorded, and those of them that no longer exist. */
  readonly #recorded = new Set<string>();
  #deleted: ReadonlySet<string> = new Set();

  constructor(admin: Admin, closing: AbortSignal) {
    this.#admin = admin;
    this.#closing = closing;
  }

  /** Makes no request unless one of the queries reads change events. */
  async refresh(queries: readonly StoredQuery[]): Promise<void> {
    for (const { definition } of queries) if (definition.connector) this.#recorded.add(definition.connector);
    if (queries.some(({ definition }) => definition.plan.root.kind === "changes"))
      await this.#recent.refresh(() => this.read());
  }

  /** The connectors that have written the change events of this query, as of the last refresh. */
  behind({ definition: { plan, connector } }: Pick<StoredQuery, "definition">): TopicWriter[] {
    if (plan.root.kind !== "changes") return [];
    const connectors = this.#byTopic.get(plan.root.input.source.topic) ?? [];
    // A sink that reads the same topic has a consumer group, and its state means nothing for this table.
    const sources = connectors.filter(({ name }) => !this.#groupIds.has(`connect-${name}`));
    // One that is created again lists the topic only after its next record, and may fail before that.
    const recorded = connector === undefined ? undefined : this.#byName.get(connector);
    return sources.length === 0 && recorded !== undefined ? [recorded] : sources;
  }

  /** Why those connectors cannot keep the query's table equal to its source. */
  differenceOf(query: StoredQuery, totals: Totals | undefined): string | null {
    const { plan, connector } = query.definition;
    if (plan.root.kind !== "changes") return null;
    const writers = this.behind(query);
    if (connector !== undefined && writers.length === 0 && this.#deleted.has(connector))
      return deletedConnector(query.definition);
    return differenceInConnectors(plan.root, writers, totals);
  }

  /** After a failure, the last known state remains. */
  read(): Promise<void> {
    return this.#read().catch(() => undefined);
  }

  async #read(): Promise<void> {
    // A connector that is recorded later may be newer than these statuses.
    const recorded = new Set(this.#recorded);
    const statuses = await readStatuses(this.#admin, this.#reader, this.#closing);
    const byTopic = statuses?.writers ?? new Map<string, TopicWriter[]>();
    // A connector that captures tables is not a sink.
    if (byTopic.values().some((all) => all.some(({ captured }) => captured === null)))
      this.#groupIds = new Set((await this.#admin.listGroups()).groups.map(({ group }) => group));
    this.#byTopic = byTopic;
    this.#byName = statuses?.writersByName ?? new Map();
    this.#deleted = statuses === null ? new Set() : recorded.difference(this.#byName);
  }
}
