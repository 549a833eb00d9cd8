import type { ElectionReply, ReassignBody, ReassignmentPlan, ResetOffsetsBody, ResetOffsetsReply } from "@vitrine/api";
import type { CallOptions, HttpClient } from "@vitrine/live-client";

type DryRunOptions = CallOptions & { readonly query: { readonly dry_run: 1 } };
type DryRun = { readonly dryRun: true };

/** Routes that take their input as a body, and change nothing. */
type ReadingPath =
  | "/sql/check"
  | `/topics/${string}/${"encode" | "decode"}`
  | `${string}/compatibility/subjects/${string}`
  | `${string}/config/validate`;

type Reads =
  | "actions"
  | "clusters"
  | "leaderEpochs"
  | "partitionProducers"
  | "preflight"
  | "reassignments"
  | "topicConfig";

/** The requests of the REST client that change nothing. Code outside an action gets only these. */
export interface ReadClient extends Pick<HttpClient, Reads> {
  text(method: "GET", path: string, options?: CallOptions): Promise<string>;
  text(method: string, path: string, options: DryRunOptions): Promise<string>;
  json<Reply>(method: "GET", path: string, options?: CallOptions): Promise<Reply>;
  json<Reply>(method: string, path: string, options: DryRunOptions): Promise<Reply>;
  json<Reply>(method: "POST" | "PUT", path: ReadingPath, options: CallOptions): Promise<Reply>;
  resetOffsets(group: string, body: ResetOffsetsBody, options: DryRun): Promise<ResetOffsetsReply>;
  reassign(body: ReassignBody, options: DryRun): Promise<ReassignmentPlan>;
  electPreferredLeaders(options: DryRun & { readonly topic?: string }): Promise<ElectionReply>;
}
