"""Connects to MariaDB without starting a program, for what does so many times a second. Only web servers have PyMySQL."""

import contextlib
import socket
import time
from collections.abc import Iterator

import pymysql

from .mariadb import CLIENT_ERRORS, SESSION_SETTINGS, DatabaseError

PORT = 3306


@contextlib.contextmanager
def translate_errors() -> Iterator[None]:
    """What the server says becomes a DatabaseError, and a failure of the connection an OSError."""
    try:
        yield
    except pymysql.MySQLError as error:
        if len(error.args) == 2 and error.args[0] not in CLIENT_ERRORS:
            raise DatabaseError(error.args[1], error.args[0]) from None
        cause = error.__context__
        raise cause if isinstance(cause, OSError) else ConnectionError("the database closed the connection") from None


class Connection:
    def __init__(self, site: dict[str, str], connect_seconds: float, answer_seconds: float) -> None:
        account = {"user": site["user"], "password": site["password"].encode(), "database": site["name"]}
        self.driver = pymysql.connect(**account, read_timeout=answer_seconds, autocommit=None, conv={}, defer_connect=True)
        link = socket.create_connection((site["host"], PORT), connect_seconds)
        self.opened = time.monotonic()
        with translate_errors():
            self.driver.connect(link)
        self.query(SESSION_SETTINGS)

    def query(self, sql: str) -> list[str]:
        """Returns the first column of all rows."""
        with translate_errors(), self.driver.cursor() as cursor:
            cursor.execute(sql)
            return [row[0] if isinstance(row[0], str) else row[0].decode() for row in cursor]

    def close(self) -> None:
        self.driver.close()
