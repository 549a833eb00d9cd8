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
  ProduceReply,
  ReassignBody,
  ReassignmentPlan,
  ReassignmentsUnderWay,
  ResetOffsetsBody,
  ResetOffsetsReply,
  ServedClusterList,
  TopicDetail,
  WouldChangeConfig,
} from "@vitrine/api";
import { definedFields } from "./defined-fields.ts";
import { noAnswer, ProblemError, problemOf } from "./problem-error.ts";
import type { TokenSource } from "./token-source.ts";

export interface HttpClientOptions {
  /** `http://127.0.0.1:8080`; empty in a page: its own origin. */
  readonly baseUrl: string;
  /** Start-up token, for process control without a session. */
  readonly token?: string;
  /** Replaces `token`. A request that gets 401 is retried once with a new token. */
  readonly tokens?: TokenSource | undefined;
  readonly timeoutMs?: number;
  /** Instead of the global one. */
  readonly fetch?: typeof globalThis.fetch;
}

export interface CallOptions {
  readonly query?: Readonly<Record<string, string | number | boolean | undefined>>;
  /** A body that is made into JSON. */
  readonly json?: unknown;
  /** A body as it is: digits and bytes stay. */
  readonly body?: string | Uint8Array<ArrayBuffer>;
  readonly contentType?: string;
  readonly accept?: string;
  /** ETag of the state that a change is meant for: a ProblemError with status 412 when it is another by now. */
  readonly ifMatch?: string;
  /** `*` makes a PUT fail with status 412 if the resource exists. */
  readonly ifNoneMatch?: string;
  /** Makes a produce request safe to repeat. */
  readonly idempotencyKey?: string;
  readonly signal?: AbortSignal;
}

/** Longer than the server tries to write (30 s by default): its answer says why it gave up. */
const TIMEOUT_MS = 40_000;

/** A typed REST client. Every method throws a ProblemError if the request fails. */
export class HttpClient {
  readonly #options: HttpClientOptions;

  constructor(options: HttpClientOptions) {
    this.#options = options;
  }

  /** One request below `/v1`; gives the text, so that payload digits survive. */
  async text(method: string, path: string, options: CallOptions = {}): Promise<string> {
    const { tokens, token: fixed } = this.#options;
    if (tokens === undefined) return this.#send(method, path, options, fixed);
    const token = await tokens.get();
    try {
      return await this.#send(method, path, options, token);
    } catch (error) {
      const { problem } = error as Partial<ProblemError>;
      if (problem?.status !== 401 || problem.side_effects !== "none" || !tokens.isRenewable) throw error;
      tokens.rejected(token);
      return this.#send(method, path, options, await tokens.get());
    }
  }

  async #send(method: string, path: string, options: CallOptions, token: string | undefined): Promise<string> {
    const body = options.json === undefined ? options.body : JSON.stringify(options.json);
    const timeout = AbortSignal.timeout(this.#options.timeoutMs ?? TIMEOUT_MS);
    const signal = options.signal === undefined ? timeout : AbortSignal.any([options.signal, timeout]);
    const send = this.#options.fetch ?? globalThis.fetch;
    let response: Response;
    let text: string;
    try {
      const url = `${this.#options.baseUrl}/v1${path}${queryText(options.query)}`;
      response = await send(url, {
        method,
        headers: this.#headers(options, token),
        ...(body === undefined ? {} : { body }),
        signal,
      });
      text = await response.text();
    } catch (error) {
      if (options.signal?.aborted === true) throw error;
      throw new ProblemError(noAnswer(method, path));
    }
    if (!response.ok) throw new ProblemError(problemOf(response.status, text));
    return text;
  }

  /** As `text`, parsed; the route's schema is the server's promise. */
  async json<T>(method: string, path: string, options: CallOptions = {}): Promise<T> {
    const text = await this.text(method, path, options);
    return (text.trim() === "" ? null : JSON.parse(text)) as T;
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

  /** Envelopes; `text` is their JSON, so that nothing is parsed on the way. */
  produce(name: string, text: string, query: CallOptions["query"] = {}): Promise<ProduceReply> {
    const path = `/topics/${encodeURIComponent(name)}/records`;
    return this.json("POST", path, { body: text, contentType: "application/json", query });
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

  #headers(options: CallOptions, token: string | undefined): Record<string, string> {
    const type = options.contentType ?? (options.json === undefined ? undefined : "application/json");
    return {
      accept: options.accept ?? "application/json",
      ...definedFields({
        "content-type": type,
        "idempotency-key": options.idempotencyKey,
        "if-match": options.ifMatch,
        "if-none-match": options.ifNoneMatch,
        authorization: token && `Bearer ${token}`,
      }),
    };
  }
}

function queryText(query: CallOptions["query"]): string {
  const params = new URLSearchParams();
  for (const [name, value] of Object.entries(query ?? {})) {
    if (value !== undefined) params.set(name, value === true ? "1" : value === false ? "0" : String(value));
  }
  const text = params.toString();
  return text === "" ? "" : `?${text}`;
}
