/**
 * UpdateFeatures (KIP-584, KIP-778). Finalized levels decrease only in an explicit downgrade. A request is applied
 * atomically.
 */
import { type Rejection, VITRINE_VERSION } from "@vitrine/core";
import type { UpdateFeaturesRequestFeatureUpdateKey } from "@vitrine/protocol/types";
import type { Command, ReplyOf } from "../controller-types.ts";
import { AUTOMATIC_FEATURES, losesMetadata, METADATA_VERSION, SUPPORTED_FEATURES, supportedBy } from "../features.ts";
import { type MetadataImage, configOf } from "../image/image.ts";
import {
  type MetadataRecord,
  BROKER_RESOURCE,
  configRecord,
  featureLevelRecord,
  partitionChangeRecord,
} from "../image/records.ts";
import { type Control, Draft, errorFields, reject } from "./draft.ts";

const ELR = "eligible.leader.replicas.version";
const MIN_ISR = "min.insync.replicas";

const UPGRADE = 1;
const SAFE_DOWNGRADE = 2;
const UNSAFE_DOWNGRADE = 3;

export function updateFeatures(
  control: Control,
  draft: Draft,
  { request }: Command<"updateFeatures">,
): ReplyOf<"updateFeatures"> {
  const updates = request.featureUpdates;
  const target = new Draft(draft.image, draft.at, draft.image.epoch);
  let rejection: Rejection | null = null;
  for (const update of updates) rejection ??= updateOne(control, target, update);
  if (!rejection && !request.validateOnly) draft.add(target.records);
  return {
    throttleTimeMs: 0,
    ...errorFields(rejection),
    // Versions 0 and 1 have per-feature results, which all repeat the overall result.
    results: updates.map(({ feature }) => ({ feature, ...errorFields(rejection) })),
  };
}

function updateOne(control: Control, draft: Draft, update: UpdateFeaturesRequestFeatureUpdateKey): Rejection | null {
  const { feature, maxVersionLevel: level } = update;
  const invalid = (message: string) =>
    reject("INVALID_UPDATE_VERSION", `Invalid update version ${level} for feature ${feature}. ${message}`);
  const allowsDowngrade =
    update.allowDowngrade || update.upgradeType === SAFE_DOWNGRADE || update.upgradeType === UNSAFE_DOWNGRADE;
  if (!allowsDowngrade && update.upgradeType !== UPGRADE)
    return invalid("The controller does not support the given upgrade type.");
  if (level < 0) return invalid("A feature version cannot be less than 0.");
  const unsupported = notSupported(draft.image, feature, level);
  if (unsupported) return invalid(unsupported);
  const present = draft.image.features.get(feature) ?? 0;
  if (level < present && !allowsDowngrade)
    return invalid(
      "Can't downgrade the version of this feature without setting the upgrade type to either safe or unsafe downgrade.",
    );
  if (level > present && update.upgradeType !== UPGRADE) return invalid("Can't downgrade to a newer version.");
  const preventsAutomatic = AUTOMATIC_FEATURES.has(feature) && !draft.image.features.has(feature);
  if (level === present && !preventsAutomatic) return null;
  if (feature === METADATA_VERSION && losesMetadata(present, level))
    return invalid(
      `Downgrading from ${present} could lose metadata, so neither a safe nor an unsafe downgrade is allowed.`,
    );
  if (feature === VITRINE_VERSION && level < present && update.upgradeType !== UNSAFE_DOWNGRADE)
    return invalid("Earlier releases may not understand what was created since the upgrade; use an unsafe downgrade.");
  if (feature === ELR) {
    const rejection = level === 0 ? clearAllElrs(draft) : agreeOnMinIsr(control, draft);
    if (rejection) return invalid(rejection);
  }
  draft.add([featureLevelRecord({ name: feature, featureLevel: level })]);
  return null;
}

/** Finalizes each automatic feature that was not disabled, once every registered broker supports it (M82). */
export function enableAutomaticFeatures(draft: Draft): void {
  for (const [name, featureLevel] of AUTOMATIC_FEATURES) {
    const { image } = draft;
    const present = image.features.get(name);
    const isDue = present === undefined || (present > 0 && present < featureLevel);
    if (isDue && image.brokers.size > 0 && notSupported(image, name, featureLevel) === null)
      draft.add([featureLevelRecord({ name, featureLevel })]);
  }
}

/** Returns an error message if the controller or a registered broker does not support the level. */
function notSupported(image: MetadataImage, feature: string, level: number): string | null {
  const own = SUPPORTED_FEATURES.get(feature);
  if (!own)
    return (
      "The controller does not support this feature. Supported features: " +
      `${[...SUPPORTED_FEATURES.keys()].join(", ")}.`
    );
  if (level < own.min || level > own.max) return `The controller only supports versions ${own.min}-${own.max}.`;
  for (const broker of image.brokers.values()) {
    const range = supportedBy(broker, feature);
    if (level < range.min || level > range.max)
      return range.max === 0
        ? `Broker ${broker.id} does not support this feature.`
        : `Broker ${broker.id} only supports versions ${range.min}-${range.max}.`;
  }
  return null;
}

/** Clears all ELRs. Fails if a partition's ISR is empty, because only its ELR records which replicas are complete. */
function clearAllElrs(draft: Draft): string | null {
  const records: MetadataRecord[] = [];
  for (const topic of draft.image.topicsById.values())
    for (const [partitionId, partition] of topic.partitions) {
      if (partition.isr.length === 0)
        return (
          `Partition ${topic.name}-${partitionId} has no in-sync replica, and only its eligible leader replicas ` +
          "are known to be complete: bring their brokers back first."
        );
      if (partition.elr.length > 0 || partition.lastKnownElr.length > 0)
        records.push(
          partitionChangeRecord({ topicId: topic.id, partitionId }, { eligibleLeaderReplicas: [], lastKnownElr: [] }),
        );
    }
  draft.add(records);
  return null;
}

/** Ensures a cluster-wide min.insync.replicas and removes per-broker overrides, because all nodes must agree on it. */
function agreeOnMinIsr(control: Control, draft: Draft): null {
  const records: MetadataRecord[] = [];
  const set = (resourceName: string, value: string | null) =>
    records.push(configRecord({ resourceType: BROKER_RESOURCE, resourceName, name: MIN_ISR, value }));
  if (!configOf(draft.image, "broker", "").has(MIN_ISR)) set("", String(control.settings.minInsyncReplicas));
  for (const [key, configs] of draft.image.configs)
    if (key.startsWith("broker:") && key !== "broker:" && configs.has(MIN_ISR)) set(key.slice("broker:".length), null);
  draft.add(records);
  return null;
}
