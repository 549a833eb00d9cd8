/** The records of the command topic. Their JSON is permanent (XC4). */
import type { Actor, Principal } from "@vitrine/core";
import { jsonWithoutPositions } from "../language/expression.ts";
import type { SqlType } from "../language/types.ts";
import { PLAN_VERSION, type PersistentPlan } from "../planner/plan.ts";
import type { Notice } from "../queries/query-result.ts";
import type { SourceDefinition } from "./definitions.ts";

export const COMMAND_VERSION = 1;

export type PropertyList = readonly (readonly [name: string, value: string])[];

export interface QueryDefinition {
  readonly id: string;
  readonly applicationId: string;
  readonly plan: PersistentPlan;
  /** The sources that the plan reads. */
  readonly sources: readonly string[];
  /** False for INSERT INTO. */
  readonly createsSink: boolean;
  /** The topics whose earlier records the query has skipped (XC11). */
  readonly latestTopics: readonly string[];
  /** The ids that the source topics had when it was created or rebuilt (XB2). A stored command may lack them. */
  readonly sourceTopicIds?: readonly (readonly [topic: string, id: string])[];
  /** The partition count of the result topic, if the query's statement has created it (XP38). */
  readonly resultPartitions?: number;
  /** The connector that wrote its change events when it was last created, replaced or rebuilt (XD16). */
  readonly connector?: string;
  /** The session's overrides, and the defaults that were chosen for this query (XC22). */
  readonly properties: PropertyList;
  /** The names of those defaults. */
  readonly defaulted?: readonly string[];
  /** The statement's warnings (XP34), if it had any. */
  readonly advice?: readonly Notice[];
}

export interface RebuiltQuery {
  readonly definition: QueryDefinition;
  /** Its CREATE statement. */
  readonly sql: string;
  readonly creator: Principal;
}

/** By partition of a result topic, the offset from which a rebuild has written. */
export interface ResultStart {
  readonly topicId: string;
  readonly offsets: readonly number[];
}

export interface RebuildStep {
  readonly kind: "caughtUp" | "finished";
  readonly query: string;
}

export type Change =
  | { readonly kind: "create" | "alter"; readonly source: SourceDefinition }
  /** With `resultStart`, it starts the computation of a rebuild (XB4). */
  | { readonly kind: "query"; readonly query: QueryDefinition; readonly resultStart?: ResultStart }
  | {
      readonly kind: "drop";
      /** The first is the one that the statement names. */
      readonly sources: readonly string[];
      readonly queries: readonly string[];
      readonly deletedTopicIds: readonly string[];
    }
  | { readonly kind: "createType"; readonly name: string; readonly type: SqlType }
  | { readonly kind: "dropType"; readonly name: string }
  | {
      readonly kind: "terminate" | "pause" | "resume";
      readonly queries: readonly string[];
      readonly isAll: boolean;
      /** With "terminate": the queries await a restart (XC8). */
      readonly isRestart?: true;
      /** With "resume" of no queries (XC9). */
      readonly discardsReadState?: true;
      /** With `isRestart`: the queries are rebuilt with these definitions (XB1). */
      readonly rebuild?: { readonly sinceMs: number; readonly queries: readonly RebuiltQuery[] };
      /** With "resume" of no queries (XB6, XB8). */
      readonly rebuildStep?: RebuildStep;
    }
  | { readonly kind: "alterSystem"; readonly name: string; readonly value: string }
  | { readonly kind: "terminateCluster"; readonly deletedTopicIds: readonly string[] };

export interface Command {
  readonly version: typeof COMMAND_VERSION;
  /** Lets the writer recognize its command in the log. */
  readonly id: string;
  readonly revision: number;
  readonly sql: string;
  readonly creator: Principal;
  /** Set if the command deletes topics, which any server may do. */
  readonly actor?: Actor;
  readonly change: Change;
}

export function formatCommand(command: Command): string {
  return jsonWithoutPositions(command);
}

type Check = (value: unknown) => boolean;

