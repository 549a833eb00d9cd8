import type { BrokerShare } from "@vitrine/api";
import { ArrowRight } from "lucide-react";
import { formatBytes, formatInteger } from "../../format/numbers.ts";
import { Status } from "../../ui/status.tsx";

/** Each broker's replica count before and after a reassignment. */
export function BrokerShares({ brokers }: { brokers: readonly BrokerShare[] }) {
  const max = Math.max(1, ...brokers.flatMap((broker) => [broker.replicas_before, broker.replicas_after]));
  return (
    <figure className="m-0">
      <figcaption className="mb-2 flex flex-wrap items-center gap-x-4 gap-y-1 text-xs text-ink-3">
        <span className="font-medium">Replicas per broker</span>
        <span className="inline-flex items-center gap-1.5">
          <span aria-hidden className="h-2 w-4 rounded-sm bg-g-muted" /> current
        </span>
        <span className="inline-flex items-center gap-1.5">
          <span aria-hidden className="h-2 w-4 rounded-sm bg-g-blue" /> planned
        </span>
      </figcaption>
      <ul className="flex flex-col gap-3">
        {brokers.map((share) => (
          <Share key={share.broker} share={share} max={max} />
        ))}
      </ul>
    </figure>
  );
}

function Share({ share, max }: { share: BrokerShare; max: number }) {
  const bar = (count: number) => ({ width: `${(count / max) * 100}%` });
  return (
    <li
      data-testid={`share-${share.broker}`}
      className="grid grid-cols-[5.5rem_minmax(0,1fr)] items-center gap-x-3 gap-y-1 text-sm md:grid-cols-[5.5rem_minmax(0,1fr)_28rem]"
    >
      <span className="min-w-0 leading-tight">
        <span className="font-medium">Broker {share.broker}</span>
        {share.rack !== null && <span className="block truncate text-2xs text-ink-3">{share.rack}</span>}
        {!share.active && (
          <Status tone="warn" className="text-2xs">
            {share.bytes_before === null ? "inactive" : "excluded"}
          </Status>
        )}
      </span>
      <span aria-hidden className="flex min-w-0 flex-col gap-0.5">
        <span className="h-2 rounded-sm bg-g-muted" style={bar(share.replicas_before)} />
        <span className="h-2.5 rounded-sm bg-g-blue" style={bar(share.replicas_after)} />
      </span>
      <dl className="col-start-2 grid auto-cols-fr grid-flow-col gap-x-3 text-xs md:col-start-3">
        <Change
          label="Replicas"
          before={formatInteger(share.replicas_before)}
          after={formatInteger(share.replicas_after)}
        />
        <Change
          label="Preferred leader"
          before={formatInteger(share.preferred_before)}
          after={formatInteger(share.preferred_after)}
        />
        {share.internal && (
          <Change
            label="Internal replicas"
            before={formatInteger(share.internal.replicas_before)}
            after={formatInteger(share.internal.replicas_after)}
          />
        )}
        <Change label="Data" before={formatBytes(share.bytes_before)} after={formatBytes(share.bytes_after)} />
      </dl>
    </li>
  );
}

function Change({ label, before, after }: { label: string; before: string; after: string }) {
  return (
    <div className="min-w-0">
      <dt className="truncate text-2xs text-ink-3">{label}</dt>
      <dd className="flex flex-wrap items-center gap-x-1 num">
        {before === after ? (
          <span className="text-ink-2">{after}</span>
        ) : (
          <>
            <span className="text-ink-2">{before}</span>
            <ArrowRight aria-label="to" size={10} className="text-ink-3" />
            <span className="font-semibold">{after}</span>
          </>
        )}
      </dd>
    </div>
  );
}
