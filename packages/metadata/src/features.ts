/**
 * The cluster features (KIP-584) that this version supports: Kafka's, and one of its own. Clients discover them
 * through ApiVersions.
 */
import { LEVEL_MAX, VITRINE_VERSION } from "@vitrine/core";
import type { BrokerRegistration, FeatureRange } from "./image/image.ts";

export const METADATA_VERSION = "metadata.version";
export const SHARE_VERSION = "share.version";

/**
 * Lists only implemented features, because clients change their behaviour based on them. A new cluster starts with the
 * newest level of each.
 */
export const SUPPORTED_FEATURES: ReadonlyMap<string, FeatureRange> = new Map([
  // Kafka's 3.3-IV3 to 4.3-IV0.
  [METADATA_VERSION, { min: 7, max: 30 }],
  // Eligible leader replicas (KIP-966).
  ["eligible.leader.replicas.version", { min: 0, max: 1 }],
  // Level 2 adds partitions on the broker side and bumps the producer epoch with every transaction (KIP-890).
  ["transaction.version", { min: 0, max: 2 }],
  // Groups of the consumer protocol (KIP-848).
  ["group.version", { min: 0, max: 1 }],
  // Share groups (KIP-932).
  [SHARE_VERSION, { min: 0, max: 1 }],
  [VITRINE_VERSION, { min: 0, max: LEVEL_MAX }],
]);

/**
 * Features that change nothing for existing clients, with the level that an upgraded cluster gets automatically (M82).
 * The image retains their level 0, which distinguishes a feature that was disabled from one that was never set.
 */
export const AUTOMATIC_FEATURES: ReadonlyMap<string, number> = new Map([
  [SHARE_VERSION, 1],
  [VITRINE_VERSION, LEVEL_MAX],
]);

/** Kafka's 4.1-IV0, the level of clusters created before Vitrine recorded metadata.version. */
export const UNWRITTEN_METADATA_VERSION = 26;

/** The levels at which Kafka changed the metadata record format. A downgrade cannot cross one. */
const METADATA_CHANGED_AT = [8, 11, 13, 14, 15, 17, 23, 30];

/** Whether a downgrade between two levels of metadata.version could lose metadata. */
export function losesMetadata(from: number, to: number): boolean {
  return METADATA_CHANGED_AT.some((level) => to < level && level <= from);
}

/** The features supported by the first release, which reported none when it registered. */
const FIRST_RELEASE: ReadonlyMap<string, FeatureRange> = new Map([
  [METADATA_VERSION, { min: 7, max: UNWRITTEN_METADATA_VERSION }],
  ["eligible.leader.replicas.version", { min: 0, max: 1 }],
]);
const NOTHING: FeatureRange = { min: 0, max: 0 };

/** The levels of a feature that a registered broker supports. */
export function supportedBy({ features }: Pick<BrokerRegistration, "features">, name: string): FeatureRange {
  return (features.size === 0 ? FIRST_RELEASE : features).get(name) ?? NOTHING;
}

/** The features that a broker reports when it registers. */
export function supportedFeatures(): { name: string; minSupportedVersion: number; maxSupportedVersion: number }[] {
  return [...SUPPORTED_FEATURES].map(([name, { min, max }]) => ({
    name,
    minSupportedVersion: min,
    maxSupportedVersion: max,
  }));
}

/** The same features in their stored form. */
export function featureRanges(
  reported: Iterable<ReturnType<typeof supportedFeatures>[number]>,
): BrokerRegistration["features"] {
  return new Map(
    [...reported].map(({ name, minSupportedVersion: min, maxSupportedVersion: max }) => [name, { min, max }]),
  );
}
