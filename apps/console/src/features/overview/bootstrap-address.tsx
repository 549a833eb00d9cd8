import { LISTED_SERVERS_MAX, useBootstrapServers } from "../../nodes/bootstrap-servers.ts";
import { CopyButton } from "../../ui/command-line.tsx";

/** The address that Kafka clients connect to. */
export function BootstrapAddress() {
  const servers = useBootstrapServers(LISTED_SERVERS_MAX);
  if (servers === "") return null;
  return (
    <div className="flex items-center gap-1 text-xs">
      <p>
        <span className="block text-ink-3">Bootstrap servers</span>
        <code className="mono wrap-anywhere" data-testid="bootstrap-servers">
          {servers}
        </code>
      </p>
      <CopyButton text={servers} label="Copy bootstrap servers" />
    </div>
  );
}
