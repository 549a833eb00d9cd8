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
import { differenceInConnectors } from "../cdc/differences.ts";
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

export class SourceConnectors {
  readonly #admin: Admin;
  readonly #closing: AbortSignal;
  readonly #reader = newReader();
  readonly #recent = new RecentRead();
  #byTopic: ReadonlyMap<string, readonly TopicWriter[]> = new Map();
  #groupIds: ReadonlySet<string> = new Set();

  constructor(admin: Admin, closing: AbortSignal) {
    this.#admin = admin;
    this.#closing = closing;
  }

  /** Makes no request unless one of the queries reads change events. After a failure, the last known state remains. */
  async refresh(queries: readonly StoredQuery[]): Promise<void> {
    if (queries.some(({ definition }) => definition.plan.root.kind === "changes"))
      await this.#recent.refresh(() => this.#read().catch(() => undefined));
  }

  /** The connectors that have written the change events of this query, as of the last refresh. */
  behind({ definition: { plan } }: StoredQuery): TopicWriter[] {
    if (plan.root.kind !== "changes") return [];
    const connectors = this.#byTopic.get(plan.root.input.source.topic) ?? [];
    // A sink that reads the same topic has a consumer group, and its state means nothing for this table.
    return connectors.filter(({ name }) => !this.#groupIds.has(`connect-${name}`));
  }

  /** Why those connectors cannot keep the query's table equal to its source. */
  differenceOf(query: StoredQuery, totals: Totals | undefined): string | null {
    const { root } = query.definition.plan;
    return root.kind === "changes" ? differenceInConnectors(root, this.behind(query), totals) : null;
  }

  async #read(): Promise<void> {
    const statuses = await readStatuses(this.#admin, this.#reader, this.#closing);
    const byTopic = statuses?.writers ?? new Map<string, TopicWriter[]>();
    // While all connectors are healthy, it does not matter which of them are sinks.
    if (byTopic.values().some((all) => all.some(({ halt, problems }) => halt !== null || problems.length > 0)))
      this.#groupIds = new Set((await this.#admin.listGroups()).groups.map(({ group }) => group));
    this.#byTopic = byTopic;
  }
}
