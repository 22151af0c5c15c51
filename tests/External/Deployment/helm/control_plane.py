"""A Kubernetes control plane on loopback: etcd, the API server, the scheduler and the controllers, with six machines in three zones."""
import json
import os
import secrets
import socket
import ssl
import subprocess
import urllib.error
import urllib.request

from commands import run, wait_for

ZONE = "topology.kubernetes.io/zone"
CONTROLLERS = ("statefulset,deployment,replicaset,horizontalpodautoscaling,job,disruption,garbagecollector,serviceaccount,"
               "persistentvolume-binder,pvc-protection")


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


class ControlPlane:
    def __init__(self, folder, labels_pods):
        """labels_pods: whether the API server copies a machine's zone to its pods, as it does by default from Kubernetes 1.35."""
        self.folder, self.labels_pods = folder, labels_pods
        self.port, self.token, self.processes = free_port(), secrets.token_hex(16), []
        self.authority = folder / "api.crt"

    def start(self):
        folder, etcd, key = self.folder, f"http://127.0.0.1:{free_port()}", self.folder / "api.key"
        run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=api", "-addext", "subjectAltName=IP:127.0.0.1",
            "-keyout", key, "-out", self.authority)
        self.tls = ssl.create_default_context(cafile=self.authority)
        controllers = secrets.token_hex(16)
        users = {self.token: "admin", controllers: "system:kube-controller-manager"}
        (folder / "tokens.csv").write_text("".join(f"{token},{name},{name},system:masters\n" for token, name in users.items()))
        os.environ["KUBECONFIG"] = self.write_kubeconfig(folder / "kubeconfig", self.token, "default")
        peer = f"http://127.0.0.1:{free_port()}"
        self.launch("etcd", f"--data-dir={folder}/etcd", f"--listen-client-urls={etcd}", f"--advertise-client-urls={etcd}",
                    f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}", f"--initial-cluster=default={peer}")
        self.launch("kube-apiserver", f"--etcd-servers={etcd}", "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1",
                    f"--secure-port={self.port}", "--endpoint-reconciler-type=none", f"--tls-cert-file={self.authority}",
                    f"--tls-private-key-file={key}", f"--token-auth-file={folder}/tokens.csv", "--authorization-mode=RBAC",
                    f"--service-account-key-file={key}", f"--service-account-signing-key-file={key}",
                    f"--service-account-issuer=https://127.0.0.1:{self.port}", "--service-cluster-ip-range=10.0.0.0/24",
                    "--disable-admission-plugins=TaintNodesByCondition", f"--feature-gates=PodTopologyLabelsAdmission={self.labels_pods}")
        wait_for("the API server is ready", self.is_ready)
        common = [f"--kubeconfig={self.write_kubeconfig(folder / 'controllers', controllers, 'default')}", "--leader-elect=false", "--secure-port=0"]
        self.launch("kube-controller-manager", *common, f"--controllers={CONTROLLERS}", f"--flex-volume-plugin-dir={folder}/plugins")
        self.launch("kube-scheduler", *common)
        self.call("POST", "/apis/storage.k8s.io/v1/storageclasses", {
            "metadata": {"name": "local", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}},
            "provisioner": "kubernetes.io/no-provisioner", "volumeBindingMode": "WaitForFirstConsumer", "allowVolumeExpansion": True})
        # Zone a has most of the machines, so that pods that are not spread would crowd it.
        for number, zone in enumerate("aaaabc"):
            self.add_machine(f"machine-{number}", zone)

    def stop(self):
        for process in reversed(self.processes):
            process.kill()
            process.wait()

    def launch(self, *command):
        with open(self.folder / f"{command[0]}.log", "w") as log:
            self.processes.append(subprocess.Popen(command, stdout=log, stderr=log))

    def write_kubeconfig(self, path, token, namespace):
        path.touch(0o600)
        path.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": f"https://127.0.0.1:{self.port}", "certificate-authority": str(self.authority)}}],
            "users": [{"name": "test", "user": {"token": token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test", "namespace": namespace}}]}))
        return str(path)

    def is_ready(self):
        try:
            return self.call("GET", "/api/v1/namespaces/default") and run("kubectl", "get", "--raw=/readyz")
        except (OSError, AssertionError):
            return False

    def call(self, method, path, body=None):
        """Returns the response, or None if the object does not exist."""
        content = "application/merge-patch+json" if method == "PATCH" else "application/json"
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": content}
        request = urllib.request.Request(f"https://127.0.0.1:{self.port}{path}", body and json.dumps(body).encode(), headers, method=method)
        try:
            with urllib.request.urlopen(request, context=self.tls, timeout=60) as response:
                return json.load(response)
        except urllib.error.HTTPError as error:
            assert error.code == 404, f"{method} {path}: {error.read()}"
            return None

    def get(self, namespace, kind, name):
        return self.call("GET", f"/api/v1/namespaces/{namespace}/{kind}/{name}")

    def add_machine(self, name, zone):
        capacity = {"cpu": "16", "memory": "64Gi", "pods": "100"}
        self.call("POST", "/api/v1/nodes", {
            "metadata": {"name": name, "labels": {"kubernetes.io/hostname": name, ZONE: zone}},
            "status": {"capacity": capacity, "allocatable": capacity}})
        here = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": [name]}]}
        for number in range(8):
            self.add_volume(f"{name}-{number}", "local", "ReadWriteOnce", nodeAffinity={"required": {"nodeSelectorTerms": [here]}})

    def add_volume(self, name, storage_class, access, **more):
        path = self.folder / "volumes" / name
        path.mkdir(parents=True)
        self.call("POST", "/api/v1/persistentvolumes", {"metadata": {"name": name}, "spec": {
            "storageClassName": storage_class, "accessModes": [access], "capacity": {"storage": "10Gi"}, "hostPath": {"path": str(path)}, **more}})
        return path
