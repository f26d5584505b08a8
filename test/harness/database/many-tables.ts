/** MariaDB allows 8,192. */
const partitionsPerTable = 1000;

export interface TableCounts {
  readonly tables: number;
  readonly partitions: number;
}

/** Statements that create `t0`, `t1`… with one row each, and partitioned tables `p0`, `p1`… with one row in each partition. */
export function listManyTables({ tables, partitions }: TableCounts): string[] {
  const plain = Array.from({ length: tables }, (_, at) => `CREATE TABLE t${at} (id INT PRIMARY KEY) SELECT 1 AS id;`);
  const partitioned = Array.from({ length: Math.ceil(partitions / partitionsPerTable) }, (_, at) => {
    const count = Math.min(partitionsPerTable, partitions - at * partitionsPerTable);
    return `CREATE TABLE p${at} (id INT PRIMARY KEY) PARTITION BY HASH (id) PARTITIONS ${count};
      INSERT INTO p${at} SELECT seq FROM seq_1_to_${count};`;
  });
  return [...plain, ...partitioned];
}
