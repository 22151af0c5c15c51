using ActorCluster.Protocol.Grains;
using Microsoft.Extensions.Time.Testing;

namespace ActorCluster.Calls.Tests;

public sealed class DirectRoutesTests
{
    readonly FakeTimeProvider _time = new();
    readonly DirectRoutes _routes;

    public DirectRoutesTests() => _routes = new DirectRoutes(_time);

    [Fact]
    public void No_call_overtakes_one_that_goes_through_the_leader()
    {
        _routes.Learn(Call("a", sequence: 1, lowestPending: 1), "n2", lastSequence: 2);

        Assert.Null(_routes.Find(Call("a", sequence: 3, lowestPending: 2)));
        Assert.Null(_routes.Find(Call("a", sequence: 4, lowestPending: 3)));
        Assert.Equal("n2", _routes.Find(Call("a", sequence: 6, lowestPending: 5)));
        Assert.Equal("n2", _routes.Find(Call("a", sequence: 7, lowestPending: 5)));
    }

    [Fact]
    public void One_failure_suspends_all_routes_to_its_member()
    {
        _routes.Learn(Call("a"), "n2", lastSequence: 0);
        _routes.Learn(Call("b"), "n3", lastSequence: 0);

        _routes.Avoid("n2");

        Assert.Null(_routes.Find(Call("a")));
        Assert.Equal("n3", _routes.Find(Call("b")));
    }

    [Fact]
    public void A_full_table_takes_new_routes_only_after_others_have_expired()
    {
        for (var i = 0; i < DirectRoutes.Capacity; i++) _routes.Learn(Call($"{i}"), "n2", lastSequence: 0);
        _routes.Learn(Call("new"), "n2", lastSequence: 0);
        Assert.Null(_routes.Find(Call("new")));

        _time.Advance(DirectRoutes.Lifetime);
        Assert.Null(_routes.Find(Call("0")));
        _routes.Learn(Call("new"), "n2", lastSequence: 0);
        Assert.Equal("n2", _routes.Find(Call("new")));
    }

    static CallGrain Call(string identity, ulong sequence = 1, ulong lowestPending = 1) => new()
    {
        Kind = "match",
        Identity = identity,
        Call = new() { Session = new() { SessionId = 1, Sequence = sequence, LowestPending = lowestPending } },
    };
}
