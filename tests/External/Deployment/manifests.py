"""Checks the rendered compose and Kubernetes files for what a node needs in production.

manifests.py VERSION FILE...: the output of `docker-compose config --format json` and of `kubectl kustomize`.
"""
import json
import re
import sys
from pathlib import Path


def check_image(image):
    name, _, tag = image.rpartition(":")
    assert re.fullmatch(r"\d+\.\d+\.\d+", tag), f"{image} has no fixed version"
    assert name != "actorcluster" or tag == version, f"{image} is not version {version}"


def check_compose(text):
    for name, service in json.loads(text)["services"].items():
        check_image(service["image"])
        if name == "keys":
            continue   # It creates the secret and exits.
        assert int(service.get("mem_limit", 0)) >= 2 << 30, f"{name} has no memory limit of at least 2 GiB"
        assert "start_period" in service.get("healthcheck", {}), f"{name} has no health check with a start period"


def check_kubernetes(text):
    check_image(re.search(r"image: (\S+)", text)[1])
    assert re.search(r"limits:\s+memory: 2Gi", text), "the container has no memory limit of 2 GiB"
    paths = dict(re.findall(r"(\w+)Probe:\n(?:.*\n)*?\s+path: (\S+)", text))
    assert paths.get("startup") == paths["liveness"], f"the startup probe differs from the liveness probe: {paths}"
    # Kubernetes expands only the variables that are defined earlier in the list.
    assert re.search(r"name: POD_NAMESPACE\n.*\.\$\(POD_NAMESPACE\)\.svc:", text, re.DOTALL), "the advertised name lacks the namespace"


version, *files = sys.argv[1:]
for file in map(Path, files):
    (check_compose if file.suffix == ".json" else check_kubernetes)(file.read_text())
print("the manifests have versions, memory limits, probes and names that resolve in every namespace")
