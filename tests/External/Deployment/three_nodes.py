"""Starts the services of the shop's compose file as processes on this machine, buys a book at one node, and looks at the order from another.

three_nodes.py CONFIG PROGRAM FOLDER: what `docker-compose config --format json` says, the published Shop.dll, and a folder for the nodes' data.
"""
import json
import os
import signal
import subprocess
import sys

from asking import until

config, program, folder = sys.argv[1:]
services = json.load(open(config))["services"]
cluster = {f"{name}:4050": f"127.0.0.1:{14080 + i}" for i, name in enumerate(services)}
http = {name: f"127.0.0.1:{14090 + i}" for i, name in enumerate(services)}


def variables(name, given):
    """The container's, with addresses and folders of this machine."""
    here = dict(given)
    here["ActorCluster__Listen"] = here["ActorCluster__Advertise"]
    here["ActorCluster__Http"] = http[name]
    here["ActorCluster__DataDirectory"] = os.path.join(folder, name)
    here["Payments"] = f"http://{http[name]}/payments/"
    for inside, outside in cluster.items():
        here = {key: value.replace(inside, outside) for key, value in here.items()}
    return {**os.environ, **here, "ASPNETCORE_URLS": f"http://{http[name]}"}


nodes = [subprocess.Popen(["dotnet", program], cwd=os.path.dirname(program), env=variables(name, service["environment"])) for name, service in services.items()]
try:
    first, *_, last = services
    for name in services:
        until(http[name], "/cluster/health")
    members = json.loads(until(http[first], "/cluster/v1/members"))["members"]
    assert sorted(member["name"] for member in members) == sorted(services), members
    until(http[first], "/stock/book?count=5&cents=1200", "POST")
    until(http[first], "/carts/alice/book?count=2", "POST")
    until(http[last], "/carts/alice/order", "POST")
    until(http[last], "/orders/alice-1/payment?card=4242", "POST", status=202)
    until(http[first], "/orders/alice-1", text='"status":"Paid"')
finally:
    for node in nodes:
        node.send_signal(signal.SIGTERM)
    ends = [node.wait(60) for node in nodes]
assert ends == [0] * len(nodes), ends
print(f"{len(nodes)} nodes of the shop found each other by the variables of its compose file, sold a book and stopped")
