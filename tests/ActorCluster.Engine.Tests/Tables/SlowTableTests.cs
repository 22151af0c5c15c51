using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Links;
using ActorCluster.Simulation.Grains;
using ActorCluster.Tables.Typed;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Engine.Tests.Tables;

/// <summary>A handler that waits for a degraded cluster is not stuck.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class SlowTableTests
{
    static readonly TimeSpan StepTime = TimeSpan.FromSeconds(4);

    GrainCluster? _degraded;
    DateTimeOffset _nextResponse;
    int _activations;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Its_first_use_of_a_table_keeps_its_activation(bool isTransaction) => GrainSimulation.Run(
        1,
        (_, tables) => new GrainKinds().Add("clerk", () => new Clerk(tables, () => _activations++)),
        async cluster =>
        {
            await cluster.Tables().ListCatalogAsync("", 1, default);
            (_degraded, _nextResponse) = (cluster, cluster.Time.GetUtcNow() + StepTime);
            await cluster.Client().ExecuteAsync("clerk", "a", isTransaction ? new BoolValue() : new Empty(), default);
            await Task.Delay(TimeSpan.FromSeconds(30), cluster.Time);

            _degraded = null;
            await cluster.Client().CallAsync<Empty>("clerk", "a", new Empty());
            Assert.DoesNotContain("The code still ran after its grace period.", cluster.Run.Running(cluster.Run.Nodes[0])!.Faults);
            Assert.Equal(1, _activations);
        },
        new GrainSimulationOptions { Nodes = 1, Faults = [], IsNetworkReliable = true, Tamper = SlowDown });

    /// <summary>Lets one table request succeed every few seconds.</summary>
    void SlowDown(LinkMessage request, LinkMessage response)
    {
        if (request.TableRequest is null || _degraded?.Time.GetUtcNow() is not { } now) return;
        if (now >= _nextResponse) _nextResponse = now + StepTime;
        else response.Failure = Failures.Unknown(ErrorCode.NotLeader, "the response was lost");
    }

    public sealed record Entry(string Name);

    sealed class Clerk : ReplicatedGrain<Empty>
    {
        readonly Action _activated;

        public Clerk(TableClient tables, Action activated)
        {
            _activated = activated;
            On<Empty>(_ => WriteAsync());
            On<BoolValue>([Transaction] (_) => WriteAsync());

            async Task WriteAsync()
            {
                foreach (var name in new[] { "entries", "audit" })
                    await tables.Of(name, new TableShape<Entry>(entry => entry.Name)).PutAsync(new Entry(Identity));
            }
        }

        protected override Task OnActivateAsync(CancellationToken ct)
        {
            _activated();
            return Task.CompletedTask;
        }
    }
}
