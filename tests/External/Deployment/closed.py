"""Checks a running node as its callers see it: without a token, as Prometheus, and with a token."""
import json
import re
import ssl
import subprocess
import tempfile
import urllib.error
import urllib.request
from pathlib import Path

from commands import ACTORCTL, rejected, run, wait_for

# Like a kubelet, a caller without a token does not verify the certificate.
UNVERIFIED = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
UNVERIFIED.check_hostname, UNVERIFIED.verify_mode = False, ssl.CERT_NONE

DESCRIPTION = json.loads(Path("src/ActorCluster.Web/Description/openapi.json").read_text())
PAGES = ["/openapi/v1.json", "/docs", "/dashboard"]
# The dashboard's data is not in the description.
DASHBOARD = [("GET", f"/dashboard/{name}") for name in ("state", "stream", "statistics", "history")] + [("POST", "/dashboard/operate")]
UNIMPLEMENTED, UNAUTHENTICATED = "12", "16"


def request(method, url, token=None, body=None):
    """Returns the status and the text of the response."""
    headers = {"Content-Type": "application/json"} | ({"Authorization": f"Bearer {token.strip()}"} if token else {})
    try:
        with urllib.request.urlopen(urllib.request.Request(url, body, headers, method=method), context=UNVERIFIED, timeout=60) as response:
            return response.status, response.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


def routes_of(description):
    routes = [(method.upper(), re.sub(r"{\w+}", "1", path)) for path, item in description["paths"].items() for method in item if method != "parameters"]
    assert ("PUT", "/v1/kv/1") in routes, routes
    return routes + DASHBOARD


def try_routes(url, description=DESCRIPTION):
    """Returns the response of each route to a caller without a token, except for those of health."""
    return {(method, path): request(method, url + path, body=None if method == "GET" else b"{}")
            for method, path in routes_of(description) if not path.startswith("/health")}


def assert_api_is_closed(url):
    for path in ["/health", "/health/ready", "/health/live", *PAGES]:
        assert request("GET", url + path)[0] == 200, f"{url}{path} is not served without a token"
    served = {route: response for route, response in try_routes(url, json.loads(request("GET", url + PAGES[0])[1])).items() if response[0] != 401}
    for (method, path), (status, text) in served.items():
        # The sign-in page asks whether there is an issuer, and signing out needs no token.
        is_sign_in = (path == "/v1/session/issuer" and (method == "GET" or status >= 400)) or (method, path) == ("DELETE", "/v1/session")
        assert is_sign_in, f"{method} {path} responds with {status} without a token: {text}"


def assert_serves_no_api(url, metrics=404):
    """Checks the port of an application that does not map the API, or of an application node, which has only its metrics."""
    assert request("GET", f"{url}/health/ready")[0] == 200
    for route, (status, text) in try_routes(url).items():
        assert status == (metrics if route[1] == "/metrics" else 404), f"{route} responds with {status} without a token: {text}"


def http2(address, path, has_tls, token=None):
    """Posts an empty gRPC message, and returns the HTTP status and the gRPC status."""
    transport = ["--insecure", "--http2", f"https://{address}{path}"] if has_tls else ["--http2-prior-knowledge", f"http://{address}{path}"]
    headers = ["Content-Type: application/grpc", "TE: trailers"] + ([f"Authorization: Bearer {token.strip()}"] if token else [])
    command = ["curl", "-s", "--max-time", "60", "--data-binary", "@-", "-o", "/dev/null", "-D", "-", *transport]

    def post():
        return subprocess.run(command + [f"-H{header}" for header in headers], input="\0" * 5, capture_output=True, text=True).stdout

    # A node that responds before it has read the body resets the stream (RFC 9113, 8.1), and curl can then discard the response.
    received = wait_for(f"{address}{path} responds", post, seconds=30)
    grpc = re.search(r"grpc-status: (\d+)", received)
    return int(received.split()[1]), grpc and grpc[1]


def assert_cluster_port_is_closed(address):
    services = re.findall(r"^service (\w+) \{(.*?)^\}", Path("protos/actorcluster/v1/api.proto").read_text(), re.MULTILINE | re.DOTALL)
    methods = [f"/actorcluster.v1.{service}/{method}" for service, body in services for method in re.findall(r"^  rpc (\w+)", body, re.MULTILINE)]
    assert "/actorcluster.v1.Keys/Put" in methods, methods
    for has_tls in (False, True):
        for method in methods:
            assert (status := http2(address, method, has_tls)) == (200, UNAUTHENTICATED), f"{method} responds with {status} without a token"
        for method in ("/remote.Remoting/ListProcesses", "/remote.Remoting/GetProcessDiagnostics"):
            assert (status := http2(address, method, has_tls))[1] not in ("0", None), f"{method} responds with {status} without a token"
        assert (status := http2(address, "/raft/snapshots", has_tls)[0]) == 403, f"a snapshot gets {status} without a certificate"
        assert (status := http2(address, "/v1/leases", has_tls)) == (200, UNIMPLEMENTED), f"the cluster port responds to the HTTP API with {status}"


def assert_closed(url, address, secret, *options, serves_api=True):
    """Takes a node's HTTP address with its prefix, its cluster port, the file with the secret, and further options of actorctl."""
    actorctl = ["dotnet", ACTORCTL, "--seeds", address, "--timeout", "60", *options]
    assert_api_is_closed(url) if serves_api else assert_serves_no_api(url)
    assert_cluster_port_is_closed(address)
    for command in (["members"], ["kv", "get", "closed"], ["kv", "put", "closed", "no"], ["token", "create", "none", "--role", "operator"]):
        rejected("a token is required", *actorctl, *command)

    with tempfile.TemporaryDirectory() as folder:
        keys = Path(folder)
        (keys / "secret").write_text(Path(secret).read_text())
        run("dotnet", ACTORCTL, "secret", keys)
        reader = (keys / "reader.token").read_text()
        writer = run(*actorctl, "--token-file", secret, "token", "create", "closed", "--role", "writer")
        (keys / "writer.token").write_text(writer)
        # actorctl calls the cluster with the .NET client.
        run(*actorctl, "--token-file", keys / "writer.token", "kv", "put", "closed", "yes")
        assert "yes" in run(*actorctl, "--token-file", keys / "reader.token", "kv", "get", "closed")
    assert http2(address, "/actorcluster.v1.Cluster/GetMembers", True, reader) == (200, "0")
    if serves_api:
        assert request("GET", f"{url}/v1/kv/closed", writer) == (200, "yes")
        assert request("PUT", f"{url}/v1/kv/closed", reader, b"no")[0] == 403
        wait_for("a reader gets the metrics", lambda: "actorcluster_membership_members" in request("GET", f"{url}/metrics", reader)[1], seconds=30)
        assert 'secret_readable"} 1' not in (metrics := request("GET", f"{url}/metrics", reader)[1]), metrics
