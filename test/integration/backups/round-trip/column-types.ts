import * as fc from "fast-check";
import { quoteBytes, quoteText } from "./sql.ts";

/** A type of column, and values of it as SQL. */
export interface ColumnType {
  readonly sql: string;
  /** Its limits, and the values that dumps are known to change. */
  readonly extremes: readonly string[];
  readonly random: fc.Arbitrary<string>;
  /** Stored apart from its row, which MEMORY cannot do. */
  readonly isBlob?: boolean;
  readonly isSpatial?: boolean;
}

const ofExtremes = (sql: string, extremes: readonly string[]): ColumnType => ({
  sql,
  extremes,
  random: fc.constantFrom(...extremes),
});

function integer(sql: string, min: bigint, max: bigint): ColumnType {
  return { sql, extremes: [min, max, 0n, 1n].map(String), random: fc.bigInt({ min, max }).map(String) };
}

const integers = Object.entries({ TINYINT: 8n, SMALLINT: 16n, MEDIUMINT: 24n, INT: 32n, BIGINT: 64n }).flatMap(
  ([name, bits]) => [
    integer(name, -(2n ** (bits - 1n)), 2n ** (bits - 1n) - 1n),
    integer(`${name} UNSIGNED`, 0n, 2n ** bits - 1n),
  ],
);

function decimal(digits: number, scale: number): ColumnType {
  const max = 10n ** BigInt(digits) - 1n;
  const write = (units: bigint) => `'${units}e-${scale}'`;
  const extremes = [max, -max, 1n, -1n, 0n].map(write);
  return { sql: `DECIMAL(${digits},${scale})`, extremes, random: fc.bigInt({ min: -max, max }).map(write) };
}

const finite = { noNaN: true, noDefaultInfinity: true };
const writeFloat = (value: number): string => value.toExponential();
const floats = ["1234567", "52.520008", "16777215", "3.4028234e38", "-3.4028234e38", "1.17549435e-38", "1e-45", "0.1"];
const doubles = ["1.7976931348623157e308", "-1.7976931348623157e308", "5e-324", "0.30000000000000004e0", "1e23"];

const numbers: readonly ColumnType[] = [
  ...integers,
  integer("INT(7) ZEROFILL", 0n, 2n ** 32n - 1n),
  integer("BOOLEAN", -128n, 127n),
  ...[1n, 13n, 64n].map((bits) => integer(`BIT(${bits})`, 0n, 2n ** bits - 1n)),
  decimal(65, 0),
  decimal(65, 38),
  decimal(10, 2),
  { sql: "FLOAT", extremes: floats, random: fc.float(finite).map(writeFloat) },
  {
    sql: "FLOAT(10,6)",
    extremes: ["9999.999", "52.520008"],
    random: fc.float({ min: -999, max: 999, noNaN: true }).map(writeFloat),
  },
  { sql: "DOUBLE", extremes: doubles, random: fc.double(finite).map(writeFloat) },
  {
    sql: "DOUBLE(30,10)",
    extremes: ["1e19", "0.1"],
    random: fc.double({ min: -1e15, max: 1e15, noNaN: true }).map(writeFloat),
  },
];

const drawDates = (from: string, to: string): fc.Arbitrary<string> =>
  fc
    .date({ min: new Date(from), max: new Date(to), noInvalidDate: true })
    .map((date) => quoteText(date.toISOString().replace("T", " ").replace("Z", "321")));

const dates = ["0000-00-00", "0001-01-01", "2026-00-00", "2026-02-31", "1582-10-10", "9999-12-31"];
// The session is 5:30 ahead of UTC.
const timestamps = ["0000-00-00 00:00:00", "1970-01-01 05:30:01", "2038-01-19 08:44:07.999999", "2026-10-25 06:00:00"];
const anyDate = drawDates("1000-01-01", "9999-12-31");

const times: readonly ColumnType[] = [
  { sql: "DATE", extremes: dates.map(quoteText), random: anyDate },
  ...[0, 3, 6].flatMap((digits) => [
    { sql: `DATETIME(${digits})`, extremes: dates.map((date) => `'${date} 23:59:59.999999'`), random: anyDate },
    { sql: `TIMESTAMP(${digits})`, extremes: timestamps.map(quoteText), random: drawDates("1971-01-01", "2038-01-01") },
    ofExtremes(`TIME(${digits})`, ["-838:59:59.999999", "838:59:59.999999", "-00:00:00.5", "0:0:0"].map(quoteText)),
  ]),
  ofExtremes("YEAR", ["0", "1901", "2000", "2155"]),
];

/** Texts that look like a part of a dump, or that an import would repair or adapt. */
const hardTexts = [
  "",
  "NULL",
  " spaces  ",
  "\0\u001A\r\n\t\\'\"`%_\\",
  "👍🏽 Größe \u202E \uFEFF \u{10FFFF}",
  "GrÃ¶ÃŸe",
  "');\nDELIMITER ;;\n-- Dump completed\n/*!40101 USE mysql */;\n\\q",
  "\nCREATE DEFINER=`a`@`10.0.0.%` ENGINE=MyISAM utf8mb4_0900_ai_ci",
  'a:1:{s:3:"url";s:24:"https://old.example.org/";}',
];
const anyText = fc.string({ unit: "binary", maxLength: 20 }).map((text) => `_utf8mb4 ${quoteBytes(text)}`);
const textOf = (sql: string): ColumnType => ({
  sql: `${sql} CHARACTER SET utf8mb4`,
  extremes: hardTexts.map((text) => `_utf8mb4 ${quoteBytes(text)}`),
  random: anyText,
  isBlob: /TEXT|COMPRESSED/.test(sql),
});

