import { useQuery } from "@tanstack/react-query";
import { useDeferredValue, useMemo, useState } from "react";
import { useRowKeys } from "../../live/selectors.ts";
import { http } from "../../rest/http.ts";
import { explain } from "../../rest/problem-error.ts";
import { useAction } from "../../rest/use-action.ts";
import { Button } from "../../ui/button.tsx";
import { ChangedMeanwhile, changedSettings } from "../../ui/changed-meanwhile.tsx";
import { CommandLine } from "../../ui/command-line.tsx";
import { FormDialog } from "../../ui/dialog.tsx";
import { InputField, SelectField } from "../../ui/field.tsx";
import { Notice } from "../../ui/notice.tsx";
import { Options } from "../../ui/options.tsx";
import { useName } from "../../ui/use-name.ts";
import { pathNameError } from "../../url/path-name.ts";
import {
  CONNECT,
  connectCommand,
  type ConnectorPlugin,
  pathOf,
  readConnect,
  readConnector,
  type ValidatedSetting,
} from "./connect-http.ts";
import { isSecret } from "./connector-row.ts";
import { OtherSettings, type Setting } from "./other-settings.tsx";
import { PasteConfig } from "./paste-config.tsx";
import { connectorsKey } from "./use-connectors.ts";

type Values = ReadonlyMap<string, string>;
type Config = Readonly<Record<string, string>>;

const NAME_LENGTH_MAX = 200;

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
  const [typedName, nameInput] = useName(before?.name);
  const name = before?.name ?? typedName;
  const [stored, setStored] = useState(before?.config ?? {});
  const [values, setValues] = useState<Values>(new Map(Object.entries(before?.config ?? {})));
  const [showsAll, setShowsAll] = useState(false);
  const [pasted, setPasted] = useState<string | null>(null);
  const [added, setAdded] = useState<Setting>(["", ""]);
  const plugins = useQuery({
    queryKey: ["connect", "plugins"],
    queryFn: () => readConnect<readonly ConnectorPlugin[]>("/connector-plugins"),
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
  const save = useAction({
    id: before === null ? "connector.create" : "connector.edit",
    ...(before && { preview: { key: [name], read: (signal: AbortSignal) => readConnector(name, signal) } }),
    refresh: connectorsKey,
    request(client, confirmed) {
      const [method, path, json] = requestOf(name, given);
      return client.text(method, CONNECT + path, { json, ...(before && confirmed.unchanged) });
    },
    done: () => (before === null ? `Created ${name}` : `Updated ${name}`),
    onDone: () => onDone(name),
    fields: { "/name": name },
    fieldOf: ({ status, detail }) => (status === 409 && detail.endsWith("already exists") ? "/name" : null),
    showsErrorInline: true,
  });
  if (save.preview && changedSettings(stored, save.preview.config).length > 0) {
    setValues(rebased(values, stored, save.preview.config));
    setStored(save.preview.config);
  }
  const nameError = before === null ? pathNameError(name, NAME_LENGTH_MAX) : null;
  // The list has each class under one name, but a configuration may use an alias.
  const isSink = validated.some(({ definition }) => definition.name === "topics.regex");
  const errorCount = validation.data?.error_count ?? 0;
  const blockers = [
    [Boolean(pasted), "Apply or discard the pasted JSON."],
    [name === "", "Enter a name."],
    [nameError !== null, "Fix the name first."],
    [className === "", "Select a connector class."],
    [added[0] !== "", `Add the setting ${added[0]}, or clear its name.`],
    [errorCount > 0, "Fix the invalid settings first."],
  ] as const;
  const reason = blockers.find(([applies]) => applies)?.[1] ?? null;
  const set = (setting: string, value: string) => setValues(changed(values, setting, value || null));
  const applyPasted = (config: Values) => {
    if (before === null) nameInput.onValue(config.get("name") ?? name);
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
      action={save}
      onSubmit={() => save.run()}
    >
      {before !== null && (
        <ChangedMeanwhile
          settings={stored}
          hides={(setting) => secretsOf(validated).has(setting) || isSecret(setting)}
        />
      )}
      <PasteConfig text={pasted} onText={setPasted} onApply={applyPasted} />
      <div className="grid gap-4 sm:grid-cols-2">
        <InputField
          label="Name"
          autoFocus={before === null}
          readOnly={before !== null}
          error={nameError ?? save.fieldError("/name")}
          {...nameInput}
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
      {isSink && <MissingTopics list={values.get("topics") ?? ""} />}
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

/** A sink waits for a missing topic without an error, so a misspelt name would go unnoticed. */
function MissingTopics({ list }: { list: string }) {
  const existing = useRowKeys("topics");
  const missing = list
    .split(",")
    .map((topic) => topic.trim())
    .filter((topic) => topic !== "" && !existing.includes(topic));
  if (missing.length === 0) return null;
  return (
    <Notice tone="warn" testId="connector-missing-topics">
      {missing.length === 1 ? `Topic ${missing[0]} does` : `Topics ${missing.join(", ")} do`} not exist. Check the
      spelling: the sink reads a topic only once it has been created.
    </Notice>
  );
}

function useValidation(className: string, configJson: string) {
  const path = `${CONNECT}/connector-plugins/${encodeURIComponent(className)}/config/validate` as const;
  return useQuery({
    queryKey: ["connect", "validate", className, configJson],
    queryFn: () => http.json<Validation>("PUT", path, { json: JSON.parse(configJson) }),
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

/** Takes over what someone else has changed, except in the fields that this user has edited too. */
function rebased(values: Values, before: Config, after: Config): Values {
  const [old, now] = [new Map(Object.entries(before)), new Map(Object.entries(after))];
  return changedSettings(before, after)
    .filter((name) => values.get(name) === old.get(name))
    .reduce((next, name) => changed(next, name, now.get(name) ?? null), values);
}

function secretsOf(settings: readonly ValidatedSetting[]): ReadonlySet<string> {
  return new Set(settings.flatMap(({ definition: { name, type } }) => (type === "PASSWORD" ? [name] : [])));
}

/** Masks secrets for the curl command. */
function maskSecrets(
  config: Readonly<Record<string, string>>,
  settings: readonly ValidatedSetting[],
): Readonly<Record<string, string>> {
  const secret = secretsOf(settings);
  return Object.fromEntries(
    Object.entries(config).map(([name, value]) => [name, secret.has(name) || isSecret(name) ? "PASSWORD" : value]),
  );
}
