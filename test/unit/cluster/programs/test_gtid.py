import pytest

from nonet.gtid import format_position, includes, is_within, parse_position


def test_a_position_has_the_highest_number_of_each_domain():
    assert format_position(parse_position("10-1-1,2-2-10,\n2-1-9+1-1-3\n")) == "1-1-3,2-2-10,10-1-1"
    assert parse_position("") == {}


@pytest.mark.parametrize(
    "earlier, later, expected",
    [("1-1-9", "1-1-10", True), ("1-1-9", "1-1-9", True), ("1-1-10", "1-1-9", False), ("1-1-1,2-2-1", "1-1-5", False), ("", "", True)],
)
def test_all_domains_count(earlier, later, expected):
    assert is_within(parse_position(earlier), parse_position(later)) is expected
    assert includes(later, earlier) is expected


def test_only_a_state_tells_servers_apart():
    assert is_within(parse_position("1-2-5"), parse_position("1-1-9"))
    assert not includes("1-1-9", "1-2-5")
    assert includes("1-2-10,1-1-9,,1-2-4", "1-2-5")
