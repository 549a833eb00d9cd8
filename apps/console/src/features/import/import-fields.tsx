import { CSV_HEADER_LINE_MAX } from "@vitrine/core";
import { explain } from "../../rest/problem-error.ts";
import type { SchemaVersion } from "../../rest/schemas.ts";
import { Checkbox, InputField, SelectField } from "../../ui/field.tsx";
import { oneOf } from "../../url/search.ts";
import { typeLabels } from "../schemas/schema-labels.ts";
import { FILE_FORMATS } from "./read-items.ts";
import type { ImportForm } from "./use-import-form.ts";

type Choices = readonly (readonly [value: string, label: string])[];

const formats: Choices = [
  ["ndjson", "NDJSON"],
  ["json", "JSON array"],
  ["csv", "CSV with a header"],
  ["lines", "Plain lines"],
];
const delimiters: Choices = [
  ["", "Detect"],
  ["comma", "Comma"],
  ["semicolon", "Semicolon"],
  ["tab", "Tab"],
  ["pipe", "Pipe"],
];
const encodings: Choices = [
  ["utf-8", "UTF-8 or UTF-16"],
  ...["Windows-1252", "Windows-1250", "Windows-1251", "Macintosh", "Shift_JIS", "GBK", "Big5", "EUC-KR"].map(
    (name) => [name.toLowerCase(), name] as const,
  ),
];

/** How the file is read and converted to records. */
export function ImportFields({ form }: { form: ImportForm }) {
  const { choices, choose, options, keyFields, valueSchema, keySchema, schemaError } = form;
  const { format, hasEnvelopes, query } = options;
  const keyLabel = (field: string) => (format === "csv" ? field : field.replace(/^\./, ""));
  return (
    <>
      <div className="grid grid-cols-2 gap-3 sm:grid-cols-3">
        <SelectField
          label="Format"
          value={format}
          options={formats}
          onValue={(value) => choose({ format: oneOf(value, FILE_FORMATS) })}
        />
        <SelectField
          label="Encoding"
          value={choices.encoding}
          options={encodings}
          onValue={(encoding) => choose({ encoding })}
        />
        {keyFields.length > 0 && (
          <SelectField
            label="Key field"
            value={options.keyField}
            options={[["", "No key"], ...keyFields.map((field) => [field, keyLabel(field)] as const)]}
            onValue={(keyField) => choose({ keyField })}
          />
        )}
        {format === "csv" && (
          <>
            <SelectField
              label="Delimiter"
              value={choices.delimiter}
              options={delimiters}
              onValue={(delimiter) => choose({ delimiter })}
            />
            <InputField
              label="Header line"
              type="number"
              min={1}
              max={CSV_HEADER_LINE_MAX}
              placeholder="1"
              onChange={({ target }) => target.validity.valid && choose({ headerLine: target.valueAsNumber || null })}
            />
            <InputField
              label="Column types"
              placeholder="text, or zip:text,price:number"
              value={choices.types}
              onValue={(types) => choose({ types })}
            />
          </>
        )}
        <InputField
          label="Skip records"
          type="number"
          min={0}
          placeholder="0"
          onValue={(value) => choose({ skip: Number(value) })}
        />
        {"schema" in query && valueSchema?.schemaType === "PROTOBUF" && (
          <InputField
            label="Protobuf message"
            placeholder="first message in the file"
            value={choices.message}
            onValue={(value) => choose({ message: value.trim() })}
          />
        )}
      </div>
      <div className="flex flex-col gap-1 empty:hidden [&_input]:shrink-0">
        {(format === "json" || format === "ndjson") && (
          <Checkbox
            label="Each item is an envelope with a key, headers and a value, as in the NDJSON download"
            value={hasEnvelopes}
            onChange={(value) => choose({ hasEnvelopes: value })}
            testId="import-envelopes"
          />
        )}
        {hasEnvelopes && (
          <Checkbox
            label="Keep the timestamps"
            value={choices.keepsTimestamps}
            onChange={(keepsTimestamps) => choose({ keepsTimestamps })}
            testId="import-timestamps"
          />
        )}
        {valueSchema !== undefined && (
          <Checkbox
            label={`Encode values with ${schemaName(valueSchema)}`}
            value={"schema" in query}
            onChange={(usesValueSchema) => choose({ usesValueSchema })}
            testId="import-value-schema"
          />
        )}
        {keySchema !== undefined && (
          <Checkbox
            label={`Encode keys with ${schemaName(keySchema)}`}
            value={"key_schema" in query}
            onChange={(usesKeySchema) => choose({ usesKeySchema })}
            testId="import-key-schema"
          />
        )}
        {schemaError !== null && (
          <p className="text-xs text-ink-2">Schema encoding is unavailable: {explain(schemaError).text}</p>
        )}
      </div>
    </>
  );
}

function schemaName({ subject, version, schemaType = "AVRO" }: SchemaVersion): string {
  return `${subject}, version ${version} (${typeLabels[schemaType]})`;
}
