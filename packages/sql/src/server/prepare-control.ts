/** Validates the statements that change the catalog without planning anything. */
import { storableTopicId } from "@vitrine/kafka-client";
import { CLUSTER_RESOURCE } from "@vitrine/core";
import { RE2JS } from "re2js";
import type { StoredQuery } from "../catalog/catalog-state.ts";
import type { SourceDefinition } from "../catalog/definitions.ts";
import { SqlError } from "../language/errors.ts";
import { formatName } from "../language/names.ts";
import type { Name, StatementOf } from "../language/statement.ts";
import { consumersOf, listGroups } from "../rebuild/result-topic.ts";
import {
  accessTo,
  mayChange,
  mayDescribe,
  maySeeQuery,
  requireAccess,
  requireAdministrator,
  requireOwnership,
  requireWriter,
} from "./authorization.ts";
import { TYPES_MAX } from "./limits.ts";
import { checkProperty } from "./properties.ts";
import { sinkGroupsAmong } from "./source-connectors.ts";
import {
  type Draft,
  findSource,
  type Prepared,
  requireSource,
  type StatementContext,
  unknownName,
} from "./statement-context.ts";
import { checkWritable } from "./topics.ts";

const NAMES_SHOWN_MAX = 10;

export async function prepareDrop(statement: StatementOf<"drop">, context: StatementContext): Promise<Prepared> {
  const { state, session } = context;
  const { name, sourceKind } = statement;
  const { at } = name;
  const shown = formatName(name.name);
  if (statement.ifExists && findSource(context, name) === undefined) return { unchanged: `${shown} does not exist` };
  const { kind } = requireSource(context, name).definition;
  if (kind !== sourceKind) throw new SqlError(`${shown} is a ${kind.toLowerCase()}; use DROP ${kind}`, at);
  const cascade = state.cascadeOf(name.name);
  const own = state.queryThatCreated(name.name);
  const dependents = cascade.queries.filter((query) => query !== own);
  if (dependents.length > 0 && !statement.cascade) {
    const direct = new Set([...state.queriesThatRead(name.name), ...state.queriesThatWrite(name.name)]);
    const ids = dependents.filter((query) => direct.has(query)).map((query) => visibleId(query, context));
    const list = [...new Set(ids)].slice(0, NAMES_SHOWN_MAX).join(", ");
    throw new SqlError(`cannot drop ${shown}, which these queries use: ${list}; terminate them, or add CASCADE`, at);
  }
  for (const query of dependents)
    requireOwnership(session.caller, `terminate ${visibleId(query, context)}`, { ...ownerOf(query), at });
  const dropped = cascade.sources.map((source) => state.sources.get(source)!);
  for (const { definition, creator } of dropped) {
    const { topic } = definition;
    const described = mayDescribe(session.caller, topic) ? formatName(definition.name) : "a source of another user";
    requireOwnership(session.caller, `drop ${described}`, { creator, topic, at });
  }
  const deleted = statement.deleteTopic ? dropped.map(({ definition }) => definition) : [];
  for (const source of deleted) checkDeletable(source, cascade.sources, name, context);
  const queries = cascade.queries.map(({ definition }) => definition.id);
  const deletedTopicIds = await topicIdsOf(deleted, context);
  for (const source of deleted) await checkHasNoSinks(source, name, context);
  return { change: { kind: "drop", sources: cascade.sources, queries, deletedTopicIds }, deleted };
}

/**
 * Deleting a topic writes no tombstones. If the table is created again, a sink overwrites the rows that still exist,
 * and keeps the others forever (XD20).
 */
async function checkHasNoSinks({ kind, name, topic }: SourceDefinition, { at }: Name, context: StatementContext) {
  if (kind !== "TABLE" || context.plannedTopics.has(topic)) return;
  const groups = await sinkGroupsAmong([...(await consumersOf(topic, context)).keys()], context);
  if (groups.length === 0) return;
  const mayName = (group: string) => context.session.caller.permissions.allows("DESCRIBE", "GROUP", group);
  throw new SqlError(
    `cannot delete topic ${topic}, because sink connectors would keep the rows of ${formatName(name)} (their groups: ` +
      `${listGroups(groups, mayName)}); delete those connectors and empty their targets first, or use REBUILD`,
    at,
  );
}

function checkDeletable(source: SourceDefinition, dropped: readonly string[], { at }: Name, context: StatementContext) {
  const { topic } = source;
  if (source.isReadOnly)
    throw new SqlError(`${formatName(source.name)} is a read-only SOURCE; drop it without DELETE TOPIC`, at);
  checkWritable(topic, at);
  requireAccess(context.session.caller, accessTo(source, "DELETE"), at);
  for (const { definition: other } of context.state.sources.values())
    if (other.topic === topic && !dropped.includes(other.name))
      throw new SqlError(
        `cannot delete topic ${topic}, which ${formatName(other.name)} also uses; drop that first, or omit DELETE TOPIC`,
        at,
      );
}

