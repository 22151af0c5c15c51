"""Evaluates the query of the chart's ScaledObject on a Prometheus server that scrapes fixed metrics. KEDA itself does not run."""
import http.server
import json
import re
import threading
import urllib.parse
import urllib.request

from commands import passed, run, wait_for
from control_plane import free_port
from values import KEDA, TEMPLATE

# The waiting grains and the activations that two storage nodes report for each application.
REPORTED = {"idle": ([0, 0], [0, 0]), "called": ([0, 500], [0, 0]), "busy": ([0, 0], [900, 900])}
EXPECTED_PODS = {"idle": "0", "called": "1", "busy": "1", "unknown": "1"}


class Metrics(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        for application, values in REPORTED.items():
            for metric, by_pod in zip(("waiting", "activations"), values):
                for pod, value in enumerate(by_pod):
                    self.wfile.write(f'actorcluster_applications_{metric}{{application="{application}",pod="{pod}"}} {value}\n'.encode())

    def log_message(self, *_):
        pass


def evaluate(server, query):
    try:
        with urllib.request.urlopen(f"http://{server}/api/v1/query?{urllib.parse.urlencode({'query': query})}", timeout=30) as response:
            return [sample["value"][1] for sample in json.load(response)["data"]["result"]]
    except OSError:
        return None


def check_scale_to_zero(plane):
    server = f"127.0.0.1:{free_port()}"
    with http.server.HTTPServer(("127.0.0.1", 0), Metrics) as metrics:
        threading.Thread(target=metrics.serve_forever, daemon=True).start()
        job = {"job_name": "storage", "scrape_interval": "1s", "static_configs": [{"targets": [f"127.0.0.1:{metrics.server_port}"]}]}
        (plane.folder / "prometheus.yml").write_text(json.dumps({"scrape_configs": [job]}))
        plane.launch("prometheus", f"--config.file={plane.folder}/prometheus.yml", f"--storage.tsdb.path={plane.folder}/prometheus",
                     f"--web.listen-address={server}")
        wait_for("Prometheus has scraped the metrics", lambda: evaluate(server, "actorcluster_applications_waiting"))
        for application, pods in EXPECTED_PODS.items():
            rendered = run(*TEMPLATE, f"{KEDA},applicationNodes.autoscaling.keda.labels.application={application}")
            assert "kind: ScaledObject" in rendered and "HorizontalPodAutoscaler" not in rendered
            assert evaluate(server, json.loads(re.search(r"query: (.*)", rendered)[1])) == [pods], application
        metrics.shutdown()
    passed("KEDA's query requests a pod for waiting grains, for activations and for an unknown application, and none for an idle one")
