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
  emptyLabel,
  testId,
}: {
  /** The current topic, which is offered even beyond `topicsMax`. */
  currentTopic: string;
  value: string;
  onChange: (topic: string) => void;
  disabled?: boolean;
  className?: string;
  /** Makes the empty value a choice with this label. */
  emptyLabel?: string | undefined;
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
      {(value === "" || emptyLabel !== undefined) && <option value="">{emptyLabel ?? "Select a topic"}</option>}
    </Select>
  );
}
