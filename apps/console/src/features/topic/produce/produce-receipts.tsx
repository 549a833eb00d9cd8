import { Link } from "@tanstack/react-router";
import { CircleCheck, CircleX } from "lucide-react";
import { formatInteger } from "../../../format/numbers.ts";
import { formatTime } from "../../../format/time.ts";
import { usePreference } from "../../../prefs/preferences.ts";
import { recordRoute } from "../../../shell/links.tsx";

export interface Receipt {
  readonly n: number;
  readonly at: number;
  readonly tookMs: number;
  readonly outcome:
    | {
        readonly ok: true;
        /** Empty with acks=0. A tombstone may be written to several partitions. */
        readonly written: readonly { readonly partition: number; readonly offset: number }[];
      }
    | { readonly ok: false; readonly title: string; readonly text: string };
}

export function Receipts({ topic, receipts }: { topic: string; receipts: readonly Receipt[] }) {
  const zone = usePreference("zone");
  if (receipts.length === 0)
    return (
      <p className="px-4 py-6 text-sm text-ink-3">
        The partition and offset of each produced record appear here, or the error.
      </p>
    );
  return (
    <ol className="divide-y divide-line" aria-live="polite">
      {receipts.map((receipt) => (
        <li
          key={receipt.n}
          data-testid="produce-receipt"
          data-ok={receipt.outcome.ok}
          className="flex items-start gap-2.5 px-4 py-2 text-sm"
        >
          {receipt.outcome.ok ? (
            <CircleCheck aria-hidden size={15} className="mt-0.5 shrink-0 text-good" />
          ) : (
            <CircleX aria-hidden size={15} className="mt-0.5 shrink-0 text-bad" />
          )}
          <div className="min-w-0 flex-1">
            {receipt.outcome.ok ? (
              <>
                {receipt.outcome.written.length === 0 && <p>Sent with acks=0; the broker does not acknowledge it.</p>}
                {receipt.outcome.written.map(({ partition, offset }) => (
                  <p key={partition}>
                    Written to partition <strong data-testid="receipt-partition">{partition}</strong> at offset{" "}
                    <Link
                      {...recordRoute({ topic, partition, offset })}
                      className="link font-semibold num"
                      data-testid="receipt-offset"
                    >
                      {formatInteger(offset)}
                    </Link>
                  </p>
                ))}
              </>
            ) : (
              <>
                <p className="font-medium text-bad">{receipt.outcome.title}</p>
                <p className="text-ink-2">{receipt.outcome.text}</p>
              </>
            )}
          </div>
          <span className="text-right text-xs whitespace-nowrap text-ink-3 num">
            {receipt.tookMs.toFixed(receipt.tookMs < 10 ? 1 : 0)} ms
            <br />
            {formatTime(receipt.at, zone)}
          </span>
        </li>
      ))}
    </ol>
  );
}
