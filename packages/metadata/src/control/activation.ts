/** The controller's activation, and the bootstrap records of a new cluster. */
import type { Command, ReplyOf } from "../controller-types.ts";
import { type MetadataRecord, BROKER_RESOURCE, configRecord, featureLevelRecord } from "../image/records.ts";
import { METADATA_VERSION, SUPPORTED_FEATURES, UNWRITTEN_METADATA_VERSION } from "../features.ts";
import type { Control, Draft } from "./draft.ts";
import { enableAutomaticFeatures } from "./features.ts";

/**
 * Gives every unfenced broker a full session, and returns the brokers to probe immediately. Without the probe, a broker
 * that died with the old controller would be detected only when its session expires.
 */
export function becameActive(
  control: Control,
  draft: Draft,
  { gracePeriodMs = 0 }: Command<"becameActive">,
): ReplyOf<"becameActive"> {
  if (isNewCluster(draft)) draft.add(bootstrapRecords(control));
  else if (!draft.image.features.has(METADATA_VERSION))
    draft.add([featureLevelRecord({ name: METADATA_VERSION, featureLevel: UNWRITTEN_METADATA_VERSION })]);
  enableAutomaticFeatures(draft);
  const probe: number[] = [];
  for (const broker of draft.image.brokers.values()) {
    if (broker.fenced) continue;
    control.sessions.begin(broker.id, draft.at.nowMs, gracePeriodMs);
    probe.push(broker.id);
  }
  return { probe };
}

function isNewCluster({ image }: Draft): boolean {
  return image.features.size === 0 && image.brokers.size === 0 && image.topicsById.size === 0;
}

/** Includes a cluster-wide min.insync.replicas, because eligible leader replicas require all nodes to agree on it. */
function bootstrapRecords(control: Control): MetadataRecord[] {
  const records: MetadataRecord[] = [];
  for (const [name, { max }] of SUPPORTED_FEATURES) records.push(featureLevelRecord({ name, featureLevel: max }));
  const value = String(control.settings.minInsyncReplicas);
  records.push(configRecord({ resourceType: BROKER_RESOURCE, resourceName: "", name: "min.insync.replicas", value }));
  return records;
}
