import type { StreamsOperator } from "@vitrine/api";
import { formatInteger, formatRate, plural } from "../../format/numbers.ts";
import { TopicLink } from "../../shell/links.tsx";
import { Drawer } from "../../ui/dialog.tsx";
import { Stat } from "../../ui/panel.tsx";
import { Status } from "../../ui/status.tsx";
import { dropReason } from "./drop-reasons.ts";

interface OperatorDrawerProps {
  operator: StreamsOperator;
  repartitionTopics: readonly string[];
  onClose: () => void;
}

/** One operator's counts, and why it dropped records. */
export function OperatorDrawer({ operator, repartitionTopics, onClose }: OperatorDrawerProps) {
  const { name, label, kind, stores, dropped } = operator;
  return (
    <Drawer title={label} description={name} onClose={onClose} testId="operator-drawer">
      <div className="flex flex-col gap-4">
        <dl className="grid grid-cols-3 gap-3">
          <Stat label="Records in">{formatInteger(operator.processed)}</Stat>
          <Stat label="In per second">{formatRate(operator.processed_rate)}</Stat>
          {kind !== "sink" && <Stat label="Out per second">{formatRate(operator.forwarded_rate)}</Stat>}
        </dl>
        {stores.length > 0 && (
          <dl>
            <dt className="text-xs text-ink-3">State stores</dt>
            <dd className="mt-0.5 font-medium wrap-anywhere">{stores.join(", ")}</dd>
          </dl>
        )}
        <h3 className="panel-title">Dropped records</h3>
        {dropped.length === 0 && <p className="text-ink-2">This operator has reported no dropped records.</p>}
        {dropped.map(({ reason, count, rate, last }) => (
          <div
            key={reason}
            data-testid={`drop-${reason}`}
            className="flex flex-col gap-1.5 rounded-md border border-line p-3"
          >
            <div className="flex flex-wrap justify-between gap-x-3">
              <Status tone="warn">{dropReason(reason).label}</Status>
              <span className="font-medium num">
                {plural(count, "record")}
                {rate !== null && rate > 0 && `, ${formatRate(rate)}/s`}
              </span>
            </div>
            <p className="text-ink-2">{dropReason(reason).explanation}</p>
            {last !== null && (
              <p className="wrap-anywhere">
                Last input record:{" "}
                <TopicLink
                  topic={last.topic}
                  search={{
                    tab: "messages",
                    from: String(last.offset),
                    p: String(last.partition),
                    record: `${last.partition}:${last.offset}`,
                  }}
                  className="link font-medium underline"
                  data-testid={`drop-${reason}-record`}
                >
                  {last.topic}, partition {last.partition}, offset {formatInteger(last.offset)}
                </TopicLink>
                {repartitionTopics.includes(last.topic) &&
                  ". Records of repartition topics are deleted soon after they are processed."}
              </p>
            )}
          </div>
        ))}
        <p className="text-xs text-ink-3">
          Counts start when an instance starts, and include records that were processed again after a failure. Records
          that a filter rejects do not count as dropped.
        </p>
      </div>
    </Drawer>
  );
}
