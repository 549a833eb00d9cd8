const LISTED_PARTITIONS_MAX = 5;

export function partitionList(partitions: readonly string[]): string {
  const more = partitions.length - LISTED_PARTITIONS_MAX;
  return partitions.slice(0, LISTED_PARTITIONS_MAX).join(", ") + (more > 0 ? ` and ${more} more` : "");
}
