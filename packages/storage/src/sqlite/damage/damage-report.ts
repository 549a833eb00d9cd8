import { Offset } from "@vitrine/core";
import { describeRanges, type DiskReport, type LogKey } from "@vitrine/storage/log";
import type { Damage } from "../transfer/messages.ts";

type DamageReport = Extract<DiskReport, { readonly type: "damaged" }>;

/** The range is clipped to `logEnd`. */
export function damageReport(
  key: string,
  { path, range, cause }: Omit<Damage, "fileNo">,
  logEnd: number,
): DamageReport {
  const bounded = { from: range.from, upTo: Offset(Math.min(range.upTo, logEnd)) };
  const reason = `The data at ${describeRanges([bounded])} of ${key} in ${path} is damaged: ${cause}.`;
  return { type: "damaged", key: key as LogKey, range: bounded, reason };
}
