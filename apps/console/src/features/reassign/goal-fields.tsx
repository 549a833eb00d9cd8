import { useMemo } from "react";
import { useLiveView, useRowKeys } from "../../live/selectors.ts";
import { useBrokerIds } from "../../nodes/broker-ids.ts";
import { InputField, SelectField } from "../../ui/field.tsx";
import { TopicScopeFields } from "../../ui/topic-scope-fields.tsx";
import { hiddenLast } from "../topics/hidden-topics.ts";
import { describeThrottle, type Goal, type GoalErrors, type GoalForm, withReplica } from "./goal.ts";

const goalLabels: readonly (readonly [Goal, string])[] = [
  ["spread", "Balance across all brokers"],
  ["empty", "Drain a broker"],
  ["replication", "Change the replication factor"],
  ["move", "Move to chosen brokers"],
];

/** The reassignment form: goal, partitions and throttle. */
export function GoalFields({
  form,
  errors,
  onChange,
}: {
  form: GoalForm;
  errors: GoalErrors;
  onChange: (change: Record<string, string | undefined>) => void;
}) {
  useLiveView("topics");
  const topicKeys = useRowKeys("topics");
  const topics = useMemo(() => hiddenLast(topicKeys.toSorted(), (topic) => topic), [topicKeys]);
  const brokers = useBrokerIds();
  return (
    <div className="grid gap-4 sm:grid-cols-2 xl:grid-cols-4">
      <SelectField
        label="Goal"
        value={form.goal}
        onValue={(value) => onChange({ goal: value, fewer: undefined })}
        data-testid="reassign-goal"
        options={goalLabels}
      />
      {form.goal === "empty" && (
        <SelectField
          label="Broker"
          error={form.broker === "" ? null : errors.broker}
          value={form.broker}
          onValue={(value) => onChange({ broker: value, fewer: undefined })}
          data-testid="reassign-broker"
          emptyLabel="Select"
          options={brokers.map((id) => [id, `Broker ${id}`])}
        />
      )}
      {form.goal === "replication" && (
        <SelectField
          label="Replication factor"
          error={errors.factor}
          value={form.factor}
          onValue={(value) => onChange({ factor: value })}
          data-testid="reassign-factor"
          // The URL's value stays selectable even if it exceeds the broker count.
          options={new Set([...brokers.map((_, at) => String(at + 1)), form.factor])}
        />
      )}
      <TopicScopeFields
        topics={topics}
        all={form.goal === "move" ? "Select" : "All topics, including internal"}
        topic={form.topic}
        partitions={form.partitions}
        error={errors.partitions}
        isRequired={form.goal === "move"}
        onTopic={(topic) => onChange({ topic, partitions: undefined })}
        onPartitions={(partitions) => onChange({ partitions })}
        testId="reassign"
      />
      {form.goal === "move" &&
        Array.from({ length: form.replicas.length + (form.replicas.length < brokers.length ? 1 : 0) }, (_, index) => (
          <SelectField
            key={index}
            label={index === 0 ? "Replica 1 (preferred leader)" : `Replica ${index + 1}`}
            value={form.replicas[index] ?? ""}
            onValue={(value) =>
              onChange({ replicas: withReplica(form.replicas, index, value === "" ? null : Number(value)).join() })
            }
            data-testid={`reassign-replica-${index}`}
            emptyLabel="None"
            options={Array.from(new Set([...brokers, ...form.replicas.map(String)]), (id) => [id, `Broker ${id}`])}
          />
        ))}
      <InputField
        label="Throttle"
        error={errors.throttle}
        help={describeThrottle(form.throttle)}
        value={form.throttle}
        onValue={(value) => onChange({ throttle: value })}
        placeholder="10 MB"
        data-testid="reassign-throttle"
      />
    </div>
  );
}
