/** The state that outlives the records of a clear: it resets that of the SQL service, and names the rest. */
import { clearCluster } from "@vitrine/operations";
import type { FastifyRequest } from "fastify";
import type { ApiOptions } from "../options.ts";
import { COMMAND_TOPIC } from "../reading/serdes/sql-catalogs.ts";
import { callSql } from "./call-sql.ts";

type Services = Pick<ApiOptions, "services" | "serviceReports">;

/** A step waits up to 60 s for the queries of a crashed server. The commands give up after 120 s. */
const STEP_TIMEOUT_MS = 90_000;
const NAMED_MAX = 10;
const NAME_CHARS_MAX = 100;

/** Returns the `Vitrine-Warning` header, or null if nothing remembers the cleared records. */
export async function clearWithState(request: FastifyRequest, options: Services): Promise<string | null> {
  const serviceIds = [...request.engine.topics()].flatMap(({ name }) => COMMAND_TOPIC.exec(name)?.[1] ?? []);
  // A cluster that has never used SQL need not start the service. A push query on a topic needs no command topic.
  const addresses = options.services?.() ?? {};
  const usesSql = addresses.ksql !== undefined && (serviceIds.length > 0 || (await isSqlRunning(options)));
  const call = (path: string) =>
    callSql<{ readonly service_id: string }>(request, addresses, { method: "POST", path, timeoutMs: STEP_TIMEOUT_MS });
  // Otherwise a query with a backlog would write results of the last test after its topic was emptied.
  if (usesSql) await call("/sql/clear/begin");
  const { applications } = await clearCluster(request.admin);
  const own = usesSql ? await call("/sql/clear/end") : null;
  const services = serviceIds.filter((id) => id !== own?.service_id).map((id) => `SQL service ${id}`);
  return warning([...applications.map((id) => `Streams application ${id}`), ...services]);
}

async function isSqlRunning({ serviceReports }: Services): Promise<boolean> {
  return (await serviceReports?.())?.some(({ name, state }) => name === "ksql" && state === "running") === true;
}

function warning(holders: readonly string[]): string | null {
  if (holders.length === 0) return null;
  // A header is short and in ASCII, unlike a name.
  const names = holders.map((name) => name.slice(0, NAME_CHARS_MAX).replace(/[^ -~]/gu, "?")).toSorted();
  const more = names.length > NAMED_MAX ? ` and ${names.length - NAMED_MAX} more` : "";
  const fix = "Use new keys in each test, or restart with a new id.";
  return `The clear did not reset the state of ${names.slice(0, NAMED_MAX).join(", ")}${more}. ${fix}`;
}
