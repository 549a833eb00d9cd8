import { type NodeId, VERSION } from "@vitrine/core";
import type { CallFailure } from "@vitrine/kafka-client/engine";
import type { TcpPeerNetwork } from "@vitrine/kafka-connections";
import {
  type Advertised,
  ApiKey,
  type ApiVersionsResponse,
  GATEWAY_VERSIONS,
  newApiVersionsRequest,
  newestVersion,
} from "@vitrine/protocol/types";

export type Served =
  | { readonly ok: true; readonly versions: Advertised }
  | { readonly ok: false; readonly reason: CallFailure };

/** Every broker since Kafka 2.4 supports version 3. */
const API_VERSIONS_VERSION = 3;

/** Later versions of these APIs select transaction version 2 (MD17). */
const TRANSACTION_V1_MAX = new Map<number, number>([
  [ApiKey.EndTxn, 4],
  [ApiKey.TxnOffsetCommit, 4],
]);

/** Allows for a new connection and the response. A caller with a shorter timeout stops waiting earlier. */
const TIMEOUT_MS = 15_000;

/**
 * The API versions that each broker supports (KIP-35). They are requested once, and again after a lost connection,
 * because the broker may have been upgraded.
 */
export class ServedVersions {
  readonly #network: Pick<TcpPeerNetwork, "request">;
  readonly #known = new Map<NodeId, Served>();
  readonly #inFlight = new Map<NodeId, Promise<Served>>();
  #features = { epoch: -1, transactionVersion: 0 };

  constructor(network: Pick<TcpPeerNetwork, "request">) {
    this.#network = network;
  }

  of(node: NodeId, timeoutMs: number): Promise<Served> {
    const known = this.#known.get(node);
    if (known !== undefined) return Promise.resolve(known);
    const { promise, resolve } = Promise.withResolvers<Served>();
    const timer = setTimeout(() => resolve({ ok: false, reason: "timeout" }), timeoutMs);
    void (this.#inFlight.get(node) ?? this.#begin(node)).then((served) => {
      clearTimeout(timer);
      resolve(served);
    });
    return promise;
  }

  /** The newest of a broker's versions that the cluster's features allow; null if it does not serve the API. */
  newest(versions: Advertised, apiKey: number): number | null {
    const newest = newestVersion(versions, apiKey);
    if (newest === null || this.#features.transactionVersion >= 2) return newest;
    return Math.min(newest, TRANSACTION_V1_MAX.get(apiKey) ?? newest);
  }

  forget(node: NodeId): void {
    this.#known.delete(node);
    this.#inFlight.delete(node);
  }

  #begin(node: NodeId): Promise<Served> {
    const request = this.#request(node);
    this.#inFlight.set(node, request);
    void request.then((served) => {
      // The entry was dropped meanwhile, so the response belongs to an earlier connection.
      if (this.#inFlight.get(node) !== request) return;
      this.#inFlight.delete(node);
      if (served.ok) this.#known.set(node, served);
    });
    return request;
  }

  #request(node: NodeId): Promise<Served> {
    const request = {
      apiKey: ApiKey.ApiVersions,
      apiVersion: API_VERSIONS_VERSION,
      clientId: null,
      body: newApiVersionsRequest({ clientSoftwareName: "vitrine", clientSoftwareVersion: VERSION }),
    };
    return new Promise((resolve) =>
      this.#network.request(node, "control", request, TIMEOUT_MS, (result) => {
        if (!result.ok) return resolve(result);
        const { apiKeys, finalizedFeatures, finalizedFeaturesEpoch: epoch } = result.body as ApiVersionsResponse;
        const level = finalizedFeatures.find(({ name }) => name === "transaction.version")?.maxVersionLevel ?? 0;
        if (epoch > this.#features.epoch) this.#features = { epoch, transactionVersion: level };
        const versions = new Map<number, { readonly min: number; readonly max: number }>();
        for (const { apiKey, minVersion, maxVersion } of apiKeys) {
          const ours = GATEWAY_VERSIONS.get(apiKey);
          if (ours === undefined) continue;
          const span = { min: Math.max(ours.min, minVersion), max: Math.min(ours.max, maxVersion) };
          if (span.min <= span.max) versions.set(apiKey, span);
        }
        resolve({ ok: true, versions });
      }),
    );
  }
}
