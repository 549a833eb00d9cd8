/** PLAIN (RFC 4616), SA20. */
import { concluded, malformed, OTHER_IDENTITY, type ServerMechanism } from "./mechanism.ts";

export const PLAIN_SERVER: ServerMechanism = {
  receive(message) {
    const [authorizationId, user, password, extra] = message.split("\0", 4);
    if (!user || !password || extra !== undefined) return malformed("PLAIN message: expected a user and a password");
    if (authorizationId !== "" && authorizationId !== user) return OTHER_IDENTITY;
    return { type: "verify", claim: { type: "password", user, password } };
  },
  verified: (verification) => concluded(verification),
};
