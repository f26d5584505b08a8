"""Makes a scheduled event wait, or lets it run again, on both databases: hold_event.py hold|release DATABASE NAME"""

import sys

from nonet.event_log import ENABLED, REPLICA_DISABLED
from nonet.event_states import format_alteration, format_character_sets, read_events
from nonet.mariadb import DatabaseError, Server

action, database, name = sys.argv[1:]
ask = Server().ask
try:
    for event in read_events(ask):
        if (event.database, event.name) == (database, name):
            ask(f"SET {format_character_sets(event)}// {format_alteration(event, REPLICA_DISABLED if action == 'hold' else ENABLED)}//")
except DatabaseError as error:
    sys.exit(f"MariaDB: {error}")
