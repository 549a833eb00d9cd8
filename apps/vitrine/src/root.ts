import { resolve } from "node:path";

/** The root directory of the checkout. */
export const ROOT = resolve(import.meta.dirname, "../../..");
