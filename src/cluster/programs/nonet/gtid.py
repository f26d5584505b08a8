"""MariaDB's global transaction ids. A position is the last transaction of each domain: {1: "1-1-3124"}."""

Position = dict[int, str]


def parse_gtid(gtid: str) -> tuple[int, int, int]:
    """Returns its domain, its server, and its number."""
    domain, server, number = gtid.split("-")
    return int(domain), int(server), int(number)


def split_gtids(text: str) -> list[str]:
    """Commas separate them, or in the tags of backups plus signs."""
    return text.replace("+", " ").replace(",", " ").split()


def parse_position(text: str) -> Position:
    """Of one domain, the highest counts."""
    position: Position = {}
    for gtid in split_gtids(text):
        advance(position, gtid)
    return position


def format_position(position: Position, separator: str = ",") -> str:
    return separator.join(gtid for _, gtid in sorted(position.items()))


def get_last_number(position: Position, domain: int) -> int:
    return parse_gtid(position[domain])[2] if domain in position else 0


def advance(position: Position, gtid: str) -> None:
    domain, _, number = parse_gtid(gtid)
    if number > get_last_number(position, domain):
        position[domain] = gtid


def has_transaction(position: Position, gtid: str) -> bool:
    domain, _, number = parse_gtid(gtid)
    return number <= get_last_number(position, domain)


def is_within(earlier: Position, later: Position) -> bool:
    """Whether everything before a position is before another one, too."""
    return all(has_transaction(later, gtid) for gtid in earlier.values())


def includes(state: str, other: str) -> bool:
    """Compares lists such as `gtid_binlog_state`. Unlike positions, they tell apart the servers that wrote in one domain."""
    last = {(domain, server): number for domain, server, number in sorted(map(parse_gtid, split_gtids(state)))}
    return all(number <= last.get((domain, server), 0) for domain, server, number in map(parse_gtid, split_gtids(other)))
