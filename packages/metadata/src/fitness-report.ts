/** A broker's fitness in heartbeats and registrations. It travels in a private tag. */
import type { HostFault } from "@vitrine/core";
import { FITNESS_TAG, type FitnessReport, jsonTag, tagJson, type UnknownTag } from "@vitrine/protocol/types";

interface Tagged {
  readonly unknownTags?: readonly UnknownTag[];
}

export const NO_FAULTS: readonly HostFault[] = [];

export function fitnessReportTag(report: FitnessReport): UnknownTag {
  return jsonTag(FITNESS_TAG, report);
}

export function hostFaultsTag(faults: readonly HostFault[]): UnknownTag {
  return jsonTag(FITNESS_TAG, faults);
}

/** The faults of a registration after this record. */
export function hostFaultsAfter(record: Tagged, before: readonly HostFault[]): readonly HostFault[] {
  return (tagJson(record, FITNESS_TAG) as HostFault[] | null) ?? before;
}
