/** The workloads and row names of the web benchmarks, which the summary table looks up. */
import { cell } from "../comparison-tables.ts";
import type { Audience } from "./deliveries.ts";

export const CURL_TO_PAGE_BENCH = "curl-to-page";
export const FAN_OUT_BENCH = "fan-out";
export const CPU_PER_DELIVERY = "CPU µs per delivery";

export const SYSTEMS = { vitrine: "Vitrine", sse: "Vitrine, SSE", nats: "NATS", relay: "bare `ws`" } as const;
export type System = (typeof SYSTEMS)[keyof typeof SYSTEMS];

export interface Workload extends Audience {
  readonly recordsPerSecond: number;
}

export const HEADLINE: Workload = { subscribers: 2_000, recordsPerSecond: 5, isKeyed: false };

function titleOf({ subscribers, recordsPerSecond: rate, isKeyed }: Workload): string {
  return `${cell(subscribers)} subscribers${isKeyed ? ", one key each" : ""}, ${rate} record${rate === 1 ? "" : "s"}/s`;
}

export const rowName = (workload: Workload, system: System) => `${titleOf(workload)}: ${system}`;
