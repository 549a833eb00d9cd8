import { groupColumns } from "@vitrine/api";
import { useLiveView, useRows } from "../../../live/selectors.ts";
import { Select } from "../../../ui/field.tsx";

const offeredMax = 1_000;

/** The consumer groups of a topic, sorted. */
export function useTopicGroups(topic: string): readonly string[] {
  useLiveView("groups");
  return useRows("groups")
    .filter((row) => groupColumns.get(row, "topics").includes(topic))
    .map((row) => groupColumns.get(row, "id"))
    .toSorted()
    .slice(0, offeredMax);
}

/** Selects one of a topic's consumer groups. An empty value means none. */
export function GroupSelect({
  topic,
  value,
  onChange,
  testId = "tail-group",
}: {
  topic: string;
  value: string;
  onChange: (group: string) => void;
  testId?: string;
}) {
  const isReady = useLiveView("groups");
  const groups = useTopicGroups(topic);
  return (
    <Select
      aria-label="Consumer group"
      value={value}
      onValue={onChange}
      className="field max-w-64"
      data-testid={testId}
      options={new Set(value === "" ? groups : [...groups, value])}
    >
      {value === "" && (
        <option value="">{!isReady ? "Loading groups" : groups.length === 0 ? "No groups" : "Select a group"}</option>
      )}
    </Select>
  );
}
