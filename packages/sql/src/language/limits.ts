/** The limits of the language. The manual states each. */
export const SCRIPT_CHARS_MAX = 1_000_000;
/** Of expressions and types. Every recursive walk over a tree relies on it. */
export const NESTING_MAX = 500;
export const DECIMAL_PRECISION_MAX = 1_000;
/** Of a stream, table, struct or result. */
export const COLUMNS_MAX = 2_000;
export const JOINS_MAX = 16;
