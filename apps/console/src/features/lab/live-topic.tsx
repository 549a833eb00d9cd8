import { useLiveView, useRowKeys } from "../../live/selectors.ts";
import { TopicLink } from "../../shell/links.tsx";
import { PartitionPictures } from "../log/partition-pictures.tsx";

/** More pictures would push the scenario's steps off the screen. The topic's page has the others. */
const PARTITIONS_DRAWN = 3;

/** The first partitions of a scenario's topic, live. The scenario breaks the brokers, so the pictures do not. */
export function LiveTopic({ topic }: { topic: string }) {
  const view = `topic:${topic}`;
  useLiveView(view);
  const count = useRowKeys(view).length;
  if (count === 0) return null;
  const partitions = Array.from({ length: Math.min(count, PARTITIONS_DRAWN) }, (_, partition) => partition);
  return (
    <div className="min-w-0">
      <TopicLink topic={topic} className="link text-xs font-medium" />
      {count > PARTITIONS_DRAWN && (
        <span className="ml-2 text-xs text-ink-3">
          {PARTITIONS_DRAWN} of {count} partitions
        </span>
      )}
      <PartitionPictures topic={topic} partitions={partitions} isPassive />
    </div>
  );
}
