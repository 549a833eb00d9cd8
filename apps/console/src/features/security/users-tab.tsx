import { Link } from "@tanstack/react-router";
import type { UserRow } from "@vitrine/api";
import { Ban, RectangleEllipsis, Trash2, UserRoundCog } from "lucide-react";
import { useMemo, useState } from "react";
import { ADMINISTRATOR } from "../../access/permission.ts";
import { useHasSso, useUser } from "../../access/use-access.ts";
import { formatInteger, plural, shownOf } from "../../format/numbers.ts";
import { userName } from "../../format/principal.ts";
import { Button, ActionButton, CreateButton } from "../../ui/button.tsx";
import { FilterBar, FilterSearch } from "../../ui/filter-bar.tsx";
import { Panel } from "../../ui/panel.tsx";
import { Tag } from "../../ui/status.tsx";
import type { Column } from "../../ui/table/data-table.tsx";
import { MapTable } from "../../ui/table/map-table.tsx";
import { useViewState } from "../../url/use-search.ts";
import { RequestFailure } from "./request-state.tsx";
import { useUsers } from "./security-http.ts";
import {
  ChangeRoleDialog,
  CreateUserDialog,
  DeleteUserDialog,
  SetPasswordDialog,
  UserStatusDialog,
} from "./user-dialogs.tsx";

const actions = [
  { kind: "role", label: "Change role", icon: UserRoundCog, dialog: ChangeRoleDialog },
  { kind: "password", label: "Set password", icon: RectangleEllipsis, dialog: SetPasswordDialog },
  { kind: "status", label: "Disable or enable", icon: Ban, dialog: UserStatusDialog },
  { kind: "delete", label: "Delete user", icon: Trash2, dialog: DeleteUserDialog },
] as const;

interface UserAction {
  readonly action: (typeof actions)[number];
  readonly user: UserRow;
}

/** Users with a password, and principals that appear only in ACLs. */
export function UsersTab() {
  const list = useUsers();
  const hasSso = useHasSso();
  const [search] = useViewState();
  const [open, setOpen] = useState<"create" | "disable-unlisted" | UserAction | null>(null);
  const users = list.data?.data;
  const text = search["q"] ?? "";
  const typedName = userName(text.trim());
  const rows = useMemo(() => {
    const shown = users?.filter(({ name }) => name.toLowerCase().includes(text.toLowerCase()));
    return new Map(shown?.map((user) => [user.name, user]));
  }, [users, text]);
  const columns = useMemo(() => userColumns(setOpen), []);
  const close = () => setOpen(null);
  if (list.isError && users === undefined) return <RequestFailure what="users" error={list.error} />;
  return (
    <>
      <FilterBar>
        <FilterSearch label="Name contains" param="q" testId="user-search" />
        {/* An SSO user whose role comes from a group has no row. */}
        {typedName !== "" && users?.every(({ name }) => name !== typedName) && (
          <Button
            mutates
            requires={ADMINISTRATOR}
            onClick={() => setOpen("disable-unlisted")}
            data-testid="disable-unlisted"
          >
            Disable as an unlisted user
          </Button>
        )}
      </FilterBar>
      {hasSso && (
        <p className="text-sm text-ink-2" data-testid="sso-users-note">
          Roles from provider groups are not shown, and SSO users without ACLs or API tokens are not listed. To disable
          one, search for the exact name.
        </p>
      )}
      <Panel
        flush
        title={<span data-testid="user-count">{shownOf(rows.size, users?.length ?? null, "user")}</span>}
        aside={
          <CreateButton
            requires={ADMINISTRATOR}
            disabledReason={users === undefined ? "The users are still loading." : null}
            onClick={() => setOpen("create")}
            needsQuorum
            data-testid="create-user"
          >
            Create user
          </CreateButton>
        }
      >
        <MapTable
          label="Users"
          testId="user-table"
          columns={columns}
          rows={rows}
          rowTestId={(name) => `user-row-${name}`}
          height={`max(20rem, 100dvh - ${hasSso ? 22 : 19.5}rem)`}
          empty={users === undefined ? "Loading users." : text === "" ? "No users yet." : "No users match this filter."}
        />
      </Panel>
      {open === "create" ? (
        <CreateUserDialog users={users ?? []} onClose={close} />
      ) : open === "disable-unlisted" ? (
        <UserStatusDialog user={{ name: typedName, disabled: false }} isUnlisted onClose={close} />
      ) : (
        open && <open.action.dialog user={open.user} onClose={close} />
      )}
    </>
  );
}

function userColumns(onOpen: (open: UserAction) => void): readonly Column<UserRow>[] {
  return [
    {
      id: "name",
      header: "Name",
      min: 70,
      grow: 2,
      cell: ({ name }) => (
        <span className="font-medium" title={name}>
          {name}
        </span>
      ),
    },
    {
      id: "role",
      header: "Role",
      min: 76,
      grow: 1,
      cell: ({ super_user, role, disabled }) =>
        disabled ? (
          <Tag tone="warn">disabled</Tag>
        ) : super_user || role !== null ? (
          <Tag tone={super_user || role === "admin" ? "accent" : "quiet"}>{super_user ? "super user" : role}</Tag>
        ) : (
          <span className="text-ink-3">none</span>
        ),
    },
    {
      id: "authentication",
      header: "Authentication",
      min: 220,
      grow: 2,
      priority: 2,
      cell: ({ mechanisms }) =>
        mechanisms.length === 0 ? (
          <span className="text-ink-2">No password (SSO or certificate)</span>
        ) : (
          <span title={mechanisms.join(", ")}>Password</span>
        ),
    },
    { id: "acls", header: "ACLs", min: 56, align: "end", priority: 1, cell: (user) => <AclCount user={user} /> },
    {
      id: "actions",
      header: <span className="sr-only">Actions</span>,
      min: 112,
      grow: 0.5,
      align: "end",
      cell: (user) => <UserActions user={user} onOpen={onOpen} />,
    },
  ];
}

function AclCount({ user }: { user: UserRow }) {
  return (
    <Link
      from="/c/$id"
      to="/c/$id/security"
      search={{ tab: "acls", user: user.name }}
      aria-label={`${plural(user.acl_count, "ACL")} of ${user.name}`}
      className="link inline-block min-w-6 leading-6"
    >
      {formatInteger(user.acl_count)}
    </Link>
  );
}

function UserActions({ user, onOpen }: { user: UserRow; onOpen: (open: UserAction) => void }) {
  const me = useUser();
  const removalReason = (verb: string) => {
    if (me?.principal === user.principal) return `You cannot ${verb} your own user.`;
    return user.super_user && me?.super_user !== true ? `Only a super user can ${verb} a super user.` : null;
  };
  const reasons = {
    role: user.super_user ? "ACLs do not apply to a super user (super.users)." : null,
    password: user.super_user && me?.super_user !== true ? "Only a super user can set this password." : null,
    status: removalReason(user.disabled ? "enable" : "disable"),
    delete: removalReason("delete"),
  };
  return (
    <span className="inline-flex gap-1">
      {actions.map((action) => (
        <ActionButton
          key={action.kind}
          requires={ADMINISTRATOR}
          tone="ghost"
          title={action.label}
          aria-label={`${action.label}: ${user.name}`}
          icon={<action.icon aria-hidden size={14} />}
          needsQuorum
          disabledReason={reasons[action.kind]}
          onClick={() => onOpen({ action, user })}
          data-testid={`user-action-${action.kind}`}
        />
      ))}
    </span>
  );
}
