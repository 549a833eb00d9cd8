import type { TopicFields } from "@vitrine/api";
import { formatBytes, formatInteger, formatRate, plural } from "../../../format/numbers.ts";
import { topicSizeOf } from "../../../live/known.ts";
import { Status } from "../../../ui/status.tsx";
import type { Tone } from "../../../ui/status.tsx";
import type { Outcome } from "./run-all.ts";
import { inapplicableReason } from "./topic-action.ts";
import type { TopicAction } from "./topic-action.ts";
import { deletionIn, type Loss, type Losses } from "./preview-losses.ts";

/** The topics of a bulk action, with their size and usage, and later their results. */
export function TopicList({
  topics,
  action,
  outcomes,
  losses,
}: {
  topics: readonly TopicFields[];
  action: TopicAction | null;
  outcomes: ReadonlyMap<string, Outcome>;
  losses: Losses | undefined;
}) {
  return (
    <div
      className="max-h-64 overflow-y-auto rounded-md border border-line"
      tabIndex={0}
      role="region"
      aria-label="Topics"
    >
      <table className="w-full text-sm" data-testid="many-topics-table">
        <thead className="sticky top-0 bg-raised text-xs text-ink-3">
          <tr>
            <th className="px-3 py-1.5 text-left font-medium">Topic</th>
            <th className="px-3 py-1.5 text-right font-medium">Offsets</th>
            <th className="px-3 py-1.5 text-right font-medium max-sm:hidden">Size</th>
            <th className="px-3 py-1.5 text-left font-medium">{outcomes.size === 0 ? "In use" : "Result"}</th>
          </tr>
        </thead>
        <tbody>
          {topics.map((topic) => (
            <tr key={topic.name} className="border-t border-line" data-testid={`many-${topic.name}`}>
              <td className="px-3 py-1 font-medium break-all">{topic.name}</td>
              <td className="px-3 py-1 text-right num">
                {formatInteger(
                  (action?.kind === "config" ? null : deletionIn(losses, topic.name)?.records) ?? topic.records,
                )}
              </td>
              <td className="px-3 py-1 text-right num max-sm:hidden">{formatBytes(topicSizeOf(topic))}</td>
              <td className="px-3 py-1">
                <Note topic={topic} action={action} outcome={outcomes.get(topic.name)} loss={losses?.get(topic.name)} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

const tones: Readonly<Record<Outcome["state"], Tone>> = {
  waiting: "quiet",
  running: "accent",
  done: "good",
  failed: "bad",
};

function Note({
  topic,
  action,
  outcome,
  loss,
}: {
  topic: TopicFields;
  action: TopicAction | null;
  outcome: Outcome | undefined;
  loss: Loss | undefined;
}) {
  if (outcome)
    return (
      <span data-testid={`many-${topic.name}-outcome`} data-state={outcome.state}>
        <Status tone={tones[outcome.state]} className="whitespace-normal">
          {outcome.text || "in progress"}
        </Status>
      </span>
    );
  const reason = action && inapplicableReason(action, topic);
  if (reason) return <Status tone="warn">{reason}</Status>;
  if (loss && "message" in loss) return <Status tone="bad">{loss.message}</Status>;
  if (action?.kind === "config" && loss?.limit)
    return <Status tone="warn">{`loses up to ${plural(loss.limit, "record")}`}</Status>;
  const uses = [
    ...(topic.in_msgs > 0 ? [`receiving ${formatRate(topic.in_offsets)} offsets/s`] : []),
    ...(topic.groups > 0 ? [`consumed by ${plural(topic.groups, "group")}`] : []),
  ];
  return <span className="text-ink-2">{uses.length === 0 ? "no" : uses.join("; ")}</span>;
}
