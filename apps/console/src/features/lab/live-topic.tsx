import { useLiveView, useRowKeys } from "../../live/selectors.ts";
import { TopicLink } from "../../shell/links.tsx";
import { EXPANDED_MAX } from "../log/partition-choice.ts";
import { PartitionPictures } from "../log/partition-pictures.tsx";

/** The partitions of a scenario's topic, live. The scenario breaks the brokers, so the pictures do not. */
export function LiveTopic({ topic }: { topic: string }) {
  const view = `topic:${topic}`;
  useLiveView(view);
  const count = useRowKeys(view).length;
  if (count === 0) return null;
  const partitions = Array.from({ length: Math.min(count, EXPANDED_MAX) }, (_, partition) => partition);
  return (
    <div className="min-w-0">
      <TopicLink topic={topic} className="link text-xs font-medium" />
      <PartitionPictures topic={topic} partitions={partitions} controls={[]} />
    </div>
  );
}
