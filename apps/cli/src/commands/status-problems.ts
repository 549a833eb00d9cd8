/** The problem list and the releases in `vitrine status`. */
import { type ClusterReleases, type ProblemList, problemRows, type ProblemSymptom } from "@vitrine/api";
import { counted, errorMessageOf, releaseLines } from "@vitrine/core";
import type { Send } from "@vitrine/app-server/send-request";
import { fetchFor } from "./credentials.ts";
import { type ClusterOptions, locateCluster } from "./locate-cluster.ts";
import { type ActiveFaults, readFaults } from "./status-faults.ts";

const TIMEOUT_MS = 5_000;

/** `error` says why the list could not be read. */
export type Health = ProblemList & { readonly error?: string };

export const unknownHealth = (error: string): Health => ({ status: "unknown", problems: [], omitted: 0, error });

/** Never rejects or prompts, because scripts rely on the command's exit code. `brokers` are their HTTP addresses. */
export async function readCondition(
  cluster: ClusterOptions,
  brokers: readonly string[],
): Promise<{ readonly health: Health; readonly faults?: ActiveFaults; readonly releases?: ClusterReleases | null }> {
  const found = locateCluster(cluster);
  if (!found.ok) return { health: unknownHealth(found.message) };
  const { url, login } = found.value;
  if (login?.password === null)
    return { health: unknownHealth(`no password for ${login.username}; set VITRINE_PASSWORD`) };
  const send = await fetchFor(found.value).catch(errorMessageOf);
  if (typeof send === "string") return { health: unknownHealth(send) };
  const [health, faults, releases] = await Promise.all([
    readHealth(send, url),
    readFaults(send, brokers, [url]),
    fetchReleases(send, [url]),
  ]);
  return { health, faults, releases };
}

/** From the first server that responds. */
export function fetchReleases(send: Send, urls: readonly string[]): Promise<ClusterReleases | null> {
  const reads = urls.map(async (url) => {
    const response = await send(`${url}/v1/cluster/releases`, { signal: AbortSignal.timeout(TIMEOUT_MS) });
    const body = await response.text();
    if (!response.ok) throw new Error(body);
    return JSON.parse(body) as ClusterReleases;
  });
  return Promise.any(reads).catch(() => null);
}

export function statusOfReleases(releases: ClusterReleases | null | undefined): string[] {
  if (!releases) return [];
  const { mixed, level, processes } = releases;
  const release = mixed ? "mixed" : (processes.find((one) => one.release)?.release ?? "unknown");
  const details = mixed ? releaseLines(processes) : [];
  return [`  Release    ${release} (vitrine.version ${level})`, ...details.map((line) => " ".repeat(13) + line)];
}

async function readHealth(send: Send, url: string): Promise<Health> {
  try {
    const response = await send(`${url}/v1/cluster/problems`, { signal: AbortSignal.timeout(TIMEOUT_MS) });
    const body = await response.text();
    return response.ok ? (JSON.parse(body) as ProblemList) : unknownHealth(`${url} responded with ${response.status}`);
  } catch (error) {
    return unknownHealth(`no response from ${url}: ${errorMessageOf(error)}`);
  }
}

type CommandLine = (command: string) => string;

/** A line of the problem's evidence, or without `evidence` its next step, with each of its commands completed. */
function completed(problem: ProblemSymptom, commandLine: CommandLine, evidence?: number): string {
  let text = evidence === undefined ? problem.next_step : problem.evidence[evidence]!;
  const commands = problem.commands.filter((command) => command.evidence === evidence);
  for (const { args, start } of commands.toSorted((a, b) => b.start - a.start))
    text = `${text.slice(0, start)}\`${commandLine(args)}\`${text.slice(start + `vitrine ${args}`.length)}`;
  return text;
}

/** `commandLine` completes a suggested command, so that it cannot reach another cluster when it is pasted. */
export function healthLines(
  { problems, omitted, error }: Health,
  commandLine: CommandLine,
  ifNone = "No problems.",
): string[] {
  if (error !== undefined) return [`Problems are unknown: ${error}`];
  if (problems.length === 0) return [ifNone];
  const more = (count: number) => (count > 0 ? [`and ${count} more`] : []);
  const rows = problemRows(problems);
  const lines = rows.flatMap((problem) => [
    `${problem.severity.padEnd(11)}${problem.title} (since ${new Date(problem.since).toISOString()})`,
    ...[
      ...problem.evidence.map((_line, at) => completed(problem, commandLine, at)),
      ...problem.symptoms.map((symptom) => {
        if (!problem.foldedIds) return `Symptom: ${symptom.title}`;
        return symptom.evidence.length > 0 ? `${symptom.title}: ${completed(symptom, commandLine, 0)}` : symptom.title;
      }),
      ...more(problem.symptoms_omitted),
      `Next step: ${completed(problem, commandLine)}`,
      ...(problem.dismissible
        ? [`To dismiss: ${commandLine(`dismiss ${problem.foldedIds?.join(" ") ?? problem.id}`)}`]
        : []),
    ].map((line) => " ".repeat(11) + line),
  ]);
  // Names and errors come from clients, and must not control the terminal.
  const printable = [...lines, ...more(omitted)].map((line) => `  ${line.replaceAll(/\p{Cc}/gu, " ")}`);
  return [`${counted(rows.length + omitted, "problem")}:`, ...printable];
}
