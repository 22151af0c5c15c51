"""Runs programs and waits for conditions."""
import re
import subprocess
import time
from pathlib import Path

CHART = "deploy/helm/actorcluster"
ACTORCTL = str(Path("src/ActorCluster.Cli/bin/Release/net10.0/actorctl.dll").resolve())


def run(*command, stdin=None):
    """Returns the output of a command that must succeed."""
    result = subprocess.run([*map(str, command)], input=stdin, capture_output=True, text=True, timeout=400)
    assert result.returncode == 0, f"{command} exited with {result.returncode}: {result.stdout}{result.stderr}"
    return result.stdout


def rejected(message, *command):
    """Runs a command that must fail with the message."""
    result = subprocess.run([*map(str, command)], capture_output=True, text=True, timeout=400)
    assert result.returncode != 0 and message in result.stderr, f"{command} was not rejected with '{message}': {result.stderr}"


def blocks_of(page, heading):
    """Returns the blocks of commands in a section of the manual."""
    section = re.split(r"^##+ ", re.split(rf"^##+ {heading}$", Path(page).read_text(), flags=re.MULTILINE)[1], flags=re.MULTILINE)[0]
    return re.findall(r"```sh\n(.*?)```", section, re.DOTALL)


def shell(commands, folder):
    """Runs commands of the manual in a folder."""
    return run("bash", "-ec", f'cd "{folder}"; actorctl() {{ dotnet "{ACTORCTL}" "$@"; }}\n{commands}')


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
