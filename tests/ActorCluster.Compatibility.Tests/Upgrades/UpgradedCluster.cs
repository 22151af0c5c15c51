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
    InProcessCluster? _running;

    /// <summary>Gets the folder that holds the data directory of each node, under the node's name.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("release-data-").FullName;

    /// <summary>Gets the clock of the nodes and their clients.</summary>
    public ShiftedClock Clock { get; } = new();

    public IReadOnlyList<ClusterNode> Nodes => _running!.Nodes;

    /// <summary>Starts the nodes with clocks that begin at <paramref name="now"/>.</summary>
    /// <param name="now">The time at which the clocks begin.</param>
    /// <param name="names">The names of the members.</param>
    /// <param name="configure">Adjusts the options of each node.</param>
    /// <param name="lostUnder">The removal policy under which the first member is permanently lost, or null to start all members.</param>
    public async Task StartAsync(DateTimeOffset now, string[] names, Action<ActorClusterOptions> configure, string? lostUnder = null)
    {
        Clock.Shift(now - Clock.GetUtcNow());
        if (lostUnder == LostNodeDataAttribute.Manual)
        {
            // The release has stored the default policy, and only all members together can change it. They keep the level of the release.
            await StartNodesAsync(names, level);
            await UntilAsync(() => Nodes.All(node => node.Membership.Current.Removal?.Mode == RemovalMode.Manual));
            await _running!.DisposeAsync();
        }

        await StartNodesAsync(lostUnder is null ? names : names[1..], Capabilities.Current);
        if (lostUnder == LostNodeDataAttribute.Manual) await RemoveAsync(names[0]);
        await Task.WhenAll(Nodes.Select(node => node.Joined)).WaitAsync(WaitTimeout);

        async Task StartNodesAsync(string[] started, uint capability)
        {
            var builder = new ClusterBuilder(started.Length).Clock(Clock).Setup(setup => setup with { Kinds = kinds() });
            _running = new(builder.EachNode((number, node) => node.Options(options => Configure(options, started[number], capability))));
            for (var number = 0; number < started.Length; number++) await _running.StartNodeAsync(number);
        }

        void Configure(ActorClusterOptions options, string name, uint capability)
        {
            (options.Name, options.DataDirectory, options.Expect) = (name, Path.Combine(Folder, name), names.Length);
            configure(options);
            options.Membership = options.Membership with { Capability = capability };
            if (lostUnder is null) return;
            options.Removal = lostUnder;
            options.Membership = options.Membership with { Policy = new(GraceMs: 1000, StableMs: 100) };
        }
    }

    public Task<ActorClusterClient> ConnectAsync(string? token = null) =>
        _running!.ConnectWithAsync(new() { Token = token, Time = Clock, RequestTimeout = TimeSpan.FromMinutes(1) });

    public async ValueTask DisposeAsync()
    {
        if (_running is not null) await _running.DisposeAsync();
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
