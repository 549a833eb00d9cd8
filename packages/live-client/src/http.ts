import type {
  AbortTransactionReply,
  ActionList,
  CancelledReassignments,
  ClusterReply,
  ConfigList,
  CreateTopicBody,
  ElectionReply,
  LeaderEpochsList,
  LabelClusterBody,
  PartitionProducerList,
  PatchConfigBody,
  PreflightReport,
  ProcessAction,
  ReassignBody,
  ReassignmentPlan,
  OngoingReassignments,
  ResetOffsetsBody,
  ResetOffsetsReply,
  ServedClusterList,
  TopicDetail,
} from "@vitrine/api";
import { type CallOptions, HttpCalls } from "./http-calls.ts";

/** A typed REST client. Every method throws a ProblemError if the request fails. */
export class HttpClient extends HttpCalls {
  override conditions({ idempotencyKey, ifMatch, ifNoneMatch }: CallOptions) {
    return { "idempotency-key": idempotencyKey, "if-match": ifMatch, "if-none-match": ifNoneMatch };
  }

  /** Clusters that the same server serves. */
  clusters(): Promise<ServedClusterList> {
    return this.json("GET", "/clusters");
  }

  /** Sets the cluster's name and colour. Null clears a field, and omitted fields are unchanged. */
  labelCluster(body: LabelClusterBody): Promise<ClusterReply> {
    return this.json("PATCH", "/cluster", { json: body });
  }

  /** The audit log, newest first. */
  actions(query: CallOptions["query"] = {}): Promise<ActionList> {
    return this.json("GET", "/actions", { query });
  }

  /** The `last` leader epochs of each partition, with their start offsets. */
  leaderEpochs(
    name: string,
    { partitions, last }: { readonly partitions: readonly number[]; readonly last: number },
  ): Promise<LeaderEpochsList> {
    const query = { partitions: partitions.join(","), last };
    return this.json("GET", `/topics/${encodeURIComponent(name)}/epochs`, { query });
  }

  createTopic(name: string, body: CreateTopicBody = {}): Promise<TopicDetail> {
    return this.json("PUT", `/topics/${encodeURIComponent(name)}`, { json: body });
  }

  setPartitions(name: string, partitions: number): Promise<TopicDetail> {
    return this.json("PATCH", `/topics/${encodeURIComponent(name)}`, { json: { partitions } });
  }

  async deleteTopic(name: string): Promise<void> {
    await this.text("DELETE", `/topics/${encodeURIComponent(name)}`);
  }

  topicConfig(name: string): Promise<ConfigList> {
    return this.json("GET", `/topics/${encodeURIComponent(name)}/config`);
  }

  async setTopicConfig(name: string, changes: PatchConfigBody): Promise<void> {
    await this.text("PATCH", `/topics/${encodeURIComponent(name)}/config`, { json: changes });
  }

  /** Resets an empty group's offsets. `ifMatch` is the `etag` from a preceding dry run. */
  resetOffsets(
    group: string,
    body: ResetOffsetsBody,
    { dryRun, ...options }: { readonly dryRun: boolean; readonly ifMatch?: string },
  ): Promise<ResetOffsetsReply> {
    const query = dryRun ? { dry_run: 1 } : {};
    return this.json("POST", `/groups/${encodeURIComponent(group)}/offsets/reset`, { json: body, query, ...options });
  }

  /** Deletes an empty group and its offsets. */
  async deleteGroup(group: string): Promise<void> {
    await this.text("DELETE", `/groups/${encodeURIComponent(group)}`);
  }

  /** Aborts the open transaction and fences its producer. */
  abortTransaction(id: string, { dryRun }: { readonly dryRun: boolean }): Promise<AbortTransactionReply> {
    const query = dryRun ? { dry_run: 1 } : {};
    return this.json("POST", `/transactions/${encodeURIComponent(id)}/abort`, { query });
  }

  /** A partition's active producers and their open transactions. `open` lists only those that have one. */
  partitionProducers(name: string, partition: number, { open = false } = {}): Promise<PartitionProducerList> {
    const query = open ? { open: 1 } : {};
    return this.json("GET", `/topics/${encodeURIComponent(name)}/partitions/${partition}/producers`, { query });
  }

  /** With `dryRun`, this returns a plan that can be passed back as the body. */
  reassign(body: ReassignBody, { dryRun }: { readonly dryRun: boolean }): Promise<ReassignmentPlan> {
    return this.json("POST", "/reassignments", { json: body, query: dryRun ? { dry_run: 1 } : {} });
  }

  /** Reassignments in progress. */
  reassignments(): Promise<OngoingReassignments> {
    return this.json("GET", "/reassignments");
  }

  /** Cancels all reassignments, or those of one topic or partition. The original replicas remain. */
  cancelReassignments(
    only: { readonly topic?: string; readonly partition?: number; readonly force?: boolean } = {},
  ): Promise<CancelledReassignments> {
    return this.json("DELETE", "/reassignments", { query: only });
  }

  /** Applies to all topics if `topic` is omitted. */
  electPreferredLeaders({
    topic,
    dryRun,
  }: {
    readonly topic?: string;
    readonly dryRun: boolean;
  }): Promise<ElectionReply> {
    const query = { ...(topic === undefined ? {} : { topic }), ...(dryRun ? { dry_run: 1 } : {}) };
    return this.json("POST", "/elections", { query });
  }

  /** Predicts the action's effect without running it. */
  preflight(kind: "broker" | "controller", id: number, verb: ProcessAction): Promise<PreflightReport> {
    return this.json("POST", `/${kind}s/${id}/${verb}`, { query: { dry_run: 1 } });
  }
}
