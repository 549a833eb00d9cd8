/** The connector's position in the write-ahead log, and whether a replication slot can resume from it (IO58). */
import { type Position, jsonOf } from "@vitrine/connect/plugin";
import { lsnNumber, lsnText } from "./database/lsn.ts";

export interface LogPosition {
  /** Transactions that committed before it are done. */
  readonly lsn: bigint;
  /** The number of processed changes of the transaction that commits at `lsn`. */
  readonly change: number;
  /** The system identifier of the database cluster. A stored offset may lack it. */
  readonly system: string | null;
  /** Changes with each failover or point-in-time restore. A stored offset may lack it. */
  readonly timeline?: number | undefined;
  /** The progress of incremental snapshots at this position, as JSON. */
  readonly incremental?: string | undefined;
}

export function offsetOf({ lsn, change, system, timeline, incremental }: LogPosition): Position {
  const offset: Record<string, string | number> = { lsn: lsnText(lsn), change };
  if (system !== null) offset["system"] = system;
  if (timeline !== undefined) offset["timeline"] = timeline;
  return incremental === undefined ? offset : { ...offset, incremental_snapshot: incremental };
}

export function positionOf(offset: Position): LogPosition {
  const { lsn, change = 0, system, timeline, incremental_snapshot: incremental } = offset;
  if (typeof lsn !== "string" || !/^[\dA-F]{1,8}\/[\dA-F]{1,8}$/i.test(lsn) || !Number.isInteger(Number(change)))
    throw new Error(
      `the stored offset ${jsonOf(offset)} is not valid; use the form {"lsn":"16/B374D848"}, or reset the connector's offsets`,
    );
  return {
    lsn: lsnNumber(lsn),
    change: Number(change),
    system: typeof system === "string" ? system : null,
    ...(typeof timeline === "number" && { timeline }),
    ...(typeof incremental === "string" && { incremental }),
  };
}

/** The slot to which an offset belongs. */
export interface SlotRecord {
  readonly name: string;
  /** `dropped`: the deletion of the connector has dropped it. */
  readonly state: "found" | "created" | "dropped";
}

export const slotFields = ({ name, state }: SlotRecord): Position => ({ slot: name, slot_state: state });

/** null: an earlier release stored the offset, or a user. */
export function slotOf(offset: Position | null): SlotRecord | null {
  const { slot: name, slot_state: state } = offset ?? {};
  if (typeof name !== "string") return null;
  return { name, state: state === "created" || state === "dropped" ? state : "found" };
}

/** Whether records up to this offset have the legacy types. A stored `change` without `system` also means that. */
export function hasLegacyTypes(offset: Position | null): boolean {
  return offset !== null && (offset["legacy_types"] === true || ("change" in offset && !("system" in offset)));
}

export interface SlotState {
  /** Transactions that committed before it cannot be read any more. */
  readonly confirmedLsn: bigint;
  /** PostgreSQL has removed log that the slot needs. */
  readonly isLost: boolean;
}

export interface ServerState {
  readonly system: string;
  readonly timeline: number;
  /** By each earlier timeline: where the server's log branched off from it. */
  readonly branchPoints: ReadonlyMap<number, bigint>;
  readonly endLsn: bigint;
  readonly slot: SlotState | null;
}

/** Why the changes after `position` cannot be read, or null. `trustsSlot`: a slot that is ahead is accepted. */
export function resumeProblem(position: LogPosition, server: ServerState, trustsSlot: boolean): string | null {
  const { slot } = server;
  const stored = `the stored position ${lsnText(position.lsn)}`;
  if (position.system !== null && position.system !== server.system)
    return `${stored} belongs to the database cluster ${position.system}, and this is ${server.system}`;
  if (position.timeline !== undefined && position.timeline !== server.timeline) {
    const branchLsn = server.branchPoints.get(position.timeline) ?? -1n;
    // Within a transaction, the position is the start of a commit record, which the server must have too.
    if (position.lsn + (position.change > 0 ? 1n : 0n) > branchLsn)
      return (
        `${stored} of timeline ${position.timeline} is not in the history of timeline ${server.timeline}, ` +
        `as after a failover to a standby that was behind`
      );
  }
  if (position.lsn > server.endLsn)
    return `${stored} is beyond the end of the server's log, ${lsnText(server.endLsn)}, as after a restore`;
  if (slot === null) return `the slot does not exist, so the changes after ${stored} are lost`;
  if (slot.isLost) return `PostgreSQL has invalidated the slot, so the changes after ${stored} are lost`;
  // A stored offset without `system` may be behind an idle slot, although it misses no change.
  if (slot.confirmedLsn > position.lsn && position.system !== null && !trustsSlot)
    return `the slot was recreated or advanced to ${lsnText(slot.confirmedLsn)}, so changes after ${stored} are lost`;
  return null;
}
