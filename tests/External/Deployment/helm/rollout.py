"""Upgrades a release that the chart of 0.4.0 has installed while pods are down, and grows its volumes."""
import json

from closed import request
from commands import CHART, commit_of, passed, rejected, run, wait_for
from containers import address_of
from release import Release

PREVIOUS_RELEASE = "0.4.0"


def previous_chart(folder, release=PREVIOUS_RELEASE):
    run("git", "archive", "-o", folder / "chart.tar", commit_of(release), CHART)
    run("tar", "-xf", folder / "chart.tar", "-C", folder)
    return folder / CHART


def power_off(release, runner, pod):
    runner.powered_off.add(pod)
    wait_for(f"only {pod} is down", lambda: release.stateful_set()["status"].get("readyReplicas") == 2)


def upgrade_with_the_lowest_pod_down(release, runner):
    power_off(release, runner, "roll-0")
    pods = release.pods()
    rejected("roll-0 is not ready", *release.upgrade_command("memoryGiB=4"))
    release.follow_manual("Upgrade while a pod is down", block=1)
    runner.powered_off.clear()
    wait_for("roll-0 is ready", lambda: release.stateful_set()["status"].get("readyReplicas") == 3)
    assert release.stateful_set()["status"]["updatedReplicas"] == 1
    assert [name for name, uid in release.pods().items() if uid != pods[name]] == ["roll-0"]
    release.follow_manual("Upgrade while a pod is down", block=2)
    release.wait_until_ready(3)
    passed("while pod 0 was down, an upgrade was rejected, and the manual's commands updated that pod first")


def upgrade_with_the_highest_pod_down(release, runner):
    power_off(release, runner, "roll-2")
    pods = release.pods()
    run(*release.upgrade_command("image.tag=2.0"))
    wait_for("roll-2 is replaced", lambda: release.pods().get("roll-2") not in (None, pods["roll-2"]))
    assert release.pods()["roll-1"] == pods["roll-1"], "roll-1 was deleted while roll-2 was down"
    runner.powered_off.clear()
    release.wait_until_ready(3)
    assert '"2.0"' in request("GET", f"http://{address_of('roll-0')}:8080/v1/deployment", (release.secret.parent / "reader.token").read_text())[1]
    passed("an upgrade replaced the highest pod, which was down, before any other, and the nodes report the image's tag")


def grow_volumes(release):
    """No storage driver runs, so only the claims grow."""
    pods = release.pods()
    rejected("Grow the volumes", *release.upgrade_command("storage.size=20Gi"))
    release.follow_manual("Grow the volumes")
    release.wait_until_ready(3)
    claims = json.loads(release.kubectl("get", "pvc", "-o", "json"))["items"] + release.stateful_set()["spec"]["volumeClaimTemplates"]
    assert [claim["spec"]["resources"]["requests"]["storage"] for claim in claims] == ["20Gi"] * 4
    assert release.pods() == pods, "a pod was deleted"
    passed("the manual's commands grew the claims without restarting a pod")


def restart_with_a_pod_down(release, runner):
    """No tool takes part after the first command, so only deploy/rollout-guard.yaml can stop the controller."""
    def assert_spared(pod):
        def is_rejected():
            return f"delete Pod {pod} " in release.kubectl("get", "events", "--field-selector=reason=FailedDelete")

        wait_for(f"the controller has turned to {pod}", lambda: release.pods().get(pod) != pods[pod] or is_rejected())
        assert release.pods().get(pod) == pods[pod], f"{pod} was deleted while roll-0 was down"

    power_off(release, runner, "roll-0")
    pods = release.pods()
    release.kubectl("delete", "events", "--all")
    release.kubectl("rollout", "restart", "statefulset", "roll")
    assert_spared("roll-2")
    runner.powered_off.clear()
    wait_for("roll-2 is deleted", lambda: release.pods().get("roll-2") != pods["roll-2"])
    runner.powered_off.add("roll-0")
    assert_spared("roll-1")
    runner.powered_off.clear()
    release.wait_until_ready(3)
    passed("a rollout waited for a pod that was down at its start, and for one that failed in its middle, and then continued")


def spare_a_pod_without_a_majority(release, runner):
    """Such a pod is not ready, but the others need it as soon as one of them returns."""
    def deletion(pod):
        controller = "system:serviceaccount:kube-system:statefulset-controller"
        return "kubectl", "-n", release.namespace, "--as", controller, "delete", "pod", pod, "--dry-run=server"

    runner.powered_off |= {"roll-0", "roll-2"}
    wait_for("no pod is ready", lambda: not release.stateful_set()["status"].get("readyReplicas"))
    rejected("the rollout waits", *deletion("roll-1"))
    run(*deletion("roll-2"))
    runner.powered_off.clear()
    release.wait_until_ready(3)
    passed("a rollout cannot stop a pod that is not ready only because the others are down")


def check_rollout(plane, runner):
    release = Release(plane, "roll", "rollout")
    run(*release.install_command(release.create_keys(), "tokens.required=true", "zones.source=none", "settings.Partitions=2",
                                 chart=previous_chart(plane.folder)))
    release.wait_until_ready(3)
    upgrade_with_the_lowest_pod_down(release, runner)
    upgrade_with_the_highest_pod_down(release, runner)
    grow_volumes(release)
    restart_with_a_pod_down(release, runner)
    spare_a_pod_without_a_majority(release, runner)
    run("helm", "uninstall", "roll", "-n", release.namespace)
    release.wait_until_deleted()
