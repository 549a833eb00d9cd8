import type { AclOperation, AclResourceType } from "@vitrine/core";
import { resourceNoun } from "../../access/permission.ts";
import { Checkbox, InputField, SelectField } from "../../ui/field.tsx";
import { oneOf } from "../../url/search.ts";
import { Choice } from "../../ui/choice.tsx";
import { type GrantForm, operationsFor, RESOURCE_TYPES, resourceTypeOf, wildcardWarning } from "./grant-form.ts";

export function resourceLabel(type: AclResourceType): string {
  return resourceNoun(type).replace(/^./, (first) => first.toUpperCase());
}

export const resourceTypeOptions = RESOURCE_TYPES.map((type) => [type, resourceLabel(type)] as const);

const patternOptions = [
  ["LITERAL", "Exact name"],
  ["PREFIXED", "Prefix"],
] as const;

/** Selects resources and operations, for new ACLs or a token's scope. */
export function GrantFields({ form, onChange }: { form: GrantForm; onChange: (form: GrantForm) => void }) {
  const set = (change: Partial<GrantForm>) => onChange({ ...form, ...change });
  const type = resourceTypeOf(form);
  return (
    <>
      <Choice
        label="Access"
        name="grant-kind"
        value={form.kind}
        options={[
          ["consumer", "Consumer"],
          ["producer", "Producer"],
          ["custom", "Custom"],
        ]}
        onChange={(kind) => set({ kind, clientResource: "" })}
      />
      {form.kind === "custom" && (
        <SelectField
          label="Resource type"
          value={form.type}
          onValue={(value) => set({ type: oneOf(value, RESOURCE_TYPES), operations: [] })}
          data-testid="grant-type"
          options={resourceTypeOptions}
        />
      )}
      {type !== "CLUSTER" && (
        <div className="grid gap-4 sm:grid-cols-[1fr_9rem]">
          <InputField
            label={resourceLabel(type)}
            help={wildcardWarning(form.name, form.pattern) ?? `* means all ${resourceNoun(type)}s.`}
            value={form.name}
            onValue={(value) => set({ name: value })}
            data-testid="grant-name"
          />
          <SelectField
            label="Match"
            value={form.pattern}
            onValue={(value) => set({ pattern: oneOf(value, ["LITERAL", "PREFIXED"]) })}
            data-testid="grant-pattern"
            options={patternOptions}
          />
        </div>
      )}
      {form.kind === "custom" ? (
        <Operations type={type} selected={form.operations} onChange={(operations) => set({ operations })} />
      ) : (
        <InputField
          label={form.kind === "consumer" ? "Consumer group (optional)" : "Transactional ID (optional)"}
          help={form.kind === "consumer" ? "Needed to join a group or commit offsets." : "Needed for transactions."}
          value={form.clientResource}
          onValue={(value) => set({ clientResource: value })}
          data-testid="grant-client-resource"
        />
      )}
    </>
  );
}

function Operations({
  type,
  selected,
  onChange,
}: {
  type: AclResourceType;
  selected: readonly AclOperation[];
  onChange: (operations: readonly AclOperation[]) => void;
}) {
  return (
    <fieldset data-testid="grant-operations">
      <legend className="mb-1 text-xs font-medium text-ink-2">Operations</legend>
      <div className="flex flex-wrap gap-x-4 gap-y-1">
        {operationsFor(type).map((operation) => (
          <Checkbox
            key={operation}
            label={operation}
            value={selected.includes(operation)}
            onChange={(on) => onChange(on ? [...selected, operation] : selected.filter((one) => one !== operation))}
          />
        ))}
      </div>
    </fieldset>
  );
}
