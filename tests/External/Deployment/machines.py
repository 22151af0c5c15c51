"""Runs processes on machines that are network namespaces, so that they keep the addresses of their guides and reach nothing else.

The calling program must have its own user, network and mount namespaces. It is the host, and reaches the machines through a bridge.
"""
import asyncio
import contextlib
import os
import subprocess
import threading

from commands import run, wait_for

NAMES = ["n1", "n2", "n3"]
ADDRESSES = {name: f"10.77.0.{11 + number}" for number, name in enumerate(NAMES)}


def create_network(folder):
    assert [line.split()[0] for line in run("ip", "-brief", "link", "show", "up").splitlines()] == [], "run this under unshare -rnm"
    run("ip", "-batch", "-", stdin="link set lo up\nlink add lan type bridge\naddress add 10.77.0.1/24 dev lan\nlink set lan up\n")
    (folder / "hosts").write_text("127.0.0.1 localhost\n" + "".join(f"{address} {name} {name}.example\n" for name, address in ADDRESSES.items()))
    run("mount", "--bind", folder / "hosts", "/etc/hosts")


class Machines(contextlib.ExitStack):
    """Stops its processes at the end, each of which must exit with 0."""

    def __init__(self, folder):
        super().__init__()
        self.folder, self.processes = folder, {}

    def __exit__(self, failure, *more):
        super().__exit__(failure, *more)
        for process in self.processes.values():
            process.terminate()
        codes = {name: process.wait(60) for name, process in self.processes.items()}
        if failure or any(codes.values()):
            print(*[(self.folder / f"{name}.log").read_text()[-1500:] for name in codes], sep="\n")
        assert failure or not any(codes.values()), codes

    def start(self, name, command, variables, cwd):
        inherited = {key: os.environ[key] for key in ("PATH", "DOTNET_ROOT") if key in os.environ} | {"HOME": str(self.folder)}
        # The process waits for the end of its input, which tells it that it has its address.
        with open(self.folder / f"{name}.log", "w") as log:
            process = subprocess.Popen(["unshare", "--net", "sh", "-c", 'cat; exec "$@"', "sh", *map(str, command)], env=inherited | variables,
                                       cwd=cwd, stdin=subprocess.PIPE, stdout=log, stderr=log)
        self.processes[name] = process
        wait_for(f"{name} has its namespace", lambda: os.readlink(f"/proc/{process.pid}/ns/net") != os.readlink("/proc/self/ns/net"))
        link = f"v{process.pid}"
        run("ip", "-batch", "-", stdin=f"link add {link} type veth peer name eth0 netns {process.pid}\nlink set {link} master lan up\n")
        run(*self.on(name), "ip", "-batch", "-", stdin=f"link set lo up\naddress add {ADDRESSES[name]}/24 dev eth0\nlink set eth0 up\n")
        run("ip", "neighbor", "flush", "all")
        process.stdin.close()

    def on(self, name):
        """Returns the beginning of a command that runs on a machine."""
        assert self.processes[name].poll() is None, f"{name} has exited with {self.processes[name].returncode}"
        return ["nsenter", f"--net=/proc/{self.processes[name].pid}/ns/net"]

    def open_ports(self, name):
        """Returns the TCP ports at which a machine listens beyond loopback."""
        addresses = [line.split()[3] for line in run(*self.on(name), "ss", "-Hltn").splitlines()]
        return {int(address.rpartition(":")[2]) for address in addresses if not address.startswith(("127.", "[::1]"))}

    def publish(self, host, port, name, target):
        """Forwards a port of the host to a machine, as a container engine does."""
        async def copy(reader, writer):
            with contextlib.suppress(ConnectionError), contextlib.closing(writer):
                while data := await reader.read(65536):
                    writer.write(data)
                    await writer.drain()

        async def forward(reader, writer):
            with contextlib.suppress(OSError), contextlib.closing(writer):
                from_machine, to_machine = await asyncio.open_connection(ADDRESSES[name], target)
                await asyncio.gather(copy(reader, to_machine), copy(from_machine, writer))

        loop = asyncio.new_event_loop()
        server = loop.run_until_complete(asyncio.start_server(forward, host, port))
        threading.Thread(target=loop.run_forever, daemon=True).start()
        self.callback(loop.call_soon_threadsafe, server.close)
