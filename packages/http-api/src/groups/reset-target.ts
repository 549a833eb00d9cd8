/** Parses the target of an offset reset: a keyword, an offset, a time, a duration or a shift. */
import { type ResetOffsetsBody, throwProblem } from "@vitrine/api";
import { objectOf } from "@vitrine/core";
import { invalidField, type ResetTarget } from "@vitrine/operations";
import { durationMs, parseDateMs } from "../http/parse-date.ts";

/** Fails with 422 unless exactly one of `to`, `shift` and `offsets` is set. */
export function resetTarget(body: ResetOffsetsBody, nowMs: number): ResetTarget {
  if (body.offsets !== undefined && Object.keys(body).length > 1)
    throwProblem(invalidField("/offsets", "cannot be combined with other fields"));
  if (body.offsets !== undefined) return { to: "offsets", offsets: body.offsets };
  if (body.shift !== undefined && body.to !== undefined)
    throwProblem(invalidField("/shift", "cannot be combined with to; specify only one"));
  if (body.shift !== undefined) return { to: "shift", by: body.shift };
  if (body.to === undefined)
    return throwProblem(
      invalidField("/to", "is required: earliest, latest, an offset, a time, or a duration such as 15m"),
    );
  if (typeof body.to === "number") return { to: "offset", offset: body.to };
  return targetOf(body.to, nowMs) ?? throwProblem(invalidField("/to", WANTED));
}

/** The topics and partitions that the body names. */
export function resetSelection({ offsets, ...body }: ResetOffsetsBody): ResetOffsetsBody {
  if (offsets === undefined) return body;
  const partitions = Object.entries(offsets).map(([topic, own]) => [topic, Object.keys(own).map(Number)] as const);
  return { partitions: objectOf(partitions) };
}

const WANTED =
  "must be earliest, latest, an offset, a time (2026-11-20T09:00:00Z), or a duration before now (15m, 2h, PT15M)";

function targetOf(text: string, nowMs: number): ResetTarget | null {
  if (text === "earliest" || text === "latest") return { to: text };
  if (/^\d{1,16}$/.test(text)) return { to: "offset", offset: Number(text) };
  const ago = isoDurationMs(text) ?? (/[a-z]$/.test(text) ? durationMs(text) : null);
  if (ago !== null) return { to: "time", timestampMs: Math.max(0, nowMs - ago) };
  const time = /^\d{4}-\d\d-\d\dT/.test(text) ? parseDateMs(text) : Number.NaN;
  return Number.isNaN(time) ? null : { to: "time", timestampMs: time };
}

/** `PT15M`, `P1DT2H`, `PT1.5S`: days, hours, minutes, seconds. */
function isoDurationMs(text: string): number | null {
  const match = /^P(?:(\d{1,6})D)?(?:T(?:(\d{1,6})H)?(?:(\d{1,6})M)?(?:(\d{1,10}(?:\.\d{1,3})?)S)?)?$/.exec(text);
  if (match === null || text.endsWith("P") || text.endsWith("T")) return null;
  const [days, hours, minutes, seconds] = match.slice(1).map((part) => Number(part ?? 0));
  return Math.round((((days! * 24 + hours!) * 60 + minutes!) * 60 + seconds!) * 1_000);
}
