import { classNames } from "../../../ui/class-names.ts";
import { Select } from "../../../ui/field.tsx";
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
    <Select
      aria-label="Target topic"
      value={value}
      disabled={disabled}
      onValue={onChange}
      className={classNames("field", className)}
      data-testid={testId}
      options={[...new Set([currentTopic, ...topics.slice(0, topicsMax)])].sort()}
    >
      {value === "" && <option value="">Select a topic</option>}
    </Select>
  );
}
