"""Checks the Helm chart and the kustomize manifests on two control planes. Run it from the repository's root, after a Release build.

main.py FOLDER [application-nodes]: an empty folder for data and logs, and whether to check only the values and the application nodes.
"""
import contextlib
import os
import sys
import threading
from pathlib import Path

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
assert sys.argv[2:] in ([], ["application-nodes"]), __doc__
checks_all = not sys.argv[2:]
os.environ |= {"no_proxy": "*", "NO_PROXY": "*"}
os.environ |= {name: str(work / "home") for name in ("HELM_CACHE_HOME", "HELM_CONFIG_HOME", "HELM_DATA_HOME", "KUBECACHEDIR")}

check_unchanged_values(work / "released")
check_documented_installations()
with kubernetes(work / "unlabeled", labels_pods=False) as (plane, runner):
    check_values()
    check_manifest()
    check_scale_to_zero(plane)
    check_earlier_values(plane)
    check_autoscaling(plane)
    if checks_all:
        check_standalone(plane, runner)
        check_kustomization(plane, "deploy/kubernetes")
with kubernetes(work / "labeled", labels_pods=True) as (plane, runner):
    run("kubectl", "apply", "-f", "deploy/rollout-guard.yaml")
    check_application_nodes(plane, runner)
    if checks_all:
        check_application(plane)
        check_template(plane)
        check_rollout(plane, runner)
        check_kustomization(plane, "examples/Shop/kubernetes")
assert not failures, failures
