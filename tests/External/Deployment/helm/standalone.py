"""Installs standalone nodes with TLS, tokens and backups on a Kubernetes that does not label pods, and scales them while a client writes."""
import concurrent.futures
import contextlib
import json
import secrets
import ssl
import threading
import time
import urllib.error
import urllib.request

from closed import UNVERIFIED, assert_api_is_closed
from commands import passed, rejected, run, wait_for
from containers import address_of
from release import Release

VALUES = ["tls.secretName=tls", "tls.http=true", "tokens.secretName=secret", "tokens.required=true", "settings.Partitions=4",
          "settings.BackupInterval=2s"]
NEW_CERTIFICATE = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "365"]


class Keys:
    """Writes keys over HTTPS, and remembers those that were acknowledged."""

    def __init__(self, authority, token):
        self.tls, self.token, self.written = ssl.create_default_context(cafile=authority), token, []
        self.tls.check_hostname = False   # the certificate names the Service, not a loopback address

    def request(self, key, body=None):
        url = f"https://{address_of('store-0')}:8080/v1/kv/{key}"
        request = urllib.request.Request(url, body, {"Authorization": f"Bearer {self.token}"}, method="PUT" if body else "GET")
        with urllib.request.urlopen(request, context=self.tls, timeout=30) as response:
            return response.read()

    @contextlib.contextmanager
    def writing(self):
        """Writes up to ten keys per second. A write that fails, fails the test."""
        done = threading.Event()

        def write():
            while not done.wait(0.1):
                key = f"key-{len(self.written)}"
                self.request(key, key.encode())
                self.written.append(key)

        with concurrent.futures.ThreadPoolExecutor() as pool:
            writer = pool.submit(write)
            try:
                yield
            finally:
                done.set()
            writer.result()

    def verify(self):
        assert self.written and all(self.request(key) == key.encode() for key in self.written)


def create_secrets(release, folder):
    run(*NEW_CERTIFICATE, "-subj", "/CN=ca", "-keyout", folder / "ca.key", "-out", folder / "ca.crt", "-addext", "keyUsage=keyCertSign")
    run(*NEW_CERTIFICATE, "-subj", "/CN=node", "-keyout", folder / "tls.key", "-out", folder / "tls.crt",
        "-CA", folder / "ca.crt", "-CAkey", folder / "ca.key", "-addext", "basicConstraints=critical,CA:FALSE",
        "-addext", f"subjectAltName=DNS:{release.name}-nodes", "-addext", "extendedKeyUsage=serverAuth,clientAuth")
    (folder / "secret").write_text(secrets.token_hex(32))   # A Secret of 0.7.0 has no other key.
    release.kubectl("create", "secret", "generic", "tls", *[f"--from-file={folder / name}" for name in ("tls.crt", "tls.key", "ca.crt")])
    release.kubectl("create", "secret", "generic", "secret", f"--from-file={folder / 'secret'}")
    release.credentials = ["--tls-certificate", folder / "tls.crt", "--tls-key", folder / "tls.key", "--tls-authority", folder / "ca.crt",
                           "--tls-member-name", f"{release.name}-nodes", "--token-file", folder / "secret"]


def create_claim(release, name, access):
    spec = {"storageClassName": name, "accessModes": [access], "resources": {"requests": {"storage": "1Gi"}}}
    release.plane.call("POST", f"/api/v1/namespaces/{release.namespace}/persistentvolumeclaims", {"metadata": {"name": name}, "spec": spec})


def install(release, folder):
    create_secrets(release, folder)
    create_claim(release, "private", "ReadWriteOnce")
    create_claim(release, "shared", "ReadWriteMany")
    if int(json.loads(run("kubectl", "get", "--raw=/version"))["minor"]) < 35:
        rejected("Set zones.kubectlImage", *release.install_command(*VALUES))
    values = [*VALUES, "zones.kubectlImage=kubectl:1.34.3"]
    rejected("is not ReadWriteMany", *release.install_command(*values, "backup.claimName=private"))
    run(*release.install_command(*values, "backup.claimName=shared"))
    release.wait_until_ready(3)
    release.assert_zones()
    wait_for("doctor has no warning", lambda: not release.advice())
    passed("three nodes with TLS, tokens and backups learned their zones from the init container, and doctor has no warning")

    assert_api_is_closed(f"https://{address_of('store-0')}:8080")
    try:
        Keys(folder / "ca.crt", "actk_invalid").request("key", b"value")
        raise AssertionError("an invalid token was accepted")
    except urllib.error.HTTPError as error:
        assert error.code == 401, error
    wait_for("the budget allows one eviction", lambda: release.kubectl("get", "pdb/store", "-o=jsonpath={.status.disruptionsAllowed}") == "1")
    rejected("cannot be set or removed node by node", *release.upgrade_command("tls.secretName=", "tls.http=false"))
    passed("an invalid token and turning TLS off are rejected, and the budget allows one eviction")
    return Keys(folder / "ca.crt", run(*release.actorctl_command("token", "create", "test", "--role", "operator")).strip())


