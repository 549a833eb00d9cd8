import type { ComponentProps, ReactNode } from "react";
import { useId } from "react";
import { Options } from "./options.tsx";

interface FieldText {
  label: ReactNode;
  help?: ReactNode;
  error?: string | null | undefined;
}

/** A labelled control with help text or an error. The child receives its id and ARIA attributes. */
export function Field({
  label,
  help,
  error,
  children,
  className,
}: FieldText & {
  className?: string;
  children: (aria: { id: string; "aria-describedby": string | undefined; "aria-invalid": boolean }) => ReactNode;
}) {
  const id = useId();
  const noteId = `${id}-note`;
  const hasError = error !== undefined && error !== null && error !== "";
  const hasNote = hasError || help !== undefined;
  return (
    <div className={className ?? "flex min-w-0 flex-col gap-1"}>
      <label htmlFor={id} className="text-xs font-medium text-ink-2">
        {label}
      </label>
      {children({ id, "aria-describedby": hasNote ? noteId : undefined, "aria-invalid": hasError })}
      {hasNote && (
        <p
          id={noteId}
          className={hasError ? "text-xs font-medium text-bad" : "text-xs text-ink-3"}
          role={hasError ? "alert" : undefined}
        >
          {hasError ? error : help}
        </p>
      )}
    </div>
  );
}

type ControlProps<Tag extends "input" | "textarea" | "select"> = ComponentProps<Tag> & {
  /** Receives the new value, in place of `onChange`. */
  onValue?: (value: string) => void;
};

function controlProps(onValue: ((value: string) => void) | undefined) {
  return { className: "field", onChange: (event: { target: { value: string } }) => onValue?.(event.target.value) };
}

/** A `Field` with an input, which receives the remaining props. Names and numbers need no spell check or autofill. */
export function InputField({ label, help, error, onValue, ...input }: FieldText & ControlProps<"input">) {
  return (
    <Field label={label} help={help} error={error}>
      {(aria) => <input {...aria} {...controlProps(onValue)} autoComplete="off" spellCheck={false} {...input} />}
    </Field>
  );
}

/** A `Field` with a text area for code, which receives the remaining props. */
export function TextareaField({ label, help, error, onValue, ...area }: FieldText & ControlProps<"textarea">) {
  return (
    <Field label={label} help={help} error={error}>
      {(aria) => (
        <textarea {...aria} {...controlProps(onValue)} className="field mono leading-5" spellCheck={false} {...area} />
      )}
    </Field>
  );
}

interface SelectProps extends ControlProps<"select"> {
  /** The label of a first option whose value is the empty string. */
  emptyLabel?: string;
  /** Listed after the children. */
  options?: ComponentProps<typeof Options>["of"];
}

export function Select({ emptyLabel, options = [], onValue, children, ...select }: SelectProps) {
  return (
    <select {...controlProps(onValue)} {...select}>
      {emptyLabel !== undefined && <option value="">{emptyLabel}</option>}
      {children}
      <Options of={options} />
    </select>
  );
}

/** A `Field` with a `Select`, which receives the remaining props. */
export function SelectField({ label, help, error, ...select }: FieldText & SelectProps) {
  return (
    <Field label={label} help={help} error={error}>
      {(aria) => <Select {...aria} {...select} />}
    </Field>
  );
}

interface CheckboxProps {
  label: ReactNode;
  value: boolean;
  onChange: (value: boolean) => void;
  disabled?: boolean;
  testId?: string;
}

export function Checkbox({ label, value, onChange, disabled, testId }: CheckboxProps) {
  return (
    <label className="flex min-h-6 items-center gap-2 text-sm text-ink-2">
      <input
        type="checkbox"
        className="size-4 shrink-0 accent-(--accent)"
        checked={value}
        disabled={disabled}
        onChange={(event) => onChange(event.target.checked)}
        data-testid={testId}
      />
      {label}
    </label>
  );
}
