export { OPEN_RECORDS_MAX } from "./limits.ts";
export { SharePartition } from "./share-partition.ts";
export type * from "./types.ts";
