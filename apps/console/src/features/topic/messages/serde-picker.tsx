import { DEFAULT_SERDES, type TopicSerdes } from "@vitrine/api";
import { Check } from "lucide-react";
import { Popover } from "radix-ui";
import { chooseSerdes, useChosenSerdes } from "../../../prefs/chosen-serdes.ts";
import { useClusterId } from "../../../shell/cluster-id.ts";
import { Button } from "../../../ui/button.tsx";
import { SelectField } from "../../../ui/field.tsx";

const serdeLabels: readonly (readonly [TopicSerdes["key"], string])[] = [
  ["auto", "Text, JSON or schema"],
  ["long", "Long (BIGINT, counts)"],
  ["int", "Integer"],
  ["short", "Short"],
  ["double", "Double"],
  ["float", "Float"],
];
const windowLabels: readonly (readonly [TopicSerdes["window"], string])[] = [
  ["none", "None"],
  ["time", "Tumbling, hopping or sliding"],
  ["session", "Session"],
];

/** Selects how a topic's keys and values are shown and searched. */
export function SerdePicker({ topic, serdes }: { topic: string; serdes: TopicSerdes }) {
  const cluster = useClusterId();
  const isChosen = useChosenSerdes(cluster, topic) !== null;
  const isDeclared = !isChosen && serdes !== DEFAULT_SERDES;
  const fields = [
    ["key", "Key", serdes.key, serdeLabels],
    ["window", "Key window", serdes.window, windowLabels],
    ["value", "Value", serdes.value, serdeLabels],
  ] as const;
  return (
    <Popover.Root>
      <Popover.Trigger asChild>
        <Button
          icon={serdes === DEFAULT_SERDES ? undefined : <Check aria-label="set" size={14} />}
          data-testid="serdes"
        >
          Format
        </Button>
      </Popover.Trigger>
      <Popover.Portal>
        <Popover.Content
          aria-label="Key and value formats"
          align="start"
          sideOffset={4}
          collisionPadding={8}
          className="z-40 flex w-72 flex-col gap-3 rounded-xl border border-line bg-surface p-3 shadow-[var(--shadow-lg)]"
        >
          {fields.map(([name, label, value, options]) => (
            <SelectField
              key={name}
              label={label}
              value={value}
              onValue={(next) => chooseSerdes(cluster, topic, { ...serdes, [name]: next })}
              data-testid={`serdes-${name}`}
              options={options}
            />
          ))}
          <p className="flex items-center justify-between gap-2 text-xs text-ink-3">
            {isDeclared ? "From this topic's SQL stream or table." : "Saved for this topic in this browser."}
            <Button
              size="small"
              tone="ghost"
              onClick={() => chooseSerdes(cluster, topic, null)}
              data-testid="serdes-reset"
            >
              Reset
            </Button>
          </p>
        </Popover.Content>
      </Popover.Portal>
    </Popover.Root>
  );
}
