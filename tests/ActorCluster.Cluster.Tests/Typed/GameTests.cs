using ActorCluster.Client;
using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Cluster.Tests.Typed;

public interface IGame : IGrain
{
    Task<int> Move(int square);
}

public interface ISpectatedGame : IGrain
{
    Task<string?> Tenant();
}

[Grain("game")]
public sealed class GameGrain : InMemoryGrain, IGame, ISpectatedGame
{
    int _moves;

    public Task<int> Move(int square)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(square);
        var squares = GetList<int>("squares");
        if (squares.ToList().Count != _moves) throw new InvalidOperationException($"{squares.Count} of {_moves} moves are stored.");
        squares.Add(square);
        return Task.FromResult(++_moves);
    }

    public Task<string?> Tenant() => Task.FromResult(RequestContext.Get("tenant"));
}

/// <summary>Uses an in-memory grain from a client, on whole nodes with real remoting.</summary>
public sealed class GameTests
{
    const int Games = 60;

    [Fact]
    public async Task Adding_a_node_and_splitting_a_partition_reset_no_game()
    {
        await using var cluster = await new ClusterBuilder().Kinds(AddKinds).Options(BalanceQuickly).StartAsync();
        await using var client = await cluster.ConnectAsync();
        var rounds = 0;
        await PlayRoundAsync();

        await cluster.StartNodeAsync(1);
        await UntilAsync(PlayRoundAsync, map => map.Partitions_.Any(partition => partition.LeaderName == "n2"));
        await UntilAsync(PlayRoundAsync, map => map.Partitions_.All(partition => partition.UnderWay.Length == 0));
        var moved = (await client.Admin.PartitionsAsync(Soon)).Partitions_.First(partition => partition.LeaderName == "n2");
        await client.Admin.ChangePartitionAsync(new ChangePartition { Partition = moved.Partition.Id }, Soon);
        await UntilAsync(PlayRoundAsync, map => map.Partitions_.Count(partition => partition.LeaderName.Length > 0) == 5);

        await PlayRoundAsync();
        Assert.Equal(Games, await client.ListGrains("game").Active().CountAsync(Soon));

        async Task<Partitions> PlayRoundAsync()
        {
            rounds++;
            var moves = await Task.WhenAll(Enumerable.Range(0, Games).Select(game => client.Game($"game {game}").Move(1)));
            Assert.All(moves, count => Assert.Equal(rounds, count));
            return await client.Admin.PartitionsAsync(Soon);
        }

        static void BalanceQuickly(ActorClusterOptions options)
        {
            options.ReplicationFactor = 1;
            options.PlacementInterval = TimeSpan.FromMilliseconds(200);
        }
    }

    [Fact]
    public async Task A_client_converts_references_sends_its_context_and_catches_the_original_exception()
    {
        await using var cluster = await new ClusterBuilder().Kinds(AddKinds).StartAsync();
        var options = new ActorClusterClientOptions { RequestTimeout = WaitTimeout, OriginalExceptions = true };
        await using var client = await ActorClusterClient.ConnectAsync(cluster.Addresses, options);
        var spectated = client.SpectatedGame("a");
        RequestContext.Set("tenant", "acme");

        var error = await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => spectated.AsReference<IGame>().Move(-1));

        Assert.Equal(ErrorCode.GrainFailed, RequestFailedException.Find(error)?.Error);
        Assert.Equal<IGrain>(client.Game("a"), spectated);
        Assert.Equal("acme", await spectated.Tenant());
    }

    [Fact]
    public async Task The_injected_callers_of_a_node_and_a_client_know_the_class_of_an_interface()
    {
        await using var cluster = await new ClusterBuilder().InMemory().Partitions(new ActorClusterOptions().Partitions).DefaultTimeouts()
            .Hosted(services => services.AddGrain<GameGrain>()).StartAsync();
        var caller = Host.CreateEmptyApplicationBuilder(null);
        caller.Services.AddActorClusterClient([cluster.Address]);
        using var client = caller.Build();
        await client.StartAsync(Soon);

        foreach (var grains in new[] { cluster.HostOf(cluster.Node), client }.Select(host => host.Services.GetRequiredService<IGrainCaller>()))
        {
            Assert.Equal(new GrainId("game", "a"), grains.SpectatedGame("a").GetGrainId());
            Assert.Equal<IGrain>(grains.Game("a"), grains.Once("key").SpectatedGame("a"));
        }
    }

    static void AddKinds(GrainKinds kinds) => kinds.Add<GameGrain>("game");
}
