using System.Globalization;
using ActorCluster.Protocol.Membership;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Proto;
using Proto.Cluster;
using Proto.Remote;
using ProtoMember = Proto.Cluster.Member;

namespace ActorCluster.Membership.Actors;

/// <summary>
/// The cluster provider that reports the members to Proto.Cluster: those that are Up or Leaving and not Unreachable, each under the actor system id
/// of its newest incarnation. A member always includes its own actor system. A member reads its own member table; a client queries the members one at
/// a time.
/// </summary>
public sealed partial class ActorClusterProvider : IClusterProvider
{
    static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);
    static readonly TimeSpan PollTimeout = TimeSpan.FromSeconds(2);

    readonly MembershipService? _membership;
    readonly SeedList _seeds;
    readonly TimeProvider _time;
    readonly ILogger _logger;
    readonly CancellationTokenSource _stop = new();
    readonly TaskCompletionSource _known = new(TaskCreationOptions.RunContinuationsAsynchronously);
    EngineMembers? _engine;

    /// <summary>On a client, the member list that a member most recently returned.</summary>
    volatile ProtoMember[] _told = [];
    Task _asking = Task.CompletedTask;

    /// <summary>Creates a provider for a member.</summary>
    public ActorClusterProvider(MembershipService membership, TimeProvider time, ILoggerFactory loggers)
        : this(membership, membership.Seeds, time, loggers.CreateLogger<ActorClusterProvider>())
    {
    }

    ActorClusterProvider(MembershipService? membership, SeedList seeds, TimeProvider time, ILogger logger)
    {
        _membership = membership;
        _seeds = seeds;
        _time = time;
        _logger = logger;
    }

    /// <summary>
    /// Creates a provider for a client, which is not a member. The client first contacts the given seeds (see <see cref="SeedSource"/>).
    /// </summary>
    public static ActorClusterProvider ForClient(IReadOnlyList<string> seeds, TimeProvider? time = null, ILoggerFactory? loggers = null)
    {
        if (seeds.Count == 0) throw new ArgumentException("a client needs the address of at least one member", nameof(seeds));
        time ??= TimeProvider.System;
        var logger = (loggers ?? NullLoggerFactory.Instance).CreateLogger<ActorClusterProvider>();
        return new ActorClusterProvider(null, new SeedList(seeds, time, logger), time, logger);
    }

    /// <summary>Starts the member. The task completes when this node is Up.</summary>
    public async Task StartMemberAsync(Cluster cluster)
    {
        if (_membership is null) throw new InvalidOperationException("this provider was created for a client and cannot start a member");
        cluster.System.EndBlocks();
        var self = SelfOf(cluster);
        _engine = new EngineMembers(cluster, () => [self, .. OthersThan(self)]);
        _engine.Start();
        _membership.Changed += Follow;
        _membership.Start(cluster.GetClusterKinds());
        _engine.Update();
        await _membership.Joined.WaitAsync(_stop.Token).ConfigureAwait(false);
    }

    /// <summary>Starts the client. When the task completes, the client has the member list, unless no member responded promptly.</summary>
    public async Task StartClientAsync(Cluster cluster)
    {
        if (_membership is not null)
        {
            await StartMemberAsync(cluster).ConfigureAwait(false);
            return;
        }

        cluster.System.EndBlocks();
        _engine = new EngineMembers(cluster, () => _told);
        _engine.Start();
        cluster.System.Remote().Config.Serialization.RegisterFileDescriptor(MembershipReflection.Descriptor);
        _asking = AskAsync(cluster, _stop.Token);
        await _known.Task.WaitAsync(PollTimeout, _time, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>
    /// Stops the provider. A graceful shutdown notifies the other members that this node is stopping. The node remains a member either way, because
    /// it may restart. To leave the cluster permanently, use <see cref="MembershipService.LeaveAsync"/>.
    /// </summary>
    public async Task ShutdownAsync(bool graceful)
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _asking.ConfigureAwait(false);
        if (_membership is null) return;
        _membership.Changed -= Follow;
        await _membership.StopAsync(graceful).ConfigureAwait(false);
    }

    void Follow(MembershipSnapshot changed) => _engine!.Update();

    /// <summary>
    /// Returns the other active members. Omits a member that previously had this node's address and has not yet been seen at a new one, because
    /// Proto.Cluster keeps an arbitrary one of two members that share an address.
    /// </summary>
    IEnumerable<ProtoMember> OthersThan(ProtoMember self) => _membership!.Current.Members.Values
        .Where(m => m.IsActive && !string.Equals(m.Process.SystemId, self.Id, StringComparison.Ordinal))
        .Select(m => ToMember(m.Process))
        .Where(m => !string.Equals(m.Address, self.Address, StringComparison.Ordinal));

    static ProtoMember SelfOf(Cluster cluster)
    {
        var (host, port) = cluster.System.GetAddress();
        return new ProtoMember { Id = cluster.System.Id, Host = host, Port = port, Kinds = { cluster.GetClusterKinds() } };
    }

    async Task AskAsync(Cluster cluster, CancellationToken ct)
    {
        IReadOnlyList<string> known = [];
        using var timer = new PeriodicTimer(PollInterval, _time);
        try
        {
            await _seeds.LookAgainAsync().WaitAsync(ct).ConfigureAwait(false);
            do
            {
                if (await PollMembersInTurnAsync(cluster, known.Concat(_seeds.Addresses).Distinct(StringComparer.Ordinal), ct)
                    .ConfigureAwait(false) is not { } topology)
                {
                    await _seeds.LookAgainAsync().WaitAsync(ct).ConfigureAwait(false);
                    continue;
                }

                _seeds.Answered();
                known = [.. topology.Active.Select(n => n.Address)];
                _told = [.. topology.Active.Select(ToMember)];
                _engine!.Update();
                _known.TrySetResult();
            }
            while (await timer.WaitForNextTickAsync(ct).ConfigureAwait(false));
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            LogClientStopped();
        }
    }

    async Task<Topology?> PollMembersInTurnAsync(Cluster cluster, IEnumerable<string> addresses, CancellationToken ct)
    {
        foreach (var address in addresses)
        {
            using var patience = CancellationTokenSource.CreateLinkedTokenSource(ct);
            using var timer = _time.CreateTimer(static p => ((CancellationTokenSource)p!).Cancel(), patience, PollTimeout, Timeout.InfiniteTimeSpan);
            try
            {
                var topology = await cluster.System.Root
                    .RequestAsync<Topology>(PID.FromAddress(address, MembershipActor.Name), new GetTopology(), patience.Token).ConfigureAwait(false);
                if (topology.Active.Count > 0) return topology;
            }
            catch (Exception e) when (e is OperationCanceledException or TimeoutException or DeadLetterException)
            {
                ct.ThrowIfCancellationRequested();
                LogNoAnswer(address, e.Message);
            }
        }

        return null;
    }

    static ProtoMember ToMember(NodeInfo node)
    {
        var colon = node.Address.LastIndexOf(':');
        var member = new ProtoMember
        {
            Id = node.SystemId,
            Host = node.Address[..colon],
            Port = int.Parse(node.Address.AsSpan(colon + 1), CultureInfo.InvariantCulture),
        };
        member.Kinds.Add(node.Kinds);
        return member;
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "{Address} did not return the topology: {Problem}")]
    partial void LogNoAnswer(string address, string problem);

    [LoggerMessage(Level = LogLevel.Debug, Message = "The client stopped polling the topology")]
    partial void LogClientStopped();
}
