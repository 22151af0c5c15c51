"""Turns a container of a pod into a command line and variables for a process, with loopback addresses and local folders."""
import base64
import os
import re
import threading
from pathlib import Path

from commands import ACTORCTL

TOKEN_MOUNT = "/var/run/secrets/kubernetes.io/serviceaccount"
ENTRY_POINTS = {
    "actorcluster": Path("src/ActorCluster.Node/bin/Release/net10.0/ActorCluster.Node.dll").resolve(),
    "shop": Path("examples/Shop/bin/Release/net10.0/Shop.dll").resolve(),
}
APPLICATION_PODS, APPLICATION_PODS_LOCK = {}, threading.Lock()


def address_of(name):
    """Each pod has its own loopback address, so the ports stay as they are rendered. The pods of a Deployment have random names."""
    if "-app-" in name:
        with APPLICATION_PODS_LOCK:
            return APPLICATION_PODS.setdefault(name, f"127.41.0.{len(APPLICATION_PODS) + 1}")
    return f"127.40.0.{int(name.rpartition('-')[2]) + 1}"


def field(pod, path):
    if label := re.fullmatch(r"metadata\.labels\['(.+)'\]", path):
        return pod["metadata"]["labels"].get(label[1], "")
    part, name = path.split(".")
    return pod[part][name]


class Container:
    def __init__(self, plane, pod, spec, folder):
        self.plane, self.pod, self.spec, self.folder = plane, pod, spec, folder
        self.namespace = pod["metadata"]["namespace"]
        volumes = {volume["name"]: volume for volume in pod["spec"].get("volumes", [])}
        self.volumes = {mount["mountPath"]: volumes[mount["name"]] for mount in spec.get("volumeMounts", [])}
        self.mounts = {path: self.mount(volume) for path, volume in self.volumes.items()}

    def mount(self, volume):
        if claim := volume.get("persistentVolumeClaim"):
            name = self.plane.get(self.namespace, "persistentvolumeclaims", claim["claimName"])["spec"]["volumeName"]
            return Path(self.plane.call("GET", f"/api/v1/persistentvolumes/{name}")["spec"]["hostPath"]["path"])
        folder = self.folder / volume["name"]
        folder.mkdir(exist_ok=True)
        if secret := volume.get("secret"):
            # A kubelet's files belong to root, and a pod's user is another.
            assert secret["defaultMode"] & 0o004 or "fsGroup" in self.pod["spec"]["securityContext"], f"the pod cannot read {secret}"
            data = self.secret(secret["secretName"])
            for item in secret.get("items") or [{"key": key, "path": key} for key in data]:
                (folder / item["path"]).write_text(data[item["key"]])
                (folder / item["path"]).chmod(secret["defaultMode"] | 0o200)
        return folder

    def secret(self, name):
        return {key: base64.b64decode(value).decode() for key, value in self.plane.get(self.namespace, "secrets", name)["data"].items()}

    def refresh(self, pod):
        """Rewrites the files of the downward API."""
        for path, volume in self.volumes.items():
            for item in volume.get("downwardAPI", {}).get("items", []):
                (self.mounts[path] / item["path"]).write_text(field(pod, item["fieldRef"]["fieldPath"]))

    def command(self):
        image = self.spec["image"].rpartition("/")[2].partition(":")[0]
        command = self.spec.get("command") or ["dotnet", str(ENTRY_POINTS[image])]
        return [self.localize(word).replace("/opt/actorctl/actorctl.dll", ACTORCTL) for word in command + self.spec.get("args", [])]

    def variables(self):
        given = {}
        for source in self.spec.get("envFrom", []):
            given |= self.secret(source["secretRef"]["name"])
        for variable in self.spec.get("env", []):
            given[variable["name"]] = self.value_of(variable, given)
        variables = {name: os.environ[name] for name in ("PATH", "DOTNET_ROOT") if name in os.environ}
        variables |= {name: self.localize(value) for name, value in given.items()}
        variables["HOME"] = str(self.folder)
        if self.spec.get("ports"):
            variables["ASPNETCORE_URLS"] = self.localize("http://0.0.0.0:8080")   # the default of Microsoft's base image
        if TOKEN_MOUNT in self.mounts:
            account = f"/api/v1/namespaces/{self.namespace}/serviceaccounts/{self.pod['spec']['serviceAccountName']}"
            token = self.plane.call("POST", f"{account}/token", {"spec": {}})["status"]["token"]
            variables["KUBECONFIG"] = self.plane.write_kubeconfig(self.folder / "kubeconfig", token, self.namespace)
        return variables

    def value_of(self, variable, earlier):
        source = variable.get("valueFrom", {})
        if "fieldRef" in source:
            return field(self.pod, source["fieldRef"]["fieldPath"])
        if key := source.get("configMapKeyRef"):
            return self.plane.get(self.namespace, "configmaps", key["name"])["data"][key["key"]]
        if key := source.get("secretKeyRef"):
            return self.secret(key["name"])[key["key"]]
        return re.sub(r"\$\((\w+)\)", lambda name: earlier[name[1]], variable.get("value", ""))

    def localize(self, text):
        for path, folder in self.mounts.items():
            text = re.sub(rf"(^|=){re.escape(path)}(?=/|$)", rf"\g<1>{folder}", text)
        text = re.sub(r"0\.0\.0\.0|\[::\]", lambda _: address_of(self.pod["metadata"]["name"]), text)
        text = re.sub(rf"([\w-]+)\.([\w-]+)\.{self.namespace}\.svc", lambda name: self.resolve(name[1], name[2]), text)
        return re.sub(r"^dns:([\w-]+):(\d+)$", lambda seed: self.resolve_all(seed[1], seed[2]), text)

    def resolve(self, pod, service):
        spec = self.plane.get(self.namespace, "services", service)["spec"]
        assert spec["clusterIP"] == "None" and spec["publishNotReadyAddresses"], f"{service} does not publish the names of all pods"
        target = self.plane.get(self.namespace, "pods", pod)
        assert target["spec"]["subdomain"] == service, f"{pod} has no name under {service}"
        assert spec["selector"].items() <= target["metadata"]["labels"].items(), f"{service} does not select {pod}"
        return address_of(pod)

    def resolve_all(self, service, port):
        [owner] = self.pod["metadata"]["ownerReferences"]
        if owner["kind"] == "StatefulSet":
            self.resolve(self.pod["metadata"]["name"], service)
        name = self.plane.get(self.namespace, "services", service)["spec"]["selector"]["app"]
        replicas = self.plane.call("GET", f"/apis/apps/v1/namespaces/{self.namespace}/statefulsets/{name}")["spec"]["replicas"]
        return ",".join(f"{address_of(f'{name}-{ordinal}')}:{port}" for ordinal in range(replicas))