const isString: Check = (value) => typeof value === "string";
const isBoolean: Check = (value) => typeof value === "boolean";
const listOf =
  (isItem: Check): Check =>
  (value) =>
    Array.isArray(value) && value.every((item) => isItem(item));
const fieldOf = (value: unknown, name: string): unknown =>
  typeof value === "object" && value !== null ? Reflect.get(value, name) : undefined;
const shape =
  (fields: Readonly<Record<string, Check>>): Check =>
  (value) =>
    Object.entries(fields).every(([name, isValid]) => isValid(fieldOf(value, name)));

const isStrings = listOf(isString);
const isType = shape({ kind: isString });
const isPrincipal = shape({ type: isString, name: isString });
const isFormat = shape({ name: isString });
const isSource = shape({
  name: isString,
  kind: (kind) => kind === "STREAM" || kind === "TABLE",
  topic: isString,
  columns: listOf(shape({ name: isString, type: isType, role: isString })),
  keyFormat: isFormat,
  valueFormat: isFormat,
});
/** The steps are not checked: a plan that cannot be built fails only its own query. */
const isQuery = shape({
  id: isString,
  // It names a directory, and the prefix of the topics that are deleted with the query.
  applicationId: (id) => typeof id === "string" && /^_vitrine-sql-[\w.-]+$/.test(id),
  plan: shape({
    version: (version) => [1, 2, 3, 4, PLAN_VERSION].includes(version as number),
    root: shape({ kind: isString }),
    sink: isSource,
  }),
  sources: isStrings,
  createsSink: isBoolean,
  latestTopics: isStrings,
  sourceTopicIds: (ids) => ids === undefined || listOf(isStrings)(ids),
  connector: (name) => name === undefined || isString(name),
  resultPartitions: (count) => count === undefined || Number.isSafeInteger(count),
  properties: listOf(isStrings),
  defaulted: (names) => names === undefined || isStrings(names),
  advice: (advice) => advice === undefined || listOf(shape({ reason: isString, message: isString }))(advice),
});
const optional =
  (isValid: Check): Check =>
  (value) =>
    value === undefined || isValid(value);
const isControl = shape({
  queries: isStrings,
  isAll: isBoolean,
  rebuild: optional(
    shape({
      sinceMs: Number.isFinite,
      queries: listOf(shape({ definition: isQuery, sql: isString, creator: isPrincipal })),
    }),
  ),
  rebuildStep: optional(shape({ kind: (kind) => kind === "caughtUp" || kind === "finished", query: isString })),
});
const isResultStart = shape({ topicId: isString, offsets: listOf(Number.isSafeInteger) });

const CHANGES: ReadonlyMap<unknown, Check> = new Map(
  Object.entries({
    create: shape({ source: isSource }),
    alter: shape({ source: isSource }),
    query: shape({ query: isQuery, resultStart: optional(isResultStart) }),
    drop: shape({ sources: isStrings, queries: isStrings, deletedTopicIds: isStrings }),
    createType: shape({ name: isString, type: isType }),
    dropType: shape({ name: isString }),
    terminate: isControl,
    pause: isControl,
    resume: isControl,
    alterSystem: shape({ name: isString, value: isString }),
    terminateCluster: shape({ deletedTopicIds: isStrings }),
  } satisfies Record<Change["kind"], Check>),
);

const isCommand = shape({
  version: (version) => version === COMMAND_VERSION,
  id: isString,
  revision: Number.isSafeInteger,
  sql: isString,
  creator: isPrincipal,
  change: (change) => CHANGES.get(fieldOf(change, "kind"))?.(change) === true,
});

export function parseCommand(text: string): Command | "newer" | "unreadable" {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch {
    return "unreadable";
  }
  if (isCommand(json)) return json as Command;
  const planVersion = ["change", "query", "plan", "version"].reduce(fieldOf, json);
  const isNewer = Number(fieldOf(json, "version")) > COMMAND_VERSION || Number(planVersion) > PLAN_VERSION;
  return isNewer ? "newer" : "unreadable";
}
