/** `vitrine dismiss`. */
import type { ProblemKind, ProblemList } from "@vitrine/api";
import { ApiError, type ClusterApi } from "@vitrine/app-server/cluster-api";
import { CommandError } from "@vitrine/app-server/command-error";
import { recognizeDirectory } from "@vitrine/app-server/directory-kind";
import { forEachName } from "./for-each-name.ts";
import { type CommonOptions, warn } from "./run-command.ts";

/** The controller stores their dismissal. Each gateway stores its own of the other kinds. */
const CLUSTER_WIDE_KINDS: ReadonlySet<ProblemKind> = new Set(["data-loss", "writes-discarded"]);
const OTHER_GATEWAY_TIMEOUT_MS = 5_000;

export async function dismissProblems(api: ClusterApi, ids: readonly string[], options: CommonOptions): Promise<void> {
  const others = await otherGateways(api, options);
  return forEachName(ids, options, async (id) => {
    if (!/^\w+$/.test(id))
      throw new CommandError(`"${id}" is not a valid problem id. \`vitrine status\` prints the ids.`);
    for (const warning of await dismissAtGateways(api, others, id)) warn(warning);
    return { status: "dismissed", text: `Dismissed problem ${id}.` };
  });
}

/** Throws the first gateway's error unless any has dismissed the problem. Warns about those that may still list it. */
export async function dismissAtGateways(first: ClusterApi, others: ClusterApi[], id: string): Promise<string[]> {
  const gateways = others.length === 0 || (await isClusterWide(first, id)) ? [first] : [first, ...others];
  const results = await Promise.allSettled(
    gateways.map((api) =>
      api.text("DELETE", `/cluster/problems/${id}`, api === first ? {} : { timeoutMs: OTHER_GATEWAY_TIMEOUT_MS }),
    ),
  );
  const failures = results.flatMap((result, at) =>
    result.status === "rejected" ? { url: gateways[at]!.location.url, error: result.reason as Error } : [],
  );
  if (failures.length === gateways.length) throw failures[0]!.error;
  return failures
    .filter(({ error }) => !(error instanceof ApiError && error.problem.status === 404))
    .map(({ url, error }) => `${url} may still list problem ${id}; if so, dismiss it again. ${error.message}`);
}

async function isClusterWide(api: ClusterApi, id: string): Promise<boolean> {
  const list = await api.json<ProblemList>("GET", "/cluster/problems").catch(() => null);
  const listed = list?.problems.flatMap((problem) => [problem, ...problem.symptoms]) ?? [];
  return listed.some((problem) => problem.id === id && CLUSTER_WIDE_KINDS.has(problem.kind));
}

/** With a bundle's directory, the cluster's other gateways. None if `--url` names another cluster. */
async function otherGateways(api: ClusterApi, { dataDir, url }: CommonOptions): Promise<ClusterApi[]> {
  if (dataDir === undefined || !recognizeDirectory(dataDir).reachesHosts) return [];
  const { openBundleDirectory } = await import("@vitrine/app-server/bundle-directory");
  const directory = await openBundleDirectory(dataDir).catch(() => null);
  const urls = directory?.members.map(({ gatewayUrl }) => gatewayUrl) ?? [];
  if (url !== undefined && !urls.includes(api.location.url)) return [];
  return urls.filter((one) => one !== api.location.url).map((one) => api.at(one));
}
