import { APPLIED_FAULT_ERRORS, type Fault, faultErrors } from "@vitrine/api";
import { useId, useState } from "react";
import { useRowKeys } from "../../live/selectors.ts";
import { useBrokerIds } from "../../nodes/broker-ids.ts";
import { curl, quoteWhereNeeded } from "../../rest/curl.ts";
import { useAction } from "../../rest/use-action.ts";
import { Button } from "../../ui/button.tsx";
import { CommandLine } from "../../ui/command-line.tsx";
import { FormDialog } from "../../ui/dialog.tsx";
import { InputField, SelectField } from "../../ui/field.tsx";
import { Options } from "../../ui/options.tsx";
import { address } from "../../url/root.ts";
import {
  commandArguments,
  type FaultForm,
  initialForm,
  isAlwaysApplied,
  PRESETS,
  REQUEST_TYPES,
  ruleOf,
  type Selector,
  selectorsOf,
  type TextField,
  withValidChoices,
} from "./fault-form.ts";
import { TRANSPORT_LABELS } from "./fault-rules-panel.tsx";
import { type Faults, FAULTS_KEY } from "./use-faults.ts";

const SELECTOR_LABELS: Readonly<Record<Selector, string>> = {
  topic: "Topic",
  partition: "Partition",
  group: "Group or queue",
  transactional_id: "Transactional ID",
  client_id: "Client ID",
  broker: "Broker",
};
const OUTCOMES = [
  ["error", "Return an error"],
  ["before", "Disconnect before it takes effect"],
  ["after", "Disconnect after it takes effect"],
  ["none", "Only delay"],
  ["count", "Only count"],
] as const;
const REQUESTS = Object.keys(REQUEST_TYPES)
  .sort()
  .map((name) => [name, name || "Any request"] as const);
const SUGGESTIONS_MAX = 200;
const GRID = "grid grid-cols-2 gap-3 sm:grid-cols-4";

interface InjectDialogProps {
  readonly clientId: string;
  readonly guard: Faults["guard"];
  readonly onClose: () => void;
}

export function InjectDialog({ clientId, guard, onClose }: InjectDialogProps) {
  const [entered, setEntered] = useState(() => initialForm(clientId));
  const form = withValidChoices(entered);
  const type = REQUEST_TYPES[form.request];
  const { rule, errors } = ruleOf(form);
  const brokers = useBrokerIds();
  const listId = useId();
  const add = useAction({
    refresh: FAULTS_KEY,
    id: "fault.add",
    request: (http) => http.json<Fault>("POST", "/faults", { json: rule }),
    done: ({ id }) => `Fault rule ${id} is active`,
    onDone: onClose,
    showsErrorInline: true,
  });
  const change = (fields: Partial<FaultForm>) => {
    add.reset();
    setEntered((before) => ({ ...before, ...fields }));
  };
  const input = (field: TextField, label: string, placeholder: string) => (
    <InputField
      key={field}
      label={label}
      placeholder={placeholder}
      value={form[field]}
      error={errors.get(field)}
      onValue={(value) => change({ [field]: value })}
      list={field === "topic" || field === "group" ? `${listId}-${field}` : undefined}
      data-testid={`fault-${field}`}
    />
  );
  const hasEffect = form.outcome !== "none" || Boolean(rule.delay_ms) || Boolean(rule.response_delay_ms);
  const formReason = errors.size > 0 ? "Correct the marked fields." : hasEffect ? null : "Enter a delay.";
  return (
    <FormDialog
      testId="fault-dialog"
      width="wide"
      title="Inject a fault"
      description="The rule applies to your clients' requests, never to replication, the cluster's services or the console."
      onClose={onClose}
      action={add}
      onSubmit={add.run}
      submit={{
        ...guard,
        disabledReason: guard.disabledReason ?? formReason,
        children: "Inject",
        "data-testid": "fault-submit",
      }}
    >
      <div role="group" aria-label="Presets" className="flex flex-wrap gap-1.5">
        {PRESETS.map(({ label, fields }) => (
          <Button key={label} size="small" onClick={() => change(fields)}>
            {label}
          </Button>
        ))}
      </div>
      <div className={GRID}>
        <SelectField
          label="Request"
          value={form.request}
          onValue={(value) => change({ request: value as FaultForm["request"] })}
          data-testid="fault-request"
          options={REQUESTS}
        />
        {type.transports.length > 1 && (
          <SelectField
            label="Sent over"
            value={form.via}
            onValue={(value) => change({ via: value as FaultForm["via"] })}
            data-testid="fault-via"
            options={[["", "Any protocol"], ...type.transports.map((via) => [via, TRANSPORT_LABELS[via]] as const)]}
          />
        )}
        {selectorsOf(form).map((selector) =>
          selector === "broker" ? (
            <SelectField
              key={selector}
              label={SELECTOR_LABELS[selector]}
              value={form.broker}
              onValue={(value) => change({ broker: value })}
              data-testid="fault-broker"
              options={[["", "Any"], ...brokers]}
            />
          ) : (
            input(selector, SELECTOR_LABELS[selector], "Any")
          ),
        )}
      </div>
      <Suggestions id={`${listId}-topic`} view="topics" typed={form.topic} />
      <Suggestions id={`${listId}-group`} view="groups" typed={form.group} />
      <div className="grid gap-3 border-t border-line pt-4 sm:grid-cols-2">
        <SelectField
          label="Effect"
          value={form.outcome}
          onValue={(value) => change({ outcome: value as FaultForm["outcome"] })}
          data-testid="fault-outcome"
          options={OUTCOMES}
        />
        {form.outcome === "error" && (
          <SelectField
            label="Error"
            value={form.error}
            onValue={(value) => change({ error: value })}
            data-testid="fault-error"
            options={faultErrors()}
          />
        )}
        {form.outcome === "error" && APPLIED_FAULT_ERRORS.includes(form.error) && (
          <label className="flex items-center gap-2 text-sm sm:col-span-2">
            <input
              type="checkbox"
              checked={form.isApplied}
              disabled={isAlwaysApplied(form.error)}
              onChange={({ target }) => change({ isApplied: target.checked })}
              data-testid="fault-applied"
            />
            The request takes effect although it returns the error
          </label>
        )}
      </div>
      <div className="grid grid-cols-2 gap-3 sm:grid-cols-3">
        {!rule.count_only && input("delay", "Delay the request by", "None, or such as 5s")}
        {!rule.count_only && input("responseDelay", "Delay the response by", "None, or such as 5s")}
        {input("expiresIn", "Expires in", "5 min")}
        {input("times", "Times", "No limit")}
        {input("skip", "Skip the first", "0")}
        {input("percent", "Share of requests, in %", "100")}
      </div>
      <CommandLine command={curl({ method: "POST", path: "/faults", json: rule, token: true })} />
      <CommandLine
        label="Vitrine CLI"
        command={["npx", "vitrine", ...commandArguments(rule), "--url", address].map(quoteWhereNeeded).join(" ")}
        testId="fault-cli"
      />
    </FormDialog>
  );
}

function Suggestions({ id, view, typed }: { id: string; view: "topics" | "groups"; typed: string }) {
  const names = useRowKeys(view).filter((name) => name.includes(typed) && !name.startsWith("_"));
  return (
    <datalist id={id}>
      <Options of={names.slice(0, SUGGESTIONS_MAX)} />
    </datalist>
  );
}
