using Edge.Contracts;
using EdgeAgent.Routing;
using FsCheck.Fluent;

namespace EdgeAgent.Tests;

public sealed class RouteTableTests
{
    [Theory]
    [InlineData("/users", "/users", "")]
    [InlineData("/users", "/users/", null)]
    [InlineData("/users", "/Users", null)]
    [InlineData("/users/:id", "/users/7", "id=7")]
    [InlineData("/users/:id", "/users/", null)]
    [InlineData("/users/:id", "/users/7/carts", null)]
    [InlineData("/users/:id/carts/:cart", "/users/7/carts/a b", "id=7,cart=a b")]
    [InlineData("/static/*", "/static/css/main.css", "*=css/main.css")]
    [InlineData("/static/*", "/static/", "*=")]
    [InlineData("/static/*", "/static", null)]
    [InlineData("/:tenant/*", "/acme/x/y", "tenant=acme,*=x/y")]
    [InlineData("/*", "/", "*=")]
    [InlineData("/*", "/a/b", "*=a/b")]
    public void Paths_match_exactly_by_parameters_and_by_a_star_at_the_end(string pattern, string path, string? parameters) =>
        Assert.Equal(
            parameters,
            new RoutePattern(pattern).Match(path) is { } found ? string.Join(',', found.Select(p => $"{p.Key}={p.Value}")) : null);

    [Fact]
    public void The_method_chooses_among_routes_of_one_path()
    {
        var table = new RouteTable([Route("read", 0, "GET"), Route("write", 0, "POST", "PUT")]);
        Assert.Equal("read", table.Match("edge", "/", "GET").Route?.FunctionId);
        Assert.Equal("read", table.Match("edge", "/", "HEAD").Route?.FunctionId);
        Assert.Equal("write", table.Match("edge", "/", "PUT").Route?.FunctionId);
        Assert.Equal(["GET", "POST", "PUT"], table.Match("edge", "/", "DELETE").Allowed);
        Assert.Equal([], table.Match("edge", "/other", "DELETE").Allowed);
    }

    [Fact]
    public void A_host_is_a_name_or_any()
    {
        var table = new RouteTable([Route("shop", 1) with { Host = "shop.example" }, Route("rest", 0)]);
        Assert.Equal("shop", table.Match("Shop.Example", "/", "GET").Route?.FunctionId);
        Assert.Equal("rest", table.Match("other.example", "/", "GET").Route?.FunctionId);
    }

    /// <summary>The edge runner's property of priorities.</summary>
    [Fact]
    public void Of_all_routes_that_match_the_first_with_the_highest_priority_is_taken()
    {
        string[] paths = ["/a", "/:x", "/*", "/b", "/a/*"];
        var routes = from priority in Gen.Choose(0, 4) from path in Gen.Elements(paths) select (priority, path);
        Prop.ForAll(routes.ListOf().ToArbitrary(), all =>
        {
            var given = all.Select((r, i) => Route($"f{i}", r.priority) with { Path = r.path }).ToList();
            var best = given.Where(r => new RoutePattern(r.Path).Match("/a") is not null).MaxBy(r => r.Priority);
            return new RouteTable(given).Match("edge", "/a", "GET").Route == best;
        }).MustHold();
    }

    static Route Route(string function, int priority, params string[] methods) =>
        new() { Path = "/", FunctionId = function, Priority = priority, Methods = methods };
}
