import type { FastifyContextConfig } from "fastify";

/**
 * The options of a route that queries or inserts, or runs statements. Queries and inserts are not administrative, and
 * the catalog records the statements that change it. The service rejects those for a page token (XC18).
 */
export const FOR_PAGES: { readonly config: FastifyContextConfig } = {
  config: { openTo: ["page-token"], audit: "none" },
};
