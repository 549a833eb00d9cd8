/**
 * The functions and operators of PostgreSQL and DuckDB, as expressions of existing functions (XL8). The first
 * signature that matches is used. A translation tests for NULL itself, because stored plans may compare NULL as FALSE.
 */
import { SqlError } from "../language/errors.ts";
import { formatName, formatString } from "../language/names.ts";

/** A function gets the value of the LITERAL parameter. It returns undefined for one that it cannot translate. */
export type Spelling = string | ((literal: string) => string | undefined);

const NUMERIC = "DECIMAL(50, 20)";
/** The cast of the message fails, which the query reports. */
const numericIf = (isExact: string) =>
  `(CASE WHEN x IS NULL OR ${isExact} THEN x::STRING ELSE 'over 20 decimals: ' + x::STRING END)::${NUMERIC}`;

const unlessNull = (sql: string) => `CASE WHEN x IS NOT NULL AND y IS NOT NULL THEN ${sql} END`;

const trimming = (pattern: string) => (characters: string) => {
  const set = characters && `[${characters.replaceAll(/[-[\]\\^&]/g, "\\$&")}]*`;
  return `REGEXP_EXTRACT(${formatString(`(?s)^${pattern.replaceAll("_", () => set)}$`)}, x, 1)`;
};

/** `fields` has the Java pattern of each token. */
const formatting = (token: RegExp, fields: string) => (format: string) => {
  const patterns = new Map(fields.split(" ").map((pair) => pair.split("=") as [string, string]));
  const parts = format.split(token).map((part, at) => {
    if (at % 2 === 0 || part.startsWith('"')) return formatString(at % 2 === 0 ? part : part.slice(1, -1));
    if (patterns.has(part)) return `FORMAT_TIMESTAMP(INSTANT(x), '${patterns.get(part)}')`;
    throw new SqlError(`the format has the unknown field ${part}; use ${[...patterns.keys()].join(", ")}`);
  });
  return unlessNull(`CONCAT(${parts.join(", ")})`);
};

/** Counts the boundaries between two times. */
function dateDifference(written: string): string | undefined {
  const unit = written.toLowerCase().replace(/s$/, "");
  const perYear = new Map(Object.entries({ year: 0, quarter: 4, month: 12 })).get(unit);
  if (perYear !== undefined)
    return `(YEAR(y) - YEAR(x)) * ${perYear} + DATE_PART('${unit}', y) - DATE_PART('${unit}', x)`;
  const seconds = new Map(Object.entries({ day: 86_400, hour: 3_600, minute: 60, second: 1 })).get(unit);
  const start = (time: string) => `UNIX_TIMESTAMP(DATE_TRUNC('${unit}', ${time}))`;
  return seconds === undefined ? undefined : `(${start("y")} - ${start("x")}) / ${seconds * 1_000}`;
}

function jsonPath(path: string): string | undefined {
  if (!/^\$(?:\.\w+|\[\d+\])+$/.test(path)) return undefined;
  return path
    .replace("$", "x")
    .replaceAll(/\.(\w+)/g, "->'$1'")
    .replaceAll(/\[(\d+)\]/g, "->$1");
}

export const AGGREGATE_SPELLINGS: Readonly<Record<string, Spelling>> = {
  "ANY_VALUE(x)": "EARLIEST_BY_OFFSET(x)",
  "ARG_MAX(x, y)": `MAX_BY(x, ${unlessNull("y")})`,
  "ARG_MIN(x, y)": `MIN_BY(x, ${unlessNull("y")})`,
  "ARRAY_AGG_DISTINCT(x)": "CASE WHEN COUNT(*) > 0 THEN COLLECT_SET(x) END",
  "BOOL_AND EVERY(x BOOLEAN)": "MIN(x::INT)::BOOLEAN",
  "BOOL_OR(x BOOLEAN)": "MAX(x::INT)::BOOLEAN",
  "CORR(x, y)": "CORRELATION(x, y)",
  "COUNT_IF(x BOOLEAN)": "CASE WHEN COUNT(x) > 0 THEN COUNT(*) FILTER (WHERE x) END",
  "QUANTILE_CONT(x, y)": "PERCENTILE_CONT(x, y)",
  "QUANTILE_DISC(x, y)": "PERCENTILE_DISC(x, y)",
  "STDDEV_POP(x)": "SQRT(VAR_POP(x))",
  "STRING_AGG(x, y LITERAL)": "CASE WHEN COUNT(x) > 0 THEN ARRAY_TO_STRING(COLLECT_LIST(x), y) END",
  "STRING_AGG_DISTINCT(x, y LITERAL)": "CASE WHEN COUNT(x) > 0 THEN ARRAY_TO_STRING(COLLECT_SET(x), y) END",
  "VAR_POP(x)": "CASE WHEN COUNT(x) = 1 THEN 0e0 ELSE VAR_SAMP(x) * (COUNT(x) - 1) / COUNT(x) END",
  "VAR_SAMP VARIANCE(x)": "CASE WHEN COUNT(x) > 1 THEN POWER(STDDEV_SAMPLE(x), 2) END",
};

