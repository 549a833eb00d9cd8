/** Why a broker's host is not fit to lead, and the one wording of it for logs, readiness checks and problems. */
import type { NodeId } from "./ids.ts";

export const HOST_FAULT_REASONS = [
  "clock",
  "unreachable",
  "duplicate-id",
  "installation",
  "clock-unconfirmed",
] as const;
export type HostFaultReason = (typeof HOST_FAULT_REASONS)[number];

/** It is stored in the metadata log as JSON, so these names must not change. */
export type HostFault =
  /** `aheadMs` is negative for a clock that is behind the majority's. */
  | { readonly reason: "clock"; readonly aheadMs: number }
  | { readonly reason: "unreachable"; readonly peers: readonly NodeId[] }
  /** `address` is where the other process connects from. */
  | { readonly reason: "duplicate-id"; readonly address: string }
  | { readonly reason: "installation" }
  /** `behind` is the node with the earliest clock, or null if too few nodes have responded. */
  | { readonly reason: "clock-unconfirmed"; readonly behind: { readonly id: NodeId; readonly byMs: number } | null };

/** A clock that no majority confirms may still be the right one, so its broker keeps leading. */
export function isFit(faults: readonly HostFault[]): boolean {
  return faults.every(({ reason }) => reason === "clock-unconfirmed");
}

export interface HostFaultText {
  /** A clause about the broker, such as "its clock is 9.0 hours ahead of the majority's". */
  readonly cause: string;
  readonly remedy: string;
}

/** `peerAddress` is the host and port that the broker advertises to other nodes. */
export function describeHostFault(fault: HostFault, peerAddress: string): HostFaultText {
  switch (fault.reason) {
    case "clock":
      return {
        cause:
          `its clock is ${clockDifference(fault.aheadMs)} ` +
          `${fault.aheadMs > 0 ? "ahead of" : "behind"} the majority's`,
        remedy: "Correct the host's clock, and enable time synchronization (timedatectl set-ntp true).",
      };
    case "unreachable":
      return {
        cause:
          `${fault.peers.length === 1 ? "broker" : "brokers"} ${fault.peers.join(", ")} cannot connect to its peer ` +
          `port at ${peerAddress}, although it is running`,
        remedy:
          `Open ${peerAddress} in the firewall, and check that the host still has this address and that its PEER ` +
          "listener is bound to it.",
      };
    case "duplicate-id":
      return {
        cause: `another process, which connects from ${fault.address}, claims its id`,
        remedy:
          `Stop the Vitrine process on ${fault.address} that runs on a copy of this broker's directory. The real ` +
          `broker is the one that listens on ${peerAddress}.`,
      };
    case "installation":
      return {
        cause:
          "its installation was replaced or removed while it was running, so the host cannot start or " +
          "restart any of its processes",
        remedy: "Finish the installation, and restart this host with its service manager or with vitrine restart.",
      };
    case "clock-unconfirmed":
      return fault.behind === null
        ? {
            cause: "too few nodes respond to confirm its clock, so it deletes and expires nothing by time",
            remedy: "Start or reconnect a majority of the nodes, or remove the brokers that will not return.",
          }
        : {
            cause:
              `its clock is ${clockDifference(fault.behind.byMs)} ahead of node ${fault.behind.id}'s, and no ` +
              "majority can say which is right, so it deletes and expires data by the earlier clock",
            remedy: "Check the clocks of both hosts, and correct the wrong one.",
          };
    default:
      // A later release may record further reasons.
      return { cause: `it has the fault "${(fault as HostFault).reason}"`, remedy: "Check the broker's log." };
  }
}

function clockDifference(differenceMs: number): string {
  const minutes = Math.abs(differenceMs) / 60_000;
  if (minutes < 120) return `${Math.round(minutes)} minutes`;
  return minutes < 48 * 60 ? `${(minutes / 60).toFixed(1)} hours` : `${(minutes / 1440).toFixed(1)} days`;
}
