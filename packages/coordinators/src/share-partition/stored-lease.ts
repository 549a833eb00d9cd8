/** A lease in the `reason` of a stored range (SP51). Earlier releases ignore it, and treat the lock as a delay. */
import type { Acquirer } from "./types.ts";

type Lease = Extract<Acquirer, { type: "lease" }>;

export function encodeLease({ type: _type, leaseId, worker, lockMs, ...options }: Lease): string {
  return JSON.stringify([leaseId, worker, lockMs, options]);
}

/** Null for any other text. */
export function decodeLease(text: string | null): Lease | null {
  if (!text?.startsWith('["')) return null;
  try {
    const [leaseId, worker, lockMs, options] = JSON.parse(text) as [string, string, number | null, object];
    return { ...options, type: "lease", leaseId, worker, lockMs };
  } catch {
    return null;
  }
}
