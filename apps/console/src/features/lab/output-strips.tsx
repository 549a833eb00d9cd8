import type { LabClient, LabOutput } from "@vitrine/api";
import { Fragment } from "react";
import { classNames } from "../../ui/class-names.ts";

const CELL =
  "flex h-7 min-w-0 flex-1 items-center justify-center overflow-hidden rounded-xs border text-xs font-semibold";
const LOST = "border-dashed border-bad bg-bad-soft text-bad";
const DUPLICATED = "border-warn bg-warn-soft text-warn";

/** One cell per input record, which shows how often the output has its result. */
export function OutputStrips({ clients }: { clients: readonly LabClient[] }) {
  if (clients.every(({ output }) => output === undefined)) return null;
  return (
    <div className="flex flex-col gap-3" data-testid="lab-output">
      {clients.map((client) => client.output && <Strip key={client.name} client={client} output={client.output} />)}
      <p className="text-xs text-ink-3">
        One cell per order. Blue: one result in the output topic. 0: lost. 2: duplicated. The vertical line marks the
        crash.
      </p>
    </div>
  );
}

function Strip({ client, output }: { client: LabClient; output: LabOutput }) {
  const { lost = 0, doubled = 0 } = client.counts;
  return (
    <div>
      <p className="flex flex-wrap items-baseline gap-x-2">
        <span className="font-medium">{client.name}</span>
        <span className="flex-1 text-xs whitespace-nowrap text-ink-3">{client.about}</span>
        <span className="text-ink-2 num">
          <span className={classNames(lost > 0 && "font-semibold text-bad")}>{lost} lost</span>,{" "}
          <span className={classNames(doubled > 0 && "font-semibold text-warn")}>{doubled} duplicated</span>
        </span>
      </p>
      <div aria-hidden className="mt-1 flex items-center gap-px sm:gap-0.5">
        {output.copies.map((count, at) => (
          <Fragment key={at}>
            <span
              title={`Order ${at + 1}`}
              data-copies={count}
              className={classNames(CELL, count === 1 ? "border-g-blue bg-g-blue" : count === 0 ? LOST : DUPLICATED)}
            >
              {count !== 1 && count}
            </span>
            {at + 1 === output.crashed_after && <span className="mx-0.5 h-9 w-0.5 shrink-0 bg-ink" />}
          </Fragment>
        ))}
      </div>
    </div>
  );
}
