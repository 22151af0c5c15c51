"""Runs programs and waits for conditions."""
import subprocess
import time

CHART = "deploy/helm/actorcluster"


def run(*command, stdin=None):
    """Returns the output of a command that must succeed."""
    result = subprocess.run([*map(str, command)], input=stdin, capture_output=True, text=True, timeout=400)
    assert result.returncode == 0, f"{command} exited with {result.returncode}: {result.stdout}{result.stderr}"
    return result.stdout


def rejected(message, *command):
    """Runs a command that must fail with the message."""
    result = subprocess.run([*map(str, command)], capture_output=True, text=True, timeout=400)
    assert result.returncode != 0 and message in result.stderr, f"{command} was not rejected with '{message}': {result.stderr}"


def wait_for(what, condition, seconds=180):
    end = time.monotonic() + seconds
    while not (result := condition()):
        assert time.monotonic() < end, f"timed out waiting until {what}"
        time.sleep(0.3)
    return result


def passed(what):
    print(f"ok  {what}", flush=True)


def commit_of(release):
    return run(".ci/support/release", release, "--commit").strip()
