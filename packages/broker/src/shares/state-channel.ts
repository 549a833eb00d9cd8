/** Reads and writes share partition state at the group coordinators (SH11, SH13, SH15). */
import { errorFromCode, type ErrorName, type NodeId, type Uuid, type Rejection } from "@vitrine/core";
import type { MetadataImage } from "@vitrine/metadata";
import {
  ApiKey,
  type ReadShareGroupStateResponse,
  shareStateOf,
  shareStateWrite,
  type WriteShareGroupStateResponse,
} from "@vitrine/protocol/types";
import { partitionLogKey } from "../replicas/partitions.ts";
import type { BrokerCalls } from "../requests/broker-calls.ts";
import type { Runtime } from "../runtime/runtime.ts";
import { isBehindFence } from "./config-fence.ts";
import type { HostedShare, StateCall } from "./hosted-share.ts";

/** The coordinator would respond to a retry in the same way. After any other error, the call is retried. */
const REJECTIONS: ReadonlySet<ErrorName> = new Set<ErrorName>([
  "FENCED_STATE_EPOCH",
  "FENCED_LEADER_EPOCH",
  "UNKNOWN_TOPIC_OR_PARTITION",
  "GROUP_ID_NOT_FOUND",
  "INVALID_GROUP_ID",
  "INVALID_REQUEST",
]);

const NO_STATE: Rejection = {
  error: "UNKNOWN_TOPIC_OR_PARTITION",
  message: "The share group has no state for this partition. Subscribe to the topic, or set the group's offsets.",
};

interface Call {
  readonly share: HostedShare;
  readonly call: StateCall;
}

interface Request {
  readonly groupId: string;
  readonly to: NodeId;
  readonly calls: readonly Call[];
}

type Response = ReadShareGroupStateResponse | WriteShareGroupStateResponse;
type Result = Response["results"][number]["partitions"][number];

export class StateChannel {
  readonly #runtime: Runtime;
  readonly #calls: BrokerCalls;
  readonly #coordinatorOf: (groupId: string) => NodeId | null;
  readonly #image: () => MetadataImage;
  /** Each share partition is in at most one. */
  readonly #inFlight = new Set<Request>();

  /** `coordinatorOf` returns -1 if the coordinator is offline, and null if the cluster has no groups yet. */
  constructor(
    runtime: Runtime,
    calls: BrokerCalls,
    coordinatorOf: (groupId: string) => NodeId | null,
    image: () => MetadataImage,
  ) {
    this.#image = image;
    this.#runtime = runtime;
    this.#calls = calls;
    this.#coordinatorOf = coordinatorOf;
  }

  /** Sends the calls that are due, in at most one read and one write per group. */
  send(shares: Iterable<HostedShare>): void {
    const byGroup = { read: new Map<string, Call[]>(), write: new Map<string, Call[]>() };
    for (const share of shares) {
      const call = share.takeCall();
      if (call === null) continue;
      const batch = byGroup[call.type].get(share.groupId);
      if (batch) batch.push({ share, call });
      else byGroup[call.type].set(share.groupId, [{ share, call }]);
    }
    for (const calls of [...byGroup.read.values(), ...byGroup.write.values()]) this.#request(calls);
  }

  /** A former coordinator may be unresponsive, so its requests are not left to time out. */
  abandonMisdirected(): void {
    for (const request of this.#inFlight)
      if (this.#coordinatorOf(request.groupId) !== request.to) this.#finish(request, null);
  }

  #request(calls: readonly Call[]): void {
    const { groupId } = calls[0]!.share;
    const to = this.#coordinatorOf(groupId);
    if (to === null) return calls.forEach(({ share }) => share.onRejected(NO_STATE));
    if (to < 0) return calls.forEach(({ share }) => share.onCallFailed());
    const topics = new Map<Uuid, { topicId: Uuid; partitions: object[] }>();
    for (const { share, call } of calls) {
      const { topicId, partition } = share.partition.log.descriptor;
      const { leaderEpoch } = share;
      if (!topics.has(topicId)) topics.set(topicId, { topicId, partitions: [] });
      const data =
        call.type === "read" ? { partition, leaderEpoch } : shareStateWrite(partition, leaderEpoch, call.update);
      topics.get(topicId)!.partitions.push(data);
    }
    const apiKey = calls[0]!.call.type === "read" ? ApiKey.ReadShareGroupState : ApiKey.WriteShareGroupState;
    const request = { groupId, to, calls };
    this.#inFlight.add(request);
    const body = { groupId, topics: [...topics.values()] };
    this.#calls.call<Response>(to, "shares", { apiKey, body }, (response) => this.#finish(request, response));
  }

  #finish(request: Request, response: Response | null): void {
    if (!this.#inFlight.delete(request)) return;
    if (response && isBehindFence(response, this.#image(), request.groupId))
      return request.calls.forEach(({ share }) => share.onCallFailed());
    const results = new Map<string, Result>();
    for (const { topicId, partitions } of response?.results ?? [])
      for (const result of partitions) results.set(partitionLogKey(topicId, result.partition), result);
    for (const { share } of request.calls) {
      const result = results.get(share.partition.log.descriptor.key);
      if (result === undefined) share.onCallFailed();
      else if (result.errorCode !== 0) this.#fail(share, result);
      else if (!("stateBatches" in result)) share.onWritten();
      else {
        const state = shareStateOf(result);
        if (state) share.onRead(state);
        else share.onRejected({ error: "UNKNOWN_SERVER_ERROR", message: "The stored share state is invalid." });
      }
    }
  }

  #fail(share: HostedShare, { errorCode, errorMessage: message }: Result): void {
    const error = errorFromCode(errorCode).name;
    if (!REJECTIONS.has(error)) return share.onCallFailed();
    if (share.machine !== null) {
      const subject = `share group ${share.groupId}, partition ${share.partition.label}`;
      this.#runtime.logger("info", `${subject}: discarding the cached state (${message ?? error})`);
    }
    // Share consumers retry after these two errors, and treat most others as fatal.
    const isDeposed = error === "FENCED_LEADER_EPOCH";
    share.onRejected(isDeposed ? { error: "NOT_LEADER_OR_FOLLOWER", message } : NO_STATE);
  }
}
