"""Checks that the manual's installations are closed, that each consumer gets only its own key, and that an open release can be closed."""
import base64
import concurrent.futures
import json
import secrets
import subprocess
import threading

from closed import assert_api_is_closed, assert_closed, assert_serves_no_api, request
from commands import ACTORCTL, blocks_of, passed, rejected, run, shell, wait_for
from containers import Container, address_of
from control_plane import free_port
from release import Release
from rollout import previous_chart
from scale_to_zero import evaluate

# The Prometheus Operator does not run. This replaces its resource type, and scrape_job its translation.
POD_MONITORS = """
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: podmonitors.monitoring.coreos.com }
spec:
  group: monitoring.coreos.com
  scope: Namespaced
  names: { kind: PodMonitor, plural: podmonitors }
  versions:
    - { name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }
"""


def add_pod_monitors():
    run("kubectl", "apply", "-f", "-", stdin=POD_MONITORS)
    run("kubectl", "wait", "--for=condition=Established", "crd/podmonitors.monitoring.coreos.com")


def pods_of(release, app):
    pods = release.plane.get(release.namespace, "pods", f"?labelSelector=app={app}")["items"]
    return [pod for pod in pods if "deletionTimestamp" not in pod["metadata"]]


def scrape_job(release, monitor):
    def value_of(key):
        return base64.b64decode(release.plane.get(release.namespace, "secrets", key["name"])["data"][key["key"]]).decode()

    [endpoint] = monitor["spec"]["podMetricsEndpoints"]
    assert endpoint["authorization"]["credentials"]["key"] == "reader.token", endpoint
    targets = [f"{address_of(pod['metadata']['name'])}:{port['containerPort']}"
               for pod in pods_of(release, monitor["spec"]["selector"]["matchLabels"]["app"])
               for port in pod["spec"]["containers"][0]["ports"] if port["name"] == endpoint["port"]]
    job = {"job_name": monitor["metadata"]["name"], "scrape_interval": "5s", "static_configs": [{"targets": targets}],
           "metrics_path": endpoint["path"], "scheme": endpoint.get("scheme", "http"),
           "authorization": {"credentials": value_of(endpoint["authorization"]["credentials"])}}
    if tls := endpoint.get("tlsConfig"):
        (release.folder / "ca.crt").write_text(value_of(tls["ca"]["secret"]))
        job["tls_config"] = {"ca_file": str(release.folder / "ca.crt"), "server_name": tls["serverName"]}
    return job


def assert_scraped(release, pods):
    jobs = [scrape_job(release, monitor) for monitor in json.loads(release.kubectl("get", "podmonitors", "-o", "json"))["items"]]
    (release.folder / "prometheus.yml").write_text(json.dumps({"scrape_configs": jobs}))
    server = f"127.0.0.1:{free_port()}"
    release.plane.launch("prometheus", f"--config.file={release.folder}/prometheus.yml", f"--storage.tsdb.path={release.folder}/prometheus",
                         f"--web.listen-address={server}")
    wait_for(f"Prometheus has scraped {pods} pods", lambda: evaluate(server, "sum(up)") == [str(pods)], seconds=90)
    release.plane.processes[-1].kill()


def mounted_keys(pod):
    return [item["key"] for volume in pod["spec"]["volumes"] if "secret" in volume for item in volume["secret"]["items"]]


def create_token(release):
    """Runs the manual's kubectl exec as a process with the files and addresses of that pod."""
    [pod] = [pod for pod in pods_of(release, release.name) if pod["metadata"]["name"] == "store-0"]
    container = Container(release.plane, pod, pod["spec"]["containers"][0], release.folder)
    [command] = blocks_of("deploy/README.md", "Create tokens")
    words = command.replace("kubectl exec store-0 -- ", "").replace("/opt/actorctl/actorctl.dll", ACTORCTL).split(" ")
    shell(" ".join(map(container.localize, words)), release.folder)
    return (release.folder / "me.token").read_text()


def uninstall(release):
    run("helm", "uninstall", release.name, "-n", release.namespace)
    release.wait_until_deleted()


def check_installation(plane):
    add_pod_monitors()
    release = Release(plane, "store", "closed")
    release.follow_manual("Helm")
    release.wait_until_ready(3)
    node = address_of("store-1")
    assert_closed(f"http://{node}:8080", f"{node}:4050", release.secret)
    assert request("GET", f"http://{node}:8080/v1/tokens", create_token(release))[0] == 200
    assert [mounted_keys(pod) for pod in pods_of(release, "store")] == [["secret"]] * 3
    passed("the manual's installation is closed, and its commands create an operator's token")

    run(*release.upgrade_command("podMonitor.enabled=true", "tls.http=true"))
    release.wait_until_ready(3)
    assert_scraped(release, 3)
    uninstall(release)
    passed("Prometheus scrapes the nodes with reader.token, and verifies them with authority.crt")


