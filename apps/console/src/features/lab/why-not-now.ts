/** Why Play cannot be pressed now; null when it can. */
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
    return "Sign in to run scenarios: you are a guest. The link printed at startup works once; POST /v1/tickets issues another.";
  if (fault !== null) return fault;
  if (hindrance !== null) return `${hindrance.charAt(0).toUpperCase()}${hindrance.slice(1).replace(/\.$/, "")}.`;
  return needsWord ? "Topics of others are written to. Say that it may disturb them." : null;
}
