/** What the findings of a pipeline's stages have in common. A stage is a connector, query, application or queue. */
import type { ObservedService, PipelineList } from "@vitrine/api";
import { seesErrors } from "../../pipeline/visible-pipeline.ts";
import type { Episode } from "./failure-counters.ts";
import { amount, CLUSTER, type Evidence, type Finding, findingKey, NO_QUORUM, topicOutages } from "./finding.ts";
import type { Subject } from "./group-finding.ts";

/** The problems that stop every stage, whatever its topics. */
export const CLUSTER_OUTAGES = [NO_QUORUM, ...topicOutages(["__consumer_offsets"])];
export const serviceDown = (name: ObservedService["name"]) => findingKey("service-down", { type: "service", name });
export const LISTS: Record<PipelineList, { readonly label: string; readonly causes: readonly string[] }> = {
  connectors: { label: "connectors", causes: [serviceDown("connect"), ...CLUSTER_OUTAGES] },
  queries: { label: "SQL queries", causes: [serviceDown("ksql"), ...CLUSTER_OUTAGES] },
  applications: { label: "Streams applications", causes: CLUSTER_OUTAGES },
  queues: { label: "queues", causes: CLUSTER_OUTAGES },
};

export function isPaused({ state }: { readonly state: string }): boolean {
  return state === "PAUSED" || state === "STOPPED";
}

export function staleFinding(list: PipelineList, { resource, label, audience }: Subject): Finding {
  return {
    kind: "state-unknown",
    resource,
    audience,
    severity: "unknown",
    title: `${label} cannot be checked`,
    evidence: ["Its status cannot be read"],
    nextStep: "Check the process that runs it, and the brokers.",
    causes: [...LISTS[list].causes, findingKey("state-unknown", CLUSTER, list)],
  };
}

/** An error may quote the records of the topics. */
export function quoted(error: string | null, topics: readonly string[], prefix = ""): Evidence[] {
  return error === null ? [] : [{ text: prefix + error, audience: (viewer) => seesErrors(viewer, topics) }];
}

export function skipFinding(
  { resource, label, audience }: Subject,
  skips: Episode,
  evidence: readonly Evidence[],
  { why = "", fix = "fix its producer or the expected format" } = {},
): Finding {
  return {
    kind: "records-skipped",
    resource,
    audience,
    severity: skips.isTotal ? "critical" : "warning",
    sinceMs: skips.sinceMs,
    title: `${label} is skipping records`,
    evidence: [
      `${amount(skips.failed, "record")} skipped${why}, ${amount(skips.succeeded, "record")} processed`,
      ...evidence,
    ],
    nextStep: `Inspect the last skipped record, then ${fix}.`,
    dismiss: skips.dismiss,
  };
}
