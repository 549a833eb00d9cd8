/**
 * The broker side of client metrics (KIP-714). It specifies what each client pushes and when, and rejects pushes that
 * are too early, too large or for another subscription, checking in Kafka's order. Pure: monotonic time is passed in.
 */
import { type ErrorName, randomUuid, type Random, type Uuid, ZERO_UUID } from "@vitrine/core";
import type { MetadataDelta, MetadataImage } from "@vitrine/metadata";
import { COMPRESSIONS, crc32c } from "@vitrine/protocol";
import type { PushTelemetryRequest } from "@vitrine/protocol/types";
import { PushedMetrics } from "./pushed-metrics.ts";
import { type ClientFacts, Subscriptions, type Wanted } from "./subscriptions.ts";

/** The state of one client instance id. */
interface Instance {
  readonly wanted: Wanted;
  readonly subscriptionId: number;
  /** The version of the subscriptions from which this entry was computed. */
  readonly version: number;
  askedMs: number;
  pushedMs: number;
  isTerminating: boolean;
  lastError: ErrorName;
}

export interface Subscribed extends Wanted {
  readonly instanceId: Uuid;
  readonly subscriptionId: number;
}

type Result<Value> = ({ readonly ok: true } & Value) | { readonly ok: false; readonly error: ErrorName };

/** Maximum number of tracked clients, as in Kafka. The least recently active one is evicted (B95). */
const INSTANCES_MAX = 16_384;

export class ClientTelemetry {
  readonly pushed = new PushedMetrics();
  readonly #random: Random;
  readonly #maxBytes: number;
  /** Least recently active first. */
  readonly #instances = new Map<Uuid, Instance>();
  #subscriptions: Subscriptions;
  #version = 0;

  constructor(image: MetadataImage, { random, maxBytes }: { readonly random: Random; readonly maxBytes: number }) {
    this.#random = random;
    this.#maxBytes = maxBytes;
    this.#subscriptions = new Subscriptions(image);
  }

  /** Changed subscriptions take effect with each client's next request. */
  applyDelta({ configs, after }: MetadataDelta): void {
    if (!configs.some(({ resourceType }) => resourceType === "client-metrics")) return;
    this.#subscriptions = new Subscriptions(after);
    this.#version += 1;
  }

  /** GetTelemetrySubscriptions. A client without an id gets one. */
  subscribe(asked: Uuid, facts: ClientFacts, nowMs: number): Result<Subscribed> {
    const instanceId = asked === ZERO_UUID ? randomUuid(this.#random) : asked;
    const instance = this.#instance(instanceId, facts);
    const { wanted, subscriptionId, lastError } = instance;
    const isEarly = nowMs - Math.max(instance.askedMs, instance.pushedMs) < wanted.intervalMs;
    if (!isEarly) instance.askedMs = nowMs;
    else if (lastError !== "UNKNOWN_SUBSCRIPTION_ID" && lastError !== "UNSUPPORTED_COMPRESSION_TYPE")
      return { ok: false, error: "THROTTLING_QUOTA_EXCEEDED" };
    instance.lastError = "NONE";
    return { ok: true, instanceId, subscriptionId, ...wanted };
  }

  /** Validates a PushTelemetry request before its payload is decoded. */
  admit(request: PushTelemetryRequest, facts: ClientFacts, nowMs: number): Result<{ readonly intervalMs: number }> {
    const { clientInstanceId, terminating } = request;
    if (clientInstanceId === ZERO_UUID) return { ok: false, error: "INVALID_REQUEST" };
    const instance = this.#instance(clientInstanceId, facts);
    const error = this.#refusal(instance, request, nowMs);
    instance.isTerminating = terminating;
    instance.lastError = error ?? "NONE";
    return error === null ? { ok: true, intervalMs: instance.wanted.intervalMs } : { ok: false, error };
  }

  #refusal(instance: Instance, request: PushTelemetryRequest, nowMs: number): ErrorName | null {
    if (instance.isTerminating) return "INVALID_REQUEST";
    // The first push after GetTelemetrySubscriptions is always allowed, because clients add jitter to it.
    const isDue = instance.askedMs > instance.pushedMs || nowMs - instance.pushedMs >= instance.wanted.intervalMs;
    if (isDue) instance.pushedMs = nowMs;
    else if (!request.terminating) return "THROTTLING_QUOTA_EXCEEDED";
    if (request.subscriptionId !== instance.subscriptionId) return "UNKNOWN_SUBSCRIPTION_ID";
    if (COMPRESSIONS[request.compressionType] === undefined) return "UNSUPPORTED_COMPRESSION_TYPE";
    return request.metrics.length > this.#maxBytes ? "TELEMETRY_TOO_LARGE" : null;
  }

  #instance(id: Uuid, facts: ClientFacts): Instance {
    let instance = this.#instances.get(id);
    this.#instances.delete(id);
    if (instance?.version !== this.#version) {
      const wanted = this.#subscriptions.of({ ...facts, client_instance_id: id });
      instance = {
        wanted,
        subscriptionId: subscriptionIdOf(id, wanted),
        version: this.#version,
        askedMs: -Infinity,
        pushedMs: -Infinity,
        isTerminating: false,
        lastError: "NONE",
      };
    }
    this.#instances.set(id, instance);
    if (this.#instances.size > INSTANCES_MAX) this.#instances.delete(this.#instances.keys().next().value!);
    return instance;
  }
}

/** The id is the same on every broker, because a client may subscribe at one broker and push to another. */
function subscriptionIdOf(id: Uuid, { metrics, intervalMs }: Wanted): number {
  return crc32c(new TextEncoder().encode(`${id} ${intervalMs} ${metrics.join(",")}`)) | 0;
}
