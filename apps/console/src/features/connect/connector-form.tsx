import { useQuery } from "@tanstack/react-query";
import { useDeferredValue, useMemo, useState } from "react";
import { explain } from "../../rest/problem-error.ts";
import { useDialogMutation } from "../../rest/use-dialog-mutation.ts";
import { Button } from "../../ui/button.tsx";
import { CommandLine } from "../../ui/command-line.tsx";
import { FormDialog } from "../../ui/dialog.tsx";
import { InputField, SelectField } from "../../ui/field.tsx";
import { Options } from "../../ui/options.tsx";
import { requestConnect, connectCommand, type ConnectorPlugin, pathOf, type ValidatedSetting } from "./connect-http.ts";
import { isSecret } from "./connector-row.ts";
import { OtherSettings, type Setting } from "./other-settings.tsx";
import { PasteConfig } from "./paste-config.tsx";
import { connectorsKey } from "./use-connectors.ts";

type Values = ReadonlyMap<string, string>;

interface Validation {
  readonly error_count: number;
  readonly configs: readonly ValidatedSetting[];
}

/** A form generated from the connector's config definition and validated while the user types. */
export function ConnectorForm({
  before,
  onClose,
  onDone,
}: {
  before: { readonly name: string; readonly config: Readonly<Record<string, string>> } | null;
  onClose: () => void;
  onDone: (name: string) => void;
}) {
  const [name, setName] = useState(before?.name ?? "");
  const [values, setValues] = useState<Values>(new Map(Object.entries(before?.config ?? {})));
  const [showsAll, setShowsAll] = useState(false);
  const [pasted, setPasted] = useState<string | null>(null);
  const [added, setAdded] = useState<Setting>(["", ""]);
  const plugins = useQuery({
    queryKey: ["connect", "plugins"],
    queryFn: () => requestConnect<readonly ConnectorPlugin[]>("GET", "/connector-plugins"),
    retry: false,
  });
  const className = values.get("connector.class") ?? "";
  const given = useMemo(() => Object.fromEntries(changed(values, "name", name || null)), [values, name]);
  const deferred = useDeferredValue(JSON.stringify(given));
  const validation = useValidation(className, deferred);
  // A validation also lists unused and invalid settings, whose fields would move while the user types.
  const definitions = useValidation(className, JSON.stringify({ "connector.class": className }));
  const defined = new Set([...dedicatedFields, ...(definitions.data?.configs ?? []).map(({ value }) => value.name)]);
  const validated = validation.data?.configs ?? [];
  const settings = validated.filter(({ value }) => defined.has(value.name) && !dedicatedFields.has(value.name));
  const shown = settings.filter(
    ({ definition, value }) =>
      showsAll ||
      definition.required ||
      definition.importance === "HIGH" ||
      value.errors.length > 0 ||
      values.has(definition.name),
  );
  const missing = validated.flatMap(({ value }) => (value.value === null && value.errors.length > 0 ? value.name : []));
  // Until the definitions have loaded, it is not known which settings are passwords.
  const others = definitions.isLoading
    ? []
    : [...new Set([...values.keys(), ...missing])].filter((setting) => !defined.has(setting));
  // PUT would silently replace an existing connector with the same name.
  const requestOf = (connector: string, config: object): [method: string, path: string, body: object] =>
    before === null
      ? ["POST", "/connectors", { name: connector, config }]
      : ["PUT", `${pathOf(connector)}/config`, config];
  const save = useDialogMutation({
    refresh: connectorsKey,
    request: () => requestConnect(...requestOf(name, given)),
    done: () => (before === null ? `Created ${name}` : `Updated ${name}`),
    onDone: () => onDone(name),
  });
  const errorCount = validation.data?.error_count ?? 0;
  const blockers = [
    [Boolean(pasted), "Apply or discard the pasted JSON."],
    [name === "", "Enter a name."],
    [className === "", "Select a connector class."],
    [added[0] !== "", `Add the setting ${added[0]}, or clear its name.`],
    [errorCount > 0, "Fix the invalid settings first."],
    [save.isPending, "The request is in progress."],
  ] as const;
  const reason = blockers.find(([applies]) => applies)?.[1] ?? null;
  const set = (setting: string, value: string) => setValues(changed(values, setting, value || null));
  const applyPasted = (config: Values) => {
    if (before === null) setName(config.get("name") ?? name);
    setValues(config.has("connector.class") ? config : changed(config, "connector.class", className || null));
    setPasted(null);
  };
  return (
    <FormDialog
      onClose={onClose}
      width="wide"
      title={before === null ? "Create connector" : `Edit ${before.name}`}
      testId="connector-form"
      submit={{
        children: before === null ? "Create" : "Save",
        disabledReason: reason,
        "data-testid": "connector-save",
      }}
      onSubmit={() => save.mutate()}
    >
      <PasteConfig text={pasted} onText={setPasted} onApply={applyPasted} />
      <div className="grid gap-4 sm:grid-cols-2">
        <InputField
          label="Name"
          autoFocus={before === null}
          readOnly={before !== null}
          value={name}
          onValue={setName}
          data-testid="connector-name"
        />
        <SelectField
          label="Connector class"
          error={validation.isError ? explain(validation.error).text : null}
          value={className}
          onValue={(value) => set("connector.class", value)}
          data-testid="connector-class"
        >
          <option value="">Select</option>
          {className !== "" && plugins.data?.some((plugin) => plugin.class === className) !== true && (
            <option value={className}>{className}</option>
          )}
          {["source", "sink"].map((type) => (
            <optgroup key={type} label={type === "source" ? "Source connectors" : "Sink connectors"}>
              <Options
                of={(plugins.data ?? []).filter((plugin) => plugin.type === type).map((plugin) => plugin.class)}
              />
            </optgroup>
          ))}
        </SelectField>
      </div>
      <div className="grid gap-4 sm:grid-cols-2">
        {shown.map((setting) => (
          <SettingField
            key={setting.definition.name}
            setting={setting}
            value={values.get(setting.definition.name) ?? ""}
            onChange={(value) => set(setting.definition.name, value)}
          />
        ))}
      </div>
      {settings.length > 0 && (
        <Button
          size="small"
          className="self-start"
          onClick={() => setShowsAll(!showsAll)}
          data-testid="connector-all-settings"
        >
          {showsAll ? "Show main settings only" : `Show all ${settings.length} settings`}
        </Button>
      )}
      <OtherSettings
        settings={others.map((setting) => [setting, values.get(setting) ?? ""])}
        validated={validated}
        added={added}
        onAdded={setAdded}
        onChange={(setting, value) => setValues(changed(values, setting, value))}
      />
      {className !== "" && (
        <CommandLine
          command={connectCommand(...requestOf(name || "NAME", maskSecrets(given, validated)))}
          testId="connector-curl"
        />
      )}
    </FormDialog>
  );
}

