import type { ActionRow } from "@vitrine/api";
import { plural } from "../../format/numbers.ts";
import { formatDateTime } from "../../format/time.ts";
import { useBootstrapServers } from "../../nodes/bootstrap-servers.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { curl } from "../../rest/curl.ts";
import { kafkaCreateTopic } from "../../rest/kafka-tools.ts";
import { TopicLink } from "../../shell/links.tsx";
import { DetailList } from "../../ui/panel.tsx";
import { Drawer } from "../../ui/dialog.tsx";
import { ShellCommands } from "../../ui/shell-commands.tsx";
import { actionTitle, recreateTopicBody, canRevert } from "./action-labels.ts";

const recreateCommandsMax = 3; // more commands would fill the drawer

/** Details of an audit log entry: principal, source, old and new values, and how to revert it. */
export function ActionDrawer({ action, onClose }: { action: ActionRow; onClose: () => void }) {
  const zone = usePreference("zone");
  const details = [
    ["Time", formatDateTime(action.time_ms, zone)],
    ["Principal", action.principal],
    ["Source", [action.address ?? "internal", `via ${via(action.via)}`].join(", ")],
    ["Software", action.software ?? "not reported"],
  ] as const;
  return (
    <Drawer onClose={onClose} title={actionTitle(action)} testId="action-drawer">
      <DetailList details={details} />
      <ul className="mt-5 flex flex-col divide-y divide-line border-y border-line" data-testid="action-changes">
        {action.changes.map((change, index) => (
          <li key={index} className="flex items-start gap-3 py-2 text-sm">
            <div className="min-w-0 flex-1">
              <p className="text-ink-2">
                {change.of === "cluster" ? "all brokers" : `${change.of} `}
                <span className="font-medium break-all text-ink">{change.name}</span>
              </p>
              <p className="mono mt-0.5 break-all">
                {change.field}: <del className="text-ink-3">{change.before ?? "none"}</del> &rarr;{" "}
                <ins className="no-underline">{change.after ?? "none"}</ins>
              </p>
            </div>
            {canRevert(action.action, change) && (
              <TopicLink
                topic={change.name}
                search={{ tab: "config", edit: change.field, ...(change.before === null ? {} : { to: change.before }) }}
                className="link shrink-0 font-medium"
                data-testid="action-put-back"
              >
                Revert
              </TopicLink>
            )}
          </li>
        ))}
      </ul>
      {action.more > 0 && <p className="mt-2 text-sm text-ink-3">and {plural(action.more, "more change")}</p>}
      {action.action === "delete-topics" && <RecreateCommands action={action} />}
    </Drawer>
  );
}

function RecreateCommands({ action }: { action: ActionRow }) {
  const servers = useBootstrapServers();
  const topics = [...new Set(action.changes.map(({ name }) => name))].slice(0, recreateCommandsMax);
  return topics.map((topic) => {
    const body = recreateTopicBody(action.changes, topic);
    return (
      body && (
        <section key={topic} className="mt-5">
          <h3 className="mb-2 text-sm font-medium">
            Recreate {topic} with the same configuration (records are not restored)
          </h3>
          <ShellCommands
            curl={curl({ method: "PUT", path: `/topics/${topic}`, json: body })}
            kafka={kafkaCreateTopic(servers, topic, body)}
          />
        </section>
      )
    );
  });
}

function via(word: string): string {
  if (word === "kafka") return "the Kafka protocol";
  return word === "console" ? "the console" : "HTTP";
}
