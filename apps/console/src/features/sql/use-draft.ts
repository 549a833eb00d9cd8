import { useEffect, useState } from "react";
import { useUser } from "../../access/use-access.ts";
import { root } from "../../url/root.ts";

/** The editor's text. It can contain a connector's password, so it is stored for each user, and only for this tab. */
export function useDraft() {
  const key = `vitrine.sql:${root}:${useUser()?.principal ?? ""}`;
  const [script, setScript] = useState(() => {
    try {
      return sessionStorage.getItem(key) ?? "";
    } catch {
      return "";
    }
  });
  useEffect(() => {
    try {
      sessionStorage.setItem(key, script);
    } catch {
      // Storage may be blocked or full; the editor works without it.
    }
  }, [key, script]);
  return [script, setScript] as const;
}
