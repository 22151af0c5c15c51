"""A read-only OCI registry on 127.0.0.1 with one image, which stands in for the base image of ASP.NET Core.

The image has that one's variables and the home of its user. It has no system and no .NET.
"""
import contextlib
import gzip
import hashlib
import http.server
import io
import json
import platform
import tarfile
import threading

USER = 1654
VARIABLES = ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", f"APP_UID={USER}", "ASPNETCORE_HTTP_PORTS=8080", "DOTNET_RUNNING_IN_CONTAINER=true"]
OCI = "application/vnd.oci.image"


def digest(content):
    return "sha256:" + hashlib.sha256(content).hexdigest()


def layer():
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w") as archive:
        for name, owner in [("home", 0), ("home/app", USER)]:
            folder = tarfile.TarInfo(name)
            folder.type, folder.mode, folder.uid, folder.gid = tarfile.DIRTYPE, 0o755, owner, owner
            archive.addfile(folder)
    return content.getvalue()


def pages():
    """Type and content, by path."""
    served = {"/v2/": ("application/json", b"{}")}

    def blob(kind, content):
        served[f"/v2/aspnet/blobs/{digest(content)}"] = (kind, content)
        return {"mediaType": kind, "digest": digest(content), "size": len(content)}

    files = layer()
    config = {
        "architecture": {"x86_64": "amd64", "aarch64": "arm64"}[platform.machine()],
        "os": "linux",
        "config": {"Env": VARIABLES},
        "rootfs": {"type": "layers", "diff_ids": [digest(files)]},
        "history": [{"created_by": "base_registry.py"}],
    }
    manifest = {
        "schemaVersion": 2,
        "mediaType": f"{OCI}.manifest.v1+json",
        "config": blob(f"{OCI}.config.v1+json", json.dumps(config).encode()),
        "layers": [blob(f"{OCI}.layer.v1.tar+gzip", gzip.compress(files, mtime=0))],
    }
    served["/v2/aspnet/manifests/latest"] = (manifest["mediaType"], json.dumps(manifest).encode())
    return served


class Registry(http.server.BaseHTTPRequestHandler):
    served = pages()

    def do_GET(self):
        if self.path not in self.served:
            return self.send_error(404)
        kind, content = self.served[self.path]
        self.send_response(200)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(content)))
        self.send_header("Docker-Content-Digest", digest(content))
        self.end_headers()
        self.wfile.write(content)

    def log_message(self, *_):
        """The SDK tries TLS first, which would be logged as a bad request."""


@contextlib.contextmanager
def base_image():
    """Gives the image's name while it is served. The SDK falls back to plain HTTP for a registry that is called localhost."""
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Registry) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"localhost:{server.server_port}/aspnet:latest"
        finally:
            server.shutdown()
