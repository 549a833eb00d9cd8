import { plural } from "../../../format/numbers.ts";

const listedMax = 6;

export function partitionsText(partitions: readonly number[]): string {
  if (partitions.length > listedMax) return plural(partitions.length, "partition");
  return `${partitions.length === 1 ? "partition" : "partitions"} ${partitions.join(", ")}`;
}
