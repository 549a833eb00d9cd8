export {
  type Assignment,
  type Assignor,
  type AssignorMember,
  type PartitionCounts,
  type PartitionRacks,
  partitionId,
} from "./assignors/assignor.ts";
export { ASSIGNOR_NAMES, assignorOf, protocolsOf } from "./assignors/by-name.ts";
export type { CustomAssignment, CustomAssignor, CustomMember } from "./assignors/custom.ts";
export { assignRange } from "./assignors/range.ts";
export { assignRoundRobin } from "./assignors/round-robin.ts";
export { assignCooperativeSticky, assignSticky } from "./assignors/sticky.ts";
export {
  readAssignment,
  readSubscription,
  type Subscription,
  writeAssignment,
  writeSubscription,
} from "./consumer-protocol.ts";
export { type FirstOffset, FirstOffsets, type TopicAtJoin } from "./first-offsets.ts";
export { GroupMember } from "./group-member.ts";
export type * from "./member-types.ts";
