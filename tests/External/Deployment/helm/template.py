"""Deploys the application of `dotnet new actorcluster`, which does not map the node's API, with the manual's commands."""
from closed import assert_closed, request
from commands import passed, run
from containers import ENTRY_POINTS, address_of
from release import Release
from template_build import build


def check_template(plane):
    shop = ENTRY_POINTS["shop"]
    ENTRY_POINTS["shop"] = build(plane.folder / "template")
    release = Release(plane, "shop", "template")
    release.follow_manual("Helm", block=1)
    release.wait_until_ready(3)
    first, second = address_of("shop-0"), address_of("shop-1")
    assert request("POST", f"http://{first}:8080/carts/alice/book?count=2") == (200, "2")
    assert request("GET", f"http://{second}:8080/carts/alice") == (200, '{"book":2}')
    assert_closed(f"http://{first}:8080", f"{first}:4050", release.secret, serves_api=False)
    run("helm", "uninstall", "shop", "-n", release.namespace)
    release.wait_until_deleted()
    ENTRY_POINTS["shop"] = shop
    passed("the template's application became ready, serves its own endpoints but not the node's API, and its cluster port is closed")
