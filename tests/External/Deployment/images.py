"""Has the SDK make the images of the node and of the shop by the commands of deploy/README.md, looks into them, and starts each from its unpacked layers.

images.py [ARGUMENT...]: more for `dotnet publish`. Run it from the repository's root.
"""
import json
import os
import re
import secrets
import shutil
import signal
import subprocess
import sys
import tarfile
import tempfile
import time
from pathlib import Path

from asking import until
from base_registry import USER, base_image

CLUSTER, HTTP = "127.0.0.1:14084", "127.0.0.1:14094"
SECRET = secrets.token_urlsafe(32)


def publish(project, base, folder):
    """The archive of the image. The SDK keeps a copy of each layer in the folder for temporary files."""
    command = re.search(rf"^dotnet publish .*{project} .*/t:PublishContainer(?= +#)", Path("deploy/README.md").read_text(), re.MULTILINE)[0].split()
    archive = folder / "image.tar"
    more = ["-v", "quiet", f"-p:ContainerBaseImage={base}", f"-p:ContainerArchiveOutputPath={archive}", f"-p:PublishDir={folder}/published/"]
    subprocess.run(command + more + sys.argv[1:], env={**os.environ, "TMPDIR": str(folder)}, check=True)
    return archive


def unpack(archive, root):
    """Lays the layers over each other, with their owners if this is root. Gives the image's name and its configuration."""
    root.mkdir()
    with tarfile.open(archive) as image:
        def blob(descriptor):
            return image.extractfile("blobs/" + descriptor["digest"].replace(":", "/"))

        [named] = json.load(image.extractfile("index.json"))["manifests"]
        manifest = json.load(blob(named))
        for layer in manifest["layers"]:
            subprocess.run(["tar", "-xz", "--numeric-owner", "-C", root], input=blob(layer).read(), check=True)
        return named["annotations"]["io.containerd.image.name"], json.load(blob(manifest["config"]))["config"]


def start(config, root):
    """As an engine would, with the image's paths below the root and with addresses of this machine. Only root can become the image's user."""
    def below(text):
        return f"{root}{text}" if text.startswith("/") else text

    variables = {name: below(value) for name, value in (variable.split("=", 1) for variable in config["Env"]) if name not in ("PATH", "ASPNETCORE_HTTP_PORTS")}
    variables |= {"HOME": below("/home/app"), "ASPNETCORE_URLS": f"http://{HTTP}"}
    given = {"Name": "n1", "Listen": CLUSTER, "Seeds": CLUSTER, "Expect": "1", "Http": HTTP, "Partitions": "1", "KeysOn": "Disk", "SnapshotEntries": "4"}
    (root / "secret").write_text(SECRET)
    given["ClusterSecret"] = below("/secret")
    variables |= {f"ActorCluster__{name}": value for name, value in given.items()}
    user = {"user": int(config["User"]), "group": int(config["User"]), "extra_groups": []} if os.geteuid() == 0 else {}
    program, *arguments = config["Entrypoint"] + (config.get("Cmd") or [])
    return subprocess.Popen([shutil.which(program), *map(below, arguments)], cwd=below(config["WorkingDir"]), env=variables, **user)


def fill(pages, data):
    """Writes until RocksDB has made a file. It is loaded only for a snapshot of more than a MiB."""
    for key in range(120):
        until(HTTP, f"{pages}/v1/kv/large-{key}", "PUT", bytes(256 * 1024), token=SECRET)
        if any(name.endswith(".sst") for _, _, names in os.walk(data) for name in names):
            return
        time.sleep(0.25)
    sys.exit(f"there is no file of RocksDB in {data}")


def check(project, name, program, pages, variables, base, folder):
    folder.chmod(0o755)
    root = folder / "root"
    named, config = unpack(publish(project, base, folder), root)
    assert named.rpartition("/")[2] == f"{name}:latest", named
    assert config["Entrypoint"] == ["dotnet", f"/app/{program}"], config
    assert config["User"] == str(USER), config
    assert set(config["ExposedPorts"]) == {"4050/tcp", "4050/udp", "8080/tcp"}, config
    for variable in ["DataDirectory=/home/app/data", *variables]:
        assert f"ActorCluster__{variable}" in config["Env"], config
    natives = [str(file) for file in root.rglob("*rocksdb*") if file.suffix in (".so", ".dylib") or "native" in file.parts]
    assert natives and all(file.endswith(".so") for file in natives), natives

    node = start(config, root)
    try:
        until(HTTP, f"{pages}/health")
        until(HTTP, f"{pages}/v1/kv/greeting", status=401)
        until(HTTP, f"{pages}/v1/kv/greeting", "PUT", b"from an image", token=SECRET)
        fill(pages, root / "home/app/data")
        assert until(HTTP, f"{pages}/v1/kv/greeting", token=SECRET) == "from an image"
        mapped = Path(f"/proc/{node.pid}/maps").read_text()
        assert any(file in mapped for file in natives), f"none of {natives} is loaded"
    finally:
        node.send_signal(signal.SIGTERM)
        end = node.wait(60)
    assert end == 0, end
    print(f"the image {name} started from its layers, kept keys in RocksDB and stopped")


with base_image() as base:
    for image in [
        ("src/ActorCluster.Node", "actorcluster-node", "ActorCluster.Node.dll", "", ["Listen=0.0.0.0:4050", "Http=0.0.0.0:8080"]),
        ("examples/Shop", "shop", "Shop.dll", "/cluster", []),
    ]:
        with tempfile.TemporaryDirectory() as folder:
            check(*image, base, Path(folder))
