"""The tables of the workload, and its operations in SQL. `model.ts` says what each must do. `$` stands for the tables' prefix."""
from typing import NamedTuple

SHOPS, BATCH_ROWS = 32, 50_000


class Operation(NamedTuple):
    number: int
    kind: str
    shop: int
    row: int
    value: int

    def __str__(self) -> str:
        return " ".join(map(str, self))


TABLES = {
    "journal": "(id BIGINT AUTO_INCREMENT KEY, operation VARCHAR(80))",
    "shops": f"(id INT KEY, list VARCHAR(200)) SELECT seq id, '' list FROM seq_0_to_{SHOPS - 1}",
    "accounts": "(shop INT, id INT, balance INT, name VARCHAR(20) UNIQUE, PRIMARY KEY (shop, id))"
                f" SELECT seq DIV 4 shop, seq % 4 id, 1000 balance FROM seq_0_to_{4 * SHOPS - 1}",
    "orders": "(shop INT, id INT, total INT, PRIMARY KEY (shop, id))",
    "items": "(number BIGINT KEY, shop INT, parent INT,"
             " FOREIGN KEY (shop, parent) REFERENCES $orders (shop, id) ON DELETE CASCADE ON UPDATE CASCADE)",
    "visits": "(shop INT, page INT)",
    "prices": "(id INT KEY, cents INT)",
}
DROP = "DROP TABLE IF EXISTS " + ", ".join(f"${name}" for name in reversed(TABLES))
CREATE = [f"CREATE TABLE ${name} {definition}" for name, definition in TABLES.items()]

SMALL = {
    "transfer": """SELECT LEAST(balance, {value} % 500) INTO @amount FROM $accounts WHERE shop = {shop} AND id = {one};
        UPDATE $accounts SET balance = balance - @amount WHERE shop = {shop} AND id = {one};
        UPDATE $accounts SET balance = balance + @amount WHERE shop = {shop} AND id = {other}""",
    "append": "UPDATE $shops SET list = RIGHT(CONCAT(list, ',{value}'), 200) WHERE id = {shop}",
    "rename": """UPDATE $accounts SET name = NULL WHERE name = 'owner{shop}';
        UPDATE $accounts SET name = 'owner{shop}' WHERE shop = {shop} AND id = {other}""",
    "order": """INSERT INTO $orders VALUES ({shop}, {one}, {value})
            ON DUPLICATE KEY UPDATE total = (3 * total + {value}) % 1000003;
        INSERT INTO $items VALUES ({number}, {shop}, {one})""",
    "renumber": """DELETE FROM $orders WHERE shop = {shop} AND id = {other};
        UPDATE $orders SET id = {other} WHERE shop = {shop} AND id = {one}""",
    "cancel": "DELETE FROM $orders WHERE shop = {shop} AND id = {one}",
    "visit": """DELETE FROM $visits WHERE shop = {shop} AND page = {other};
        INSERT INTO $visits VALUES ({shop}, {one}), ({shop}, {one})""",
    "reprice": "INSERT INTO $prices VALUES ({row}, {value}) ON DUPLICATE KEY UPDATE cents = {value}",
    "abort": "UPDATE $accounts SET balance = 0 WHERE shop = {shop} AND id = {one}; SIGNAL SQLSTATE '45000'",
}
BATCH = (f"INSERT INTO $prices SELECT seq, {{value}} FROM seq_1_to_{BATCH_ROWS}"
         " ON DUPLICATE KEY UPDATE cents = (3 * cents + {value}) % 1000003")


def format_statement(operation: Operation) -> str:
    """One statement, so that a client without power leaves no lock behind.

    The lock on the shop makes the journal's order the one in which rows were changed. It writes nothing, because a row that all
    transactions change would force their order on a standby, and hide that it does not keep it by itself.
    """
    number, kind, shop, row, value = operation
    if kind == "migration":
        # It can be in no transaction, so its column is its entry in the journal.
        return (f"ALTER TABLE $accounts ADD m{number} INT NOT NULL DEFAULT {value} COMMENT '{operation}',"
                f" ALGORITHM = {'COPY' if value % 2 else 'DEFAULT'}")
    body = BATCH if kind == "batch" else SMALL[kind]
    return f"""BEGIN NOT ATOMIC
        DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN ROLLBACK; RESIGNAL; END;
        SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
        START TRANSACTION;
        SELECT id INTO @locked FROM $shops WHERE id = {0 if "$prices" in body else shop} FOR UPDATE;
        INSERT INTO $journal (operation) VALUES ('{operation}');
        {body.format(**operation._asdict(), one=row % 4, other=(row + 1 + value % 3) % 4)};
        COMMIT;
    END"""
