/** A broker's disk health in heartbeats and registrations. It travels in a private tag. */
import type { DiskFault } from "@vitrine/core";
import {
  DISK_HEALTH_TAG,
  numbersTag,
  numberTag,
  tagNumber,
  tagNumbers,
  type UnknownTag,
} from "@vitrine/protocol/types";

export interface DiskHealthReport {
  readonly fault: DiskFault | null;
  /** The disk works again, but has not yet done so for the recovery period. */
  readonly isRecovering: boolean;
  /** Whether a nearly full disk would accept writes again with this much free space. */
  readonly hasRoom: boolean;
  /** Even a small write might fail for lack of space. */
  readonly isExhausted: boolean;
  /** Increases with every commit. */
  readonly committedTicket: number;
}

interface Tagged {
  readonly unknownTags?: readonly UnknownTag[];
}

/** The indexes are stored in the metadata log. */
const FAULT_CODES = [null, "stalled", "unreadable", "full"] as const;

export function diskReportTag({
  fault,
  isRecovering,
  hasRoom,
  isExhausted,
  committedTicket,
}: DiskHealthReport): UnknownTag {
  const values = [
    FAULT_CODES.indexOf(fault),
    Number(isRecovering),
    Number(hasRoom),
    Number(isExhausted),
    committedTicket,
  ];
  return numbersTag(DISK_HEALTH_TAG, values);
}

/** null: the tag is absent or malformed. */
export function diskReportOf(heartbeat: Tagged): DiskHealthReport | null {
  const [code = 0, recovering, room, exhausted, committedTicket] = tagNumbers(heartbeat, DISK_HEALTH_TAG) ?? [];
  if (committedTicket === undefined) return null;
  return {
    fault: FAULT_CODES[code] ?? null,
    isRecovering: recovering === 1,
    hasRoom: room === 1,
    isExhausted: exhausted === 1,
    committedTicket,
  };
}

export function diskFaultTag(fault: DiskFault | null): UnknownTag {
  return numberTag(DISK_HEALTH_TAG, FAULT_CODES.indexOf(fault));
}

/** The fault of a registration after this record. */
export function diskFaultAfter(record: Tagged, before: DiskFault | null): DiskFault | null {
  const code = tagNumber(record, DISK_HEALTH_TAG);
  return code === null ? before : (FAULT_CODES[code] ?? null);
}
