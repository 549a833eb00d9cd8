import { useQuery } from "@tanstack/react-query";
import { onCluster } from "../../access/permission.ts";
import { Permitted } from "../../access/permitted.tsx";
import { usePointInTime } from "../../live/point-in-time.ts";
import { brokerConfigQuery } from "../../nodes/broker-config.ts";
import { explain } from "../../rest/problem-error.ts";
import { Page } from "../../shell/page.tsx";
import { Notice } from "../../ui/notice.tsx";
import { ConfigTable } from "../../ui/table/config-table.tsx";

const POLL_MS = 5_000;

export function BrokerConfigPage({ broker }: { broker: number }) {
  const meta = usePointInTime() !== null && "These are the current values: broker settings have no history.";
  return (
    <Page title={`Configuration of broker ${broker}`} meta={meta}>
      <Permitted requires={onCluster("DESCRIBE_CONFIGS")} what="broker settings">
        <Settings broker={broker} />
      </Permitted>
    </Page>
  );
}

function Settings({ broker }: { broker: number }) {
  const { data, error } = useQuery({ ...brokerConfigQuery(broker), refetchInterval: POLL_MS });
  if (error !== null) return <Notice tone="warn">{explain(error).text}</Notice>;
  return <ConfigTable type="broker" name={`broker ${broker}`} entries={data?.data} />;
}
