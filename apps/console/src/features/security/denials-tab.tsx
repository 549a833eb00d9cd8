import { Link } from "@tanstack/react-router";
import type { AclRow, DenialList, DenialRow } from "@vitrine/api";
import { ShieldCheck } from "lucide-react";
import { useMemo, useState } from "react";
import { permissionText } from "../../access/permission.ts";
import { plural, shownOf } from "../../format/numbers.ts";
import { userName } from "../../format/principal.ts";
import { formatSecond } from "../../format/time.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { EmptyState } from "../../ui/empty-state.tsx";
import { FilterBar, FilterSearch } from "../../ui/filter-bar.tsx";
import { Notice } from "../../ui/notice.tsx";
import { Panel } from "../../ui/panel.tsx";
import { Status } from "../../ui/status.tsx";
import { useViewState } from "../../url/use-search.ts";
import { ConfirmAclsDialog } from "./acl-dialogs.tsx";
import { aclRowKey, aclRowText } from "./acl-text.ts";
import { RequestFailure } from "./request-state.tsx";
import { useList } from "./security-http.ts";
import { SuggestedAcl } from "./suggested-acl.tsx";

const SHOWN_MAX = 100;

/** Recently denied operations, most recent first, each with what would allow it. */
export function DenialsTab() {
  const list = useList<DenialRow, Pick<DenialList, "missing_brokers">>("/denials", 3_000);
  const acls = useList<AclRow>("/acls", 30_000).data?.data;
  const [search] = useViewState();
  const [proposed, setProposed] = useState<AclRow | null>(null);
  const existing = useMemo(() => new Set(acls?.map(aclRowKey)), [acls]);
  if (list.isError && list.data === undefined) return <RequestFailure what="recent denials" error={list.error} />;
  const text = search["q"] ?? "";
  const all = list.data?.data;
  const matches = (denial: DenialRow) =>
    `${denial.principal}\n${denial.resource_name}\n${denial.operation}`.toLowerCase().includes(text.toLowerCase());
  const shown = all?.filter(matches).slice(0, SHOWN_MAX) ?? [];
  const missing = list.data?.missing_brokers ?? [];
  return (
    <>
      <FilterBar>
        <FilterSearch label="User, resource or operation" param="q" testId="denial-search" />
      </FilterBar>
      {list.isError && <Notice tone="warn">The list cannot be refreshed and may be out of date.</Notice>}
      {missing.length > 0 && (
        <Notice tone="warn" testId="denials-incomplete">
          The list is incomplete: {missing.length === 1 ? "broker" : "brokers"} {missing.join(", ")} did not respond.
        </Notice>
      )}
      <Panel flush title={shownOf(shown.length, all?.length ?? null, "denial")} aside="Most recent first">
        {shown.length === 0 ? (
          <EmptyState
            icon={ShieldCheck}
            testId="no-denials"
            title={
              all === undefined ? "Loading denials" : text === "" ? "No recent denials" : "No denials match this filter"
            }
          >
            Denied Kafka and HTTP requests appear here. Each broker keeps its most recent ones until it restarts.
          </EmptyState>
        ) : (
          <ul className="divide-y divide-line">
            {shown.map((denial) => (
              <li key={denialKey(denial)} className="flex flex-col gap-1 px-4 py-2.5" data-testid="denial">
                <Summary denial={denial} />
                <Remedy denial={denial} existing={existing} onAdd={setProposed} />
              </li>
            ))}
          </ul>
        )}
      </Panel>
      {proposed && <ConfirmAclsDialog acls={[proposed]} onClose={() => setProposed(null)} />}
    </>
  );
}

function denialKey({ principal, host, operation, resource_type, resource_name, reason }: DenialRow): string {
  return JSON.stringify([principal, host, operation, resource_type, resource_name, reason]);
}

function Summary({ denial }: { denial: DenialRow }) {
  const zone = usePreference("zone");
  const { operation, resource_type: type, resource_name: name, host } = denial;
  const user = userName(denial.principal);
  return (
    <div className="flex flex-wrap items-baseline gap-x-3 text-sm">
      <p className="min-w-0 wrap-anywhere">
        <strong className="font-semibold">{user}</strong> was denied {permissionText({ operation, type, name })}
      </p>
      <p className="text-xs text-ink-3 sm:ml-auto">
        {denial.request}
        {host !== null && ` from ${host}`}, {plural(denial.count, "time")}, last at{" "}
        <span className="num">{formatSecond(denial.last_ms, zone)}</span>
      </p>
      <Link
        from="/c/$id"
        to="/c/$id/security"
        search={{ tab: "check", user, operation, type, name, host: host ?? "" }}
        className="link text-xs leading-6"
        data-testid="denial-check"
      >
        Check now
      </Link>
    </div>
  );
}

interface RemedyProps {
  denial: DenialRow;
  /** The keys of the current ACLs. */
  existing: ReadonlySet<string>;
  onAdd: (acl: AclRow) => void;
}

function Remedy({ denial: { suggested_acl: suggested, acl, reason }, existing, onAdd }: RemedyProps) {
  if (suggested !== null && !existing.has(aclRowKey(suggested))) return <SuggestedAcl acl={suggested} onAdd={onAdd} />;
  return (
    <p className="text-sm wrap-anywhere text-ink-2" data-testid="denial-remedy">
      {suggested !== null ? (
        <Status tone="good">The ACL for this has been added</Status>
      ) : acl !== null ? (
        <>
          No ALLOW can override <code className="mono text-xs text-ink">{aclRowText(acl)}</code>
        </>
      ) : reason === "token-scope" ? (
        "The token's scope does not include this operation, so no ACL can allow it."
      ) : reason === "disabled" ? (
        "The user is disabled or deleted, so no ACL can allow it."
      ) : reason === "reserved" ? (
        "This resource is reserved for administrators. Other users need an ACL with its exact name."
      ) : reason === "super-user" ? (
        "Only a super user can change or delete a super user's password, so no ACL can allow it."
      ) : (
        "No ACL is suggested."
      )}
    </p>
  );
}
