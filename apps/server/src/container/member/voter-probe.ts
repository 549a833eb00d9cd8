/** Checks voters by authenticating on their controller listeners. */
import type { HostPort } from "@vitrine/broker";
import { tryLogin } from "@vitrine/kafka-connections";
import { hostPort } from "../../layout/layout.ts";
import type { Progress } from "../../up/progress.ts";
import type { MemberPlan } from "./member-plan.ts";
import { SECRET_VARIABLE } from "./member-security.ts";

const TIMEOUT_MS = 3_000;
const REPORT_INTERVAL_MS = 5_000;

/** null if the voter accepts the secret. */
export async function voterProblem({ host, port }: HostPort, secret: string): Promise<string | null> {
  const options = { auth: { user: "gateway", secret }, clientId: "container", connectTimeoutMs: TIMEOUT_MS };
  const result = await tryLogin([{ host, port }], options);
  if (result.outcome === "accepted") return null;
  return result.outcome === "unreachable"
    ? `${hostPort(host, port)} is unreachable (${result.error.detail})`
    : `${hostPort(host, port)} has another CLUSTER_ID or ${SECRET_VARIABLE}, or is not a Vitrine controller listener`;
}

/** CM3: prints why the node is not ready, whenever that changes. Returns a function that stops the reports. */
export function reportWaiting({ voters, secret, node, identity }: MemberPlan, progress: Progress): () => void {
  let last = "";
  let isStopped = false;
  const hint =
    voters.length === 1 && !identity.roles.includes("controller")
      ? ` If that controller is also a broker, set ${SECRET_VARIABLE} in every container, and give it a new volume.`
      : "";
  const report = async () => {
    const problems = (await Promise.all(voters.map((voter) => voterProblem(voter, secret)))).filter(Boolean);
    const text =
      problems.length > 0
        ? `Waiting for the controller quorum: ${problems.join("; ")}.${hint}`
        : "Waiting to join the cluster. If this lasts, check that the containers have the same CLUSTER_ID and " +
          `different node IDs, and see ${node["vitrine.log.file"]}.`;
    if (!isStopped && text !== last) progress.line((last = text));
  };
  const timer = setInterval(() => void report(), REPORT_INTERVAL_MS);
  return () => {
    isStopped = true;
    clearInterval(timer);
  };
}
