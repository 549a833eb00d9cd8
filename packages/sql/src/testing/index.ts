/** `@vitrine/sql/testing`: runs SQL in memory, without a broker. */
export { type RawRecord, SqlTestDriver, type TestQuery, type TestRecord } from "./sql-test-driver.ts";
