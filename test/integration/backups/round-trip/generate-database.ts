import * as fc from "fast-check";
import { columnTypes, textIn, type ColumnType } from "./column-types.ts";
import { databaseObjects, lenientMode } from "./database-objects.ts";
import { Dice } from "./dice.ts";
import { quoteName, quoteText, type Client } from "./sql.ts";

/** The collations that a server has, by their character set. */
export type Collations = ReadonlyMap<string, readonly string[]>;

export function readCollations(client: Client): Collations {
  const [rows = []] = client([
    `SELECT character_set_name AS characters, full_collation_name AS collation
     FROM information_schema.collation_character_set_applicability ORDER BY 1, 2`,
  ]);
  const groups = Map.groupBy(rows, (row) => row["characters"] ?? "");
  return new Map([...groups].map(([name, group]) => [name, group.map((row) => row["collation"] ?? "")]));
}

/** An engine that stores rows itself. MERGE and SEQUENCE, which do not, are among `databaseObjects`. */
interface Engine {
  readonly name: string;
  readonly options: readonly string[];
  readonly takes: (type: ColumnType) => boolean;
  /** It has neither NULL nor indexes. */
  readonly isPlain?: boolean;
}

const engines: readonly Engine[] = [
  { name: "InnoDB", options: ["", "ROW_FORMAT = COMPRESSED", "STATS_PERSISTENT = 0"], takes: () => true },
  { name: "MyISAM", options: ["", "CHECKSUM = 1", "PACK_KEYS = 1 DELAY_KEY_WRITE = 1"], takes: () => true },
  { name: "Aria", options: ["", "TRANSACTIONAL = 0", "ROW_FORMAT = DYNAMIC"], takes: () => true },
  { name: "MEMORY", options: ["", "MAX_ROWS = 100"], takes: ({ isBlob }) => isBlob !== true },
  // It stores a TIMESTAMP as text in the zone of the session, so a replica may have another one before any backup.
  {
    name: "CSV",
    options: [""],
    takes: (type) => type.isSpatial !== true && !type.sql.startsWith("TIMESTAMP"),
    isPlain: true,
  },
];

const oddNames = [
  "select",
  "123",
  "1e3",
  "two words",
  "back`tick",
  'it\'s "quoted"',
  "Größe 名前",
  "a.b/c",
  "back\\slash",
  "semi;colon -- #",
  "*/ /*!",
  "%_",
  "--option",
  "line\nbreak",
  "$(true) {0} %s",
  "DEFINER=`a`@`b`",
  "n".repeat(58),
];

/**
 * The statements with which a site fills its empty database. A complete one has every type in every engine that takes
 * it, every character set, every odd name and every kind of object; another one has a choice of them.
 */
export async function generateDatabase(seed: number, isComplete: boolean, collations: Collations): Promise<string[]> {
  const dice = await Dice.create(seed);
  const choose = <T>(all: readonly T[], min: number, max: number) => (isComplete ? all : dice.pickSome(all, min, max));
  const pickCollation = () => quoteText(dice.pick(collations.get(dice.pick([...collations.keys()])) ?? []));
  const texts = [...collations].map(([name, own]) => textIn(name, dice.pick(own)));
  const tables = [
    ...choose(engines, 2, 4).map((engine) => ({ engine, types: choose(columnTypes.filter(engine.takes), 1, 25) })),
    { engine: dice.pick(engines.slice(0, 3)), types: choose(texts, 1, 10) },
  ];
  const names = dice.pickSome(oddNames, tables.length, tables.length);
  return [
    lenientMode,
    "SET time_zone = '+05:30'",
    `ALTER DATABASE COLLATE ${pickCollation()} COMMENT 'it''s seed ${seed}'`,
    ...tables.flatMap(({ engine, types }, at) => fillTable(dice, names[at] ?? "", engine, types, pickCollation())),
    ...choose(Object.values(databaseObjects), 3, 8).flat(),
    ...nameObjects(dice),
    // Routines, triggers and events keep the collation that the database had when they were made.
    `ALTER DATABASE COLLATE ${pickCollation()}`,
  ];
}

/** Makes a table with rows of extreme values, of random ones, and of NULL. */
function fillTable(
  dice: Dice,
  name: string,
  engine: Engine,
  types: readonly ColumnType[],
  collation: string,
): string[] {
  const names = dice.pickSome(oddNames, oddNames.length, oddNames.length);
  const nullability = engine.isPlain === true ? "NOT NULL" : "NULL";
  const columns = types.map(({ sql }, at) => `${quoteName(names[at] ?? `c${at}`)} ${sql} ${nullability}`);
  const key = engine.isPlain !== true && dice.draw(fc.boolean()) ? "PRIMARY KEY" : "";
  const options = `ENGINE = ${engine.name} COLLATE ${collation} ${dice.pick(engine.options)}`;
  // CSV calls its own table crashed when it reads a date that does not exist.
  const isReadable = ({ sql }: ColumnType) => engine.name !== "CSV" || !sql.startsWith("DATE");
  const extremeRows = Math.max(...types.map(({ extremes }) => extremes.length));
  const rows = Array.from({ length: extremeRows + 4 }, (_, row) =>
    types.map((type) => (isReadable(type) ? type.extremes[row] : undefined) ?? dice.draw(type.random)),
  );
  if (engine.isPlain !== true) rows.push(types.map(() => "NULL"));
  return [
    `CREATE TABLE ${quoteName(name)} (n INT NOT NULL ${key}, ${columns.join(", ")}) ${options}`,
    `INSERT INTO ${quoteName(name)} VALUES ${rows.map((values, n) => `(${n}, ${values.join(", ")})`).join(",\n")}`,
  ];
}

/** Makes one object of each kind with an odd name, and two tables whose names differ only in case. */
function nameObjects(dice: Dice): string[] {
  const name = (kind: string) => quoteName(`${dice.pick(oddNames)} ${kind}`);
  return [
    "CREATE TABLE twin (n INT)",
    "CREATE TABLE Twin (n INT)",
    "INSERT INTO Twin VALUES (1)",
    `CREATE VIEW ${name("view")} AS SELECT n AS ${name("col")} FROM Twin`,
    `CREATE SEQUENCE ${name("seq")}`,
    `CREATE FUNCTION ${name("func")}() RETURNS INT RETURN 1`,
    `CREATE TRIGGER ${name("trig")} BEFORE DELETE ON twin FOR EACH ROW DO 1`,
    `CREATE EVENT ${name("event")} ON SCHEDULE EVERY 1 YEAR DO DO 1`,
  ];
}
