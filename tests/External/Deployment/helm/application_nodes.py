"""Migrates the embedded shop to application nodes and back, with TLS and tokens, and scales and upgrades them while a client calls a grain."""
import concurrent.futures
import contextlib
import json
import re
import subprocess
import threading
import urllib.error
import urllib.request

from commands import CHART, passed, rejected, run, wait_for
from containers import address_of
from release import Release
from rollout import previous_chart
from standalone import NEW_CERTIFICATE, create_secrets
from values import NODES

EMBEDDED = ["image.repository=shop", "image.tag=1.0.0", "http.pathPrefix=/cluster"]
OF_THE_CODE = ["settings.RequestTimeout=60s", "env[0].name=Payments", "env[0].value=http://127.40.0.1:8080/payments/"]


class Shop:
    """Calls the shop through the ready pods of its application nodes, as their Service would."""

    def __init__(self, release):
        self.release, self.added = release, 0

    def ready_pods(self):
        selector = self.release.plane.get(self.release.namespace, "services", "store-app")["spec"]["selector"]["app"]
        pods = self.release.plane.get(self.release.namespace, "pods", f"?labelSelector=app={selector}")["items"]
        return {pod["metadata"]["name"] for pod in pods if "deletionTimestamp" not in pod["metadata"]
                and any(status["ready"] for status in pod["status"].get("containerStatuses", []))}

    def add(self, pod):
        """Adds a book to a cart, which must then have exactly the books that were added."""
        with urllib.request.urlopen(f"http://{address_of(pod)}:8080/carts/alice/book", b"", timeout=90) as response:
            counts = re.findall(r'"count":(\d+)', response.read().decode())
        self.added += 1
        assert sum(map(int, counts)) == self.added, (counts, self.added)

    @contextlib.contextmanager
    def calling(self):
        """Makes up to five calls per second. A call that fails, fails the test."""
        done = threading.Event()

        def call():
            while not done.wait(0.2):
                self.add(min(self.ready_pods()))

        with concurrent.futures.ThreadPoolExecutor() as pool:
            caller = pool.submit(call)
            try:
                yield
            finally:
                done.set()
            caller.result()

    def status(self):
        """Returns the application in actorctl status, whose exit code also depends on this machine's disk."""
        result = subprocess.run(self.release.actorctl_command("status", "--json"), capture_output=True, text=True, timeout=120)
        [application] = json.loads(result.stdout)["applications"]
        return application

    def wait_for_nodes(self, count, version):
        wait_for(f"{count} pods are ready", lambda: len(self.ready_pods()) == count)

        def are_attached():
            nodes = {(node["name"], node["version"]) for node in self.status()["nodes"]}
            return len(nodes) == count and nodes == {(pod, version) for pod in self.ready_pods()}

        wait_for(f"{count} application nodes of {version} are attached", are_attached)


def create_application_secrets(release, folder):
    run(*NEW_CERTIFICATE, "-subj", "/CN=shop", "-keyout", folder / "shop.key", "-out", folder / "shop.crt", "-CA", folder / "ca.crt",
        "-CAkey", folder / "ca.key", "-addext", "basicConstraints=critical,CA:FALSE", "-addext", "extendedKeyUsage=clientAuth")
    release.kubectl("create", "secret", "generic", "shop-tls", f"--from-file=tls.crt={folder / 'shop.crt'}",
                    f"--from-file=tls.key={folder / 'shop.key'}", f"--from-file={folder / 'ca.crt'}")
    token = run(*release.actorctl_command("token", "create", "shop", "--role", "application"))
    release.kubectl("create", "secret", "generic", "shop-token", "--from-file=token=/dev/stdin", stdin=token)


def claims(release):
    return release.kubectl("get", "pvc", "-o", "jsonpath={.items[*].spec.volumeName}")


