from nonet.checksums import hash_with_crc
from nonet.columns import Column


def test_the_checksum_that_dumps_store_has_not_changed():
    columns = [Column(kind, kind, *[""] * 7) for kind in ("int", "text", "float", "enum")]
    assert hash_with_crc(columns, lambda column: f"`{column.name}`", "`row_start`") == (
        "((@crc := CAST(CRC32(CONCAT_WS(_binary',', `int`, _binary'', CRC32(`text`), _binary'', "
        "IF(`float` = 0 AND ATAN2(`float`, -1) < 0, '-0', CAST(`float` AS DOUBLE)), _binary'', "
        "CAST(`enum` AS UNSIGNED), _binary'', `row_start`)) AS UNSIGNED)) * @crc >> 4)"
    )
    assert hash_with_crc([], str) == "0"
