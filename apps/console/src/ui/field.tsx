import type { ComponentProps, ReactNode } from "react";
import { useId } from "react";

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

/** A `Field` with an input, which receives the remaining props. */
export function InputField({ label, help, error, ...input }: FieldText & ComponentProps<"input">) {
  return (
    <Field label={label} help={help} error={error}>
      {(aria) => <input {...aria} className="field" {...input} />}
    </Field>
  );
}

/** A `Field` with a select, which receives the remaining props and the options. */
export function SelectField({ label, help, error, ...select }: FieldText & ComponentProps<"select">) {
  return (
    <Field label={label} help={help} error={error}>
      {(aria) => <select {...aria} className="field" {...select} />}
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