def health_of(pod):
    try:
        return urllib.request.urlopen(f"https://{address_of(pod)}:8080/health", context=UNVERIFIED, timeout=10).read().decode()
    except urllib.error.HTTPError as error:
        return error.read().decode()
    except OSError as error:
        return str(error)


def scale_up_without_the_members(release, runner):
    """Three empty nodes that reach no member would form a second cluster if Expect were still 3."""
    members = {f"store-{ordinal}" for ordinal in range(3)}
    runner.powered_off |= members
    run(*release.upgrade_command("replicas=6"))
    added = ["store-3", "store-4", "store-5"]
    wait_for("the new nodes run", lambda: all("the cluster is forming" in health_of(pod) for pod in added), seconds=90)
    time.sleep(8)   # empty nodes form a cluster after they have searched for three seconds
    assert all("the cluster is forming" in health_of(pod) for pod in added), "the new nodes formed a second cluster"
    runner.powered_off -= members
    release.wait_until_ready(6)
    release.assert_zones()
    passed("3 -> 6 while all members were down: the new nodes waited, and then joined the same cluster")


def scale_down_with_a_member_down(release, runner):
    runner.powered_off.add("store-1")
    wait_for("store-1 is Unreachable", lambda: "unreachable" in release.members()["store-1"]["state"].lower())
    rejected("pre-upgrade hooks failed", *release.upgrade_command("replicas=3"))
    assert "store-1 is Unreachable, but every remaining member must be Up" in runner.log_of("store-scale-down")
    assert release.stateful_set()["spec"]["replicas"] == 6
    runner.powered_off.clear()
    release.wait_until_ready(6)
    passed("6 -> 3 is rejected while a remaining member is down, and nothing changes")


def shrink(release, runner, keys, command):
    starts = len(runner.starts)
    with keys.writing():
        run(*command)
        release.assert_members(3)
        release.wait_until_ready(3)
    assert runner.starts[starts:] == [], f"these pods restarted: {runner.starts[starts:]}"
    keys.verify()


def check_standalone(plane, runner):
    release = Release(plane, "store", "standalone")
    backups = plane.add_volume("shared", "shared", "ReadWriteMany")
    (backups / "store").mkdir()   # A node creates its folder only in a mount point, which a volume is not without containers.
    keys = install(release, plane.folder)
    scale_up_without_the_members(release, runner)
    scale_down_with_a_member_down(release, runner)

    shrink(release, runner, keys, release.upgrade_command("replicas=3"))
    passed(f"6 -> 3 decommissioned three nodes first; no pod restarted, and none of {len(keys.written)} writes failed or was lost")

    run(*release.upgrade_command("replicas=5"))
    release.wait_until_ready(5)
    passed("3 -> 5: two nodes rejoined on their old volumes")

    shrink(release, runner, keys, ["helm", "rollback", "store", "1", "-n", release.namespace])
    passed("a rollback to the first revision, 5 -> 3, decommissioned two nodes first")

    starts = len(runner.starts)
    run(*release.upgrade_command("settings.GrainIdle=10m"))
    release.wait_until_ready(3)
    assert runner.starts[starts:] == ["store-2", "store-1", "store-0"], runner.starts[starts:]
    keys.verify()
    run("helm", "uninstall", "store", "-n", release.namespace)
    release.wait_until_deleted()
    run(*release.actorctl_command("backup", "verify", backups / "store"))
    passed(f"a rolling upgrade kept all {len(keys.written)} keys, and the backup in the shared volume verifies")
