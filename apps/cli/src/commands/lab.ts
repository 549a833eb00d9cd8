/** `vitrine lab SCENARIO`: runs a failure scenario against a running cluster, through its gateway. */
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import { isProblem, type LabLine } from "@vitrine/api";
import { errorMessageOf } from "@vitrine/core";
import { problemOf } from "@vitrine/live-client";
import { ClusterApi } from "@vitrine/app-server/cluster-api";
import { failCommand } from "@vitrine/app-server/outcome";
import { paintFor } from "@vitrine/app-server/progress";
import { fetchFor } from "./credentials.ts";
import { type ClusterOptions, locateCluster } from "./locate-cluster.ts";
import { labLineText, scenarioHeadText, scenarioListText } from "./lab-text.ts";

export interface LabCommandOptions extends ClusterOptions {
  readonly disturb?: boolean;
  readonly keep?: boolean;
  readonly json?: boolean;
}

/** The exit code that shells use for Ctrl-C. */
const INTERRUPTED = 130;

/** Sets the exit code: 0 if the scenario completed and the cluster recovered. */
export async function lab(scenario: string | undefined, options: LabCommandOptions): Promise<void> {
  const print = (text: string) => process.stdout.write(`${text}\n`);

  if (scenario === undefined) return void print(scenarioListText(options.json === true));
  const found = locateCluster(options);
  if (!found.ok) return failCommand(found.message);
  const { url, token, login } = found.value;
  if (token === null && login === undefined)
    return failCommand("lab needs the cluster's start-up token; pass --token or set VITRINE_TOKEN.");
  const send = await fetchFor(found.value).catch(errorMessageOf);
  if (typeof send === "string") return failCommand(send);
  const query = new URLSearchParams({
    ...(options.disturb ? { disturb: "1" } : {}),
    ...(options.keep ? { keep: "1" } : {}),
  });
  const path = `/lab/${encodeURIComponent(scenario)}`;
  const response = await send(`${url}/v1${path}?${query.toString()}`, { method: "POST" }).catch(() => null);
  if (response === null)
    return failCommand(`No response from the gateway at ${url}. Check that the cluster is running.`);
  if (!response.ok || response.body === null) {
    const problem = problemOf(response.status, await response.text());
    const remedy = isProblem(problem, "lab-would-disturb") ? "pass --disturb to run it anyway" : problem.hint;
    return failCommand(`${problem.detail}${remedy === undefined ? "" : `; ${remedy}`}.`);
  }
  process.once("SIGINT", () => {
    process.stderr.write("Stopping the scenario and restoring the cluster.\n");
    void new ClusterApi(found.value, send).text("DELETE", "/lab").catch(() => {});
  });
  const paint = paintFor(process.stdout);
  if (!options.json) print(scenarioHeadText(scenario, paint));
  process.exitCode = 1;
  for await (const text of createInterface({ input: Readable.from(response.body) })) {
    const line = JSON.parse(text) as LabLine;
    const shown = options.json ? text : labLineText(line, paint);
    if (shown !== null) print(shown);
    if (line.lab === "ends")
      process.exitCode = line.outcome === "stopped" ? INTERRUPTED : line.outcome === "done" && line.healthy ? 0 : 1;
  }
}
