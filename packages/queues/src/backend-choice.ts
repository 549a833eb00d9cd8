/** Chooses the backend by what the cluster supports (QK1). */
import { throwProblem } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";
import { type Admin, anyBroker, brokerCall } from "@vitrine/kafka-client";
import { ApiKey, jsonTag, newApiVersionsRequest, QUEUE_TAG, tagJson } from "@vitrine/protocol/types";
import { VERSION } from "@vitrine/core";
import { nativeStore, type QueueStore } from "./admin/store.ts";
import type { QueueBackend } from "./backend.ts";
import { unsupported } from "./kafka/problems.ts";
import { NativeBackend } from "./native/native-backend.ts";

/** The first version with an exact maximum (KIP-1206) and renewal (KIP-1222). */
const SHARE_FETCH_VERSION_MIN = 2;

interface Choice {
  readonly backend: QueueBackend;
  readonly storeFor: (admin: Admin) => QueueStore;
}

export class BackendChoice {
  /** Null until an attached cluster has shown that it supports queues. */
  known: Choice | null;
  readonly #engine: Engine;
  #detection: Promise<Choice> | null = null;

  constructor(engine: Engine) {
    this.#engine = engine;
    this.known = engine.extensions.has("queues") ? native(engine) : null;
  }

  /** A failure is not cached, because the cluster may be upgraded. */
  async get(): Promise<Choice> {
    this.known ??= await (this.#detection ??= detect(this.#engine).catch((error: unknown) => {
      this.#detection = null;
      throw error;
    }));
    return this.known;
  }
}

function native(engine: Engine): Choice {
  return { backend: new NativeBackend(engine), storeFor: nativeStore };
}

async function detect(engine: Engine): Promise<Choice> {
  const request = newApiVersionsRequest({ clientSoftwareName: "vitrine", clientSoftwareVersion: VERSION });
  request.unknownTags = [jsonTag(QUEUE_TAG, true)];
  const response = await brokerCall(engine, ApiKey.ApiVersions, request, anyBroker(engine));
  const version = response.apiKeys.find(({ apiKey }) => apiKey === ApiKey.ShareFetch)?.maxVersion ?? -1;
  if (version < SHARE_FETCH_VERSION_MIN)
    throwProblem(
      unsupported(
        "queues need the share groups of Apache Kafka 4.2 or later, and these brokers are older",
        "upgrade the brokers, or use a consumer group: POST /groups/GROUP/members",
      ),
    );
  if (!response.finalizedFeatures.some(({ name, maxVersionLevel }) => name === "share.version" && maxVersionLevel > 0))
    throwProblem(
      unsupported(
        "queues need share groups, which are disabled in this cluster (share.version=0)",
        "enable them with kafka-features.sh upgrade --feature share.version=1",
      ),
    );
  if (tagJson(response, QUEUE_TAG) === true) return native(engine);
  // Loaded only now, because every start would pay for code that only Apache Kafka needs.
  const { KafkaBackend } = await import("./kafka/kafka-backend.ts");
  const { KafkaStore } = await import("./kafka/kafka-store.ts");
  return { backend: new KafkaBackend(engine), storeFor: (admin) => new KafkaStore(admin) };
}
