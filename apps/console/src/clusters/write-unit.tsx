import { useIsAttached } from "./use-clusters.ts";

/** What write rates count. Apache Kafka reports only end offsets, which include transaction markers. */
export function useWriteUnit(): "Offsets" | "Records" {
  return useIsAttached() ? "Offsets" : "Records";
}

export function WriteRateHeader() {
  return `${useWriteUnit()} / s`;
}
