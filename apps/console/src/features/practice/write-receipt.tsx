import { ArrowRight, Check, LoaderCircle } from "lucide-react";
import { useStore } from "zustand";
import { formatInteger } from "../../format/numbers.ts";
import { formatSecond } from "../../format/time.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { classNames } from "../../ui/class-names.ts";
import { inMilliseconds } from "../partition/trace-progress.tsx";
import { inOrder } from "../partition/trace-stages.ts";
import type { Acks, Failure, PracticeProducer, ProducerState, Write } from "./practice-producer.ts";

const MEANINGS: Readonly<Record<Acks, string>> = {
  "0": "With acks=0, the producer does not wait, and never learns whether a record arrived.",
  "1": "With acks=1, a record is acknowledged once the leader has it. It is lost if the leader fails before a follower copies it.",
  all: "With acks=all, a record is acknowledged once every in-sync replica has it, so it survives if any one of them does.",
};

/** The real stages are milliseconds apart. They are revealed at this interval, so that their order can be seen. */
const STEP_DELAY_MS = 300;

/** What became of the practice records: the journey of a single one, or the counts of a flow. */
export function WriteReceipt({ producer }: { producer: PracticeProducer }) {
  const { write, flow, acks, isFlowing } = useStore(producer.store);
  return (
    <div className="flex min-h-5 flex-col justify-center gap-y-0.5 text-ink-2">
      <div role="status" data-testid="practice-receipt" data-outcome={write?.outcome.kind} className="empty:hidden">
        {write !== null && <Journey key={write.number} write={write} />}
      </div>
      {(flow !== null || write === null) && (
        <p>
          {flow !== null && <FlowCounts flow={flow} />}
          {flow?.error ? <FailureText failure={flow.error} isFinal={!isFlowing} /> : MEANINGS[acks]}
        </p>
      )}
    </div>
  );
}

/** The error of a running flow changes with each write, so screen readers are not alerted to it. */
function FailureText({ failure: { text, atMs }, isFinal }: { failure: Failure; isFinal: boolean }) {
  return (
    <span role={isFinal ? "alert" : undefined} className="text-bad" data-testid="practice-error">
      At {formatSecond(atMs, usePreference("zone"))}: {text}
    </span>
  );
}

function FlowCounts({ flow }: { flow: NonNullable<ProducerState["flow"]> }) {
  const { acknowledged, sent, failed, unknown, waiting } = flow;
  const counts = [
    ...(acknowledged > 0 || sent === 0 ? [`${formatInteger(acknowledged)} acknowledged`] : []),
    ...(sent > 0 ? [`${formatInteger(sent)} sent without acknowledgement`] : []),
    // One is usually on its way, which is not worth a mention.
    ...(waiting > 1 ? [`${waiting} waiting`] : []),
    ...(failed > 0 ? [`${formatInteger(failed)} failed`] : []),
    ...(unknown > 0 ? [`${formatInteger(unknown)} unknown (they may have been stored)`] : []),
  ];
  return (
    <span
      data-testid="practice-counts"
      data-acknowledged={acknowledged}
      data-waiting={waiting}
      className="mr-2 font-medium text-ink tabular-nums"
    >
      {counts.join(", ")}.
    </span>
  );
}

function Journey({ write }: { write: Write }) {
  const { key, acks, outcome } = write;
  const name = <span className="font-medium wrap-anywhere text-ink">{key}</span>;
  switch (outcome.kind) {
    case "waiting":
      return (
        <p className="flex items-center gap-1.5">
          <LoaderCircle aria-hidden size={13} className="shrink-0 motion-safe:animate-spin" />
          <span>
            {name} is waiting for {acks === "all" ? "every in-sync replica" : "the leader"}.
          </span>
        </p>
      );
    case "sent":
      return (
        <p>
          {name} was sent, and is not acknowledged. {MEANINGS[acks]}
        </p>
      );
    case "failed":
    case "unknown":
      return (
        <p>
          {name} was not acknowledged, {outcome.kind === "failed" ? "and not stored" : "but may have been stored"}.{" "}
          <FailureText failure={outcome} isFinal />
        </p>
      );
    case "acknowledged":
      return (
        <ol className="flex flex-wrap items-center gap-x-1.5 gap-y-0.5">
          <li>
            The key {name} selects partition {outcome.partition}. At offset {formatInteger(outcome.offset)}:
          </li>
          {stepsOf(write, outcome).map(({ text, ms, isAcknowledgement }, at) => (
            <li
              key={text}
              data-testid="practice-step"
              style={{ animationDelay: `${at * STEP_DELAY_MS}ms` }}
              className="flex items-center gap-1.5 motion-safe:animate-[appear_200ms_ease-out_backwards]"
            >
              {at > 0 && <ArrowRight aria-hidden size={12} className="text-ink-3" />}
              <span
                className={classNames(
                  "flex items-center gap-1 rounded px-1.5",
                  isAcknowledgement ? "bg-good-soft font-semibold text-good" : "bg-hover",
                )}
              >
                {isAcknowledgement && <Check aria-hidden size={12} strokeWidth={3} />}
                {text} <span className="font-normal num">{inMilliseconds(ms)}</span>
              </span>
            </li>
          ))}
        </ol>
      );
  }
}

interface Step {
  readonly text: string;
  readonly ms: number;
  readonly isAcknowledgement: boolean;
}

/**
 * When each replica got the record, and when it was acknowledged, as its leader measured them. The leader's step is its
 * append. It syncs its disk while the followers copy, so that can end after theirs, at 9 ms against 5 ms for example.
 */
function stepsOf({ trace, acks }: Write, outcome: { partition: number; offset: number; tookMs: number }): Step[] {
  const acknowledgement = { text: `acknowledged (acks=${acks})`, isAcknowledgement: true };
  const stages = trace?.partition === outcome.partition && trace.offset === outcome.offset ? trace.stages : [];
  if (!stages.some(({ stage }) => stage === "answered")) return [{ ...acknowledgement, ms: outcome.tookMs }];
  const followers = new Set(stages.filter(({ stage }) => stage === "sent").map(({ broker }) => broker));
  return inOrder(stages).flatMap(({ stage, broker, ms }) => {
    if (stage === "answered") return { ...acknowledgement, ms };
    if (stage === "appended") return { text: "written by the leader", ms, isAcknowledgement: false };
    if (stage !== "stored" || !followers.has(broker)) return [];
    return { text: `copied by broker ${broker}`, ms, isAcknowledgement: false };
  });
}
