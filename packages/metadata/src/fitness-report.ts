/** A broker's fitness in heartbeats and registrations. It travels in a private tag. */
import type { HostFault, NodeId } from "@vitrine/core";
import { FITNESS_TAG, jsonTag, tagJson, type UnknownTag } from "@vitrine/protocol/types";

/** How a node's wall clock compares with the others'. */
export type ClockVerdict =
  /** The node has just started, or too few nodes respond at the moment. */
  | { readonly type: "unknown" }
  | { readonly type: "agrees" }
  | { readonly type: "fault"; readonly fault: Extract<HostFault, { reason: "clock" | "clock-unconfirmed" }> };

/** What a broker knows about itself, and what it has observed of the other nodes. */
export interface FitnessReport {
  readonly clock: ClockVerdict;
  readonly canLoadCode: boolean;
  /** The nodes that responded to its latest probe. */
  readonly reached: readonly NodeId[];
  /** The nodes that it cannot connect to, although they keep connecting to it. */
  readonly unreachable: readonly NodeId[];
  /** The nodes whose id a second process claims, with the address from which that process connects. */
  readonly duplicates: readonly { readonly id: NodeId; readonly address: string }[];
}

interface Tagged {
  readonly unknownTags?: readonly UnknownTag[];
}

export const NO_FAULTS: readonly HostFault[] = [];

export function fitnessReportTag(report: FitnessReport): UnknownTag {
  return jsonTag(FITNESS_TAG, report);
}

export function fitnessReportOf(request: Tagged): FitnessReport | null {
  return tagJson(request, FITNESS_TAG) as FitnessReport | null;
}

export function hostFaultsTag(faults: readonly HostFault[]): UnknownTag {
  return jsonTag(FITNESS_TAG, faults);
}

/** The faults of a registration after this record. */
export function hostFaultsAfter(record: Tagged, before: readonly HostFault[]): readonly HostFault[] {
  return (tagJson(record, FITNESS_TAG) as HostFault[] | null) ?? before;
}
