"""Builds the application of `dotnet new actorcluster`.

template_build.py FOLDER: a new folder for the project.
"""
import re
import shutil
import sys
from pathlib import Path

from commands import run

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


if __name__ == "__main__":
    build(Path(sys.argv[1]))