def migrate(release, shop):
    pods, volumes = release.pods(), claims(release)
    run(*release.upgrade_command("applicationNodes.tlsSecretName=shop-tls", "applicationNodes.tokenSecretName=shop-token",
                                 "applicationNodes.http.pathPrefix=/cluster", *[f"applicationNodes.{value}" for value in OF_THE_CODE]))
    release.follow_manual("Migrate to application nodes", block=0)
    shop.wait_for_nodes(2, "1.0.0")
    assert pods.items() <= release.pods().items(), "enabling application nodes restarted an embedded node"
    with shop.calling():
        release.follow_manual("Migrate to application nodes", block=1)
        release.wait_until_ready(3)
    assert "/actorcluster:" in release.stateful_set()["spec"]["template"]["spec"]["containers"][0]["image"]
    assert claims(release) == volumes
    # A change of leader after the last call ends the cart's activation.
    with shop.calling():
        wait_for("the cart runs on an application node", lambda: any(node["activations"] for node in shop.status()["nodes"]))
    passed(f"two upgrades migrated the embedded shop to application nodes on the same volumes, and none of {shop.added} calls failed")

    try:
        urllib.request.urlopen(f"http://{address_of(min(shop.ready_pods()))}:8080/cluster/metrics", timeout=30)
        raise AssertionError("an application node serves its metrics without a token")
    except urllib.error.HTTPError as error:
        assert error.code == 401, error


def scale_and_upgrade(release, runner, shop):
    storage = {name: uid for name, uid in release.pods().items() if "-app-" not in name}
    with shop.calling():
        run(*release.upgrade_command("applicationNodes.image.tag=1.1.0"))
        shop.wait_for_nodes(2, "1.1.0")
        run(*release.upgrade_command("applicationNodes.replicas=1"))
        shop.wait_for_nodes(1, "1.1.0")
        run(*release.upgrade_command("applicationNodes.autoscaling.enabled=true"))
        shop.wait_for_nodes(2, "1.1.0")
    wait_for("the budget allows one eviction", lambda: release.kubectl("get", "pdb/store-app", "-o=jsonpath={.status.disruptionsAllowed}") == "1")
    assert storage.items() <= release.pods().items(), "a storage node restarted"
    assert "have no effect" not in runner.log_of("store-app-")
    passed(f"application nodes were upgraded and scaled in, and the autoscaler restored its minimum; none of {shop.added} calls failed")


def migrate_back(release, shop):
    with shop.calling():
        run(*release.upgrade_command(*EMBEDDED))
        release.wait_until_ready(3)
    run(*release.upgrade_command("applicationNodes.enabled=false"))
    wait_for("the application nodes have stopped", lambda: not release.kubectl("get", "pods", "-o", "name", "-l", "app=store-app"))
    shop.add("store-0")
    passed(f"two upgrades migrated back to embedded nodes, and the cart has all {shop.added} books")


def check_application_nodes(plane, runner):
    release = Release(plane, "store", "split")
    folder = plane.folder / "split"
    folder.mkdir()
    create_secrets(release, folder)
    run(*release.install_command(*EMBEDDED, "scaleDown.image=actorcluster:1.0.0", "tls.secretName=tls", "tokens.secretName=secret",
                                 "tokens.required=true", "zones.source=podLabel", "settings.Partitions=4", *OF_THE_CODE))
    release.wait_until_ready(3)
    create_application_secrets(release, folder)
    shop = Shop(release)
    shop.add("store-0")
    migrate(release, shop)
    scale_and_upgrade(release, runner, shop)
    migrate_back(release, shop)
    run("helm", "uninstall", "store", "-n", release.namespace)
    release.wait_until_deleted()


def check_earlier_values(plane):
    """With --reuse-values, helm ignores the defaults of the new chart. No pod of this release is scheduled."""
    release = Release(plane, "earlier", "earlier")
    folder = plane.folder / "earlier"
    folder.mkdir()
    run(*release.install_command(release.create_keys(), "tokens.required=true", "zones.source=none", "nodeSelector.absent=label",
                                 chart=previous_chart(folder)))
    run(*release.upgrade_command("memoryGiB=4"), "--dry-run=server")
    rejected("--reset-then-reuse-values", *release.upgrade_command(NODES), "--dry-run=server")
    assert "kind: Deployment" in run("helm", "upgrade", "earlier", CHART, "-n", "earlier", "--reset-then-reuse-values", "--set", NODES,
                                     "--dry-run=server")
    run("helm", "uninstall", "earlier", "-n", release.namespace)
    passed("a release of the previous chart gets application nodes with --reset-then-reuse-values")
