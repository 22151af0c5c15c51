"""Deploys the shop, whose endpoints are under a prefix, with the chart. Also deploys the kustomize manifests."""
import re
from pathlib import Path

from closed import assert_closed
from commands import passed, run, shell, wait_for
from containers import address_of
from release import Release


def check_application(plane):
    release = Release(plane, "shop", "application")
    run(*release.install_command(
        release.create_keys(), "image.repository=shop", "image.tag=1.0.0", "scaleDown.image=actorcluster:1.0.0", "http.pathPrefix=/cluster",
        "zones.source=podLabel", "replicas=4", "settings.Partitions=4",
        "env[0].name=Payments", "env[0].value=http://127.40.0.1:8080/payments/"))
    release.wait_until_ready(4)
    release.assert_zones()
    wait_for("doctor warns only about backups", lambda: release.advice() == {"backups"})
    run(*release.upgrade_command("replicas=3"))
    release.assert_members(3)
    release.wait_until_ready(3)
    run("helm", "uninstall", "shop", "-n", release.namespace)
    release.wait_until_deleted()
    passed("the shop learned its zones from Kubernetes' pod label and scaled 4 -> 3, and doctor warns about its missing backup")


def check_kustomization(plane, folder, prefix=""):
    release = Release(plane, "actorcluster", "shop", policy="baseline")
    # The commands are in the file's first comment. The namespace and the image exist already.
    commands = re.findall(r"^#   ((?:actorctl|kubectl (?!create namespace)).*)", Path(folder, "kustomization.yaml").read_text(), re.MULTILINE)
    shell("\n".join(commands).replace("kubectl ", "kubectl -n shop ").replace(folder, str(Path(folder).resolve())), release.folder)
    release.credentials = ["--token-file", secret := release.folder / "keys/secret"]
    release.wait_until_ready(3)
    assert_closed(f"http://{address_of('actorcluster-0')}:8080{prefix}", f"{address_of('actorcluster-0')}:4050", secret)
    if plane.labels_pods:
        release.assert_zones()
    assert release.advice() == ({"backups"} if plane.labels_pods else {"backups", "zones"})
    release.kubectl("delete", "-k", folder)
    release.wait_until_deleted()
    passed(f"{folder} is closed, and runs {'in three zones' if plane.labels_pods else 'without the pod label, and doctor warns about zones'}")
