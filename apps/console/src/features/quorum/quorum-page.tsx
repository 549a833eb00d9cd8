import { quorumColumns } from "@vitrine/api";
import type { QuorumFields, QuorumRole } from "@vitrine/api";
import { Crown, Vote } from "lucide-react";
import { useMemo } from "react";
import { useIsAttached } from "../../clusters/use-clusters.ts";
import { formatInteger, known, unknown } from "../../format/numbers.ts";
import { formatAge } from "../../format/time.ts";
import { quorumStateOf } from "../../live/known.ts";
import { fieldsHook, useClusterInfo, useLiveView, useRowKeys, useRows } from "../../live/selectors.ts";
import { curl } from "../../rest/curl.ts";
import { Page } from "../../shell/page.tsx";
import { DataTable, type Column } from "../../ui/table/data-table.tsx";
import { EmptyState } from "../../ui/empty-state.tsx";
import { Stat, Panel } from "../../ui/panel.tsx";
import { Status, Tag } from "../../ui/status.tsx";
import type { Tone } from "../../ui/status.tsx";
import { ResourceLink } from "../../shell/resource-link.tsx";
import { memberName } from "./member-name.ts";
import { QuorumBars } from "./quorum-bars.tsx";
import { QuorumRing } from "./quorum-ring.tsx";

/** The Quorum page: leader, voters and replication of the metadata log. */
export function QuorumPage() {
  const ready = useLiveView("quorum");
  const rows = useRows("quorum");
  const info = useClusterInfo();
  const members = useMemo(
    () =>
      rows
        .map((row) => quorumColumns.fields(row))
        .toSorted((a, b) => Number(b.voter) - Number(a.voter) || a.node - b.node),
    [rows],
  );
  const isAttached = useIsAttached();
  const voters = members.filter((member) => member.voter);
  const leader = members.find((member) => member.role === "leader");
  const keys = useMemo(() => members.map((member) => String(member.node)), [members]);
  const state = quorumStateOf(info);
  return (
    <Page
      title="Quorum"
      meta="The KRaft controllers replicate the metadata log (topics, leaders, ISRs, configs). A majority of voters commits each record."
    >
      {ready && members.length === 0 ? (
        <Panel>
          <EmptyState
            icon={Vote}
            title="No controller has reported yet"
            command={curl({ method: "GET", path: "/cluster" })}
          >
            {isAttached
              ? "An attached cluster reports its quorum only with KRaft, and to a user with Describe on the cluster."
              : undefined}
          </EmptyState>
        </Panel>
      ) : (
        <>
          <Panel>
            <dl className="grid grid-cols-2 gap-4 sm:grid-cols-3 lg:grid-cols-6">
              <Stat label="Quorum">
                <Status tone={STATE_TONES[state]} testId="quorum-state">
                  {state}
                </Status>
              </Stat>
              <Stat label="Leader" testId="quorum-leader">
                {state === "unknown"
                  ? unknown
                  : (info?.quorum.leader ?? -1) >= 0
                    ? `node ${info?.quorum.leader}`
                    : "none"}
              </Stat>
              <Stat label="Epoch" testId="quorum-epoch">
                {formatInteger(info?.quorum.epoch)}
              </Stat>
              <Stat label="Voters" testId="quorum-voters">
                {voters.length === 0 ? unknown : `${voters.length} (majority ${Math.floor(voters.length / 2) + 1})`}
              </Stat>
              <Stat label="Metadata log end" testId="quorum-log-end">
                {formatInteger(leader && leader.leo >= 0 ? leader.leo : null)}
              </Stat>
              <Stat label="High watermark" testId="quorum-high-watermark">
                {formatInteger(leader && leader.hw >= 0 ? leader.hw : null)}
              </Stat>
            </dl>
            {state === "no quorum" && (
              <p className="mt-4 border-t border-line pt-3 text-sm text-ink-2">
                Without a quorum, no leader can be elected and no topic can be created or changed. Partitions with a
                running leader can still be read, and accept writes while their in-sync replicas are running. The
                cluster recovers automatically when a majority of the controllers is back.
              </p>
            )}
          </Panel>
          <div className="grid grid-cols-1 items-start gap-4 lg:grid-cols-[18rem_minmax(0,1fr)]">
            <Panel title="Voters">
              <QuorumRing members={members} leader={info?.quorum.leader ?? -1} />
            </Panel>
            <Panel title="Metadata log replication" flush>
              <div className="px-4 py-4">
                <QuorumBars members={members} />
              </div>
              <div className="border-t border-line">
                <DataTable
                  label="Voters and observers"
                  testId="quorum-table"
                  columns={columns}
                  keys={keys}
                  useRow={useQuorumRow}
                  rowTestId={(key) => `quorum-${key}`}
                  height="none"
                />
              </div>
            </Panel>
          </div>
        </>
      )}
    </Page>
  );
}

