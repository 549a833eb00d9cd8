/** The state that outlives the records of a clear: it resets that of the SQL service, and names the rest. */
import { clearCluster } from "@vitrine/operations";
import type { FastifyRequest } from "fastify";
import type { RouteOptions } from "../options.ts";
import { COMMAND_TOPIC } from "../serdes/sql-catalogs.ts";
import { callSql } from "./call-sql.ts";

interface SqlState {
  readonly service_id: string;
  /** Such as "query CTAS_TOTALS_1" or "table USERS". */
  readonly holders: readonly string[];
}

type Services = Pick<RouteOptions, "services" | "serviceReports">;

/** A step waits up to 60 s for the queries of a crashed server. The commands give up after 120 s. */
const STEP_TIMEOUT_MS = 90_000;
/** A clear without `reset_sql` does not depend on the SQL service. */
const NAMES_TIMEOUT_MS = 3_000;
const NAMED_MAX = 10;
const NAME_CHARS_MAX = 100;

/** Returns the `Vitrine-Warning` header, or null if nothing remembers the cleared records. */
export async function clearWithState(
  request: FastifyRequest,
  options: Services,
  resetsSql: boolean,
): Promise<string | null> {
  const serviceIds = [...request.engine.topics()].flatMap(({ name }) => COMMAND_TOPIC.exec(name)?.[1] ?? []);
  // A cluster that has never used SQL need not start the service. A push query on a topic needs no command topic.
  const usesSql = serviceIds.length > 0 || (await isSqlRunning(options));
  const call = (method: "GET" | "POST", path: string, timeoutMs = STEP_TIMEOUT_MS) =>
    callSql<SqlState>(request, options.services?.() ?? {}, { method, path, timeoutMs });
  // Otherwise a query with a backlog would write results of the last test after its topic was emptied.
  if (usesSql && resetsSql) await call("POST", "/sql/clear/begin");
  const { applications } = await clearCluster(request.admin);
  let own: SqlState | null = null;
  if (usesSql && resetsSql) own = await call("POST", "/sql/clear/end");
  else if (usesSql) own = await call("GET", "/sql/clear/state", NAMES_TIMEOUT_MS).catch(() => null);
  const services = serviceIds.filter((id) => id !== own?.service_id).map((id) => `SQL service ${id}`);
  const warnings = [
    warning(
      resetsSql ? [] : (own?.holders ?? []),
      "To reset SQL, use clear({ resetSql: true }), clear(reset_sql=True), vitrine clear --reset-sql or " +
        "POST /v1/clear?reset_sql=true.",
    ),
    warning(
      [...applications.map((id) => `Streams application ${id}`), ...services],
      "Use new keys in each test, or restart with a new id.",
    ),
  ];
  return warnings.flat().join(" ") || null;
}

async function isSqlRunning({ serviceReports }: Services): Promise<boolean> {
  return (await serviceReports?.())?.some(({ name, state }) => name === "ksql" && state === "running") === true;
}

function warning(holders: readonly string[], fix: string): string[] {
  if (holders.length === 0) return [];
  // A header is short and in ASCII, unlike a name.
  const names = holders.map((name) => name.slice(0, NAME_CHARS_MAX).replace(/[^ -~]/gu, "?")).toSorted();
  const more = names.length > NAMED_MAX ? ` and ${names.length - NAMED_MAX} more` : "";
  return [`The clear did not reset the state of ${names.slice(0, NAMED_MAX).join(", ")}${more}. ${fix}`];
}
