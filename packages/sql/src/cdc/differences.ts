/** Words why a table may differ from its source, each time with a fix that ends that (XD10, XD11, XD16, XD17). */
import type { TopicWriter } from "@vitrine/api/connect-statuses";
import type { QueryDefinition } from "../catalog/command.ts";
import { formatName, formatString } from "../language/names.ts";
import { formatType } from "../language/types.ts";
import type { StepOf } from "../planner/plan.ts";
import { type Flaw, FLAWS } from "./table-state.ts";
import { readTotals, type Totals } from "./totals.ts";

export const NEW_SNAPSHOT = "take a new snapshot: stop the connector, reset its offsets and resume it";

/** Without CASCADE, the statement names the queries that would be lost. */
export const createAgain = (table: string): string =>
  `run \`DROP TABLE ${formatName(table)} DELETE TOPIC;\` and create the table again`;

/** With a list, it changes nothing. Without one, the table gets the source's current columns. */
export function replacementOf({ table, input, key, values, encodings = [] }: StepOf<"changes">, hasList: boolean) {
  const columns = [...key.columns, ...values].map(
    ({ name, type }, at) => `${formatName(name)} ${formatType(type)}${at < key.columns.length ? " PRIMARY KEY" : ""}`,
  );
  const encoding = encodings.map(([name, one]) => `${formatName(name)}=${one}`).join(", ");
  return (
    `CREATE OR REPLACE TABLE ${formatName(table)} ${hasList ? `(${columns.join(", ")}) ` : ""}` +
    `WITH (KAFKA_TOPIC = ${formatString(input.source.topic)}, ENVELOPE = 'DEBEZIUM'` +
    `${encoding === "" ? "" : `, ENCODING = ${formatString(encoding)}`});`
  );
}

function flawMessage(flaw: Flaw, rows: string, step: StepOf<"changes">): string {
  const listed = `\`${replacementOf(step, true)}\``;
  switch (flaw) {
    case "unknown":
      return `In ${rows}, the events have only a placeholder for a large value; ${NEW_SNAPSHOT}.`;
    case "unfit":
      return `In ${rows}, a value does not fit its column; give that a type that fits, such as STRING, in ${listed}.`;
    case "absent":
      return `A column's value is unknown in ${rows} sent before it was added or renamed; ${NEW_SNAPSHOT}.`;
    case "dropped":
      return `In ${rows}, the source lacks a column; REBUILD the queries that read it without it, and omit it from ${listed}.`;
    case "extra":
      return `In ${rows}, the source has another column; to add it, run \`${replacementOf(step, false)}\`.`;
  }
}

/** If the statement saw a later event that was not skipped, the table already has the source's new key. */
function otherKeyMessage({ table, key, newestEvent, columnOrigin }: StepOf<"changes">, skippedMs: number): string {
  const start = `Events were skipped whose key is not (${key.columns.map(({ name }) => formatName(name)).join(", ")})`;
  if (skippedMs < (newestEvent?.sentMs ?? 0))
    return `${start}, because they precede a change of the source's primary key; ${NEW_SNAPSHOT}.`;
  const declared = columnOrigin === "list" ? " with the source's primary key" : "";
  return `${start}, as after a change of the source's primary key; ${createAgain(table)}${declared}, and then ${NEW_SNAPSHOT}.`;
}

export interface Difference {
  readonly message: string;
  /** Its only causes are columns of the source that have changed, and that the table may be able to follow (XD23). */
  readonly isInColumns: boolean;
}

