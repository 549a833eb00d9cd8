/** The effective settings of share groups on this broker. */
import type { Principal } from "@vitrine/core";
import {
  brokerConfigDef,
  configOf,
  DEAD_LETTER_COPY,
  DEAD_LETTER_PRINCIPAL,
  DEAD_LETTER_TOPIC,
  effectiveBrokerValue,
  groupConfigBounds,
  groupConfigDef,
  groupConfigLayers,
  type MetadataImage,
  type NodeConfigs,
  parseShareOffsetReset,
  SHARE_VERSION,
  type ShareOffsetReset,
} from "@vitrine/metadata";
import type { ShareSettings } from "@vitrine/coordinators/share-partition";
import { decodeDeadLetterPrincipal } from "../authorization/dead-letter-principal.ts";
import type { BrokerConfig } from "../config/config.ts";

const BACKOFF_JITTER = 0.25;

export interface ShareGroupSettings extends ShareSettings {
  readonly isolationLevel: "read_committed" | "read_uncommitted";
  readonly offsetReset: ShareOffsetReset;
  readonly isQueue: boolean;
  readonly isPaused: boolean;
  readonly deadLetterTopic: string | null;
  readonly copiesDeadLetters: boolean;
  /** The user whose permissions limit the dead letters (BA14); null if they were configured without an authorizer. */
  readonly deadLetterPrincipal: Principal | null;
  readonly sessionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  readonly assignmentIntervalMs: number;
}

export function servesShareGroups(image: MetadataImage): boolean {
  return (image.features.get(SHARE_VERSION) ?? 0) >= 1;
}

/** Whether a group's own configs include those that every queue gets at its creation. */
export function hasQueueConfigs(own: ReadonlyMap<string, unknown>): boolean {
  return own.has("share.auto.offset.reset") && own.has("share.isolation.level");
}

export class ShareGroupConfigs {
  readonly #node: NodeConfigs;
  readonly #image: () => MetadataImage;
  #configs: MetadataImage["configs"] | null = null;
  /** Groups without configs share the key null, so the ids that clients send cannot grow the cache. */
  readonly #cache = new Map<string | null, ShareGroupSettings>();

  constructor(config: Pick<BrokerConfig, "nodeId" | "properties">, image: () => MetadataImage) {
    this.#node = { brokerId: config.nodeId, staticConfigs: config.properties };
    this.#image = image;
  }

  /** Returns the same object until a config changes. */
  of(groupId: string): ShareGroupSettings {
    const image = this.#image();
    if (image.configs !== this.#configs) {
      this.#configs = image.configs;
      this.#cache.clear();
    }
    let settings = this.#cache.get(groupId);
    if (settings !== undefined) return settings;
    const key = configOf(image, "group", groupId).size > 0 ? groupId : null;
    settings = this.#cache.get(key);
    if (settings === undefined) this.#cache.set(key, (settings = resolve(image, groupId, this.#node)));
    return settings;
  }
}

function resolve(image: MetadataImage, groupId: string, node: NodeConfigs): ShareGroupSettings {
  const layer = (name: string) => groupConfigLayers(image, groupId, groupConfigDef(name)!, node)[0];
  const text = (name: string) => layer(name)?.effective ?? "";
  const own = configOf(image, "group", groupId);
  const bounded = (name: string) => {
    if (own.has(`vitrine.${name}`)) return Number(text(`vitrine.${name}`));
    const { effective, source } = layer(name)!;
    // Start-up settings are not checked against their ranges, and the bounds may have changed since a group set its
    // value.
    const { min, max } =
      source === "DYNAMIC_GROUP" ? brokerBounds(image, name, node) : brokerConfigDef(`group.${name}`)!;
    return Math.max(groupConfigDef(name)!.min ?? 0, min ?? 0, Math.min(max ?? Infinity, Math.trunc(Number(effective))));
  };
  const deadLetterTopic = text(DEAD_LETTER_TOPIC) || null;
  const principal = layer(DEAD_LETTER_PRINCIPAL)?.effective;
  return {
    lockDurationMs: bounded("share.record.lock.duration.ms"),
    deliveryCountLimit: bounded("share.delivery.count.limit"),
    recordLocksMax: bounded("share.partition.max.record.locks"),
    isRenewEnabled: text("share.renew.acknowledge.enable") === "true",
    hasDeadLetterTopic: deadLetterTopic !== null,
    backoffMs: Number(text("vitrine.share.backoff.ms")),
    backoffMaxMs: Number(text("vitrine.share.backoff.max.ms")),
    backoffJitter: BACKOFF_JITTER,
    isQueue: hasQueueConfigs(own),
    isolationLevel: text("share.isolation.level") === "read_committed" ? "read_committed" : "read_uncommitted",
    offsetReset: parseShareOffsetReset(text("share.auto.offset.reset")) ?? { type: "latest" },
    isPaused: text("vitrine.share.paused") === "true",
    deadLetterTopic,
    copiesDeadLetters: text(DEAD_LETTER_COPY) === "true",
    deadLetterPrincipal: principal === undefined ? null : decodeDeadLetterPrincipal(principal),
    sessionTimeoutMs: bounded("share.session.timeout.ms"),
    heartbeatIntervalMs: bounded("share.heartbeat.interval.ms"),
    assignmentIntervalMs: bounded("share.assignment.interval.ms"),
  };
}

function brokerBounds(image: MetadataImage, name: string, node: NodeConfigs): { min: number; max: number } {
  const { min, max } = groupConfigBounds(name);
  return { min: Number(effectiveBrokerValue(image, min, node)), max: Number(effectiveBrokerValue(image, max, node)) };
}
