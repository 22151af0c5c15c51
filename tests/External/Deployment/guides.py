"""Starts the deployments without Kubernetes as their guides describe, and checks that they are closed.

unshare -rnm python3 guides.py FOLDER: the folder has node.json and shop.json from `docker-compose config --format json`, and the programs in
composite, shop and template. Run it from the repository's root.
"""
import json
import os
import re
import shlex
import subprocess
import sys
from pathlib import Path

from asking import until
from closed import assert_closed, assert_serves_no_api
from commands import ACTORCTL, blocks_of, passed, run, shell, wait_for
from machines import NAMES, Machines, create_network


class Image:
    """The last stage of a Dockerfile, on the variables of Microsoft's base image."""

    def __init__(self, dockerfile, program):
        stage = Path(dockerfile).read_text().replace("\\\n", "").rpartition("\nFROM ")[2]
        given = " ".join(re.findall(r"^ENV (.*)", stage, re.MULTILINE)).split()
        self.variables = {"ASPNETCORE_HTTP_PORTS": "8080"} | dict(variable.split("=", 1) for variable in given)
        self.entry_point = json.loads(re.search(r"^ENTRYPOINT (.*)", stage, re.MULTILINE)[1])
        self.program = program

    def container(self, mounts, variables, entry_point=None):
        """Returns the command, the variables and the working directory, with folders of this machine."""
        paths = mounts | {"/opt/actorcluster": self.program, "/opt/actorctl": Path(ACTORCTL).parent}
        for folder in mounts.values():
            folder.mkdir(exist_ok=True)
        return ([localize(word, paths) for word in entry_point or self.entry_point],
                {name: localize(value, paths) for name, value in (self.variables | variables).items()}, self.program)


def localize(text, paths):
    return re.sub(rf"(?<![\w/])({'|'.join(map(re.escape, paths))})\b", lambda path: str(paths[path[1]]), text)


def compose_up(machines, config, image):
    services = json.loads(config.read_text())["services"]

    def container(name):
        mounts = {volume["target"]: machines.folder / f"volume-{volume['source']}" for volume in services[name]["volumes"]}
        return image.container(mounts, services[name].get("environment", {}), services[name]["entrypoint"])

    secrets = set()
    for name in NAMES:
        # A later "up" runs such a service again, so here it runs once for each node.
        for earlier, dependency in services[name].get("depends_on", {}).items():
            assert dependency["condition"] == "service_completed_successfully", dependency
            command, variables, cwd = container(earlier)
            subprocess.run(command, env=os.environ | variables, cwd=cwd, check=True)
            secrets.add((machines.folder / "volume-keys/secret").read_text())
        machines.start(name, *container(name))
        for port in services[name]["ports"]:
            machines.publish(port["host_ip"], int(port["published"]), name, port["target"])
    assert len(secrets) == 1 and (machines.folder / "volume-keys/secret").stat().st_mode & 0o077 == 0
    for name in NAMES:
        check = services[name]["healthcheck"]["test"][1:]
        wait_for(f"{name} is healthy", lambda: subprocess.run(machines.on(name) + check, capture_output=True).returncode == 0)
        assert machines.open_ports(name) == {4050, 8080}


def follow_compose_guide(folder, commands, prefix):
    output = shell(re.sub(r"docker compose -f \S+ cp n1:/keys/", "cp -p volume-keys/", commands), folder)
    via = re.search(r"ACTORCLUSTER_VIA=(\S+)", commands)[1]
    assert_closed(f"http://localhost:8082{prefix}", "localhost:4052", folder / "secret", "--via", via)
    return output


def check_compose(machines):
    compose_up(machines, work / "node.json", Image("deploy/Dockerfile", work / "composite"))
    assert "hello" in follow_compose_guide(machines.folder, blocks_of("deploy/README.md", "Docker Compose")[1], "").splitlines()[-1]
    passed("deploy/compose.yaml creates its secret once, and its nodes are healthy and closed")