const STATE_TONES = { available: "good", "no quorum": "bad", unknown: "quiet" } as const;

function MemberName({ member }: { member: QuorumFields }) {
  const nodes = useRowKeys("cluster");
  const [id, name] = [String(member.node), memberName(member, nodes)];
  if (!nodes.includes(id)) return <span title={`Node ${id}`}>{name}</span>;
  return (
    <ResourceLink resource={{ type: "broker", name: id }} className="link font-medium">
      {name}
    </ResourceLink>
  );
}

const useQuorumRow = fieldsHook("quorum", quorumColumns);

const roleTones: Record<QuorumRole, Tone> = {
  leader: "accent",
  follower: "good",
  candidate: "warn",
  prospective: "warn",
  unattached: "warn",
  resigned: "warn",
  observer: "quiet",
  unknown: "bad",
};

const staleFetchMs = 3_000;

const columns: readonly Column<QuorumFields>[] = [
  {
    id: "node",
    header: "Node",
    min: 64,
    cell: (member) => <MemberName member={member} />,
  },
  {
    id: "member",
    header: "Type",
    min: 66,
    priority: 2,
    cell: (member) => <Tag>{member.voter ? "voter" : "observer"}</Tag>,
  },
  {
    id: "role",
    header: "State",
    min: 98,
    grow: 0.5,
    cell: (member) => (
      <Status
        tone={roleTones[member.role]}
        {...(member.role === "leader" ? { icon: Crown } : {})}
        testId={`quorum-${member.node}-role`}
      >
        {member.role === "unknown" ? "unreachable" : member.role}
      </Status>
    ),
  },
  {
    id: "epoch",
    header: "Epoch",
    min: 60,
    align: "end",
    priority: 1,
    cell: (member) => <span data-testid={`quorum-${member.node}-epoch`}>{formatInteger(known(member.epoch))}</span>,
  },
  {
    id: "voted",
    header: "Voted for",
    min: 72,
    align: "end",
    priority: 4,
    cell: (member) => (member.voted < 0 ? "\u2013" : member.voted),
  },
  {
    id: "leo",
    header: "Log end",
    min: 88,
    align: "end",
    priority: 2,
    grow: 0.4,
    cell: (member) => <span data-testid={`quorum-${member.node}-log-end`}>{formatInteger(known(member.leo))}</span>,
  },
  {
    id: "durable",
    header: "On disk",
    min: 88,
    align: "end",
    priority: 6,
    grow: 0.4,
    hint: "End offset of the log on disk",
    cell: (member) => formatInteger(known(member.durable)),
  },
  {
    id: "hw",
    header: "High watermark",
    min: 110,
    align: "end",
    priority: 3,
    grow: 0.4,
    cell: (member) => formatInteger(known(member.hw)),
  },
  {
    id: "lag",
    header: "Lag",
    min: 54,
    align: "end",
    grow: 0.4,
    hint: "Offsets behind the leader, as reported by the leader",
    cell: (member) => <span data-testid={`quorum-${member.node}-lag`}>{formatInteger(member.lag)}</span>,
  },
  {
    id: "fetch",
    header: "Last fetch",
    min: 112,
    align: "end",
    priority: 1,
    grow: 0.4,
    hint: "Time since the leader received this node's last fetch",
    cell: (member) =>
      member.role === "leader" ? (
        "\u2013"
      ) : member.fetch_age === null ? (
        "\u2013"
      ) : member.fetch_age > staleFetchMs ? (
        <span className="font-medium text-warn">{`${formatAge(member.fetch_age)} ago`}</span>
      ) : (
        `${formatAge(member.fetch_age)} ago`
      ),
  },
  {
    id: "snapshot",
    header: "Snapshot",
    min: 80,
    align: "end",
    priority: 5,
    grow: 0.4,
    hint: "End offset of the latest snapshot",
    cell: (member) => formatInteger(known(member.snapshot)),
  },
];
