using System.Text.RegularExpressions;
using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Grains;

/// <summary>A turn fails if the next one would lack a field's value, although the stored JSON has not changed.</summary>
public sealed class UnstoredFieldTurnTests
{
    [Fact]
    public async Task A_turn_that_assigns_a_private_regex_fails()
    {
        using var test = GrainTest.Of<CensorGrain>();
        await test.Censor("test").Count();
        var error = await Assert.ThrowsAnyAsync<GrainCallException>(() => test.Censor("test").Ban("spam"));
        Assert.Contains("_banned", error.Message, StringComparison.Ordinal);
        Assert.Equal(2, await test.Censor("test").Count());
    }
}

public interface ICensor : IGrain
{
    Task Ban(string pattern);

    Task<int> Count();
}

sealed class CensorGrain : Grain<CensorGrain.Rules>, ICensor
{
    public Task Ban(string pattern)
    {
        State.Ban(pattern);
        return Task.CompletedTask;
    }

    public Task<int> Count() => Task.FromResult(++State.Calls);

    public sealed class Rules
    {
        Regex? _banned;

        public int Calls { get; set; }

        public void Ban(string pattern) => _banned = new(pattern);

        public bool Allows(string text) => _banned?.IsMatch(text) != true;
    }
}
