/**
 * The broker side of client metrics (KIP-714). It specifies what each client pushes and when, and rejects pushes that
 * are too early, too large or for another subscription, checking in Kafka's order. Pure: monotonic time is passed in.
 */
import { type ErrorName, LruMap, type Random, randomUuid, type Uuid, ZERO_UUID } from "@vitrine/core";
import type { MetadataDelta, MetadataImage } from "@vitrine/metadata";
import { COMPRESSIONS, crc32c } from "@vitrine/protocol";
import type { PushTelemetryRequest } from "@vitrine/protocol/types";
import { PushedMetrics } from "./pushed-metrics.ts";
import { type ClientAttributes, Subscriptions, type ClientSubscription } from "./subscriptions.ts";

/** The state of one client instance id. */
interface Instance {
  readonly subscription: ClientSubscription;
  readonly subscriptionId: number;
  /** The version of the subscriptions from which this entry was computed. */
  readonly version: number;
  subscribedMs: number;
  pushedMs: number;
  isTerminating: boolean;
  lastError: ErrorName;
}

export interface Subscribed extends ClientSubscription {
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
  readonly #instances = new LruMap<Uuid, Instance>(INSTANCES_MAX);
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
  subscribe(requested: Uuid, attributes: ClientAttributes, nowMs: number): Result<Subscribed> {
    const instanceId = requested === ZERO_UUID ? randomUuid(this.#random) : requested;
    const instance = this.#instance(instanceId, attributes);
    const { subscription, subscriptionId, lastError } = instance;
    const isEarly = nowMs - Math.max(instance.subscribedMs, instance.pushedMs) < subscription.intervalMs;
    if (!isEarly) instance.subscribedMs = nowMs;
    else if (lastError !== "UNKNOWN_SUBSCRIPTION_ID" && lastError !== "UNSUPPORTED_COMPRESSION_TYPE")
      return { ok: false, error: "THROTTLING_QUOTA_EXCEEDED" };
    instance.lastError = "NONE";
    return { ok: true, instanceId, subscriptionId, ...subscription };
  }

  /** Validates a PushTelemetry request before its payload is decoded. */
  admit(
    request: PushTelemetryRequest,
    attributes: ClientAttributes,
    nowMs: number,
  ): Result<{ readonly intervalMs: number }> {
    const { clientInstanceId, terminating } = request;
    if (clientInstanceId === ZERO_UUID) return { ok: false, error: "INVALID_REQUEST" };
    const instance = this.#instance(clientInstanceId, attributes);
    const error = this.#validatePush(instance, request, nowMs);
    instance.isTerminating = terminating;
    instance.lastError = error ?? "NONE";
    return error === null ? { ok: true, intervalMs: instance.subscription.intervalMs } : { ok: false, error };
  }

  #validatePush(instance: Instance, request: PushTelemetryRequest, nowMs: number): ErrorName | null {
    if (instance.isTerminating) return "INVALID_REQUEST";
    // The first push after GetTelemetrySubscriptions is always allowed, because clients add jitter to it.
    const isDue =
      instance.subscribedMs > instance.pushedMs || nowMs - instance.pushedMs >= instance.subscription.intervalMs;
    if (isDue) instance.pushedMs = nowMs;
    else if (!request.terminating) return "THROTTLING_QUOTA_EXCEEDED";
    if (request.subscriptionId !== instance.subscriptionId) return "UNKNOWN_SUBSCRIPTION_ID";
    if (COMPRESSIONS[request.compressionType] === undefined) return "UNSUPPORTED_COMPRESSION_TYPE";
    return request.metrics.length > this.#maxBytes ? "TELEMETRY_TOO_LARGE" : null;
  }

  #instance(id: Uuid, attributes: ClientAttributes): Instance {
    let instance = this.#instances.get(id);
    if (instance?.version !== this.#version) {
      const subscription = this.#subscriptions.of({ ...attributes, client_instance_id: id });
      instance = {
        subscription,
        subscriptionId: subscriptionIdOf(id, subscription),
        version: this.#version,
        subscribedMs: -Infinity,
        pushedMs: -Infinity,
        isTerminating: false,
        lastError: "NONE",
      };
    }
    return this.#instances.put(id, instance);
  }
}

/** The id is the same on every broker, because a client may subscribe at one broker and push to another. */
function subscriptionIdOf(id: Uuid, { metrics, intervalMs }: ClientSubscription): number {
  return crc32c(new TextEncoder().encode(`${id} ${intervalMs} ${metrics.join(",")}`)) | 0;
}
