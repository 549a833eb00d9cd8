import { Plus, X } from "lucide-react";
import type { SchemaReference, SchemaVersion } from "../../rest/schemas.ts";
import { Button } from "../../ui/button.tsx";
import { InputField, SelectField } from "../../ui/field.tsx";

interface ReferenceFieldsProps {
  references: readonly SchemaReference[];
  /** The latest version of each subject that can be referenced. */
  subjects: readonly SchemaVersion[];
  /** What a reference's name is in this format. */
  nameLabel: string;
  onChange: (references: readonly SchemaReference[]) => void;
}

/** The registered schemas that a new schema imports. */
export function ReferenceFields({ references, subjects, nameLabel, onChange }: ReferenceFieldsProps) {
  const [first] = subjects;
  const edit = (at: number, change: Partial<SchemaReference>) =>
    onChange(references.with(at, { ...references[at]!, ...change }));
  const latestVersion = (name: string) => subjects.find(({ subject }) => subject === name)?.version ?? 1;
  return (
    <div className="flex flex-col items-start gap-2">
      {references.map(({ name, subject, version }, at) => (
        <div key={at} className="grid w-full grid-cols-[1fr_1fr_5rem_auto] items-end gap-2">
          <InputField
            label={nameLabel}
            value={name}
            onValue={(value) => edit(at, { name: value })}
            data-testid={`schema-reference-${at}-name`}
          />
          <SelectField
            label="Referenced subject"
            value={subject}
            onValue={(value) => edit(at, { subject: value, version: latestVersion(value) })}
            data-testid={`schema-reference-${at}-subject`}
            options={subjects.map((one) => one.subject)}
          />
          <InputField
            label="Version"
            type="number"
            min={1}
            value={version === 0 ? "" : version}
            onValue={(value) => edit(at, { version: Number(value) })}
          />
          <Button
            tone="ghost"
            aria-label={`Remove reference ${at + 1}`}
            icon={<X aria-hidden size={16} />}
            onClick={() => onChange(references.toSpliced(at, 1))}
          />
        </div>
      ))}
      {first !== undefined && (
        <Button
          size="small"
          icon={<Plus aria-hidden size={14} />}
          onClick={() => onChange([...references, { name: "", subject: first.subject, version: first.version }])}
          data-testid="schema-add-reference"
        >
          Add reference
        </Button>
      )}
    </div>
  );
}
