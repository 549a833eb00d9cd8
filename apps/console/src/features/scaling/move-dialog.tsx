import { type BrokerDrain, CREDENTIALS_WARNING, type DrainBody, type ReassignmentPlan } from "@vitrine/api";
import type { HttpClient } from "@vitrine/live-client";
import { useState } from "react";
import { toast } from "sonner";
import { ADMINISTRATOR } from "../../access/permission.ts";
import { useClusterInfo } from "../../live/selectors.ts";
import { http } from "../../rest/http.ts";
import { explain } from "../../rest/problem-error.ts";
import { useAction } from "../../rest/use-action.ts";
import { statusOf } from "../../rest/use-polled.ts";
import { CommandLine } from "../../ui/command-line.tsx";
import { FormDialog } from "../../ui/dialog.tsx";
import { InputField } from "../../ui/field.tsx";
import { Notice } from "../../ui/notice.tsx";
import { checkGoal, describeThrottle, goalOf, throttleOf } from "../reassign/goal.ts";
import { asPlanned, PLAN_INTERVAL_MS } from "../reassign/plan-condition.ts";
import { PlanError, PlanView, useForce } from "../reassign/plan-view.tsx";
import { countOwn } from "../topics/hidden-topics.ts";

const DRY_RUN = { dry_run: 1 } as const;
const POLL_MS = 1_000;
const FAILED_POLLS_MAX = 60;

/** Previews and starts the moves that give a broker its share of the replicas, or that remove it. */
export function MoveDialog({ drain, removes, onClose }: { drain: BrokerDrain; removes: boolean; onClose: () => void }) {
  const { broker } = drain;
  const keepsFiles = useClusterInfo()?.process_control !== true;
  const [throttleText, setThrottleText] = useState("");
  const [fewer, setFewer] = useState(false);
  const throttle = throttleOf(throttleText);
  const throttleError = checkGoal(goalOf({ throttle: throttleText })).throttle;
  // An empty field lifts the throttle of this drain, but not that of other moves.
  const json = { fewer_replicas: fewer, ...((throttle !== null || drain.state === "draining") && { throttle }) };
  const drainPath = `/brokers/${broker}/drain`;
  const start = useAction({
    refresh: ["reassignments"],
    id: "broker.move",
    preview: {
      key: [broker, removes, fewer],
      async read() {
        if (!removes) return http.reassign({ spread: true }, { dryRun: true });
        await http.text("DELETE", `/brokers/${broker}`, { query: DRY_RUN });
        return http.json<ReassignmentPlan>("PUT", drainPath, { query: DRY_RUN, json: { fewer_replicas: fewer } });
      },
      intervalMs: PLAN_INTERVAL_MS,
    },
    request: async (http, plan, body: DrainBody) => {
      const { partitions } = plan;
      const started = await (removes
        ? http.json<ReassignmentPlan>("PUT", drainPath, { json: body, ...asPlanned(plan) })
        : http.json<ReassignmentPlan>("POST", "/reassignments", { json: { partitions, ...body }, ...asPlanned(plan) }));
      void follow(broker, removes ? () => removeIfDrained(http, broker, body) : () => electIfMoved(http));
      return started;
    },
    done: (started) =>
      removes ? `Draining broker ${broker}` : `Reassigning ${countOwn(started.partitions, "partition")}`,
    onDone: onClose,
    showsErrorInline: true,
  });
  const { preview: plan, previewError } = start;
  const partitions = plan?.partitions ?? [];
  const force = useForce(plan);
  const body = { ...json, ...force.body };
  const flags =
    `${throttle === null ? "" : ` --throttle ${throttle}`}${fewer ? " --fewer-replicas" : ""}` +
    (body.force ? " --force" : "");
  const isEmpty = plan === undefined || (!removes && partitions.length === 0);
  return (
    <FormDialog
      title={removes ? `Drain and remove broker ${broker}` : `Give broker ${broker} its share`}
      description="Clients keep working. Each old replica is deleted once its replacement is in sync."
      width="wide"
      testId="move-dialog"
      onClose={onClose}
      action={{ ...start, previewError: null }}
      onSubmit={() => start.run(body)}
      submit={{
        children: removes ? "Drain and remove" : `Move ${countOwn(partitions, "partition")}`,
        requires: ADMINISTRATOR,
        disabledReason: isEmpty ? "There is no plan to run." : (force.obstacle ?? throttleError),
        "data-testid": "move-confirm",
      }}
    >
      <InputField
        label="Throttle"
        error={throttleError}
        help={describeThrottle(throttleText)}
        value={throttleText}
        onValue={setThrottleText}
        placeholder="10 MB"
      />
      {plan === undefined && previewError === null && <p className="text-ink-2">Computing the plan.</p>}
      {previewError !== null && <PlanError error={previewError} onFewer={() => setFewer(true)} />}
      {plan !== undefined && <PlanView plan={plan} />}
      {force.checkbox}
      {removes && keepsFiles && <Notice tone="warn">{CREDENTIALS_WARNING}</Notice>}
      <CommandLine command={`npx vitrine brokers ${removes ? `remove ${broker}` : "balance --execute"}${flags}`} />
    </FormDialog>
  );
}

const followed = new Map<number, unknown>();

/** Repeats `step` until it returns true or is replaced, also after the user has gone to another page. */
async function follow(broker: number, step: () => Promise<boolean>): Promise<void> {
  followed.set(broker, step);
  for (let failures = 0; followed.get(broker) === step; await new Promise((done) => setTimeout(done, POLL_MS))) {
    try {
      if (await step()) return;
      failures = 0;
    } catch (error) {
      const status = statusOf(error) ?? 0;
      if ((status < 400 || status >= 500) && ++failures < FAILED_POLLS_MAX) continue;
      const details = { description: explain(error).text, duration: Infinity, closeButton: true };
      return void toast.error(`The change of broker ${broker} did not finish`, details);
    }
  }
}

async function electIfMoved(http: HttpClient): Promise<boolean> {
  if ((await http.reassignments()).partitions > 0) return false;
  await http.electPreferredLeaders({ dryRun: false });
  return true;
}

async function removeIfDrained(http: HttpClient, broker: number, json: DrainBody): Promise<boolean> {
  const { state } = await http.json<BrokerDrain>("GET", `/brokers/${broker}/drain`);
  if (state === "stalled") await http.json("PUT", `/brokers/${broker}/drain`, { json });
  if (state !== "drained") return state === "none";
  await http.text("DELETE", `/brokers/${broker}`).catch(async (error: unknown) => {
    // After another removal, this broker has to stay.
    const obstacle = await http.text("DELETE", `/brokers/${broker}`, { query: DRY_RUN }).catch(statusOf);
    if (obstacle === 409) await http.json("DELETE", `/brokers/${broker}/drain`);
    if (obstacle !== 404) throw error;
  });
  toast.success(`Broker ${broker} was removed`);
  return true;
}