async function topicIdsOf(sources: readonly SourceDefinition[], { admin: { engine } }: StatementContext) {
  const names = sources.map(({ topic }) => topic);
  await engine.loadTopics(names);
  return names.flatMap((name) => {
    const topic = engine.topic(name);
    return (topic && storableTopicId(topic)) ?? [];
  });
}

export function visibleId(query: StoredQuery, { session }: StatementContext): string {
  return maySeeQuery(session.caller, query) ? query.definition.id : "a query of another user";
}

export function ownerOf({ creator, definition }: StoredQuery) {
  return { creator, topic: definition.plan.sink.topic };
}

/** Query ids are case-insensitive. */
export function requireQuery({ state, session }: StatementContext, name: Name): StoredQuery {
  const isVisible = (query: StoredQuery) => maySeeQuery(session.caller, query);
  const query = state.queries.get(name.name.toUpperCase());
  if (query !== undefined && isVisible(query)) return query;
  const ids = [...state.queries.values()].filter(isVisible).map(({ definition }) => definition.id);
  throw unknownName("query", name, ids, "SHOW QUERIES lists them");
}

/** ALL means the queries that the caller may change. */
export function prepareControl({ action, query: name }: StatementOf<"control">, context: StatementContext): Draft {
  const { caller } = context.session;
  const kind = ({ TERMINATE: "terminate", PAUSE: "pause", RESUME: "resume" } as const)[action];
  if (name === null) {
    const queries = [...context.state.queries.values()]
      .filter(({ creator, definition }) => mayChange(caller, creator, definition.plan.sink.topic))
      .map(({ definition }) => definition.id);
    return { change: { kind, queries, isAll: true } };
  }
  const query = requireQuery(context, name);
  requireOwnership(caller, `${kind} query ${query.definition.id}`, { ...ownerOf(query), at: name.at });
  return { change: { kind, queries: [query.definition.id], isAll: false } };
}

export function prepareCreateType(
  statement: StatementOf<"createType">,
  { state, session }: StatementContext,
): Prepared {
  const { name, at } = statement.name;
  requireWriter(session.caller, at);
  if (state.types.has(name)) {
    const message = `type ${formatName(name)} already exists`;
    if (statement.ifNotExists) return { unchanged: message };
    throw new SqlError(`${message}; drop it first, or add IF NOT EXISTS`, at);
  }
  if (state.types.size >= TYPES_MAX) throw new SqlError(`the limit of ${TYPES_MAX} types is reached; drop one`, at);
  return { change: { kind: "createType", name, type: statement.type } };
}

export function prepareDropType(statement: StatementOf<"dropType">, { state, session }: StatementContext): Prepared {
  const { name, at } = statement.name;
  const type = state.types.get(name);
  if (type === undefined && statement.ifExists) return { unchanged: `type ${formatName(name)} does not exist` };
  if (type === undefined) throw unknownName("type", statement.name, state.types.keys(), "SHOW TYPES lists them");
  requireOwnership(session.caller, `drop type ${formatName(name)}`, { creator: type.creator, topic: null, at });
  return { change: { kind: "dropType", name } };
}

export function prepareAlterSystem(
  { name, value, at }: { readonly name: string; readonly value: string } & Pick<Name, "at">,
  { session }: StatementContext,
): Prepared {
  requireAccess(session.caller, [["ALTER_CONFIGS", "CLUSTER", CLUSTER_RESOURCE]], at);
  const warning = checkProperty(name, value, at);
  return warning === null ? { change: { kind: "alterSystem", name, value } } : { unchanged: warning };
}

/** As in ksqlDB, only topics that queries have written can be deleted. */
export async function prepareTermination(patterns: readonly string[], context: StatementContext): Promise<Draft> {
  const { caller } = context.session;
  requireAdministrator(caller, "terminate the SQL cluster");
  const matchers = patterns.map((pattern) => {
    try {
      return RE2JS.compile(pattern);
    } catch {
      throw new SqlError(`deleteTopicList has an invalid regular expression: ${pattern}`, undefined, "badRequest");
    }
  });
  const deleted = [...context.state.sources.values()]
    .filter(({ plan, definition }) => plan !== null && mayDescribe(caller, definition.topic))
    .map(({ definition }) => definition)
    .filter(({ topic }) => matchers.some((matcher) => matcher.matches(topic)));
  for (const source of deleted) requireAccess(caller, accessTo(source, "DELETE"));
  return { change: { kind: "terminateCluster", deletedTopicIds: await topicIdsOf(deleted, context) }, deleted };
}
