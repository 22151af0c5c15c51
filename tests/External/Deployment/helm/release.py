"""An installed cluster, as an operator sees it through helm, kubectl and actorctl."""
import json
import re
import subprocess
from pathlib import Path

from commands import ACTORCTL, CHART, blocks_of, run, shell, wait_for
from containers import address_of
from control_plane import ZONE


class Release:
    def __init__(self, plane, name, namespace, policy="restricted"):
        self.plane, self.name, self.namespace = plane, name, namespace
        self.folder = plane.folder / "releases" / namespace
        self.folder.mkdir(parents=True)
        self.secret = self.folder / "keys" / name / "secret"
        self.credentials = ["--token-file", self.secret]
        plane.call("POST", "/api/v1/namespaces", {"metadata": {"name": namespace, "labels": {"pod-security.kubernetes.io/enforce": policy}}})

    def create_keys(self):
        """Creates the cluster's Secret, and returns the value that names it."""
        run("dotnet", ACTORCTL, "secret", self.secret.parent)
        self.kubectl("create", "secret", "generic", f"{self.name}-keys", f"--from-file={self.secret.parent}")
        return f"tokens.secretName={self.name}-keys"

    def follow_manual(self, section, block=0):
        """Runs a block of commands of deploy/README.md."""
        commands = re.sub(r"\b(kubectl|helm) ", rf"\1 -n {self.namespace} ", blocks_of("deploy/README.md", section)[block])
        # This control plane labels its pods through a feature gate, as Kubernetes 1.35 does by default.
        commands = commands.replace(" install ", " install --set zones.source=podLabel ")
        shell(re.sub(r"\bstore\b", self.name, commands).replace(CHART, str(Path(CHART).resolve())), self.folder)

    def install_command(self, *values, chart=CHART):
        return ["helm", "install", self.name, chart, "-n", self.namespace, "--set", ",".join(values)]

    def upgrade_command(self, *values):
        return ["helm", "upgrade", self.name, CHART, "-n", self.namespace, "--reuse-values", "--set", ",".join(values)]

    def kubectl(self, *arguments, stdin=None):
        return run("kubectl", "-n", self.namespace, *arguments, stdin=stdin)

    def actorctl_command(self, *arguments):
        return ["dotnet", ACTORCTL, "--seeds", f"{address_of(f'{self.name}-0')}:4050", *map(str, [*self.credentials, *arguments])]

    def members(self):
        """Returns the members that are not Removed, by name."""
        members = json.loads(run(*self.actorctl_command("members", "--json")))["members"]
        return {member["name"]: member for member in members if "removed" not in member["state"].lower()}

    def advice(self):
        """Returns the subjects of doctor's warnings. Its exit code must depend only on problems, such as this machine's slow disk."""
        result = subprocess.run(self.actorctl_command("doctor", "--json"), capture_output=True, text=True, timeout=120)
        findings = json.loads(result.stdout)["findings"]
        assert result.returncode == (3 if any("remedy" in finding for finding in findings) else 0), result
        return {finding["about"] for finding in findings if "advice" in finding}

    def stateful_set(self):
        return self.plane.call("GET", f"/apis/apps/v1/namespaces/{self.namespace}/statefulsets/{self.name}")

    def pods(self):
        """Returns the uid of each pod that is not being deleted, by name."""
        pods = [pod["metadata"] for pod in self.plane.call("GET", f"/api/v1/namespaces/{self.namespace}/pods")["items"]]
        return {pod["name"]: pod["uid"] for pod in pods if "deletionTimestamp" not in pod}

    def wait_until_ready(self, replicas):
        def is_ready():
            current = self.stateful_set()
            status = current["status"]
            counts = [status.get(count) for count in ("replicas", "readyReplicas", "updatedReplicas")]
            return status.get("observedGeneration") == current["metadata"]["generation"] and counts == [replicas] * 3

        wait_for(f"{self.name} has {replicas} ready pods", is_ready)
        self.assert_members(replicas)

    def assert_members(self, replicas):
        names = set(self.members())
        assert names == {f"{self.name}-{ordinal}" for ordinal in range(replicas)}, names

    def assert_zones(self):
        zones = {name: member["zone"] for name, member in self.members().items()}
        for name, zone in zones.items():
            machine = self.plane.get(self.namespace, "pods", name)["spec"]["nodeName"]
            assert zone == self.plane.call("GET", f"/api/v1/nodes/{machine}")["metadata"]["labels"][ZONE], zones
        assert set(zones.values()) == set("abc"), zones

    def wait_until_deleted(self):
        wait_for("the pods are deleted", lambda: not self.kubectl("get", "pods", "-o", "name", "-l", f"app={self.name}"))
