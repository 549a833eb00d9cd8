import { useQuery } from "@tanstack/react-query";
import type { ResendReply } from "@vitrine/api";
import { ProblemError } from "@vitrine/live-client";
import { Send } from "lucide-react";
import { toast } from "sonner";
import { plural } from "../../format/numbers.ts";
import { explain } from "../../rest/problem-error.ts";
import { useAction } from "../../rest/use-action.ts";
import { ActionButton } from "../../ui/button.tsx";
import { ValuePreview } from "../topic/record/stored-part-text.tsx";
import { useTopicId } from "../topic/use-log-starts.ts";
import { type DeadLetter, positionOf, readDeadLetters, resendPath } from "./read-dead-letters.ts";

const LETTERS_KEY = ["connect", "dead-letters"];

/** A connector's dead letter queue: each record with its error, and a button that resends it. */
export function DeadLetters({ topic }: { topic: string }) {
  // A recreated topic reuses the positions.
  const topicId = useTopicId(topic);
  const letters = useQuery({
    queryKey: [...LETTERS_KEY, topic, topicId],
    queryFn: ({ signal }) => readDeadLetters(topic, signal),
    refetchInterval: 5_000,
    retry: false,
    // Letters from an earlier visit may have been deleted since.
    gcTime: 0,
  });
  const { letters: rows = [], resent: done } = letters.data ?? {};
  const isPending = (letter: DeadLetter) => done?.includes(positionOf(letter)) === false;
  const open = rows.filter((letter) => letter.from !== null && isPending(letter));
  const resend = useAction({
    id: "connector.resend",
    refresh: LETTERS_KEY,
    request: (http, _, chosen: readonly DeadLetter[]) =>
      http.json<ResendReply>("POST", resendPath(topic), {
        query: { positions: chosen.map(positionOf).join(), topic_id: topicId ?? undefined },
      }),
    done: ({ resent }) => (resent === 0 ? null : `${plural(resent, "record")} resent`),
    onDone: ({ skipped }) => {
      if (skipped[0])
        toast.warning(`${plural(skipped.length, "record")} skipped`, {
          description: `Offset ${skipped[0].offset}: ${skipped[0].reason}.`,
        });
    },
  });
  const resendButton = (chosen: readonly DeadLetter[]) => (
    <ActionButton
      icon={<Send aria-hidden size={13} />}
      disabledReason={
        chosen[0]?.from === null ? "The record has no header that names its original topic." : resend.blockedReason
      }
      onClick={() => resend.run(chosen)}
      data-testid={chosen.length === 1 ? "dead-letter-send" : "dead-letters-send"}
    >
      {chosen.length === 1 ? "Resend" : `Resend ${chosen.length}`}
    </ActionButton>
  );
  return (
    <section aria-labelledby="dead-letters" className="flex flex-col gap-2" data-testid="dead-letters">
      <div className="flex flex-wrap items-center gap-x-3 gap-y-1">
        <h3 id="dead-letters" className="text-sm font-semibold">
          Dead letter queue
        </h3>
        <span className="text-xs text-ink-3">{topic}</span>
        {open.length > 1 && <span className="ml-auto">{resendButton(open)}</span>}
      </div>
      {/* The topic does not exist until the first record is skipped. */}
      {rows.length === 0 && (
        <p className="text-sm text-ink-2">
          {letters.isPending ? "Loading." : isUnknown(letters.error) ? "No records." : explain(letters.error).text}
        </p>
      )}
      <ul className="flex flex-col divide-y divide-line">
        {rows.map((letter) => (
          <li key={positionOf(letter)} className="flex items-start gap-3 py-2 text-sm" data-testid="dead-letter">
            <div className="min-w-0 flex-1">
              <p className="break-words text-ink" data-testid="dead-letter-reason">
                {letter.reason ?? "No error details: errors.deadletterqueue.context.headers.enable is false."}
              </p>
              <p className="mono truncate text-xs text-ink-3">
                {letter.from !== null && `${letter.from.topic}-${letter.from.partition}@${letter.from.offset} `}
                {letter.value === null ? (
                  "null"
                ) : (
                  <ValuePreview topic={letter.from?.topic ?? topic} base64={letter.value} />
                )}
              </p>
            </div>
            {isPending(letter) ? resendButton([letter]) : <span className="text-xs text-ink-3">resent</span>}
          </li>
        ))}
      </ul>
    </section>
  );
}

function isUnknown(error: unknown): boolean {
  if (error instanceof ProblemError) return error.problem.kafka_error === "UNKNOWN_TOPIC_OR_PARTITION";
  return error === null;
}
