"""Checks that grains are on disk in the documented installations, and only there. These checks need helm, but no Kubernetes."""
import difflib
import re
import shlex
import shutil
from pathlib import Path

from commands import CHART, commit_of, passed, run
from values import ACCEPTED, KEYS

RELEASE = "0.8.0"
VERSION = "--kube-version=1.35.0"


def render(chart, values):
    """Renders a release without its checksum, which has all values."""
    rendered = run("helm", "template", "actorcluster", chart, VERSION, "--set", KEYS, "--set", values)
    return re.sub(r"checksum/pods: .*", "", rendered).splitlines()


def check_unchanged_values(folder):
    """A release may run an image without RocksDB, which a new default could keep from starting."""
    folder.mkdir()
    run("git", "archive", f"--output={folder}/chart.tar", f"{commit_of(RELEASE)}:{CHART}")
    run("tar", "-xf", folder / "chart.tar", "-C", folder)
    (folder / "chart.tar").unlink()
    # The chart's version is the default tag of the image, which is meant to change.
    shutil.copy(f"{CHART}/Chart.yaml", folder)
    for values in ACCEPTED:
        changes = list(difflib.unified_diff(render(folder, values), render(CHART, values), lineterm=""))
        assert not changes, f"{values} renders other manifests than {RELEASE}:\n" + "\n".join(changes)
    passed(f"{len(ACCEPTED)} sets of values render the manifests of {RELEASE}")


def check_documented_installations():
    pages = Path("deploy/README.md").read_text() + Path("docs/guides/production.md").read_text()
    commands = re.findall(r"^helm install (.*)", pages.replace("\\\n", ""), re.MULTILINE)
    assert commands, "deploy/README.md has no installation"
    for command in commands:
        nodes = run("helm", "template", *shlex.split(command), VERSION, "--show-only=templates/statefulset.yaml")
        assert 'ActorCluster__GrainsOn, value: "disk"' in nodes, f"helm install {command} keeps grains in memory"
    passed(f"the {len(commands)} documented installations keep grains on disk")
