using ActorCluster.Grains;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Cluster.Tests.Rules;

public interface ITenant : IGrain
{
    Task Reset(int noteLength);

    Task Grant(string role, bool fails);

    [ReadOnly]
    Task<List<string>> Roles();
}

/// <summary>With production settings, an object that one call assigns to the state is not shared with later calls.</summary>
public sealed class SharedObjectTests
{
    [Theory]
    [InlineData(0, false)]
    [InlineData(2_000, false)]
    [InlineData(2_000, true)]
    public async Task An_overlapping_call_does_not_change_the_list_of_a_singleton(int size, bool grantFails)
    {
        await using var app = await TestApplication.Of(services => services.AddSingleton<Defaults>().AddGrain<TenantGrain>()).StartAsync();
        var ann = app.Grains.Tenant("ann");
        await ann.Reset(size);
        await Task.WhenAll(Enumerable.Range(0, 200).Select(i => i % 2 == 0 ? ann.Reset(size + i) : GrantAsync()));

        await app.Grains.Tenant("bob").Reset(size);
        Assert.Equal(["reader"], await app.Grains.Tenant("bob").Roles());

        async Task GrantAsync() => Assert.Equal(grantFails, await Record.ExceptionAsync(() => ann.Grant("admin", grantFails)) is not null);
    }

    public sealed class Defaults
    {
        public List<string> Roles { get; } = ["reader"];
    }

    public sealed class TenantState
    {
        public List<string> Roles { get; set; } = [];

        public string Note { get; set; } = "";
    }

    sealed class TenantGrain(Defaults defaults) : Grain<TenantState>, ITenant
    {
        public Task Reset(int noteLength)
        {
            State.Roles = defaults.Roles;
            State.Note = new string('x', noteLength);
            return Task.CompletedTask;
        }

        public Task Grant(string role, bool fails)
        {
            State.Roles.Add(role);
            return fails ? throw new InvalidOperationException("The role was declined.") : Task.CompletedTask;
        }

        public Task<List<string>> Roles() => Task.FromResult(State.Roles);
    }
}
