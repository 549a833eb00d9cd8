/** Client listeners: a client is its SASL user, or else the user that its certificate maps to, or else anonymous. */
import { ANONYMOUS, loginEpoch, type Principal, type UserStates } from "@vitrine/core";
import type { PrincipalMapping } from "@vitrine/security";
import { shortText } from "../connected-client.ts";
import type { ListenerSecurity } from "./listener-security.ts";

export interface ClientSecurityOptions extends Partial<Pick<ListenerSecurity, "tls" | "sasl">> {
  /** `ssl.principal.mapping.rules`. Default: the whole name. */
  readonly mapping?: PrincipalMapping;
  readonly stateOf?: UserStates;
}

export function clientSecurity(options: ClientSecurityOptions = {}): ListenerSecurity {
  const { tls = null, sasl = null, mapping = (subject) => subject } = options;
  return {
    tls,
    sasl,
    identify(host, subject) {
      if (sasl !== null || subject === null) return { principal: userAt(ANONYMOUS.name, host) };
      const user = mapping(subject);
      if (user && user !== ANONYMOUS.name) {
        const epochOf = () => loginEpoch(options.stateOf, [user]);
        const epoch = epochOf();
        if (epoch === null)
          return { rejection: `sent a certificate of the disabled or deleted user ${shortText(user)}` };
        return { principal: userAt(user, host), isCurrent: () => epochOf() === epoch };
      }
      return {
        rejection: `sent a certificate that ssl.principal.mapping.rules maps to no user: ${shortText(subject)}`,
      };
    },
  };
}

export function userAt(name: string, host: string | undefined): Principal {
  return { type: "User", name, ...(host !== undefined && { host }) };
}
