import { offsetWindow, offsetFraction } from "./offset-window.ts";
import type { ReplicaStatus } from "./replica-chip.tsx";
import { replicaColours, replicaState } from "./replica-state.ts";

export interface ReplicaPosition extends ReplicaStatus {
  readonly logEnd: number | null;
  readonly durableEnd: number | null;
}

/**
 * A partition's replicas as stacked bars: log end, the part on disk (solid) and the high watermark. It is hidden from
 * screen readers, because the adjacent cells have the numbers.
 */
export function ReplicaBars({
  replicas,
  highWatermark,
}: {
  replicas: readonly ReplicaPosition[];
  highWatermark: number;
}) {
  const ends = replicas.flatMap(({ logEnd }) => (logEnd === null ? [] : [logEnd]));
  const window = offsetWindow({ ends, highWatermark });
  if (window === null) return null;
  const gap = replicas.length > 3 ? 1 : 2;
  return (
    <span
      aria-hidden
      className="relative flex w-full flex-col justify-center"
      style={{ gap }}
      data-testid="replica-lanes"
    >
      {replicas.map((replica) => {
        const state = replicaState(replica);
        const end = replica.logEnd === null ? 0 : offsetFraction(replica.logEnd, window);
        const durable =
          replica.durableEnd === null
            ? end
            : offsetFraction(Math.min(replica.durableEnd, replica.logEnd ?? replica.durableEnd), window);
        return (
          <span
            key={replica.node}
            className={`relative block overflow-hidden rounded-[1px] bg-hover ${state === "offline" ? "hatched" : ""}`}
            style={{ height: replicas.length > 3 ? 3 : 5 }}
          >
            <span
              className="absolute inset-y-0 left-0 origin-left opacity-45 animated-bar"
              style={{ width: "100%", transform: `scaleX(${end})`, background: replicaColours[state] }}
            />
            <span
              className="absolute inset-y-0 left-0 origin-left animated-bar"
              style={{ width: "100%", transform: `scaleX(${durable})`, background: replicaColours[state] }}
            />
          </span>
        );
      })}
      {highWatermark >= 0 && (
        <span
          className="absolute inset-x-0 inset-y-[-2px] animated-bar"
          style={{ transform: `translateX(${offsetFraction(highWatermark, window) * 100}%)` }}
        >
          <span className="absolute inset-y-0 -left-px w-[2px] rounded bg-ink" />
        </span>
      )}
    </span>
  );
}
