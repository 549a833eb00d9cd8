/** Maps the protocol names in JoinGroup to assignors. A group can only use a name that all its members offer. */
import type { AssignorName } from "../member-types.ts";
import type { Assignor } from "./assignor.ts";
import { assignRange } from "./range.ts";
import { assignRoundRobin } from "./round-robin.ts";
import { assignCooperativeSticky, assignSticky } from "./sticky.ts";

interface KnownAssignor {
  readonly assign: Assignor;
  /** Kafka's own name first. */
  readonly protocols: readonly string[];
}

const ASSIGNORS: Readonly<Record<AssignorName, KnownAssignor>> = {
  range: { assign: assignRange, protocols: ["range"] },
  "cooperative-sticky": { assign: assignCooperativeSticky, protocols: ["cooperative-sticky"] },
  // The second name is kafkajs's, which offers no other assignor by default.
  roundrobin: { assign: assignRoundRobin, protocols: ["roundrobin", "RoundRobinAssigner"] },
  sticky: { assign: assignSticky, protocols: ["sticky"] },
};

/** Every known client's default is among these. Kafka's own default, `range`, is preferred. */
export const ASSIGNOR_NAMES: readonly AssignorName[] = ["range", "cooperative-sticky", "roundrobin", "sticky"];

/** The names under which an assignor is offered. */
export function protocolsOf(assignor: AssignorName): readonly string[] {
  return ASSIGNORS[assignor].protocols;
}

/** The assignor with this protocol name; null if it is unknown. */
export function assignorOf(protocol: string): AssignorName | null {
  return ASSIGNOR_NAMES.find((name) => ASSIGNORS[name].protocols.includes(protocol)) ?? null;
}

/** The assign function for the protocol that the coordinator chose. */
export function assignBy(protocol: string): Assignor {
  return ASSIGNORS[assignorOf(protocol) ?? "range"].assign;
}
