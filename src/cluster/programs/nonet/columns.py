"""The columns of a table."""

from typing import NamedTuple

from .session import Session

GEOMETRIES = {"geometry", "point", "linestring", "polygon", "geometrycollection", "multipoint", "multilinestring", "multipolygon"}
LONG_TYPES = {size + kind for size in ("tiny", "", "medium", "long") for kind in ("text", "blob")} | GEOMETRIES
SHORT_STRING_TYPES = {"char", "varchar", "binary", "varbinary", "vector"}
EXACT_NUMBER_TYPES = {"tinyint", "smallint", "mediumint", "int", "bigint", "decimal"}


class Column(NamedTuple):
    name: str
    # `varchar`, and `varchar(20)`
    type: str
    full_type: str
    nullable: str
    charset: str
    collation: str
    default: str
    extra: str
    generation: str

    def is_replicated(self) -> bool:
        """Each server computes virtual columns, and the period of a versioned row, by itself."""
        return "VIRTUAL" not in self.extra and self.generation not in ("ROW START", "ROW END")


def select_columns(session: Session, where: str) -> list[Column]:
    fields = ["column_name", "data_type", "column_type", "is_nullable", "character_set_name", "collation_name"]
    fields += ["column_default", "extra", "generation_expression"]
    return [Column(*row) for row in session.select(fields, f"FROM information_schema.columns {where} ORDER BY ordinal_position")]