def check_shop(machines):
    compose_up(machines, work / "shop.json", Image("examples/Shop/Dockerfile", work / "shop"))
    follow_compose_guide(machines.folder, blocks_of("examples/Shop/README.md", "Run three nodes")[1], "/cluster")
    until("localhost:8081", "/stock/book?count=5&cents=1200", "POST")
    until("localhost:8081", "/carts/alice/book?count=2", "POST")
    until("localhost:8083", "/carts/alice/order", "POST")
    until("localhost:8083", "/orders/alice-1/payment?card=4242", "POST", status=202)
    until("localhost:8081", "/orders/alice-1", text='"status":"Paid"')
    passed("the shop's compose.yaml sells a book without a token, and the cluster's endpoints are closed")


def start_unit(machines, name, root):
    """Does what systemd does for the directives that give the process its command line, variables and credentials."""
    unit = re.findall(r"^(\w+)=(.*)", (root / "etc/systemd/system/actorcluster.service").read_text(), re.MULTILINE)
    paths = {"/etc": root / "etc", "/var": root / "var", "/opt/actorcluster": work / "composite", "/usr/bin/dotnet": "dotnet"}
    variables = {}
    for directive, value in ((directive, localize(value, paths)) for directive, value in unit):
        if directive == "Environment":
            variables |= [value.split("=", 1)]
        elif directive == "EnvironmentFile":
            variables |= [line.split("=", 1) for line in Path(value).read_text().splitlines()]
        elif directive == "LoadCredential":
            credential, _, source = value.partition(":")
            assert Path(source).stat().st_mode & 0o077 == 0, f"other users can read {source}"
            run("install", "-D", "-m", "400", source, root / "credentials" / credential)
            variables["CREDENTIALS_DIRECTORY"] = str(root / "credentials")
    command = re.sub(r"\$\{(\w+)\}", lambda variable: variables[variable[1]], localize(dict(unit)["ExecStart"], paths))
    machines.start(name, command.split(), variables, "/")


def check_systemd(machines):
    once, on_each, afterward = blocks_of("deploy/README.md", "systemd")
    shell(once, machines.folder)
    (machines.folder / "deploy").symlink_to(Path("deploy").resolve())
    for name in NAMES:
        root = machines.folder / name
        commands, _, start = re.sub(r"(NAME|ADVERTISE)=n1", rf"\1={name}", localize(on_each, {"/etc": root / "etc"})).partition("systemctl ")
        assert start == "enable --now actorcluster\n", start
        shell(commands, machines.folder)
        start_unit(machines, name, root)
    for name in NAMES:
        until(f"{name}.example:8080", "/health")
        assert machines.open_ports(name) == {4050, 8080}
    shell(afterward, machines.folder)
    assert_closed("http://n2.example:8080", "n2.example:4050", machines.folder / "keys/secret")
    passed("the systemd unit's nodes are healthy and closed")


def check_template(machines):
    dockerfile = "src/ActorCluster.Templates/content/Dockerfile"
    words = shlex.split(re.search(r"docker run (.*)", Path(dockerfile).read_text().replace("\\\n#", ""))[1])
    options = list(zip(words[::2], words[1::2]))
    mounts = {value.partition(":")[2]: machines.folder / "volume" for option, value in options if option == "-v"}
    variables = dict(value.split("=", 1) for option, value in options if option == "-e")
    machines.start("n1", *Image(dockerfile, work / "template/bin/Release/net10.0").container(mounts, variables))
    until("n1:8080", "/health/ready")
    assert until("n1:8080", "/carts/alice/book?count=2", "POST") == "2"
    assert machines.open_ports("n1") == {8080}
    assert_serves_no_api("http://n1:8080")
    passed("the template's container serves only its own endpoints and its probe")


def check_image_without_a_secret(machines):
    variables = {"ActorCluster__Name": "n1", "ActorCluster__Advertise": "n1:4050", "ActorCluster__Seeds": "n1:4050", "ActorCluster__Expect": "1"}
    machines.start("n1", *Image("deploy/Dockerfile", work / "composite").container({"/data": machines.folder / "volume"}, variables))
    assert machines.processes["n1"].wait(60) == 2
    del machines.processes["n1"]
    assert "actorctl secret" in (machines.folder / "n1.log").read_text()
    passed("the image does not start without a secret, and prints the command that creates one")


work = Path(sys.argv[1])
os.environ |= {"no_proxy": "*", "NO_PROXY": "*"}
create_network(work)
for check in (check_image_without_a_secret, check_compose, check_shop, check_systemd, check_template):
    (work / check.__name__).mkdir()
    with Machines(work / check.__name__) as started:
        check(started)
