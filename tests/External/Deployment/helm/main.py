"""Checks the Helm chart and the kustomize manifests on two control planes. Run it from the repository's root, after a Release build.

main.py FOLDER [PART...]: an empty folder for data and logs, and the parts to check; by default, all.
"""
import contextlib
import os
import sys
import threading
from pathlib import Path

from access import check_closing, check_documented_nodes, check_earlier_releases, check_installation
from application import check_application, check_kustomization
from application_nodes import check_application_nodes, check_earlier_values
from autoscaling import check_autoscaling
from commands import run
from control_plane import ControlPlane
from defaults import check_documented_installations, check_unchanged_values
from pod_runner import PodRunner
from rollout import check_rollout
from scale_to_zero import check_scale_to_zero
from standalone import check_standalone
from template import check_template
from values import check_manifest, check_values


@contextlib.contextmanager
def kubernetes(folder, labels_pods):
    folder.mkdir()
    plane = ControlPlane(folder, labels_pods)
    runner = PodRunner(plane)
    with contextlib.ExitStack() as running:
        running.callback(plane.stop)
        plane.start()
        runner.start()
        running.callback(runner.stop)
        yield plane, runner


def record_failure(failure):
    failures.append(failure.exc_value)
    threading.__excepthook__(failure)


failures = []
threading.excepthook = record_failure
work = Path(sys.argv[1])
PARTS = {"values", "standalone", "kustomize", "access", "application-nodes", "application", "rollout"}
parts = set(sys.argv[2:]) or PARTS
assert parts <= PARTS, f"the parts are {sorted(PARTS)}"
os.environ |= {"no_proxy": "*", "NO_PROXY": "*"}
os.environ |= {name: str(work / "home") for name in ("HELM_CACHE_HOME", "HELM_CONFIG_HOME", "HELM_DATA_HOME", "KUBECACHEDIR")}

if parts & {"values", "standalone", "kustomize"}:
    with kubernetes(work / "unlabeled", labels_pods=False) as (plane, runner):
        if "values" in parts:
            check_unchanged_values(work / "released")
            check_documented_installations()
            check_values()
            check_manifest()
            check_scale_to_zero(plane)
            check_earlier_values(plane)
            check_earlier_releases(plane)
            check_autoscaling(plane)
        if "standalone" in parts:
            check_standalone(plane, runner)
        if "kustomize" in parts:
            check_kustomization(plane, "deploy/kubernetes")
if parts - {"values", "standalone"}:
    with kubernetes(work / "labeled", labels_pods=True) as (plane, runner):
        run("kubectl", "apply", "-f", "deploy/rollout-guard.yaml")
        if "access" in parts:
            check_installation(plane)
            check_documented_nodes(plane)
            check_closing(plane)
        if "application-nodes" in parts:
            check_application_nodes(plane, runner)
        if "application" in parts:
            check_application(plane)
            check_template(plane)
        if "rollout" in parts:
            check_rollout(plane, runner)
        if "kustomize" in parts:
            check_kustomization(plane, "examples/Shop/kubernetes", "/cluster")
assert not failures, failures
