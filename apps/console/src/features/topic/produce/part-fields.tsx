/** Produce form controls for a key, a value or a header value. */
import { useQuery } from "@tanstack/react-query";
import type { ComponentProps } from "react";
import { explain } from "../../../rest/problem-error.ts";
import { readSubjects } from "../../../rest/schemas.ts";
import { classNames } from "../../../ui/class-names.ts";
import { InputField, SelectField, Select } from "../../../ui/field.tsx";
import { type Part, type PartFormat, type SchemaChoice, shownText, withFormat, withTyped } from "./draft-part.ts";

interface PartProps {
  readonly part: Part;
  readonly onChange: (part: Part) => void;
  readonly testId: string;
}

const formatLabels = { null: "Null", text: "Text", json: "JSON", base64: "Base64", schema: "Schema" } as const;

export function FormatSelect({
  part,
  onChange,
  testId,
  label,
  formats,
}: PartProps & { label: string; formats: readonly PartFormat[] }) {
  return (
    <Select
      aria-label={label}
      className="field shrink-0"
      value={part.format}
      onChange={(event) => onChange(withFormat(part, formats[event.target.selectedIndex] ?? part.format))}
      data-testid={testId}
      options={formats.map((format) => [format, formatLabels[format]])}
    />
  );
}

/**
 * One line, unless `rows` is given or the text has line breaks, which an input would drop. Typing into a null part
 * makes it text.
 */
export function PartText({
  part,
  onChange,
  testId,
  rows,
  ...rest
}: PartProps & Pick<ComponentProps<"textarea">, "rows" | "id" | "placeholder" | "aria-label">) {
  const present: Part = part.format === "null" ? { ...part, format: "text", text: "" } : part;
  const isLine = rows === undefined && part.format !== "schema" && !/[\r\n]/.test(present.text);
  const props = {
    ...rest,
    className: classNames("field w-full min-w-0", isLine && "mono"),
    value: shownText(present.text),
    spellCheck: false,
    autoComplete: "off",
    onChange: (event: { target: { value: string } }) => onChange(withTyped(present, event.target.value)),
    "data-testid": testId,
  };
  return isLine ? <input {...props} /> : <textarea {...props} rows={rows ?? 3} />;
}

/** The latest version of every subject, `subject` first, and the version that the record was written with. */
export function SchemaSelect({
  part,
  onChange,
  testId,
  label,
  subject,
}: PartProps & { label: string; subject: string }) {
  const subjects = useSchemaChoices();
  const latest = subjects.choices.toSorted((a, b) => Number(b.subject === subject) - Number(a.subject === subject));
  const { schema } = part;
  const choices = new Map(
    [part.original?.schema, ...latest, schema].flatMap((one) => (one ? [[nameOf(one), one] as const] : [])),
  );
  return (
    <div className="grid gap-x-4 gap-y-1.5 sm:grid-cols-2">
      <SelectField
        label={label}
        error={subjects.error !== null ? explain(subjects.error).text : null}
        help={subjects.isLoaded && latest.length === 0 ? "No schema is registered yet." : undefined}
        value={schema === null ? "" : nameOf(schema)}
        onValue={(value) => {
          const chosen = choices.get(value);
          // Another version of a subject has the same messages.
          const message = chosen?.subject === schema?.subject ? schema?.message : chosen?.message;
          if (chosen) onChange({ ...part, schema: { ...chosen, message: message ?? "" } });
        }}
        data-testid={testId}
        options={Array.from(choices, ([name, { type, id }]) => [name, `${name} (${type}, ID ${id})`])}
      >
        {schema === null && <option value="">Select a schema</option>}
      </SelectField>
      {schema?.type === "PROTOBUF" && (
        <InputField
          label="Message"
          className="field mono"
          placeholder="first message in the file"
          value={schema.message}
          onValue={(value) => onChange({ ...part, schema: { ...schema, message: value } })}
          data-testid={`${testId}-message`}
        />
      )}
    </div>
  );
}

function nameOf({ subject, version }: SchemaChoice): string {
  return `${subject} v${version}`;
}

/** Warns that an edit would change other bytes, or explains why the part is not decoded. */
export function PartWarning({ part }: { part: Part }) {
  const warning = part.original?.warning ?? null;
  return warning === null ? null : <p className="text-xs text-warn">{warning}</p>;
}

/** The latest version of each subject. */
export function useSchemaChoices() {
  const { data, error } = useQuery({
    queryKey: ["schema-choices"],
    queryFn: ({ signal }) => readSubjects(signal),
    staleTime: 0,
  });
  const choices = (data ?? []).map(({ id, schemaType: type = "AVRO", subject, version }): SchemaChoice => ({
    id,
    type,
    subject,
    version,
    message: "",
  }));
  return { choices, error, isLoaded: data !== undefined };
}
