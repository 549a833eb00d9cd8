import type { ReactNode } from "react";

const OPTION = "cursor-pointer has-focus-visible:outline-2 has-focus-visible:outline-accent";
const LOOKS = {
  /** A form field. */
  field: {
    legend: "mb-1 text-xs font-medium text-ink-2",
    row: "flex flex-wrap gap-1.5",
    option:
      "inline-flex h-8 items-center gap-2 rounded-md border border-line-strong px-2.5 text-sm has-checked:border-accent has-checked:bg-accent-soft",
    input: "accent-(--accent)",
  },
  /** A compact switch for a toolbar. */
  segments: {
    legend: "sr-only",
    row: "flex w-fit gap-px rounded-md border border-line-strong bg-raised p-0.5",
    option: "rounded px-2 py-0.5 text-xs text-ink-2 has-checked:bg-bar has-checked:font-medium has-checked:text-ink",
    input: "sr-only",
  },
} as const;

/** A group of radio buttons. */
export function Choice<T extends string>({
  label,
  name,
  value,
  options,
  onChange,
  look = "field",
}: {
  label: string;
  name: string;
  value: T;
  options: readonly (readonly [T, ReactNode])[];
  onChange: (value: T) => void;
  look?: keyof typeof LOOKS;
}) {
  const classes = LOOKS[look];
  return (
    <fieldset>
      <legend className={classes.legend}>{label}</legend>
      <div className={classes.row}>
        {options.map(([option, text]) => (
          <label key={option} className={`${OPTION} ${classes.option}`}>
            <input
              type="radio"
              name={name}
              value={option}
              checked={value === option}
              onChange={() => onChange(option)}
              className={classes.input}
              data-testid={`setting-${name}-${option || "none"}`}
            />
            {text}
          </label>
        ))}
      </div>
    </fieldset>
  );
}
