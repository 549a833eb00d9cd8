/** Why the Run button is disabled; null if it is enabled. */
export function whyNotNow({
  mayControl,
  fault,
  hindrance,
  needsWord,
}: {
  mayControl: boolean;
  fault: string | null;
  hindrance: string | null;
  needsWord: boolean;
}): string | null {
  if (!mayControl)
    return "Sign in to run scenarios. The link printed at startup works once; POST /v1/tickets issues another.";
  if (fault !== null) return fault;
  if (hindrance !== null) return `${hindrance.charAt(0).toUpperCase()}${hindrance.slice(1).replace(/\.$/, "")}.`;
  return needsWord ? "Other topics have active producers. Select Run anyway to accept the disruption." : null;
}
