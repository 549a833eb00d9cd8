import type { ApiTokenRow } from "@vitrine/api";
import { useMemo, useState } from "react";
import { ADMINISTRATOR } from "../../access/permission.ts";
import { useDenial, useUser } from "../../access/use-access.ts";
import { shownOf } from "../../format/numbers.ts";
import { formatDateTime } from "../../format/time.ts";
import { serverNow } from "../../live/clock.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { ActionButton, CreateButton } from "../../ui/button.tsx";
import { Panel } from "../../ui/panel.tsx";
import { Status } from "../../ui/status.tsx";
import type { Column } from "../../ui/table/data-table.tsx";
import { MapTable } from "../../ui/table/map-table.tsx";
import { grantText } from "./acl-text.ts";
import { RequestFailure } from "./request-state.tsx";
import { useList } from "./security-http.ts";
import { CreateTokenDialog, RevokeTokenDialog } from "./token-dialogs.tsx";

/** The user's own API tokens; for an administrator, those of all users. */
export function TokensTab() {
  const list = useList<ApiTokenRow>("/tokens", 10_000);
  const isAdministrator = useDenial(ADMINISTRATOR) === null;
  const user = useUser();
  const mayCreate = user?.has_password === true || (user?.api_token_max_days ?? 0) > 0;
  const [dialog, setDialog] = useState<"create" | ApiTokenRow | null>(null);
  const tokens = list.data?.data;
  const rows = useMemo(() => new Map(tokens?.map((token) => [token.id, token])), [tokens]);
  const columns = useMemo(() => tokenColumns(setDialog), []);
  const close = () => setDialog(null);
  // A failed refetch must not close the dialog that shows a new token's secret.
  if (list.isError && tokens === undefined) return <RequestFailure what="API tokens" error={list.error} />;
  return (
    <>
      <p className="text-sm text-ink-2">
        Programs send an API token to the HTTP API instead of a password.{" "}
        {isAdministrator ? "As an administrator, you see the tokens of all users." : "You see your own tokens."}
      </p>
      <Panel
        flush
        title={<span data-testid="token-count">{shownOf(rows.size, tokens?.length ?? null, "token")}</span>}
        aside={
          <CreateButton
            disabledReason={mayCreate ? null : "Only users with a password on this cluster can create API tokens."}
            onClick={() => setDialog("create")}
            data-testid="create-token"
          >
            Create token
          </CreateButton>
        }
      >
        <MapTable
          label="API tokens"
          testId="token-table"
          columns={columns}
          rows={rows}
          rowTestId={() => "token-row"}
          height="max(20rem, 100dvh - 19.5rem)"
          empty={tokens === undefined ? "Loading tokens." : "No tokens yet."}
        />
      </Panel>
      {dialog === "create" ? (
        <CreateTokenDialog onClose={close} />
      ) : (
        dialog && <RevokeTokenDialog token={dialog} onClose={close} />
      )}
    </>
  );
}

function Day({ timeMs }: { timeMs: number }) {
  const text = formatDateTime(timeMs, usePreference("zone"));
  return (
    <span className="num" title={text}>
      {text.split(" ")[0]}
    </span>
  );
}

function tokenColumns(onRevoke: (token: ApiTokenRow) => void): readonly Column<ApiTokenRow>[] {
  return [
    {
      id: "name",
      header: "Name",
      min: 80,
      grow: 1,
      cell: ({ name }) => (
        <span className="font-medium" title={name}>
          {name}
        </span>
      ),
    },
    { id: "owner", header: "Owner", min: 70, grow: 1, cell: ({ owner }) => <span title={owner}>{owner}</span> },
    {
      id: "scope",
      header: "Scope",
      min: 160,
      grow: 3,
      priority: 2,
      cell: ({ scope }) => {
        const text = scope?.map(grantText).join(", ") ?? "All of the owner's permissions";
        return <span title={text}>{text}</span>;
      },
    },
    { id: "created", header: "Created", min: 90, priority: 3, cell: (token) => <Day timeMs={token.created_ms} /> },
    {
      id: "expires",
      header: "Expires",
      min: 90,
      priority: 1,
      cell: ({ expires_ms }) =>
        expires_ms <= serverNow() ? <Status tone="warn">expired</Status> : <Day timeMs={expires_ms} />,
    },
    {
      id: "revoke",
      header: <span className="sr-only">Revoke</span>,
      min: 64,
      align: "end",
      cell: (token) => (
        <ActionButton
          aria-label={`Revoke token ${token.name} of ${token.owner}`}
          onClick={() => onRevoke(token)}
          data-testid="revoke-token"
        >
          Revoke
        </ActionButton>
      ),
    },
  ];
}
