import type { AclRow } from "@vitrine/api";
import { Trash2 } from "lucide-react";
import { useDeferredValue, useMemo, useState } from "react";
import { ADMINISTRATOR, DESCRIBE_CLUSTER } from "../../access/permission.ts";
import { useDenial, useUser } from "../../access/use-access.ts";
import { useIsAttached } from "../../clusters/use-clusters.ts";
import { shownOf } from "../../format/numbers.ts";
import { userName } from "../../format/principal.ts";
import { ActionButton, CreateButton } from "../../ui/button.tsx";
import { FilterBar, FilterSearch, FilterSelect } from "../../ui/filter-bar.tsx";
import { Notice } from "../../ui/notice.tsx";
import { Panel } from "../../ui/panel.tsx";
import { Tag } from "../../ui/status.tsx";
import type { Column } from "../../ui/table/data-table.tsx";
import { MapTable } from "../../ui/table/map-table.tsx";
import { useViewState } from "../../url/use-search.ts";
import { AddAclsDialog, DeleteAclDialog } from "./acl-dialogs.tsx";
import { filterAcls } from "./acl-filter.ts";
import { aclRowKey, aclRowText, resourceText } from "./acl-text.ts";
import { resourceTypeOptions } from "./grant-fields.tsx";
import { RequestFailure } from "./request-state.tsx";
import { useList } from "./security-http.ts";

/** The list can take megabytes, and changes made here refresh it immediately. */
const REFETCH_MS = 30_000;

/** All ACLs, or only the user's own if they may not list them. */
export function AclsTab() {
  const denial = useDenial(DESCRIBE_CLUSTER);
  const user = useUser();
  const own = useMemo(() => user?.acls.filter(({ principal }) => principal.startsWith("User:")) ?? [], [user]);
  // An attached cluster does not report a user's own ACLs. The session has only an approximation, for the controls.
  if (useIsAttached() || denial === null) return <AllAcls />;
  return (
    <>
      <Notice tone="quiet" testId="own-acls">
        These ACLs apply to you. Listing all ACLs requires DESCRIBE on the cluster.
      </Notice>
      <AclTable acls={own} />
    </>
  );
}

function AllAcls() {
  const list = useList<AclRow>("/acls", REFETCH_MS);
  if (list.isError) return <RequestFailure what="ACLs" error={list.error} />;
  return <AclTable acls={list.data?.data ?? null} />;
}

/** `acls` is null while they load. */
function AclTable({ acls }: { acls: readonly AclRow[] | null }) {
  const [search] = useViewState();
  const { q = "", user = "", type = "", permission = "" } = search;
  const text = useDeferredValue(q);
  const [dialog, setDialog] = useState<"add" | AclRow | null>(null);
  const rows = useMemo(
    () => new Map(filterAcls(acls ?? [], { text, user, type, permission }).map((acl) => [aclRowKey(acl), acl])),
    [acls, text, user, type, permission],
  );
  const users = useMemo(
    () => [...new Set([user, ...(acls ?? []).map(({ principal }) => userName(principal))])].filter(Boolean).sort(),
    [acls, user],
  );
  const columns = useMemo(() => aclColumns(setDialog), []);
  const close = () => setDialog(null);
  return (
    <>
      <FilterBar clears={["q", "user", "type", "permission"]}>
        <FilterSearch label="User, resource or operation" param="q" testId="acl-search" />
        <span className="grid max-w-44 grid-cols-1">
          <FilterSelect
            label="User"
            all="All users"
            options={users.map((name) => [name, name])}
            param="user"
            testId="acl-filter-user"
          />
        </span>
        <FilterSelect
          label="Resource type"
          all="All resource types"
          options={resourceTypeOptions}
          param="type"
          testId="acl-filter-type"
        />
        <FilterSelect
          label="Permission"
          all="ALLOW and DENY"
          options={["ALLOW", "DENY"].map((one) => [one, one])}
          param="permission"
          testId="acl-filter-permission"
        />
      </FilterBar>
      <Panel
        flush
        title={<span data-testid="acl-count">{shownOf(rows.size, acls?.length ?? null, "ACL")}</span>}
        aside={
          <CreateButton requires={ADMINISTRATOR} onClick={() => setDialog("add")} needsQuorum data-testid="add-acls">
            Add ACLs
          </CreateButton>
        }
      >
        <MapTable
          label="ACLs"
          testId="acl-table"
          columns={columns}
          rows={rows}
          rowTestId={() => "acl-row"}
          height="max(20rem, 100dvh - 19.5rem)"
          empty={acls === null ? "Loading ACLs." : acls.length === 0 ? "No ACLs yet." : "No ACLs match this filter."}
        />
      </Panel>
      {dialog === "add" ? (
        <AddAclsDialog initialUser={user} onClose={close} />
      ) : (
        dialog && <DeleteAclDialog acl={dialog} onClose={close} />
      )}
    </>
  );
}

function aclColumns(onDelete: (acl: AclRow) => void): readonly Column<AclRow>[] {
  return [
    {
      id: "user",
      header: "User",
      min: 56,
      preferred: 140,
      grow: 1,
      cell: ({ principal }) => (
        <span className="font-medium" title={principal}>
          {principal === "User:*" ? "All users (*)" : userName(principal)}
        </span>
      ),
    },
    {
      id: "operation",
      header: "Operation",
      min: 72,
      preferred: 200,
      grow: 1,
      cell: ({ permission, operation }) => (
        <span title={operation}>
          <Tag tone={permission === "ALLOW" ? "good" : "bad"}>{permission}</Tag> {operation}
        </span>
      ),
    },
    {
      id: "resource",
      header: "Resource",
      min: 72,
      preferred: 200,
      grow: 3,
      cell: (acl) => <span title={resourceText(acl)}>{resourceText(acl)}</span>,
    },
    {
      id: "host",
      header: "From",
      min: 110,
      grow: 0.5,
      priority: 1,
      cell: ({ host }) => (host === "*" ? "any address" : host),
    },
    {
      id: "delete",
      header: <span className="sr-only">Delete</span>,
      min: 28,
      align: "end",
      cell: (acl) => (
        <ActionButton
          requires={ADMINISTRATOR}
          tone="ghost"
          aria-label={`Delete ${aclRowText(acl)}`}
          icon={<Trash2 aria-hidden size={13} />}
          onClick={() => onDelete(acl)}
          needsQuorum
          data-testid="delete-acl"
        />
      ),
    },
  ];
}
