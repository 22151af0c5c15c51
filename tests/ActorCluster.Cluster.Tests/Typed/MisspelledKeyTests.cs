using ActorCluster.Grains;
using ActorCluster.Protocol;

namespace ActorCluster.Cluster.Tests.Typed;

public interface IGuidDial : IGrainWithGuidKey
{
    Task Turn();
}

public interface INumberDial : IGrainWithIntegerCompoundKey
{
    Task Turn();
}

/// <summary>The check is a part of the activation, so it covers every API through which a caller names a grain.</summary>
public sealed class MisspelledKeyTests
{
    static readonly KeyedTopic Topic = new("dials");
    static readonly Guid Key = new("0f8fad5b-d9cb-469f-a165-70867728950e");

    [Fact]
    public async Task A_node_reports_another_spelling_of_a_key_and_rejects_calls_to_it()
    {
        await using var app = await TestApplication.Of(services => services.AddGrain<GuidDial>().AddGrain<NumberDial>()).StartAsync();
        await app.Grains.GetGrain<IGuidDial>(Key).Turn();
        await app.Grains.GetGrain<INumberDial>(7, "a").Turn();
        Assert.DoesNotContain(app.Warnings, warning => warning.Contains("for the same key", StringComparison.Ordinal));

        await app.Grains.PublishAsync(Topic, Key.ToString("D"), new Turned());
        var rejected = await Assert.ThrowsAnyAsync<RequestFailedException>(() => app.Grains.GetGrain<INumberDial>("007+a").Turn());

        Assert.Contains("use the identity '7+a'", rejected.Message, StringComparison.Ordinal);
        Assert.Contains($"the identity {Key:N}.", await app.LoggedAsync($"guiddial/{Key} is not"), StringComparison.Ordinal);
        Assert.Contains("the identity 7+a.", await app.LoggedAsync("numberdial/007+a is not"), StringComparison.Ordinal);
    }

    public sealed record Turned;

    public sealed class GuidDial : InMemoryGrain, IGuidDial
    {
        public GuidDial() => OnEvents<Turned>(Topic, _ => Turn());

        public Task Turn() => Task.CompletedTask;
    }

    public sealed class NumberDial : InMemoryGrain, INumberDial
    {
        public Task Turn() => Task.CompletedTask;
    }
}
