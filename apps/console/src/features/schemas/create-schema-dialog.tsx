import { useNavigate } from "@tanstack/react-router";
import { useState } from "react";
import { onSubject } from "../../access/permission.ts";
import { curl } from "../../rest/curl.ts";
import { registerPath, type SchemaReference, type SchemaType, type SchemaVersion } from "../../rest/schemas.ts";
import { useAction } from "../../rest/use-action.ts";
import { CommandLine } from "../../ui/command-line.tsx";
import { FormDialog } from "../../ui/dialog.tsx";
import { InputField, SelectField, TextareaField } from "../../ui/field.tsx";
import { useName } from "../../ui/use-name.ts";
import { pathNameError } from "../../url/path-name.ts";
import { ReferenceFields } from "./reference-fields.tsx";
import { typeLabels } from "./schema-labels.ts";

const formats: Readonly<Record<SchemaType, { readonly example: string; readonly referenceName: string }>> = {
  AVRO: {
    example: '{\n  "type": "record",\n  "name": "Order",\n  "fields": [\n    {"name": "id", "type": "string"}\n  ]\n}',
    referenceName: "Full type name",
  },
  JSON: {
    example: '{\n  "type": "object",\n  "properties": {\n    "id": {"type": "string"}\n  },\n  "required": ["id"]\n}',
    referenceName: "URL in $ref",
  },
  PROTOBUF: { example: 'syntax = "proto3";\n\nmessage Order {\n  string id = 1;\n}', referenceName: "Import path" },
};

/** Registers the first version of a new subject. `subjects` are the existing ones, each with its latest version. */
export function CreateSchemaDialog({ subjects, onClose }: { subjects: readonly SchemaVersion[]; onClose: () => void }) {
  const navigate = useNavigate({ from: "/c/$id" });
  const [subject, subjectInput] = useName();
  const [schemaType, setSchemaType] = useState<SchemaType>("AVRO");
  // Null until the user edits the text, so that changing the format replaces only an untouched example.
  const [draft, setDraft] = useState<string | null>(null);
  const [references, setReferences] = useState<readonly SchemaReference[]>([]);
  const schema = draft ?? formats[schemaType].example;
  const body = { schema, schemaType, ...(references.length > 0 && { references }) };
  const create = useAction({
    id: "schema.create",
    refresh: ["schemas"],
    request: (http) => http.json<{ id: number }>("POST", registerPath(subject), { json: body, ifNoneMatch: "*" }),
    done: (registered) => `Registered ${subject} with schema ID ${registered.id}`,
    onDone: () => void navigate({ to: "/c/$id/schemas/$subject", params: { subject } }),
    fields: { "/subject": subject, "/schema": JSON.stringify(body) },
    fieldOf: ({ status, detail }) => {
      if (status === 412 || detail.includes("is not a valid name")) return "/subject";
      return status === 422 ? "/schema" : null;
    },
    showsErrorInline: true,
  });
  const subjectError = subjectProblem(subject, subjects);
  const blocked = subject === "" ? "Enter a subject." : subjectError;
  return (
    <FormDialog
      onClose={onClose}
      title="Create schema"
      width="wide"
      testId="schema-create-dialog"
      submit={{
        children: "Create",
        requires: subject === "" ? undefined : onSubject("WRITE", subject),
        disabledReason: blocked,
        "data-testid": "schema-create-confirm",
      }}
      action={create}
      onSubmit={() => create.run()}
    >
      <div className="grid gap-4 sm:grid-cols-[1fr_12rem]">
        <InputField
          label="Subject"
          help="Serializers look for TOPIC-value and TOPIC-key by default."
          error={subjectError ?? create.fieldError("/subject")}
          autoFocus
          placeholder="orders-value"
          {...subjectInput}
          data-testid="schema-create-subject"
        />
        <SelectField
          label="Format"
          value={schemaType}
          onValue={(value) => {
            setSchemaType(value as SchemaType);
            setReferences([]);
          }}
          data-testid="schema-create-type"
          options={Object.entries(typeLabels)}
        />
      </div>
      <TextareaField
        label="Schema"
        error={create.fieldError("/schema")}
        rows={12}
        value={schema}
        onValue={setDraft}
        data-testid="schema-create-text"
      />
      <ReferenceFields
        references={references}
        subjects={subjects.filter((one) => (one.schemaType ?? "AVRO") === schemaType)}
        nameLabel={formats[schemaType].referenceName}
        onChange={setReferences}
      />
      <CommandLine command={curl({ method: "POST", path: registerPath(subject || "SUBJECT"), json: body })} />
    </FormDialog>
  );
}

function subjectProblem(name: string, subjects: readonly SchemaVersion[]): string | null {
  if (subjects.some(({ subject }) => subject === name)) return `${name} exists. Open it to add a version.`;
  return pathNameError(name, Infinity);
}
