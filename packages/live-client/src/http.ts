import type {
  AbortHangingReply,
  AbortTransactionReply,
  ActionList,
  CancelledReassignments,
  ClusterReply,
  ConfigList,
  CreateTopicBody,
  DeleteRecordsReply,
  ElectionReply,
  LeaderEpochsList,
  EmptyTopicReply,
  LabelClusterBody,
  PartitionProducerList,
  PatchConfigBody,
  PreflightReport,
  ProcessReply,
  ProcessAction,
  ReassignBody,
  ReassignmentPlan,
  ReassignmentsUnderWay,
  ResetOffsetsBody,
  ResetOffsetsReply,
  ServedClusterList,
  TopicDetail,
  WouldChangeConfig,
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

  /** Name and colour of the cluster, for everybody; null takes one away, what is left out stays. */
  labelCluster(body: LabelClusterBody): Promise<ClusterReply> {
    return this.json("PATCH", "/cluster", { json: body });
  }

  /** Who did what to the cluster, the latest first. */
  actions(query: CallOptions["query"] = {}): Promise<ActionList> {
    return this.json("GET", "/actions", { query });
  }

  /** Leader epochs of partitions, each with where it began: the `last` ones. */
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

  /** Says what other settings would do, retention to the record; changes nothing. */
  previewTopicConfig(name: string, changes: PatchConfigBody): Promise<WouldChangeConfig> {
    return this.json("PATCH", `/topics/${encodeURIComponent(name)}/config`, { json: changes, query: { dry_run: 1 } });
  }

  deleteRecords(name: string, partition: number, before: number | "latest"): Promise<DeleteRecordsReply> {
    const path = `/topics/${encodeURIComponent(name)}/partitions/${partition}/records`;
    return this.json("DELETE", path, { query: { before } });
  }

  /** Deletes all records of a topic; the topic stays. */
  emptyTopic(name: string): Promise<EmptyTopicReply> {
    return this.json("DELETE", `/topics/${encodeURIComponent(name)}/records`);
  }

  /** Moves the committed offsets of a group without members; `dryRun` only says where to. `ifMatch`: the `etag` of the dry run that it follows. */
  resetOffsets(
    group: string,
    body: ResetOffsetsBody,
    { dryRun, ...options }: { readonly dryRun: boolean; readonly ifMatch?: string },
  ): Promise<ResetOffsetsReply> {
    const query = dryRun ? { dry_run: 1 } : {};
    return this.json("POST", `/groups/${encodeURIComponent(group)}/offsets/reset`, { json: body, query, ...options });
  }

  /** Removes a group without members, and what it committed. */
  async deleteGroup(group: string): Promise<void> {
    await this.text("DELETE", `/groups/${encodeURIComponent(group)}`);
  }

  /** Ends what is open under a transactional id and fences its producer; `dryRun` only says what that does. */
  abortTransaction(id: string, { dryRun }: { readonly dryRun: boolean }): Promise<AbortTransactionReply> {
    const query = dryRun ? { dry_run: 1 } : {};
    return this.json("POST", `/transactions/${encodeURIComponent(id)}/abort`, { query });
  }

  /** Producers that the leader of a partition remembers, with the transactions that they have open there. */
  partitionProducers(name: string, partition: number): Promise<PartitionProducerList> {
    return this.json("GET", `/topics/${encodeURIComponent(name)}/partitions/${partition}/producers`);
  }

  /** Ends a transaction that is open in one partition and known to no coordinator. */
  abortHanging(
    name: string,
    partition: number,
    producer: number,
    { dryRun }: { readonly dryRun: boolean },
  ): Promise<AbortHangingReply> {
    const path = `/topics/${encodeURIComponent(name)}/partitions/${partition}/producers/${producer}/abort`;
    return this.json("POST", path, { query: dryRun ? { dry_run: 1 } : {} });
  }

  /** Moves partitions to other brokers; `dryRun` only plans it. A plan is taken back as the body. */
  reassign(body: ReassignBody, { dryRun }: { readonly dryRun: boolean }): Promise<ReassignmentPlan> {
    return this.json("POST", "/reassignments", { json: body, query: dryRun ? { dry_run: 1 } : {} });
  }

  /** Partitions on their way, and how far they have come. */
  reassignments(): Promise<ReassignmentsUnderWay> {
    return this.json("GET", "/reassignments");
  }

  /** Partitions on their way keep the replicas that they had: all, those of a topic, or one. */
  cancelReassignments(
    only: { readonly topic?: string; readonly partition?: number } = {},
  ): Promise<CancelledReassignments> {
    return this.json("DELETE", "/reassignments", { query: only });
  }

  /** Gives partitions back to their preferred leaders; `dryRun` only says which. Without a topic those of every topic. */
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

  control(kind: "broker" | "controller", id: number, verb: ProcessAction): Promise<ProcessReply> {
    return this.json("POST", `/${kind}s/${id}/${verb}`);
  }
}
