import type { ReassignBody, ReassignmentPlan } from "@vitrine/api";
import { LoaderCircle } from "lucide-react";
import { ADMINISTRATOR } from "../../access/permission.ts";
import { useDenial } from "../../access/use-access.ts";
import { countOwn } from "../topics/hidden-topics.ts";
import { useClusterInfo } from "../../live/selectors.ts";
import { useBootstrapServers } from "../../nodes/bootstrap-servers.ts";
import { curl } from "../../rest/curl.ts";
import { http } from "../../rest/http.ts";
import { useAction } from "../../rest/use-action.ts";
import { Page } from "../../shell/page.tsx";
import { ActionNotices } from "../../ui/action-notices.tsx";
import { Button } from "../../ui/button.tsx";
import { CommandLine } from "../../ui/command-line.tsx";
import { Notice } from "../../ui/notice.tsx";
import { Panel } from "../../ui/panel.tsx";
import { useViewState } from "../../url/use-search.ts";
import { ElectLeadersDialog } from "./elect-leaders-dialog.tsx";
import { checkGoal, goalBody, goalOf, reassignCommand, throttleOf } from "./goal.ts";
import { GoalFields } from "./goal-fields.tsx";
import { ClusterLeaderImbalance } from "./leader-imbalance.tsx";
import { asPlanned, PLAN_INTERVAL_MS } from "./plan-condition.ts";
import { PlanError, PlanView, useForce } from "./plan-view.tsx";
import { ReassignmentProgress, useReassignments } from "./reassignment-progress.tsx";

/** The Reassign page: plans a reassignment, starts it and shows its progress. */
export function ReassignPage() {
  const [search, change] = useViewState();
  const servers = useBootstrapServers() || "127.0.0.1:9092";
  const info = useClusterInfo();
  const reassignments = useReassignments();
  const moving = reassignments.data?.partitions ?? 0;
  const form = goalOf(search);
  const errors = checkGoal(form);
  const isReady = Object.keys(errors).every((field) => field === "throttle");
  const body = isReady ? goalBody(form) : null;
  const denial = useDenial(ADMINISTRATOR);
  const throttle = throttleOf(form.throttle);
  const start = useAction({
    id: "reassignment.start",
    refresh: ["reassignments"],
    preview: {
      // Each completed reassignment changes the plan.
      key: body === null || denial !== null ? null : [body, moving],
      read: () => http.reassign(body ?? {}, { dryRun: true }),
      intervalMs: PLAN_INTERVAL_MS,
    },
    // Submits the displayed plan rather than the goal, so that the server cannot execute a different one.
    request: (http, plan, options: ReassignBody) =>
      http.json<ReassignmentPlan>("POST", "/reassignments", {
        json: { version: 1, partitions: plan.partitions, ...options },
        ...asPlanned(plan),
      }),
    done: ({ partitions }) => `Reassigning ${countOwn(partitions, "partition")}`,
  });
  const { preview: shown, previewError } = start;
  const force = useForce(shown);
  const options = { ...(throttle !== null && { throttle }), ...force.body };
  const reason =
    info !== null && !info.quorum.has
      ? "No controller quorum: partitions cannot be reassigned until a majority is back."
      : shown === undefined
        ? "There is no plan yet."
        : shown.partitions.length === 0
          ? "No partitions would move."
          : (errors.throttle ?? force.obstacle ?? start.blockedReason);
  const planLine = curl({ method: "POST", path: "/reassignments?dry_run=1", json: body ?? {} });
  return (
    <Page
      title="Reassign partitions"
      meta="Clients keep producing and consuming while replicas move. Old replicas are removed once the new ones are in sync."
    >
      <ReassignmentProgress query={reassignments} />
      <ClusterLeaderImbalance pollMs={5_000} />
      {search["elect"] === "1" && <ElectLeadersDialog onClose={() => change({ elect: undefined })} />}
      <Panel title="Plan">
        <div className="flex flex-col gap-5">
          <GoalFields form={form} errors={errors} onChange={change} />
          {denial !== null && <Notice tone="quiet">You cannot plan or start a reassignment. {denial}</Notice>}
          {previewError !== null && <PlanError error={previewError} onFewer={() => change({ fewer: "1" })} />}
          {body !== null && denial === null && shown === undefined && previewError === null && (
            <p className="flex items-center gap-2 text-sm text-ink-2">
              <LoaderCircle aria-hidden size={16} className="motion-safe:animate-spin" />
              Computing the plan.
            </p>
          )}
          {shown !== undefined && <PlanView plan={shown} />}
          {force.checkbox}
          <ActionNotices action={{ ...start, previewError: null }} />
          <div className="flex justify-end">
            <Button
              mutates
              tone="primary"
              disabledReason={reason}
              onClick={() => start.run(options)}
              requires={ADMINISTRATOR}
              data-testid="reassign-start"
            >
              Move {shown === undefined ? "partitions" : countOwn(shown.partitions, "partition")}
            </Button>
          </div>
          {body !== null && (
            <>
              <CommandLine
                command={curl({ method: "POST", path: "/reassignments", json: { ...body, ...options } })}
                label="Equivalent command (add ?dry_run=1 to preview)"
                testId="reassign-curl"
              />
              <CommandLine
                command={reassignCommand(planLine, { servers, throttle })}
                label="Kafka CLI, with the plan as its JSON file"
                testId="reassign-kafka"
              />
            </>
          )}
        </div>
      </Panel>
    </Page>
  );
}
