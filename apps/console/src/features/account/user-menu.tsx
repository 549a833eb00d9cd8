import { Link } from "@tanstack/react-router";
import type { SessionUser } from "@vitrine/api";
import { CircleUserRound, KeyRound, LogOut, RectangleEllipsis } from "lucide-react";
import { Dialog as Radix } from "radix-ui";
import { useState } from "react";
import { toast } from "sonner";
import { signOut } from "../../access/session.ts";
import { userName } from "../../format/principal.ts";
import { explain } from "../../rest/problem-error.ts";
import { ChangePasswordDialog } from "./change-password-dialog.tsx";

const item = "flex h-8 w-full items-center gap-2.5 rounded-md px-2.5 text-sm text-ink hover:bg-hover";

/** The signed-in user in the top bar, with their account actions. */
export default function UserMenu({ user }: { user: SessionUser }) {
  const [open, setOpen] = useState<"menu" | "password" | null>(null);
  const name = userName(user.principal);
  const leave = () =>
    void signOut().catch((error: unknown) =>
      toast.error("Sign-out failed; you are still signed in", { description: explain(error).text }),
    );
  return (
    <>
      <Radix.Root open={open === "menu"} onOpenChange={(isOpen) => setOpen(isOpen ? "menu" : null)}>
        <Radix.Trigger
          aria-label={`Account: ${name}`}
          data-testid="user-menu"
          className="flex h-8 shrink-0 items-center gap-1.5 rounded-md px-2 text-sm text-ink-2 hover:bg-hover hover:text-ink"
        >
          <CircleUserRound aria-hidden size={16} className="shrink-0" />
          <span className="max-w-32 truncate max-lg:hidden">{name}</span>
        </Radix.Trigger>
        <Radix.Portal>
          <Radix.Overlay className="fixed inset-0 z-40 bg-[var(--scrim)] sm:bg-transparent" />
          <Radix.Content className="fixed top-12 right-2 z-40 w-64 rounded-xl border border-line bg-surface p-2 shadow-[var(--shadow-lg)]">
            <div className="mb-1 border-b border-line px-2.5 pt-1 pb-2">
              <Radix.Title className="text-sm font-semibold wrap-anywhere" data-testid="user-menu-name">
                {name}
              </Radix.Title>
              <Radix.Description className="text-xs text-ink-3" data-testid="user-menu-role">
                {roleText(user)}
              </Radix.Description>
              {user.sso !== undefined && (
                <p className="text-xs wrap-anywhere text-ink-3" data-testid="user-menu-groups">
                  Groups: {user.sso.groups.join(", ")}
                </p>
              )}
            </div>
            {user.has_password && (
              <button type="button" className={item} onClick={() => setOpen("password")} data-testid="change-password">
                <RectangleEllipsis aria-hidden size={15} /> Change password
              </button>
            )}
            {(user.has_password || user.api_token_max_days !== undefined) && (
              <Link
                from="/c/$id"
                to="/c/$id/security"
                search={{ tab: "tokens" }}
                className={item}
                onClick={() => setOpen(null)}
              >
                <KeyRound aria-hidden size={15} /> API tokens
              </Link>
            )}
            {user.method !== "none" && (
              <button type="button" className={item} onClick={leave} data-testid="sign-out">
                <LogOut aria-hidden size={15} /> Sign out
              </button>
            )}
          </Radix.Content>
        </Radix.Portal>
      </Radix.Root>
      {open === "password" && <ChangePasswordDialog name={name} onClose={() => setOpen(null)} />}
    </>
  );
}

function roleText({ super_user, role, allow_if_no_acl, acls }: SessionUser): string {
  if (super_user) return "Super user";
  if (role !== null) return `Role: ${role}`;
  return acls.length === 0 && !allow_if_no_acl ? "No permissions yet" : "Permissions set by ACLs";
}
