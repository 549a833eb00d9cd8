import { ValueError } from "../language/errors.ts";

/** A row has exceeded a limit of time or size. That fails the whole expression, not only one part of it (XE28). */
export class LimitError extends ValueError {}
