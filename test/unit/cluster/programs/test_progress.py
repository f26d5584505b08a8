import os
import subprocess

import pytest

from nonet.progress import STREAM_STEP, Meter, kill_on_stall, wait_for_stall


@pytest.mark.parametrize(
    "steps, stalls",
    [([0, 0, 0], True), ([0, 0, 1, 0, 0], False), ([0.4] * 20, False), ([0.3] * 20, True), ([100, 0, 0, 0], True)],
)
def test_work_must_add_up_to_a_step_in_time(steps, stalls):
    assert wait_for_stall(3, lambda _: not steps, lambda: steps.pop(0), pause=1) is stalls


def test_a_meter_counts_what_is_new():
    meter = Meter(STREAM_STEP)
    meter.count_steps([os.getpid()])
    with open("/dev/zero", "rb") as zeros:
        zeros.read(3 << 20)
    assert round(meter.count_steps([os.getpid()])) == 3
    assert meter.count_steps([1 << 30]) == 0


def test_a_process_that_waits_is_killed():
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as process, kill_on_stall(process, 0.05, STREAM_STEP) as stalled:
        assert process.wait() == -9
    assert stalled.is_set()
