import { Plus, X } from "lucide-react";
import type { KeyboardEvent } from "react";
import { Button } from "../../ui/button.tsx";
import { Field } from "../../ui/field.tsx";
import type { ValidatedSetting } from "./connect-http.ts";
import { isSecret } from "./connector-row.ts";

export type Setting = readonly [name: string, value: string];

const inputProps = (name: string) => ({
  className: "field mono min-w-0 flex-1",
  type: isSecret(name) ? "password" : "text",
  autoComplete: "off",
  spellCheck: false,
});

/** Settings that the connector does not define, such as those of converters and clients, and a row that adds one. */
export function OtherSettings({
  settings,
  validated,
  added,
  onAdded,
  onChange,
}: {
  settings: readonly Setting[];
  /** Has their errors. */
  validated: readonly ValidatedSetting[];
  /** The row that is being typed. */
  added: Setting;
  onAdded: (setting: Setting) => void;
  /** Null removes the setting. */
  onChange: (name: string, value: string | null) => void;
}) {
  const [newName, newValue] = added;
  const results = new Map(validated.map((result) => [result.value.name, result]));
  const add = () => {
    if (newName === "") return;
    onChange(newName, newValue);
    onAdded(["", ""]);
  };
  const addOnEnter = (event: KeyboardEvent) => {
    if (event.key !== "Enter") return;
    event.preventDefault();
    add();
  };
  return (
    <fieldset className="flex min-w-0 flex-col gap-2">
      <legend className="mb-2 text-sm font-semibold">Other settings</legend>
      {settings.map(([name, value]) => (
        <Field
          key={name}
          error={results.get(name)?.value.errors[0]}
          label={<span className="mono break-all">{name}</span>}
        >
          {(aria) => (
            <div className="flex gap-2">
              <input
                {...aria}
                {...inputProps(name)}
                value={value}
                onChange={(event) => onChange(name, event.target.value)}
                data-testid={`connector-setting-${name}`}
              />
              <Button
                tone="ghost"
                aria-label={`Remove ${name}`}
                icon={<X aria-hidden size={14} />}
                onClick={() => onChange(name, null)}
              />
            </div>
          )}
        </Field>
      ))}
      <div className="flex gap-2">
        <input
          {...inputProps("")}
          aria-label="New setting"
          placeholder="value.converter.schemas.enable"
          value={newName}
          onChange={(event) => onAdded([event.target.value.trim(), newValue])}
          onKeyDown={addOnEnter}
          data-testid="connector-new-name"
        />
        <input
          {...inputProps(newName)}
          aria-label="Value of the new setting"
          placeholder="value"
          value={newValue}
          onChange={(event) => onAdded([newName, event.target.value])}
          onKeyDown={addOnEnter}
          data-testid="connector-new-value"
        />
        <Button
          icon={<Plus aria-hidden size={14} />}
          disabledReason={newName === "" ? "Enter the setting's name." : null}
          onClick={add}
          data-testid="connector-new-add"
        >
          Add
        </Button>
      </div>
    </fieldset>
  );
}
