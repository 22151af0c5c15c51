using ActorCluster.Client;
using ActorCluster.Grains;
using ActorCluster.Membership;
using ActorCluster.Membership.Actors;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Tests.Upgrades;

/// <summary>Runs nodes of the current version on the data of a release.</summary>
/// <param name="level">The capability level of the release.</param>
/// <param name="kinds">Creates the grain kinds of a node.</param>
sealed class UpgradedCluster(uint level, Func<GrainKinds> kinds) : IAsyncDisposable
{
    TimeProvider _time = TimeProvider.System;

    /// <summary>Gets the folder that holds the data directory of each node, under the node's name.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("release-data-").FullName;

    public IReadOnlyList<ClusterNode> Nodes { get; private set; } = [];

    /// <summary>Starts the nodes with clocks that begin at <paramref name="now"/>.</summary>
    /// <param name="now">The time at which the clocks begin.</param>
    /// <param name="names">The names of the members.</param>
    /// <param name="configure">Adjusts the options of each node.</param>
    /// <param name="lostUnder">The removal policy under which the first member is permanently lost, or null to start all members.</param>
    public async Task StartAsync(DateTimeOffset now, string[] names, Action<ActorClusterOptions> configure, string? lostUnder = null)
    {
        _time = new ShiftedTime(now);
        var addresses = Ports.TakeAddresses(names.Length);
        if (lostUnder == LostNodeDataAttribute.Manual)
        {
            // The release has stored the default policy, and only all members together can change it. They keep the level of the release.
            await StartNodesAsync(names, level);
            await UntilAsync(() => Nodes.All(node => node.Membership.Current.Removal?.Mode == RemovalMode.Manual));
            await Task.WhenAll(Nodes.Select(node => node.StopAsync()));
        }

        await StartNodesAsync(lostUnder is null ? names : names[1..], Capabilities.Current);
        if (lostUnder == LostNodeDataAttribute.Manual) await RemoveAsync(names[0]);
        await Task.WhenAll(Nodes.Select(node => node.Joined)).WaitAsync(WaitTimeout);

        Task StartNodesAsync(string[] started, uint capability)
        {
            Nodes = [.. started.Select(name =>
            {
                var options = new ActorClusterOptions
                {
                    Name = name,
                    Listen = addresses[Array.IndexOf(names, name)],
                    Seeds = [.. addresses],
                    Expect = names.Length,
                    DataDirectory = Path.Combine(Folder, name),
                };
                configure(options);
                options.Membership = options.Membership with { Capability = capability };
                if (lostUnder is not null)
                {
                    options.Removal = lostUnder;
                    options.Membership = options.Membership with { Policy = new(GraceMs: 1000, StableMs: 100) };
                }

                return new ClusterNode(options, new ClusterNodeSetup { Kinds = kinds(), Time = _time });
            })];
            return Task.WhenAll(Nodes.Select(node => node.StartAsync()));
        }
    }

    public Task<ActorClusterClient> ConnectAsync(string? token = null) => ActorClusterClient.ConnectAsync(
        Nodes.Select(node => node.System.Address),
        new() { Token = token, Time = _time, RequestTimeout = TimeSpan.FromMinutes(1) });

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Nodes.Select(node => node.StopAsync()));
        Directory.Delete(Folder, recursive: true);
    }

    async Task RemoveAsync(string lost)
    {
        var membership = Nodes[0].Membership;
        await UntilAsync(() => membership.Current.FindCalled(lost) is { State: MemberState.Unreachable });
        if (level < Capabilities.Oldest)
        {
            await UntilAsync(() => Nodes[0].Warnings.Any(warning => warning.Contains($"too old: {lost}.", StringComparison.Ordinal)));
            Assert.DoesNotContain(Nodes, node => node.Joined.IsCompleted);
        }

        // The coordinator may be electing a leader, or still count the member as responsive.
        var rejection = "";
        await UntilAsync(TryRemoveAsync, () => rejection);

        async Task<bool> TryRemoveAsync()
        {
            try
            {
                var member = membership.Current.FindCalled(lost)!;
                if (member.State != MemberState.Removed) await membership.RemoveAsync(member.Uid, "lost", Soon);
                return true;
            }
            catch (MembershipException e)
            {
                rejection = e.Message;
                return false;
            }
        }
    }
}
