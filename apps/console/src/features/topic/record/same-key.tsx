import { FILTER_CHARS_MAX, quoteOperand } from "@vitrine/api";
import { ChevronDown, ChevronUp, History } from "lucide-react";
import { lazy, Suspense, useState } from "react";
import { useSerdes } from "../../../rest/use-serdes.ts";
import { type TailRecord, recordKey } from "../../../live/tail-record.ts";
import { explain } from "../../../rest/problem-error.ts";
import { nextOfKey } from "../../../rest/same-key.ts";
import { Button } from "../../../ui/button.tsx";
import { Dialog } from "../../../ui/dialog.tsx";
import { useViewState } from "../../../url/use-search.ts";
import { useIsolation } from "./use-isolation.ts";

const RecordDiff = lazy(() => import("./record-diff.tsx"));

/** Without a key index, the search may scan the whole partition. */
const WAIT_TIMEOUT_MS = 60_000;

const DIRECTIONS = {
  previous: {
    label: "Previous with key",
    testId: "record-key-previous",
    none: "This is the first record with this key.",
  },
  next: { label: "Next with key", testId: "record-key-next", none: "This is the latest record with this key." },
} as const;
type Direction = keyof typeof DIRECTIONS;

/** Buttons that go to the previous or next record with the same key, or search for all of them. */
export function SameKey({ topic, record, text }: { topic: string; record: TailRecord; text: string }) {
  const [, change] = useViewState();
  const [ends, setEnds] = useState<readonly Direction[]>([]);
  const [pending, setPending] = useState<Direction | null>(null);
  const [error, setError] = useState<string | null>(null);
  const [isComparing, setComparing] = useState(false);
  const filter = `key = ${quoteOperand(text)}`;
  const serdes = useSerdes(topic);
  const search = { topic, filter, serdes, isolation: useIsolation() };
  const go = async (direction: Direction) => {
    setPending(direction);
    setError(null);
    try {
      const found = await nextOfKey(search, record, direction, AbortSignal.timeout(WAIT_TIMEOUT_MS));
      if (found === null) setEnds((known) => [...known, direction]);
      else change({ record: recordKey(found) });
    } catch (error) {
      setError(explain(error).text);
    }
    setPending(null);
  };
  const tooLong = filter.length > FILTER_CHARS_MAX ? "The key is too long to search for." : null;
  return (
    <div className="flex flex-wrap items-center gap-2" role="group" aria-label="Records with this key">
      {(["previous", "next"] as const).map((direction) => {
        const { label, testId, none } = DIRECTIONS[direction];
        const Icon = direction === "previous" ? ChevronUp : ChevronDown;
        return (
          <Button
            key={direction}
            size="small"
            icon={<Icon aria-hidden size={13} />}
            disabledReason={tooLong ?? (ends.includes(direction) ? none : pending === null ? null : "Searching.")}
            onClick={() => void go(direction)}
            data-testid={testId}
          >
            {label}
          </Button>
        );
      })}
      <Button
        size="small"
        tone="ghost"
        icon={<History aria-hidden size={13} />}
        disabledReason={tooLong}
        onClick={() => change({ find: filter, q: filter, latest: undefined, record: undefined }, { push: true })}
        data-testid="record-same-key"
      >
        All with this key
      </Button>
      <Button size="small" disabledReason={tooLong} onClick={() => setComparing(true)} data-testid="record-compare">
        Compare
      </Button>
      {isComparing && (
        <Dialog
          title="Compare records with this key"
          description="Headers and values, with the earlier record first."
          width="wide"
          onClose={() => setComparing(false)}
          testId="record-diff"
        >
          <Suspense>
            <RecordDiff search={{ ...search, partition: record.partition }} record={record} />
          </Suspense>
        </Dialog>
      )}
      {error !== null && (
        <p role="alert" className="w-full text-xs text-bad">
          {error}
        </p>
      )}
    </div>
  );
}
