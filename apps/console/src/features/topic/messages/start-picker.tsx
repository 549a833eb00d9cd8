import { useEffect, useState } from "react";
import { TIME_EXAMPLES, describeTime, parseTime, type TimeContext } from "../../../format/parse-time.ts";
import { usePreference } from "../../../prefs/preferences.ts";
import type { SearchRange } from "../../../rest/search-records.ts";
import { Button } from "../../../ui/button.tsx";
import { Select } from "../../../ui/field.tsx";
import { parseInteger } from "../../../url/search.ts";
import { GroupSelect } from "./group-select.tsx";
import { isNearEnd, lastCount, startText } from "./start-choice.ts";
import type { Start } from "./start-choice.ts";

const kinds: readonly { readonly id: Start["kind"]; readonly label: string }[] = [
  { id: "last", label: `Last ${lastCount}, then live` },
  { id: "latest", label: "From latest" },
  { id: "earliest", label: "From beginning" },
  { id: "offset", label: "From offset" },
  { id: "time", label: "From timestamp" },
  { id: "group", label: "Unread by group" },
];

type RangeChange = Record<"from" | "until" | "p", string | undefined>;

/** The picker's form state. A search reads it too, so that it never ignores a visible time. */
export function useStartForm(start: Start, { partition, untilMs }: SearchRange) {
  const initial = {
    kind: start.kind,
    text: initialText(start),
    until: untilMs === undefined ? "" : new Date(untilMs).toISOString(),
  };
  const [fields, setFields] = useState(initial);
  // Only a change of the URL resets what is being typed.
  // eslint-disable-next-line react-hooks/exhaustive-deps
  useEffect(() => setFields(initial), [startText(start), untilMs]);
  const at = { zone: usePreference("zone"), nowMs: Date.now() };
  const { kind, text, until } = fields;
  const next = startOf(kind, text, at);
  const hasEnd = kind === "time" && until.trim() !== "";
  const end = hasEnd ? timeStart(until, at) : null;
  const p = partition === null ? undefined : String(partition);
  let error: string | null = null;
  if (next === null && kind === "offset") error = "The offset must be an integer.";
  else if (next === null && kind === "group") error = "Select a consumer group.";
  else if (next === null || (hasEnd && end === null))
    error = `Enter a time such as ${TIME_EXAMPLES}, or an epoch timestamp.`;
  else if (next.kind === "time" && end !== null && end.timeMs <= next.timeMs)
    error = "The end must be after the start.";
  const change: RangeChange | null =
    next === null || error !== null
      ? null
      : {
          from: startText(next),
          until: end === null ? undefined : startText(end),
          p: kind === "offset" ? (p ?? "0") : p,
        };
  const description = [next, end]
    .flatMap((one) => (one?.kind === "time" ? describeTime(one.timeMs, at) : []))
    .join(" to ");
  return { fields, setFields, change, error, description, p };
}

/** Selects the start position and the partition. An offset or time applies when the form is submitted. */
export function StartPicker({
  topic,
  start,
  isLive,
  form: { fields, setFields, change, error, description, p },
  partitions,
  onChange,
}: {
  topic: string;
  start: Start;
  /** Whether the list follows new records. Otherwise it cannot start at the end. */
  isLive: boolean;
  form: ReturnType<typeof useStartForm>;
  partitions: number;
  onChange: (change: Partial<RangeChange>) => void;
}) {
  const { kind, text } = fields;
  const typed = kind === "offset" || kind === "time";
  const pick = (picked: Start["kind"]) => {
    setFields({ kind: picked, text: "", until: "" });
    if (picked !== "offset" && picked !== "time" && picked !== "group")
      onChange({ from: startText({ kind: picked }), until: undefined, p });
  };
  return (
    <form
      className="flex max-w-full flex-wrap items-center gap-2"
      onSubmit={(event) => {
        event.preventDefault();
        if (change) onChange(change);
      }}
    >
      <Select
        aria-label="Start position"
        value={kind}
        onValue={(value) => pick(kinds.find(({ id }) => id === value)?.id ?? "last")}
        data-testid="tail-start"
        options={kinds.filter(({ id }) => isLive || !isNearEnd(id)).map(({ id, label }) => [id, label])}
      />
      {kind === "group" && (
        <GroupSelect
          topic={topic}
          value={text}
          onChange={(group) => onChange({ from: startText({ kind: "group", group }), until: undefined, p })}
        />
      )}
      {typed && (
        <>
          <input
            aria-label={kind === "offset" ? "Offset" : "Time"}
            autoFocus
            value={text}
            onChange={(event) => setFields({ ...fields, text: event.target.value })}
            placeholder={kind === "offset" ? "42" : "yesterday 9:00"}
            className={`field ${kind === "offset" ? "w-28" : "w-52"}`}
            data-testid="tail-start-value"
          />
          {kind === "time" && (
            <label className="flex items-center gap-2 text-sm text-ink-2">
              to
              <input
                aria-label="End time, exclusive"
                value={fields.until}
                onChange={(event) => setFields({ ...fields, until: event.target.value })}
                placeholder="no end"
                className="field w-52"
                data-testid="tail-until"
              />
            </label>
          )}
          <Button type="submit" disabledReason={error} data-testid="tail-start-go">
            Go
          </Button>
          {description !== "" && (
            <span className="order-last text-xs text-ink-3" data-testid="tail-start-understood">
              {description}
            </span>
          )}
        </>
      )}
      <Select
        aria-label="Partition"
        value={p ?? ""}
        onValue={(value) => onChange({ p: value === "" ? undefined : value })}
        data-testid="tail-partition"
        options={Array.from({ length: Math.min(partitions, 1_000) }, (_, at) => [at, `Partition ${at}`])}
      >
        {start.kind !== "offset" && <option value="">All partitions</option>}
      </Select>
    </form>
  );
}

function startOf(kind: Start["kind"], text: string, at: TimeContext): Start | null {
  if (kind === "group") return text === "" ? null : { kind, group: text };
  return kind === "offset" ? offsetStart(text) : kind === "time" ? timeStart(text, at) : { kind };
}

function initialText(start: Start): string {
  if (start.kind === "group") return start.group;
  return start.kind === "offset"
    ? String(start.offset)
    : start.kind === "time"
      ? new Date(start.timeMs).toISOString()
      : "";
}

function offsetStart(text: string): Start | null {
  const offset = parseInteger(text.replaceAll(",", "").trim(), { min: 0, max: Number.MAX_SAFE_INTEGER });
  return offset === null ? null : { kind: "offset", offset };
}

function timeStart(text: string, at: TimeContext): Extract<Start, { kind: "time" }> | null {
  const timeMs = parseTime(text, at);
  return timeMs === null ? null : { kind: "time", timeMs };
}
