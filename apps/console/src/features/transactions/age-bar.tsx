/** From this fraction of its timeout, a transaction is highlighted as close to being aborted. */
const lateFrom = 0.8;

/** A transaction's age as a bar, with a marker at its timeout. `scaleMs` is the full width, shared by all rows. */
export function AgeBar({
  ageMs,
  timeoutMs,
  scaleMs,
}: {
  ageMs: number | null;
  timeoutMs: number | null;
  scaleMs: number;
}) {
  const age = Math.min(1, (ageMs ?? 0) / scaleMs);
  const late = ageMs !== null && timeoutMs !== null && ageMs >= timeoutMs * lateFrom;
  return (
    <span aria-hidden className="relative block h-2.5 w-full overflow-hidden rounded-sm bg-hover">
      <span
        className={`animated-bar block h-full origin-left rounded-sm ${late ? "bg-g-orange" : "bg-g-blue"}`}
        style={{ transform: `scaleX(${age})` }}
      />
      {timeoutMs !== null && (
        <span
          className="absolute inset-y-0 w-0.5 bg-ink-2"
          style={{ left: `calc(${Math.min(1, timeoutMs / scaleMs) * 100}% - 2px)` }}
        />
      )}
    </span>
  );
}