def check_documented_nodes(plane):
    release = Release(plane, "shop", "closed-application")
    release.follow_manual("Application nodes")
    release.wait_until_ready(3)
    # The shop's image has Payments in its appsettings.json, which these processes do not read.
    run(*release.upgrade_command("podMonitor.enabled=true", "podMonitor.applicationNodes=true", "applicationNodes.http.pathPrefix=/cluster",
                                 "applicationNodes.env[0].name=Payments", "applicationNodes.env[0].value=http://127.40.0.1:8080/payments/"))
    release.kubectl("rollout", "status", "deployment/shop-app")
    pods = pods_of(release, "shop-app")
    assert [mounted_keys(pod) for pod in pods] == [["application.token"]] * 2
    application = f"http://{address_of(pods[0]['metadata']['name'])}:8080"
    assert request("POST", f"{application}/carts/alice/book")[0] == 200
    assert_serves_no_api(f"{application}/cluster", metrics=401)
    assert_api_is_closed(f"http://{address_of('shop-0')}:8080")
    assert_scraped(release, 5)
    uninstall(release)
    passed("application nodes run grains with only application.token, and Prometheus scrapes them with reader.token")


def check_closing(plane):
    """The pods run this build from the start. The compatibility tests close a cluster of 0.8.0."""
    release = Release(plane, "store", "closing")
    run(*release.install_command("insecure=true", "zones.source=none", "settings.Partitions=2"))
    release.credentials = []
    release.wait_until_ready(3)
    rejected("Set insecure=true", *release.upgrade_command("tokens.secretName=store-keys", "insecure=false"))
    written, token, done = [], None, threading.Event()

    def write():
        """Calls a ready pod, as the Service would."""
        while not done.wait(0.2):
            [pod, *_] = [pod["metadata"]["name"] for pod in pods_of(release, "store")
                         if any(status["ready"] for status in pod["status"].get("containerStatuses", []))]
            response = request("PUT", f"http://{address_of(pod)}:8080/v1/kv/key-{len(written)}", token, b'"value"')
            assert response[0] == 200, response
            written.append(response)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        writer = pool.submit(write)
        try:
            release.follow_manual("Close an open release", block=0)
            release.wait_until_ready(3)
            token = create_token(release)
            release.credentials = ["--token-file", release.secret]
            release.follow_manual("Close an open release", block=1)
            release.wait_until_ready(3)
        finally:
            done.set()
        writer.result()
    assert_closed(f"http://{address_of('store-0')}:8080", f"{address_of('store-0')}:4050", release.secret)
    uninstall(release)
    passed(f"the manual's two upgrades closed an open release, and none of {len(written)} writes failed")


def check_earlier_releases(plane):
    """Upgrades releases of the chart of 0.7.0 with --reuse-values. No pod of them is scheduled."""
    def install(name, *values):
        release = Release(plane, name, name)
        release.kubectl("create", "secret", "generic", "old", f"--from-literal=secret={secret}")
        run(*release.install_command("zones.source=none", "nodeSelector.absent=label", *values, chart=previous_chart(release.folder, "0.7.0")))
        return release

    secret = secrets.token_hex(32)
    rejected("kubectl create secret", *install("open").upgrade_command("memoryGiB=4"))
    halfway = install("halfway", "tokens.secretName=old")
    rejected("Set insecure=true", *halfway.upgrade_command("memoryGiB=4"))
    run(*halfway.upgrade_command("insecure=true"))
    run(*halfway.upgrade_command("insecure=false"))

    add_pod_monitors()
    release = install("tokens", "tokens.secretName=old", "tokens.required=true")
    run(*release.upgrade_command("memoryGiB=4"))
    error = subprocess.run(release.upgrade_command("podMonitor.enabled=true"), capture_output=True, text=True, timeout=120).stderr
    assert "lacks the key reader.token" in error, error
    shell(error.partition("its secret:")[2].partition("\n\n")[0], release.folder)
    run(*release.upgrade_command("podMonitor.enabled=true"))
    assert base64.b64decode(plane.get("tokens", "secrets", "old")["data"]["secret"]).decode() == secret
    for name in ("open", "halfway", "tokens"):
        run("helm", "uninstall", name, "-n", name)
    passed("a release of 0.7.0 with tokens upgrades unchanged, an open one needs insecure, and the chart's commands add the tokens to its Secret")
