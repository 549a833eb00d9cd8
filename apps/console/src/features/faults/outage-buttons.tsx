/** Starts an outage, and ends the fault rules of a problem. */
import type { Fault, FaultBody, ProblemSymptom } from "@vitrine/api";
import { Unplug } from "lucide-react";
import { useState } from "react";
import { useProblemList } from "../../live/selectors.ts";
import { useBrokerIds } from "../../nodes/broker-ids.ts";
import { curl } from "../../rest/curl.ts";
import { useAction } from "../../rest/use-action.ts";
import { Button, type ButtonProps } from "../../ui/button.tsx";
import { CommandLine } from "../../ui/command-line.tsx";
import { FormDialog } from "../../ui/dialog.tsx";
import { InputField, SelectField } from "../../ui/field.tsx";
import { initialForm, ruleOf } from "./fault-form.ts";
import { RemoveButton } from "./fault-rules-panel.tsx";
import { type Faults, FAULTS_KEY, useFaults } from "./use-faults.ts";

const MODES = Object.entries({ refuse: "Are refused", hang: "Hang" });

export function OutageButton(look: Pick<ButtonProps, "size">) {
  const faults = useFaults();
  const outage = useProblemList()?.problems.find(({ kind }) => kind === "outage");
  const [isOpen, setOpen] = useState(false);
  if (faults === null) return null;
  return (
    <>
      {outage?.fault_rules?.length ? (
        <EndFaultsButton {...look} problem={outage} data-testid="outage-end" />
      ) : (
        <Button
          {...faults.guard}
          {...look}
          icon={<Unplug aria-hidden size={14} />}
          onClick={() => setOpen(true)}
          data-testid="outage-start"
        >
          Start an outage
        </Button>
      )}
      {isOpen && <OutageDialog guard={faults.guard} onClose={() => setOpen(false)} />}
    </>
  );
}

export function EndFaultsButton({ problem, ...button }: ButtonProps & { problem: ProblemSymptom }) {
  const faults = useFaults();
  const paths = (problem.fault_rules ?? []).map((id) => `/faults/${id}`);
  const what = problem.kind === "outage" ? "the outage" : "the faults";
  if (faults === null || paths.length === 0) return null;
  return (
    <RemoveButton {...faults.guard} {...button} paths={paths} done={`Ended ${what}`}>
      End {what}
    </RemoveButton>
  );
}

function OutageDialog({ guard, onClose }: { guard: Faults["guard"]; onClose: () => void }) {
  const [outage, setOutage] = useState("refuse");
  const [broker, setBroker] = useState("");
  const [expiresIn, setExpiresIn] = useState("1 min");
  const brokers = [["", "All"] as const, ...useBrokerIds()];
  const { rule, errors } = ruleOf({ ...initialForm(""), broker, expiresIn });
  const json = { outage, broker: rule.broker, expires_in_ms: rule.expires_in_ms } as FaultBody;
  const start = useAction({
    refresh: FAULTS_KEY,
    id: "fault.outage",
    request: (http) => http.json<Fault>("POST", "/faults", { json }),
    done: (fault) => fault.description,
    onDone: onClose,
  });
  const error = errors.get("expiresIn");
  return (
    <FormDialog
      testId="outage-dialog"
      title="Start an outage"
      description="Your clients lose access, as in a network failure. The brokers and the console keep running."
      onClose={onClose}
      action={start}
      onSubmit={start.run}
      submit={{ ...guard, disabledReason: error, children: "Start the outage", "data-testid": "outage-submit" }}
    >
      <div className="grid gap-3 sm:grid-cols-3">
        <SelectField label="Brokers" value={broker} onValue={setBroker} options={brokers} />
        <SelectField label="Connections" value={outage} onValue={setOutage} options={MODES} />
        <InputField label="Ends after" placeholder="5 min" value={expiresIn} onValue={setExpiresIn} error={error} />
      </div>
      <CommandLine command={curl({ method: "POST", path: "/faults", json, token: true })} />
    </FormDialog>
  );
}
