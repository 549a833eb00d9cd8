/** The follower side of replication: sends the requests that the fetch plans produce and passes the responses back. */
import { holdsOf } from "@vitrine/core";
import type { LogKey } from "@vitrine/storage/log";
import { verifyBatchCrc } from "@vitrine/protocol";
import { ApiKey, type FetchResponse } from "@vitrine/protocol/types";
import {
  type PlannedFetch,
  type PlannedFetchResponse,
  REPLICA_FETCH_VERSION,
  toFetchRequest,
  toPlannedResponse,
} from "@vitrine/replication";
import type { Partitions } from "./partitions.ts";
import type { Runtime } from "../runtime/runtime.ts";
import type { WriteStages } from "../write-stages/write-stages.ts";

export class ReplicaFetcher {
  readonly #runtime: Runtime;
  readonly #partitions: Partitions;
  readonly #brokerEpoch: () => number;
  readonly #clientId: string;
  readonly #writeStages: WriteStages;

  constructor(runtime: Runtime, partitions: Partitions, brokerEpoch: () => number, writeStages: WriteStages) {
    this.#runtime = runtime;
    this.#partitions = partitions;
    this.#brokerEpoch = brokerEpoch;
    this.#clientId = `replica-${runtime.config.nodeId}`;
    this.#writeStages = writeStages;
  }

  /** Sends the fetches that are due, unless the disk is behind and fetched batches would accumulate in memory (T12). */
  poll(): void {
    const { store, nowMs } = this.#runtime;
    if (this.#brokerEpoch() < 0) return;
    const { uncommittedBytes, uncommittedBytesMax } = store.health;
    if (uncommittedBytes >= uncommittedBytesMax) return;
    for (const planned of this.#partitions.plans.next(nowMs)) this.#send(planned);
  }

  #send(planned: PlannedFetch): void {
    const { config, network, settings, store } = this.#runtime;
    const identity = { replicaId: config.nodeId, brokerEpoch: this.#brokerEpoch(), directoryId: store.directoryId };
    const request = {
      apiKey: ApiKey.Fetch,
      apiVersion: REPLICA_FETCH_VERSION,
      clientId: this.#clientId,
      body: toFetchRequest(planned, identity),
    };
    const connectionKind = planned.maxWaitMs > 0 ? "follow" : "replication";
    const timeoutMs = Math.min(settings.peerRequestTimeoutMs, settings.sessionTimeoutMs) + planned.maxWaitMs;
    const { leader, requestId } = planned;
    this.#writeStages.progressSent(planned.partitions);
    network.request(leader, connectionKind, request, timeoutMs, (result) => {
      this.#runtime.enqueueData(() => {
        if (result.ok) this.#onResponse({ leader, requestId }, toPlannedResponse(result.body as FetchResponse));
        else this.#partitions.plans.onFailure({ leader, requestId }, this.#runtime.nowMs);
        // The records are appended or discarded by now (L100).
        if (result.ok) holdsOf(result.body as FetchResponse)?.release();
      });
    });
  }

  #onResponse(request: Pick<PlannedFetch, "leader" | "requestId">, response: PlannedFetchResponse): void {
    this.#partitions.plans.onResponse(request, response, verifyBatchCrc, this.#runtime.nowMs);
    const written = response.partitions.find(({ records }) => records !== null && records.length > 0);
    const partition = written && this.#partitions.byKey(written.key as string as LogKey);
    if (partition) this.#writeStages.copied(partition);
  }
}
