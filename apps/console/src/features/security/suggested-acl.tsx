import type { AclRow } from "@vitrine/api";
import { Plus } from "lucide-react";
import { ADMINISTRATOR } from "../../access/permission.ts";
import { ActionButton } from "../../ui/button.tsx";
import { aclRowText } from "./acl-text.ts";

/** The ACL that would allow a denied operation, with a button that proposes to add it. */
export function SuggestedAcl({ acl, onAdd }: { acl: AclRow; onAdd: (acl: AclRow) => void }) {
  return (
    <div className="flex flex-wrap items-center gap-x-3 gap-y-1 text-sm">
      <span className="min-w-0 text-ink-2">
        To allow it:{" "}
        <code className="mono text-xs wrap-anywhere text-ink" data-testid="suggested-acl">
          {aclRowText(acl)}
        </code>
      </span>
      <ActionButton
        requires={ADMINISTRATOR}
        icon={<Plus aria-hidden size={13} />}
        aria-label={`Add ACL: ${aclRowText(acl)}`}
        onClick={() => onAdd(acl)}
        needsQuorum
        data-testid="add-suggested-acl"
      >
        Add ACL
      </ActionButton>
    </div>
  );
}
