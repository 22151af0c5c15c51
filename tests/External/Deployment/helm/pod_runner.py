"""Does a kubelet's work without a container engine: runs each scheduled pod as processes, probes and restarts them, and reports their status."""
import subprocess
import threading
import time
import urllib.request

from closed import UNVERIFIED
from containers import Container, address_of

POLL_SECONDS = 0.4


class PodRunner:
    def __init__(self, plane):
        self.plane = plane
        self.pods = {}          # the current objects, by uid
        self.threads = {}
        self.starts = []        # the name of a pod, for each start of its container
        self.powered_off = set()
        self.stopping = threading.Event()
        self.watcher = threading.Thread(target=self.watch)

    def start(self):
        self.watcher.start()

    def stop(self):
        self.stopping.set()
        for thread in [self.watcher, *self.threads.values()]:
            thread.join()

    def log_of(self, prefix):
        return "".join(log.read_text() for log in self.plane.folder.glob(f"{prefix}*.log"))

    def watch(self):
        while not self.stopping.wait(POLL_SECONDS):
            self.pods = {pod["metadata"]["uid"]: pod for pod in self.plane.call("GET", "/api/v1/pods")["items"]}
            for uid, pod in self.pods.items():
                if "nodeName" in pod["spec"] and uid not in self.threads:
                    self.threads[uid] = threading.Thread(target=RunningPod(self, pod).run)
                    self.threads[uid].start()


class RunningPod:
    def __init__(self, runner, pod):
        self.runner, self.plane, self.pod = runner, runner.plane, pod
        self.name, self.uid = pod["metadata"]["name"], pod["metadata"]["uid"]
        self.path = f"/api/v1/namespaces/{pod['metadata']['namespace']}/pods/{self.name}"
        self.folder = self.plane.folder / "pods" / self.uid
        self.folder.mkdir(parents=True)
        self.status = None

    def run(self):
        spec = self.pod["spec"]
        for container in spec.get("initContainers", []):
            while self.is_wanted() and self.execute(container) != 0:
                time.sleep(1)
        [container] = spec["containers"]
        if spec["restartPolicy"] == "Never":
            self.report("Succeeded" if self.execute(container) == 0 else "Failed", is_ready=False)
        while self.is_wanted():
            if spec["restartPolicy"] == "Always" and self.name not in self.runner.powered_off:
                self.runner.starts.append(self.name)
                self.execute(container)
                self.report("Running", is_ready=False)
            time.sleep(POLL_SECONDS)
        if self.uid in self.runner.pods:
            self.plane.call("DELETE", self.path, {"gracePeriodSeconds": 0, "preconditions": {"uid": self.uid}})

    def is_wanted(self):
        current = self.runner.pods.get(self.uid)
        self.pod = current or self.pod
        return current and "deletionTimestamp" not in current["metadata"] and not self.runner.stopping.is_set()

    def execute(self, spec):
        container = Container(self.plane, self.pod, spec, self.folder)
        with open(self.plane.folder / f"{self.name}.log", "a") as log:
            process = subprocess.Popen(container.command(), env=container.variables(), cwd=self.folder, stdout=log, stderr=log)
        next_probe = 0
        try:
            while process.poll() is None and self.is_wanted() and self.name not in self.runner.powered_off:
                container.refresh(self.pod)
                if "readinessProbe" in spec and time.monotonic() > next_probe:
                    next_probe = time.monotonic() + spec["readinessProbe"]["periodSeconds"]
                    is_ready = all(self.probe(spec, kind) for kind in ("startupProbe", "livenessProbe", "readinessProbe"))
                    self.report("Running", is_ready, is_running=True)
                time.sleep(POLL_SECONDS)
            if "deletionTimestamp" in self.pod["metadata"]:
                process.terminate()
                process.wait(self.pod["spec"]["terminationGracePeriodSeconds"])
        finally:
            process.kill()
        return process.wait()

    def probe(self, spec, kind):
        get = spec[kind]["httpGet"]
        [port] = [port["containerPort"] for port in spec["ports"] if port["name"] == get["port"]]
        try:
            with urllib.request.urlopen(f"{get['scheme'].lower()}://{address_of(self.name)}:{port}{get['path']}", context=UNVERIFIED, timeout=5):
                return True
        except OSError:
            return False

    def report(self, phase, is_ready, is_running=False):
        if self.status == (phase, is_ready, is_running) or not self.is_wanted():
            return
        self.status = (phase, is_ready, is_running)
        [spec] = self.pod["spec"]["containers"]
        container = {"name": spec["name"], "ready": is_ready, "state": {"running" if is_running else "waiting": {}}}
        ready = {"type": "Ready", "status": str(is_ready), "lastTransitionTime": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())}
        self.plane.call("PATCH", f"{self.path}/status", {"status": {"phase": phase, "conditions": [ready], "containerStatuses": [container]}})
