import type { Fault, FaultHit } from "@vitrine/api";
import { Zap } from "lucide-react";
import { formatInteger, plural } from "../../format/numbers.ts";
import { formatDuration, formatTime } from "../../format/time.ts";
import { useServerSecond } from "../../live/selectors.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { useAction } from "../../rest/use-action.ts";
import { Button, type ButtonProps } from "../../ui/button.tsx";
import { Panel } from "../../ui/panel.tsx";
import { Status } from "../../ui/status.tsx";
import { useDelayedFlag } from "../../ui/use-delayed-flag.ts";
import { type Faults, FAULTS_KEY } from "./use-faults.ts";

export const TRANSPORT_LABELS = { kafka: "Kafka protocol", http: "HTTP", websocket: "WebSocket" } as const;
const STATE_LABELS = { active: "Active", exhausted: "Exhausted", expired: "Expired", removed: "Removed" } as const;
const HITS_SHOWN = 10;
/** The brokers' count trails the list by a report. */
const COUNT_SETTLES_MS = 3_000;

const isInForce = (fault: Fault) => fault.state === "active" || fault.holds_until_ms !== null;

/**
 * The rules in force, in the order in which they apply, and then the newest of the others. Renders nothing while there
 * are none.
 */
export function FaultRulesPanel({ faults: { rules, activeCount, listError, guard } }: { faults: Faults }) {
  const active = rules.filter(isInForce);
  const ended = rules.filter((fault) => !isInForce(fault)).toReversed();
  const unlisted = activeCount - active.length;
  const isElsewhere = useDelayedFlag(unlisted > 0 && listError === null, COUNT_SETTLES_MS);
  if (rules.length === 0 && !isElsewhere && (activeCount === 0 || listError === null)) return null;
  const note = isElsewhere
    ? `Other gateways have ${plural(unlisted, "active rule")}. Only the gateway that added a rule lists it.`
    : listError && `The rules cannot be listed. ${listError}`;
  return (
    <Panel
      title="Fault rules"
      testId="fault-rules"
      flush
      aside={
        <>
          {formatInteger(note ? Math.max(activeCount, active.length) : active.length)} active
          <RemoveButton
            {...guard}
            size="small"
            paths={["/faults"]}
            done="All fault rules removed"
            data-testid="fault-clear"
          >
            Clear all
          </RemoveButton>
        </>
      }
    >
      {note && (
        <p className="px-4 py-2.5 text-sm text-ink-2" data-testid="fault-note">
          {note}
        </p>
      )}
      <ul className="max-h-[28rem] divide-y divide-line overflow-y-auto">
        {[...active, ...ended].map((fault) => (
          <Rule key={fault.id} fault={fault} guard={guard} />
        ))}
      </ul>
    </Panel>
  );
}

function Rule({ fault, guard }: { fault: Fault; guard: Faults["guard"] }) {
  const { id, state, hits, rule } = fault;
  const isActive = isInForce(fault);
  return (
    <li className="flex flex-col gap-1 px-4 py-2.5 text-sm" data-testid={`fault-rule-${id}`} data-state={state}>
      <div className="flex flex-wrap items-center gap-x-3 gap-y-1">
        <span className="w-24 shrink-0">
          <Status soft tone={isActive ? "warn" : "quiet"} icon={isActive ? Zap : undefined}>
            {fault.holds_until_ms === null ? STATE_LABELS[state] : "Delaying"}
          </Status>
        </span>
        <span className="min-w-0 grow basis-full wrap-anywhere sm:basis-64">
          <span className="text-ink-3">Rule {id} </span>
          <span className={isActive ? "font-medium" : "text-ink-2"}>{fault.description}</span>
        </span>
        <span className="num" data-testid={`fault-rule-${id}-hits`}>
          {rule.times === undefined ? plural(hits, "hit") : `${formatInteger(hits)} of ${plural(rule.times, "hit")}`}
        </span>
        {isActive && <TimeLeft expiresMs={fault.holds_until_ms ?? fault.expires_ms} />}
        <RemoveButton
          {...guard}
          size="small"
          paths={[`/faults/${id}`]}
          done={`Fault rule ${id} removed`}
          aria-label={`Remove fault rule ${id}`}
          data-testid={`fault-rule-${id}-remove`}
        >
          Remove
        </RemoveButton>
      </div>
      <div className="flex flex-col gap-1 empty:hidden sm:pl-27">
        {fault.warnings.map((warning) => (
          <p key={warning} className="text-warn wrap-anywhere" data-testid={`fault-rule-${id}-warning`}>
            Warning: {warning}
          </p>
        ))}
        {fault.last_hits.length > 0 && <LastHits hits={fault.last_hits} />}
      </div>
    </li>
  );
}

function TimeLeft({ expiresMs }: { expiresMs: number }) {
  const leftMs = expiresMs - useServerSecond() - 1_000;
  return <span className="num text-ink-2">{formatDuration(leftMs)} left</span>;
}

function LastHits({ hits }: { hits: readonly FaultHit[] }) {
  const zone = usePreference("zone");
  return (
    <details>
      <summary className="w-fit cursor-pointer py-0.5 text-ink-2">Last hits</summary>
      <ol className="flex flex-col gap-0.5 pt-1 text-xs">
        {hits
          .slice(-HITS_SHOWN)
          .toReversed()
          .map((hit, at) => (
            <li key={at} className="wrap-anywhere">
              <span className="num mr-3 text-ink-3">{formatTime(hit.time_ms, zone)}</span>
              {hitText(hit)}
            </li>
          ))}
      </ol>
    </details>
  );
}

function hitText({ request, via, broker, client_id: clientId, topic, partitions, group }: FaultHit): string {
  const parts = [
    request,
    TRANSPORT_LABELS[via],
    clientId && `client ${clientId}`,
    broker !== null && `broker ${broker}`,
    group !== null && `group ${group}`,
    topic !== null && (partitions?.length ? partitions.map((one) => `${topic}-${one}`).join(" ") : `topic ${topic}`),
  ];
  return parts.filter(Boolean).join(", ");
}

type RemoveProps = ButtonProps & { paths: string[]; done: string };

export function RemoveButton({ paths, done, disabledReason, ...button }: RemoveProps) {
  const remove = useAction({
    refresh: FAULTS_KEY,
    id: "fault.remove",
    request: (http) => Promise.all(paths.map((path) => http.text("DELETE", path))),
    done: () => done,
  });
  return <Button {...button} disabledReason={disabledReason ?? remove.blockedReason} onClick={() => remove.run()} />;
}