function useValidation(className: string, configJson: string) {
  const path = `/connector-plugins/${encodeURIComponent(className)}/config/validate`;
  return useQuery({
    queryKey: ["connect", "validate", className, configJson],
    queryFn: () => requestConnect<Validation>("PUT", path, JSON.parse(configJson)),
    enabled: className !== "",
    placeholderData: (previous) => previous,
    retry: false,
  });
}

/** Settings with dedicated form fields. */
const dedicatedFields: ReadonlySet<string> = new Set(["name", "connector.class"]);

function SettingField({
  setting: { definition, value },
  value: typed,
  onChange,
}: {
  setting: ValidatedSetting;
  value: string;
  onChange: (value: string) => void;
}) {
  // Empty required fields show no error, so that a new form is not full of errors.
  const error = typed === "" && definition.required ? null : (value.errors[0] ?? null);
  const testId = `connector-setting-${definition.name}`;
  const label = definition.required ? `${definition.display_name} (required)` : definition.display_name;
  const field = {
    label,
    help: definition.documentation,
    error,
    value: typed,
    onValue: onChange,
    "data-testid": testId,
  };
  if (value.recommended_values.length === 0) {
    const type = definition.type === "PASSWORD" ? "password" : "text";
    return <InputField {...field} className="field mono" type={type} placeholder={definition.default_value ?? ""} />;
  }
  const options = new Set(value.recommended_values.filter((word) => word !== definition.default_value));
  // A pasted value need not be a recommended one.
  if (typed !== "") options.add(typed);
  return <SelectField {...field} emptyLabel={definition.default_value ?? "Select"} options={options} />;
}

function changed(values: Values, name: string, value: string | null): Values {
  const next = new Map(values);
  if (value === null) next.delete(name);
  else next.set(name, value);
  return next;
}

/** Masks secrets for the curl command. */
function maskSecrets(
  config: Readonly<Record<string, string>>,
  settings: readonly ValidatedSetting[],
): Readonly<Record<string, string>> {
  const secret = new Set(settings.flatMap(({ definition: { name, type } }) => (type === "PASSWORD" ? [name] : [])));
  return Object.fromEntries(
    Object.entries(config).map(([name, value]) => [name, secret.has(name) || isSecret(name) ? "PASSWORD" : value]),
  );
}
