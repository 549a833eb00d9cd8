import { InputField, SelectField } from "./field.tsx";

/** Form fields that select a topic and some of its partitions. */
export function TopicScopeFields({
  topics,
  all,
  topic,
  partitions,
  error,
  isRequired = false,
  onTopic,
  onPartitions,
  testId,
}: {
  topics: readonly string[];
  /** The label of the option that selects all topics. */
  all: string;
  topic: string;
  partitions: string;
  error: string | undefined;
  /** The partitions must be listed. */
  isRequired?: boolean;
  onTopic: (topic: string) => void;
  onPartitions: (partitions: string) => void;
  testId: string;
}) {
  return (
    <>
      <SelectField
        label="Topic"
        value={topic}
        onValue={onTopic}
        data-testid={`${testId}-topic`}
        emptyLabel={all}
        // The URL's topic stays selectable even if it is not loaded yet.
        options={new Set(topic === "" ? topics : [topic, ...topics])}
      />
      {topic !== "" && (
        <InputField
          label="Partitions"
          error={error}
          help={isRequired ? undefined : "Leave empty for all partitions"}
          value={partitions}
          onValue={onPartitions}
          placeholder="0, 2, 10-19"
          data-testid={`${testId}-partitions`}
        />
      )}
    </>
  );
}