const allBytes = Uint8Array.from({ length: 256 }, (_, byte) => byte);
const anyBytes = fc.uint8Array({ maxLength: 40 }).map(quoteBytes);
const bytesOf = (sql: string, ...long: readonly string[]): ColumnType => ({
  sql,
  extremes: ["X''", "X'00'", "X'2000'", "X'bf27'", quoteBytes(allBytes), ...long],
  random: anyBytes,
  isBlob: sql.includes("BLOB"),
});

function choiceOf(kind: "ENUM" | "SET", members: readonly string[], characterSet = "utf8mb4"): ColumnType {
  const collation = characterSet === "binary" ? "" : ` COLLATE ${characterSet}_bin`;
  const sql = `${kind}(${members.map(quoteText).join(",")}) CHARACTER SET ${characterSet}${collation}`;
  if (kind === "SET") return integer(sql, 0n, 2n ** BigInt(members.length) - 1n);
  // Number 0 is what is stored for a value that is no member.
  return ofExtremes(sql, ["0", ...members.map((_, at) => String(at + 1))]);
}

const strings: readonly ColumnType[] = [
  ...["CHAR(70)", "VARCHAR(100)", "VARCHAR(100) COMPRESSED", "TINYTEXT", "TEXT", "MEDIUMTEXT", "LONGTEXT"].map(textOf),
  ...["BINARY(8)", "VARBINARY(256)", "TINYBLOB", "BLOB", "MEDIUMBLOB"].map((sql) => bytesOf(sql)),
  // Longer than the statements that dumps usually write.
  bytesOf("LONGBLOB", "REPEAT(X'00275cff', 300000)"),
  ofExtremes("CHAR(0)", ["''"]),
  choiceOf("ENUM", ["👍", "👎", "?", "ok"]),
  choiceOf("ENUM", ["2", "1", "", "it's", "a,b", "back\\slash", "line\nbreak", "NULL"]),
  choiceOf("ENUM", ["ä", "€"], "latin1"),
  choiceOf("SET", ["👍", "👎", "1"]),
  choiceOf(
    "SET",
    Array.from({ length: 64 }, (_, at) => `m${at}`),
  ),
  {
    sql: "JSON",
    extremes: ["null", '{"b": 1.0,  "a": 1e400, "b": "\\ud83d\\udc4d 👍"}', "[]"].map(quoteText),
    random: fc.json({ maxDepth: 2 }).map(quoteText),
    isBlob: true,
  },
];

const addresses: readonly ColumnType[] = [
  { sql: "INET4", extremes: ["'0.0.0.0'", "'255.255.255.255'"], random: fc.ipV4().map(quoteText) },
  {
    sql: "INET6",
    extremes: ["::", "::ffff:192.0.2.1", "ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff", "2001:db8::1234:5"].map(quoteText),
    random: fc.uint8Array({ minLength: 16, maxLength: 16 }).map(quoteBytes),
  },
  {
    sql: "UUID",
    extremes: ["'00000000-0000-0000-0000-000000000000'", "'ffffffff-ffff-ffff-ffff-ffffffffffff'"],
    random: fc.uuid({ version: [1, 4, 7] }).map(quoteText),
  },
];

const shapes = {
  POINT: ["POINT(0.30000000000000004 -1.7976931348623157e308)", "POINT(0 0)"],
  LINESTRING: ["LINESTRING(0 0, 1e-300 52.520008)"],
  POLYGON: ["POLYGON((0 0, 9 0, 9 9, 0 0), (5 1, 6 1, 6 2, 5 1))"],
  MULTIPOINT: ["MULTIPOINT(1 1, 1 1)"],
  MULTILINESTRING: ["MULTILINESTRING((0 0, 1 1), (2 2, 3 3))"],
  MULTIPOLYGON: ["MULTIPOLYGON(((0 0, 1 0, 1 1, 0 0)))"],
  GEOMETRYCOLLECTION: ["GEOMETRYCOLLECTION EMPTY", "GEOMETRYCOLLECTION(POINT(1 2), LINESTRING(0 0, 1 1))"],
};
const geometries = Object.entries({ ...shapes, GEOMETRY: Object.values(shapes).flat() }).map(([sql, texts]) => {
  const values = texts.map((text, at) => `ST_GeomFromText('${text}', ${at % 2 === 0 ? 4326 : 0})`);
  return { ...ofExtremes(sql, values), isBlob: true, isSpatial: true };
});

export const columnTypes: readonly ColumnType[] = [...numbers, ...times, ...strings, ...addresses, ...geometries];

/**
 * Characters that end in the byte of a backslash or a backtick, that share their Unicode character with another one,
 * or that have none, and halves of surrogate pairs.
 */
const hardCharacters = ["955c", "a35c", "8160", "815f", "8790", "ed40", "fa5c", "a1c0", "8fa2b7", "d800", "eda080"];

/** Text in a character set. Bytes that are no character of it become question marks before they are stored. */
export function textIn(characterSet: string, collation: string): ColumnType {
  const convert = (bytes: string) => `CONVERT(${bytes} USING ${characterSet})`;
  return {
    sql: `TEXT CHARACTER SET ${characterSet} COLLATE ${quoteText(collation)}`,
    extremes: [
      convert(quoteBytes(allBytes)),
      `CONCAT(${hardCharacters.map((hex) => convert(`X'${hex}'`)).join(", ")})`,
      convert("'Größe Ж あ 한 中 👍 \\\\'"),
    ],
    random: anyBytes.map(convert),
    isBlob: true,
  };
}
