import { useQuery } from "@tanstack/react-query";
import { ProblemError } from "@vitrine/live-client";
import { Send } from "lucide-react";
import { useState } from "react";
import { plural } from "../../format/numbers.ts";
import { explain } from "../../rest/problem-error.ts";
import { http } from "../../rest/http.ts";
import { searchEnvelopes } from "../../rest/search-envelopes.ts";
import { NONE_SENT, sendEnvelopes } from "../../rest/send-envelopes.ts";
import { useDialogMutation } from "../../rest/use-dialog-mutation.ts";
import { ActionButton } from "../../ui/button.tsx";
import { replayRoute } from "../topic/produce/dead-letter-replay.ts";
import { userPartitionCount } from "../topic/use-partition-count.ts";
import { ValuePreview } from "../topic/record/stored-part-text.tsx";
import { type DeadLetter, readDeadLetters } from "./read-dead-letters.ts";
import { useTopicId } from "../topic/use-log-starts.ts";

/** A connector's dead letter queue: each record with its error, and a button that resends it. */
export function DeadLetters({ topic }: { topic: string }) {
  // A recreated topic reuses the positions by which resent letters are remembered.
  const topicId = useTopicId(topic);
  return <LetterList key={topicId} topic={topic} topicId={topicId} />;
}

function LetterList({ topic, topicId }: { topic: string; topicId: string | null }) {
  const letters = useQuery({
    queryKey: ["connect", "dead-letters", topic, topicId],
    queryFn: ({ signal }) => readDeadLetters(topic, signal),
    refetchInterval: 5_000,
    retry: false,
    // Letters from an earlier visit may have been deleted since.
    gcTime: 0,
  });
  const [sent, setSent] = useState<ReadonlySet<string>>(new Set());
  const rows = letters.data ?? [];
  const open = rows.filter((letter) => letter.from !== null && !sent.has(positionOf(letter)));
  const remember = (done: readonly DeadLetter[]) => setSent(new Set([...sent, ...done.map(positionOf)]));
  return (
    <section aria-labelledby="dead-letters" className="flex flex-col gap-2" data-testid="dead-letters">
      <div className="flex flex-wrap items-center gap-x-3 gap-y-1">
        <h3 id="dead-letters" className="text-sm font-semibold">
          Dead letter queue
        </h3>
        <span className="text-xs text-ink-3">{topic}</span>
        {open.length > 1 && (
          <span className="ml-auto">
            <ResendButton letters={open} onSent={remember} />
          </span>
        )}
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
            {sent.has(positionOf(letter)) ? (
              <span className="text-xs text-ink-3">resent</span>
            ) : (
              <ResendButton letters={[letter]} onSent={remember} />
            )}
          </li>
        ))}
      </ul>
    </section>
  );
}

function ResendButton({
  letters,
  onSent,
}: {
  letters: readonly DeadLetter[];
  onSent: (letters: readonly DeadLetter[]) => void;
}) {
  const isOne = letters.length === 1;
  const send = useDialogMutation({
    request: () => sendAll(letters),
    done: () => `${plural(letters.length, "record")} resent`,
    onDone: () => onSent(letters),
  });
  const unknownTopic = letters[0]?.from === null ? "The record has no header that names its original topic." : null;
  return (
    <ActionButton
      icon={<Send aria-hidden size={13} />}
      disabledReason={unknownTopic ?? (send.isPending ? "The request is in progress." : null)}
      onClick={() => send.mutate()}
      data-testid={isOne ? "dead-letter-send" : "dead-letters-send"}
    >
      {isOne ? "Resend" : `Resend ${letters.length}`}
    </ActionButton>
  );
}

/** Resends each dead letter to its source topic. */
async function sendAll(letters: readonly DeadLetter[]): Promise<void> {
  const { signal } = new AbortController();
  const search = { topic: letters[0]!.topic, filter: "", partition: null, positions: letters.map(positionOf).join() };
  const routeOf = (line: string) =>
    replayRoute(line, { target: null, keepsErrorHeaders: false, partitionCountOf: userPartitionCount });
  let sent = NONE_SENT;
  await sendEnvelopes(http, searchEnvelopes(search, signal), routeOf, (now) => (sent = now), signal);
  if (sent.written < letters.length)
    throw new Error(
      `${sent.written} of ${letters.length} were resent: ${sent.reasons[0] ?? "the others were deleted"}`,
    );
}

function positionOf({ partition, offset }: DeadLetter): string {
  return `${partition}:${offset}`;
}

function isUnknown(error: unknown): boolean {
  if (error instanceof ProblemError) return error.problem.kafka_error === "UNKNOWN_TOPIC_OR_PARTITION";
  return error === null;
}
