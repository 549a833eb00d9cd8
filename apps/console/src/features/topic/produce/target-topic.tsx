import { classNames } from "../../../ui/class-names.ts";
import { Options } from "../../../ui/options.tsx";
import { useUserTopics } from "../../topics/hidden-topics.ts";

const topicsMax = 1_000;

/** The topic that records are sent to. */
export function TargetTopic({
  currentTopic,
  value,
  onChange,
  disabled = false,
  className,
  testId,
}: {
  /** The current topic, which is offered even beyond `topicsMax`. */
  currentTopic: string;
  value: string;
  onChange: (topic: string) => void;
  disabled?: boolean;
  className?: string;
  testId: string;
}) {
  const topics = useUserTopics();
  return (
    <select
      aria-label="Target topic"
      value={value}
      disabled={disabled}
      onChange={(event) => onChange(event.target.value)}
      className={classNames("field", className)}
      data-testid={testId}
    >
      {value === "" && <option value="">Select a topic</option>}
      <Options of={[...new Set([currentTopic, ...topics.slice(0, topicsMax)])].sort()} />
    </select>
  );
}
