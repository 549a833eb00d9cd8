/** Why the Run button is disabled; null if it is enabled. */
export function runDisabledReason({
  mayControl,
  error,
  hindrance,
  needsConsent,
}: {
  mayControl: boolean;
  error: string | null;
  hindrance: string | null;
  needsConsent: boolean;
}): string | null {
  if (!mayControl) return "Sign in to run scenarios: run npx vitrine open.";
  if (error !== null) return error;
  if (hindrance !== null) return `${hindrance.charAt(0).toUpperCase()}${hindrance.slice(1).replace(/\.$/, "")}.`;
  return needsConsent ? "Other topics have active producers. Select Run anyway to accept the disruption." : null;
}
