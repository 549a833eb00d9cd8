import { ownShare, type PlannedPartition, type ReassignmentPlan } from "@vitrine/api";
import { ProblemError } from "@vitrine/live-client";
import { useState } from "react";
import { formatBytes } from "../../format/numbers.ts";
import { explain } from "../../rest/problem-error.ts";
import { Button } from "../../ui/button.tsx";
import { type Column } from "../../ui/table/data-table.tsx";
import { Checkbox } from "../../ui/field.tsx";
import { Status } from "../../ui/status.tsx";
import { partitionColumn, PartitionTable } from "../../ui/table/partition-table.tsx";
import { hiddenLast } from "../topics/hidden-topics.ts";
import { BrokerShares } from "./broker-shares.tsx";
import { ReplicaChange } from "./replica-change.tsx";

/** A reassignment plan, per broker and per partition. */
export function PlanView({ plan }: { plan: ReassignmentPlan }) {
  const { text, bytes, brokers, risks } = plan.effect;
  return (
    <div className="flex flex-col gap-4" data-testid="reassign-plan">
      <p className="text-sm" role="status">
        <span className="font-semibold" data-testid="reassign-text">
          {text}
        </span>
        {bytes > 0 && <span className="text-ink-2"> {formatBytes(bytes)} will be copied between brokers.</span>}
      </p>
      {risks.length > 0 && (
        <ul className="flex flex-col gap-1.5 rounded-md bg-warn-soft px-3 py-2.5 text-sm" aria-label="Risks">
          {risks.map(({ kind, text: risk, fix }) => (
            <li key={risk} data-testid={`reassign-risk-${kind}`} className="flex gap-2">
              <Status tone="warn">{riskLabels[kind]}</Status>
              <span className="text-ink">{fix ? `${risk} To avoid this, ${fix}.` : risk}</span>
            </li>
          ))}
        </ul>
      )}
      <BrokerShares brokers={brokers.map(ownShare)} />
      {plan.partitions.length > 0 && (
        <PartitionTable
          label="Affected partitions"
          testId="reassign-table"
          columns={columns}
          partitions={hiddenLast(plan.partitions, ({ topic }) => topic)}
          rowPrefix="reassign"
          height="20rem"
        />
      )}
    </div>
  );
}

/** The confirmation that a plan needs if it endangers records or writes. It does not carry over to another plan. */
export function useForce(plan: ReassignmentPlan | undefined) {
  const [accepted, setAccepted] = useState<string>();
  // A poll that only changes sizes keeps the acceptance. Other moves or risks need a new one.
  const identity = JSON.stringify([plan?.effect.etag, plan?.partitions.map(({ replicas }) => replicas)]);
  const isNeeded = plan?.effect.risks.some(({ fix }) => fix !== undefined) === true;
  const force = isNeeded && accepted === identity;
  const onChange = (isOn: boolean) => setAccepted(isOn ? identity : undefined);
  return {
    body: force ? { force } : {},
    obstacle: isNeeded && !force ? "Remove or accept the risks first." : null,
    checkbox: isNeeded && <Checkbox label="Accept the risks" value={force} onChange={onChange} testId="move-force" />,
  };
}

const riskLabels: Record<ReassignmentPlan["effect"]["risks"][number]["kind"], string> = {
  "disk-full": "Disk",
  "fewer-replicas": "Fewer replicas",
  "single-copy": "Single replica",
  "one-rack": "Single rack",
  "out-of-sync": "Out of sync",
  "offline-target": "Offline",
  "size-unknown": "Size",
  "under-way": "In progress",
  "broker-left-out": "Disk",
  "writes-fail": "Writes",
  "records-lost": "Data loss",
};

const columns: readonly Column<PlannedPartition>[] = [
  partitionColumn(100),
  {
    id: "replicas",
    header: "Replicas",
    min: 130,
    grow: 1.2,
    hint: "The first replica is the preferred leader",
    cell: ({ before, replicas }) => <ReplicaChange before={before} after={replicas} />,
  },
  {
    id: "bytes",
    header: "To copy",
    min: 72,
    align: "end",
    priority: 1,
    cell: ({ bytes }) => formatBytes(bytes),
  },
];

export function PlanError({ error, onFewer }: { error: unknown; onFewer: () => void }) {
  const { title, text } = explain(error);
  const isTooFew = error instanceof ProblemError && error.problem.kafka_error === "INVALID_REPLICATION_FACTOR";
  const detail = isTooFew && error instanceof ProblemError ? `${error.problem.detail}.` : text;
  return (
    <div role="alert" className="rounded-md bg-warn-soft px-3 py-2.5 text-sm" data-testid="reassign-refused">
      <p className="font-medium text-warn">{isTooFew ? "Too few brokers for this plan" : title}</p>
      <p className="mt-0.5 text-ink">{detail}</p>
      {isTooFew && (
        <Button size="small" className="mt-2" onClick={onFewer} data-testid="reassign-fewer">
          Reduce the replication factor where needed
        </Button>
      )}
    </div>
  );
}
