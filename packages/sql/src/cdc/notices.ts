/** Words why a table may differ from its source (XD3, XD10, XD11, XD16). */
import { LOST_INPUT_TOTAL } from "@vitrine/streams/embedding";
import { formatName, formatString } from "../language/names.ts";
import type { Step, StepOf } from "../planner/plan.ts";
import type { Notice } from "../queries/query-result.ts";
import { type Flaw, FLAWS, type Summary } from "./table-state.ts";

const NEW_SNAPSHOT = "take a new snapshot: stop the connector, reset its offsets and resume it";

/** They only grow, and are committed with the query's offsets, so every server knows them. */
export function totalsOf({ flawed, resetMs, uncertainMs }: Summary): [name: string, total: number][] {
  return [
    ["cdc:reset_ms", resetMs],
    ["cdc:uncertain_ms", uncertainMs],
    ...FLAWS.flatMap((flaw): [string, number][] => [
      [`cdc:${flaw}`, flawed[flaw]?.[0] ?? 0],
      [`cdc:${flaw}_ended`, flawed[flaw]?.[1] ?? 0],
    ]),
  ];
}

function flawMessage(flaw: Flaw, rows: string, { table, input }: StepOf<"changes">): string {
  switch (flaw) {
    case "unknown":
      return `A column is NULL in ${rows}, because the events have only a placeholder for its large value; ${NEW_SNAPSHOT}.`;
    case "unfit":
      return `A column is NULL in ${rows}, because the value does not fit its type; create the table again with a column list.`;
    case "absent":
      return (
        `A column is NULL in ${rows} whose last event has no such field. If it was added with a default, ` +
        `${NEW_SNAPSHOT}. If it was dropped or renamed, create the table again.`
      );
    case "extra":
      return (
        `The source has another column in ${rows}; to add it, run \`CREATE OR REPLACE TABLE ${formatName(table)} ` +
        `WITH (KAFKA_TOPIC = ${formatString(input.source.topic)}, ENVELOPE = 'DEBEZIUM');\`.`
      );
  }
}

/** `examples` are those that this server has seen. */
export function differenceNotices(
  step: StepOf<"changes">,
  totals: ReadonlyMap<string, number> = new Map(),
  examples: ReadonlyMap<Flaw, string> = new Map(),
): Notice[] {
  const total = (name: string) => totals.get(`cdc:${name}`) ?? 0;
  const losses = [...totals].flatMap(([name, atMs]) => (name.startsWith(LOST_INPUT_TOTAL) ? atMs : []));
  const messages: string[] = [];
  if (Math.max(step.lostEventsAtMs ?? 0, ...losses) > total("reset_ms"))
    messages.push(
      `Events of topic ${step.input.source.topic} were deleted before they were read, so rows can be missing or ` +
        `outdated; ${NEW_SNAPSHOT}.`,
    );
  if (total("uncertain_ms") > total("reset_ms"))
    messages.push(
      `The events around a key change were repeated or reordered, so a large value can be wrong; ${NEW_SNAPSHOT}.`,
    );
  if (step.columnOrigin === "values")
    messages.push(
      "The events have no schema, so any decimals are base64 and any times are numbers; create the table again with " +
        "a column list, or after setting the converters' schemas.enable=true.",
    );
  for (const flaw of FLAWS) {
    const count = total(flaw) - total(`${flaw}_ended`);
    if (count <= 0) continue;
    const example = examples.has(flaw) ? ` Example: ${examples.get(flaw)}.` : "";
    messages.push(flawMessage(flaw, `${count.toLocaleString("en-US")} row${count === 1 ? "" : "s"}`, step) + example);
  }
  if (messages.length === 0) return [];
  const message = `Table ${formatName(step.table)} may differ from its source. ${messages.join(" ")}`;
  return [{ reason: "differs_from_source", message, count: null }];
}

interface ReportingConnector {
  readonly name: string;
  readonly problems: readonly string[];
  readonly topics: readonly string[];
}

/** The qualified name in a topic of the form PREFIX.SCHEMA.TABLE. A transform may have routed it to any other name. */
const tableOf = (topic: string) => /^.+\.([^.]+\.[^.]+)$/.exec(topic)?.[1];

/**
 * A problem counts unless it is evidently about other tables, so one that is not understood is reported. With the
 * topic shop.public.orders, "copies of public.items lack rows" does not count. "Copies of all captured tables may have
 * wrong rows" does, although it names no table.
 */
function mayConcern(problem: string, topic: string, { topics }: ReportingConnector): boolean {
  const own = tableOf(topic);
  // A topic has an underscore for each character that Kafka does not allow in its name.
  const text = `${problem} `.replaceAll(/[^\w.-]/g, "_");
  if (own === undefined || text.includes(`_${own}_`)) return true;
  const schemas = topics.flatMap((other) => tableOf(other)?.split(".")[0] ?? []);
  return !schemas.some((schema) => text.includes(`_${schema}.`));
}

/** The problems themselves are not quoted, because a reader of this table may not be allowed to see the connector. */
export function connectorNotices(root: Step, connectors: readonly ReportingConnector[]): Notice[] {
  if (root.kind !== "changes") return [];
  const { topic } = root.input.source;
  const reporter = connectors.find((one) => one.problems.some((problem) => mayConcern(problem, topic, one)));
  if (reporter === undefined) return [];
  const message =
    `Table ${formatName(root.table)} may differ from its source, because connector ${reporter.name} lists a problem, ` +
    "such as a TRUNCATE or a migration that it did not send. `vitrine status` has the problem and its fix. Where that " +
    "says to empty the copies, leave this table: it replaces its rows when they are sent again. If the source table " +
    "is empty, set skipped.operations=none and truncate it again.";
  return [{ reason: "differs_from_source", message, count: null }];
}
