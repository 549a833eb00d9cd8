import { LISTED_SERVERS_MAX, useBootstrapServers } from "../../nodes/bootstrap-servers.ts";
import { CopyButton } from "../../ui/command-line.tsx";

/** The address that Kafka clients connect to. */
export function BootstrapAddress() {
  const servers = useBootstrapServers(LISTED_SERVERS_MAX);
  if (servers === "") return null;
  return (
    <div className="flex min-w-0 items-center gap-1.5">
      <span className="shrink-0">Bootstrap servers</span>
      <code className="mono truncate text-ink-2" title={servers} data-testid="bootstrap-servers">
        {servers}
      </code>
      <CopyButton text={servers} label="Copy bootstrap servers" />
    </div>
  );
}