export const SPELLINGS: Readonly<Record<string, Spelling>> = {
  ...AGGREGATE_SPELLINGS,
  "::INTEGER(x BOOLEAN)": "CASE x WHEN TRUE THEN 1 WHEN FALSE THEN 0 END",
  "::BIGINT(x BOOLEAN)": "x::INT::BIGINT",
  "::BOOLEAN(x INTEGER|BIGINT)": "CASE WHEN x IS NOT NULL THEN x <> 0 END",
  "::ROUND(x DECIMAL)": "SIGN(x) * ROUND(ABS(x))",
  // 2.5 is 2 as a DOUBLE but 3 as an amount, so it is left to the cast.
  "::ROUND(x DOUBLE)":
    "IF(ABS(x) < 4e15 AND (ROUND(ABS(x)) % 2 = 0 OR ROUND(ABS(x)) - 0.5 <> ABS(x)), SIGN(x) * ROUND(ABS(x)), x)",
  "::NUMERIC(x DECIMAL)": "x",
  "::NUMERIC(x INTEGER|BIGINT|NULL)": `x::${NUMERIC}`,
  // From 1e-6 on, 20 decimals hold the 15 digits that PostgreSQL takes from a double.
  "::NUMERIC(x DOUBLE)": numericIf(`ABS(x) >= 1e-6 OR x::${NUMERIC}::DOUBLE = x`),
  "::NUMERIC(x)": numericIf(`x::${NUMERIC} = x::DECIMAL(1000, 970)`),
  // ROUND alone would keep the 20 decimals, as zeros.
  "ROUND_NUMERIC(x DECIMAL, y LITERAL)": (scale) => `ROUND(x, y)::DECIMAL(50, ${Math.max(0, Number(scale))})`,
  "ROUND_NUMERIC(x, y)": "ROUND(x, y)",

  "-> JSON_EXTRACT(x, path LITERAL)": jsonPath,
  "->(x STRUCT, name LITERAL)": (name) => `x->${formatName(name)}`,
  "->(x MAP, y)": "x[y]",
  "->(x ARRAY, y INTEGER)": "x[CASE WHEN y < 0 THEN y ELSE y + 1 END]",
  "->(x STRING, y INTEGER)": "EXTRACTJSONFIELD(JSON_ITEMS(x)[CASE WHEN y < 0 THEN y ELSE y + 1 END], '$')",
  "->(x STRING, name LITERAL)": (name) => `EXTRACTJSONFIELD(x, ${formatString(`$["${name}"]`)})`,
  "->> JSON_EXTRACT_STRING JSON_EXTRACT_PATH_TEXT(x, y)": "`->>`(`->`(x, y))",
  "->>(x DOUBLE)": "REGEXP_REPLACE(x::STRING, '[.]0$', '')",
  "->>(x STRING|BOOLEAN|INTEGER|BIGINT|DECIMAL|DATE|TIME|TIMESTAMP)": "x::STRING",

  "=ANY(x, y ARRAY)":
    "CASE WHEN ARRAY_LENGTH(y) = 0 THEN FALSE WHEN x IS NULL OR y IS NULL THEN NULL " +
    "WHEN ARRAY_CONTAINS(y, x) THEN TRUE WHEN NOT ARRAY_CONTAINS(y, NULL) THEN FALSE END",
  "ARRAY_LENGTH(x, dimension LITERAL)": (dimension) => (dimension === "1" ? "ARRAY_LENGTH(x)" : undefined),
  "ARRAY_TO_STRING(x, y)": unlessNull("ARRAY_JOIN(ARRAY_REMOVE(x, NULL), y)"),
  "LEN LENGTH JSON_ARRAY_LENGTH(x ARRAY)": "ARRAY_LENGTH(x)",
  "LIST_CONTAINS CONTAINS(x ARRAY, y)": unlessNull("ARRAY_CONTAINS(x, y)"),
  "UNNEST(x)": "EXPLODE(x)",

  "~ REGEXP_LIKE REGEXP_MATCHES(x, y)": unlessNull("REGEXP_EXTRACT(y, x) IS NOT NULL"),
  "~*(x, y)": "x ~ '(?i)' + y",
  "CONTAINS(x, y)": unlessNull("STRPOS(x, y) > 0"),
  "LEFT(x, y)": "SUBSTRING(x, 1, (CASE WHEN y < 0 THEN LEN(REGEXP_EXTRACT_ALL('(?s).', x)) + y ELSE y END)::INT)",
  "RIGHT(x, y)": unlessNull("IF(y = 0, '', SUBSTRING(x, IF(y < 0, 1 - y, -y)::INT))"),
  "LTRIM(x, characters LITERAL)": trimming("_(.*)"),
  "RTRIM(x, characters LITERAL)": trimming("(.*?)_"),
  "TRIM BTRIM(x, characters LITERAL)": trimming("_(.*?)_"),
  // The integers of an undeclared topic are BIGINT.
  "SUBSTRING SUBSTR(x, y BIGINT)": "SUBSTRING(x, y::INT)",
  "SUBSTRING SUBSTR(x, y INTEGER|BIGINT, z BIGINT)": "SUBSTRING(x, y::INT, z::INT)",
  "SUBSTRING SUBSTR(x, y BIGINT, z)": "SUBSTRING(x, y::INT, z)",
  "SPLIT_PART(x, y, z BIGINT)": "SPLIT_PART(x, y, z::INT)",
  "BTRIM(x)": "TRIM(x, ' ')",
  "REPEAT(x, y)": unlessNull("IF(y < 1, '', REPLACE(RPAD('.', y::INT, '.'), '.', x))"),
  "REVERSE(x)": "CASE WHEN x IS NOT NULL THEN REDUCE(REGEXP_EXTRACT_ALL('(?s).', x), '', (s, c) => c + s) END",
  "STRING_SPLIT STRING_TO_ARRAY(x, y)": "SPLIT(x, y)",
  "IF(condition, x, y)": "CASE WHEN condition THEN x ELSE y END",
  "MOD(x, y)": "x % y",

  "INSTANT EPOCH_MS(x INTEGER|BIGINT)": "FROM_UNIXTIME(x)",
  "INSTANT(x)": "x::TIMESTAMP",
  "EPOCH_MS(x)": "UNIX_TIMESTAMP(x::TIMESTAMP)",
  // A duration is a number of milliseconds. INTERVAL marks one that is compared with an interval.
  "INTERVAL(x INTEGER|BIGINT|DOUBLE)": "x",
  "EPOCH(x INTEGER|BIGINT|DOUBLE)": "x / 1e3",
  "EPOCH(x)": "EPOCH_MS(x) / 1e3",
  "TO_TIMESTAMP(x INTEGER|BIGINT)": "FROM_UNIXTIME(x::BIGINT * 1000)",
  "TO_TIMESTAMP(x DOUBLE|DECIMAL|NULL)": "FROM_UNIXTIME(ROUND(x * 1e3)::BIGINT)",
  "*INTERVAL(x, months, ms, y INTEGER|BIGINT)": "ADD_INTERVAL(x, months * y::BIGINT, ms * y::BIGINT)",
  "COALESCE(x STRING, y TIMESTAMP)": "COALESCE(x::TIMESTAMP, y)",
  "DATE(x)": "INSTANT(x)::DATE",
  "DATE_DIFF DATEDIFF(unit LITERAL, x, y)": dateDifference,
  "DAYNAME(x)": "STRFTIME(x, '%A')",
  "MONTHNAME(x)": "STRFTIME(x, '%B')",
  "DAYOFWEEK(x)": "DATE_PART('dow', x)",
  "DAYOFYEAR(x)": "DATE_PART('doy', x)",
  "ISODOW(x)": "DATE_PART('isodow', x)",
  "LAST_DAY(x)": "DATE(DATE_TRUNC('month', x) + INTERVAL '1 month -1 day')",
  "QUARTER(x)": "DATE_PART('quarter', x)",
  "WEEK(x)": "DATE_PART('week', x)",
  "MAKE_DATE(x, y, z)": "(x::STRING + '-' + LPAD(y::STRING, 2, '0') + '-' + LPAD(z::STRING, 2, '0'))::DATE",
  "TIMEZONE(y, x)": "x AT TIME ZONE y",
  "STRFTIME(x, y LITERAL)": formatting(
    /(%-?.)/,
    "%Y=yyyy %y=yy %m=MM %d=dd %-d=d %H=HH %I=hh %M=mm %S=ss %p=a %a=EEE %A=EEEE %b=MMM %B=MMMM %j=DDD",
  ),
  "TO_CHAR(x STRING|DATE|TIMESTAMP, y LITERAL)": formatting(
    /("[^"]*"|HH24|HH12|Y+|MM|MI|D{2,}|S+|[A-Za-z]+)/,
    "YYYY=yyyy YY=yy Q=Q MM=MM Mon=MMM FMMonth=MMMM DD=dd Dy=EEE FMDay=EEEE HH24=HH HH12=hh MI=mm SS=ss MS=SSS AM=a",
  ),
};
