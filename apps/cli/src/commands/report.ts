/** `vitrine report`: what a local cluster knows about a failed test. It has the log even if the cluster has died. */
import { setTimeout as delay } from "node:timers/promises";
import { clientErrorColumns, type Row } from "@vitrine/api";
import { counted, errorMessageOf } from "@vitrine/core";
import { ClusterApi } from "@vitrine/app-server/cluster-api";
import { commandFor } from "@vitrine/app-server/command-name";
import { redirection } from "@vitrine/app-server/directory-advice";
import { recognizeDirectory } from "@vitrine/app-server/directory-kind";
import { keepCluster, KEPT_MINUTES } from "@vitrine/app-server/kept-cluster";
import { consoleUrl } from "@vitrine/app-server/summary";
import { escapeText } from "@vitrine/app-server/terminal-text";
import { fetchFor } from "./credentials.ts";
import { locateCluster } from "./locate-cluster.ts";
import { logTail } from "./logs/logs.ts";
import { runAction, write } from "./run-command.ts";
import { type Health, healthLines, unknownHealth } from "./status-problems.ts";

interface ReportOptions {
  readonly dataDir: string;
  readonly since?: number;
  readonly keep?: boolean;
}

const REQUEST_MS = 3_000;
const ERRORS_MAX = 20;
const LOG_LINES = 30;
/** Servers publish their error counts once per second, and a gateway receives them with the next frame. */
const PUBLISH_DELAY_MS = 1_500;

export function report(options: ReportOptions): Promise<void> {
  return runAction(async () => write((await readReport(options)).text));
}

/** Never rejects, because that would hide the test's own failure. Each section states why it could not be read. */
export async function readReport({ dataDir, since = 0, keep }: ReportOptions) {
  const api = connect(dataDir).then((found) => delay(PUBLISH_DELAY_MS, found));
  const read = async <Reply>(path: string) =>
    (await api).json<Reply>("GET", path, { signal: AbortSignal.timeout(REQUEST_MS) });
  const failed = (what: string) => (error: unknown) => [`${what}: ${errorMessageOf(error)}`];
  const [health, errors, kept] = await Promise.all([
    read<Health>("/cluster/problems").catch((error: unknown) => unknownHealth(errorMessageOf(error))),
    read<{ rows: Row[] }>("/live?view=client-errors").then(
      ({ rows }) => errorLines(rows, since),
      failed("Client errors are unknown"),
    ),
    keep ? api.then((found) => keepAndLink(found, dataDir)).catch(failed("The cluster was not kept")) : [],
  ]);
  const lines = [
    ...healthLines(health, (command) => commandFor(command, dataDir)),
    ...(errors.length > 0 ? errors : ["No client errors."]),
    ...logLines(dataDir),
    ...(since > 0 && since <= Date.now() ? [`The test began at ${new Date(since).toISOString()}.`] : []),
    ...kept,
  ];
  return { text: `${lines.join("\n")}\n`, hasFindings: health.problems.length + errors.length > 0 };
}

async function connect(dataDir: string): Promise<ClusterApi> {
  // Credentials in a test's environment belong to the application, or to another cluster.
  const found = locateCluster({ dataDir }, {});
  if (!found.ok) {
    const directory = recognizeDirectory(dataDir);
    const isElsewhere = ["node", "operator", "bundle"].includes(directory.kind);
    throw new Error(isElsewhere ? redirection("report", directory) : `no cluster is ready in ${dataDir}`);
  }
  if (found.value.login?.password === null) throw new Error("the administrator's password was changed");
  return new ClusterApi(found.value, await fetchFor(found.value));
}

function errorLines(rows: readonly Row[], sinceMs: number): string[] {
  const errors = rows.map((row) => clientErrorColumns.fields(row)).filter(({ last_ts }) => last_ts >= sinceMs);
  if (errors.length === 0) return [];
  const lines = errors
    .toSorted((a, b) => b.last_ts - a.last_ts)
    .map(
      ({ last_ts, client_id, error, request, resource, count, message }) =>
        `  ${new Date(last_ts).toISOString()} ${client_id || "(no client id)"}: ${error} for ` +
        `${`${request} ${resource}`.trim()} (${counted(count, "time")} in total). ${message}`,
    );
  const more = lines.length > ERRORS_MAX ? [`  and ${lines.length - ERRORS_MAX} more`] : [];
  return ["Client errors, newest first:", ...lines.slice(0, ERRORS_MAX).map((line) => escapeText(line)), ...more];
}

function logLines(dataDir: string): string[] {
  try {
    const lines = logTail(dataDir, LOG_LINES);
    return lines.length === 0 ? ["No log lines."] : ["End of the log:", ...lines.map((line) => `  ${line}`)];
  } catch (error) {
    return [`Cannot read the log: ${errorMessageOf(error)}`];
  }
}

async function keepAndLink(api: ClusterApi, dataDir: string): Promise<string[]> {
  keepCluster(dataDir);
  const { url } = api.location;
  const issued = await api
    .json<{ ticket: string }>("POST", "/tickets", { signal: AbortSignal.timeout(REQUEST_MS) })
    .catch(() => null);
  return [
    `The cluster is kept for ${KEPT_MINUTES} minutes after the tests end.`,
    `  Console   ${issued === null ? url : consoleUrl(url, encodeURIComponent(issued.ticket))}`,
    `  New link  ${commandFor("open", dataDir)}`,
    `  Stop      ${commandFor("down", dataDir)}`,
  ];
}
