"""Deploys the application of `dotnet new actorcluster`, which does not map the node's API, with the chart."""
import re
import shutil
import urllib.error
import urllib.request
from pathlib import Path

from commands import passed, run
from containers import ENTRY_POINTS, address_of
from release import Release

GENERATOR = """<ProjectReference Include="{src}/ActorCluster.Generator/ActorCluster.Generator.csproj" OutputItemType="Analyzer"
                      ReferenceOutputAssembly="false" /></ItemGroup>"""


def build(folder):
    """Builds the template's sources against this repository's projects instead of its packages."""
    shutil.copytree("src/ActorCluster.Templates/content/ClusterApp.1", folder)
    project = folder / "ClusterApp.1.csproj"
    src = Path("src").resolve()
    text = re.sub(r'<PackageReference Include="(.*?)".*/>', rf'<ProjectReference Include="{src}/\1/\1.csproj" />', project.read_text())
    project.write_text(text.replace("</ItemGroup>", GENERATOR.format(src=src)))
    run("dotnet", "build", "-c", "Release", "--no-dependencies", project)
    return folder / "bin/Release/net10.0/ClusterApp.1.dll"


def request(pod, path, body=None):
    try:
        with urllib.request.urlopen(f"http://{address_of(pod)}:8080{path}", body, timeout=30) as response:
            return response.read().decode()
    except urllib.error.HTTPError as error:
        return error.code


def check_template(plane):
    ENTRY_POINTS["app"] = build(plane.folder / "template")
    release = Release(plane, "app", "template")
    run(*release.install_command("image.repository=app", "image.tag=1.0.0", "scaleDown.image=actorcluster:1.0.0", "zones.source=none",
                                 "settings.Partitions=2", "settings.GrainsOn=disk", "http.readinessPath=/health/ready"))
    release.wait_until_ready(3)
    assert request("app-0", "/carts/alice/book?count=2", b"") == "2"
    assert request("app-1", "/carts/alice") == '{"book":2}'
    assert request("app-0", "/v1/members") == 404, "the application's port serves the node's API"
    run("helm", "uninstall", "app", "-n", release.namespace)
    release.wait_until_deleted()
    passed("the template's application became ready, and serves its own endpoints but not the node's API")