/** `examples` are those that this server has seen. `newTopicId` is set if the events' topic was created again. */
export function differenceOf(
  step: StepOf<"changes">,
  totals: Totals = new Map(),
  examples: ReadonlyMap<Flaw, string> = new Map(),
  newTopicId: string | null = null,
): Difference | null {
  const state = readTotals(totals, step.lostEventsAtMs);
  const { topic } = step.input.source;
  const messages: string[] = [];
  const lost = `so rows can be missing or outdated; ${NEW_SNAPSHOT}.`;
  if (newTopicId !== null && !state.hasResetIn(newTopicId))
    messages.push(`Topic ${topic} was deleted and created again, and may have had unread events, ${lost}`);
  else if (state.hasLostEvents) messages.push(`Events of topic ${topic} were deleted before they were read, ${lost}`);
  if (state.hasKeylessEvents)
    messages.push(
      "Events without a key were skipped; give the source table its primary key again, or set the connector's " +
        `message.key.columns, and then ${NEW_SNAPSHOT}.`,
    );
  if (state.otherKeyMs !== null) messages.push(otherKeyMessage(step, state.otherKeyMs));
  if (state.isUncertain)
    messages.push(
      `The events around a key change were repeated or reordered, so a large value can be wrong; ${NEW_SNAPSHOT}.`,
    );
  if (state.hasOverwrittenRows)
    messages.push(
      `Two source tables in topic ${topic} have had a row with the same key. Send each to its own topic, or make ` +
        `their keys distinct and ${NEW_SNAPSHOT}.`,
    );
  if (step.columnOrigin === "values")
    messages.push(
      `The events have no schema, so any decimals are base64 and any times are numbers; ${createAgain(step.table)}.`,
    );
  const isInColumns = messages.length === 0 && state.rowsWith("unknown") + state.rowsWith("absent") <= 0;
  for (const flaw of FLAWS) {
    const count = state.rowsWith(flaw);
    if (count <= 0) continue;
    const example = examples.has(flaw) ? ` Example: ${examples.get(flaw)}.` : "";
    messages.push(flawMessage(flaw, `${count.toLocaleString("en-US")} row${count === 1 ? "" : "s"}`, step) + example);
  }
  if (messages.length === 0) return null;
  return { message: `Table ${formatName(step.table)} does not follow its source. ${messages.join(" ")}`, isInColumns };
}

/**
 * For the table public.orders, "copies of public.orders lack rows" counts, and so does "copies of all captured tables
 * may have wrong rows". If the table is not known, every problem of copies does.
 */
function concerns(problem: string, table: string | undefined): boolean {
  if (/all captured tables|for any table/.test(problem)) return true;
  if (table === undefined) return /\bcopies\b/.test(problem);
  const words = (text: string) => ` ${text.replaceAll(/[^\w.$]+/g, " ")} `;
  return words(problem).includes(words(table));
}

/**
 * What the events cannot show, but the connectors that write them report; null if they report nothing. Their problems
 * are not quoted, because a reader of this table may not be allowed to see the connector.
 */
export function differenceInConnectors(
  step: StepOf<"changes">,
  connectors: readonly TopicWriter[],
  totals: Totals = new Map(),
): string | null {
  const { oldestRowMs, hasSeveralTables } = readTotals(totals);
  const table = hasSeveralTables ? undefined : step.sourceTable;
  const start = `Table ${formatName(step.table)} does not follow its source, because connector`;
  const reporter = connectors.find(({ problems }) => problems.some((problem) => concerns(problem, table)));
  if (reporter !== undefined)
    return (
      `${start} ${reporter.name} lists a problem; \`vitrine status\` has its fix. Where that says to empty the ` +
      "copies, leave this table: it replaces its rows when they are sent again."
    );
  // A snapshot of an empty table may have no event, and DROP TABLE has none. An older row is then left over.
  const leftoverIn = ({ name, captured }: TopicWriter) => {
    if (captured === null || table === undefined) return null;
    const emptyAtMs = captured.emptyAtMs.get(table);
    if (oldestRowMs >= (emptyAtMs ?? captured.listedAtMs)) return null;
    if (emptyAtMs !== undefined)
      return `${start} ${name} has found ${table} empty. If it still is, truncate it. Otherwise ${NEW_SNAPSHOT}.`;
    return (
      `${start} ${name} no longer captures ${table}. If that was dropped or renamed, run ` +
      `\`DROP TABLE ${formatName(step.table)} DELETE TOPIC;\`. Otherwise capture it again.`
    );
  };
  // Another connector may have taken the table over.
  const causes = connectors.filter(({ halt }) => halt === null).map(leftoverIn);
  return causes.includes(null) ? null : (causes[0] ?? null);
}

export function deletedConnector({ id, plan: { sink }, connector }: QueryDefinition): string {
  return (
    `Table ${formatName(sink.name)} does not follow its source, because connector ${connector} was deleted. Create ` +
    `the connector again, or run \`TERMINATE ${id};\` to keep the rows as they are.`
  );
}
