"""Whole pytest runs in other processes."""

import signal
import time

import pytest


def test_a_run_without_the_fixture_loads_nothing(pytester):
    pytester.makepyfile("""
        import sys
        def test_modules():
            assert [name for name in sys.modules if "vitrine" in name] == ["pytest_vitrine"]
    """)
    pytester.runpytest_subprocess(timeout=120).assert_outcomes(passed=1)


def test_each_xdist_worker_has_its_own_cluster(pytester):
    pytester.makepyfile("""
        from pathlib import Path
        def test_cluster(vitrine, worker_id):
            Path(f"{worker_id}.token").write_text(vitrine.token)
    """)
    pytester.runpytest_subprocess("--dist=each", "--tx=2*popen", timeout=120).assert_outcomes(passed=2)
    assert len({path.read_text() for path in pytester.path.glob("*.token")}) == 2


@pytest.mark.parametrize(
    ("sent", "exit_code"), [(signal.SIGKILL, -signal.SIGKILL), (signal.SIGINT, pytest.ExitCode.INTERRUPTED)]
)
def test_the_cluster_and_its_data_end_with_pytest(pytester, monkeypatch, tmp_path, sent, exit_code):
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    pytester.makepyfile(f"""
        import glob, signal
        def test_signal(vitrine):
            assert glob.glob("{tmp_path}/vitrine-ephemeral-*")
            vitrine.outage()
            signal.signal(signal.SIGINT, signal.default_int_handler)
            signal.raise_signal({sent.value})
    """)
    assert pytester.runpytest_subprocess(timeout=120).ret == exit_code
    # The cluster deletes its data as it exits.
    deadline = time.monotonic() + 60
    while left := list(tmp_path.glob("vitrine-ephemeral-*")):
        assert time.monotonic() < deadline, left
        time.sleep(0.05)
