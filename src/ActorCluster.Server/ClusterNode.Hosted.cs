using System.Runtime.CompilerServices;
using ActorCluster.Grains;
using ActorCluster.Hosting;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Tables.Typed;

namespace ActorCluster;

// What a node needs when an application's services use it in any order.
public sealed partial class ClusterNode
{
    /// <summary>Gets what starts the node for a service that needs it early, or null if no host runs the node.</summary>
    internal NodeLifetime? Lifetime { get; init; }

    /// <summary>Gets the tables for the HTTP and gRPC APIs. Their tokens are deadlines, so they need the failure instead of a cancellation.</summary>
    internal TableClient TablesOfApis => field ??= new TableClient(Tables, _dated.Time) { TakesDeadlines = true };

    /// <summary>In a host, waits until the node has started, and starts it if the host may be waiting for the caller.</summary>
    internal Task AwaitStartAsync(CancellationToken ct) => _started || Lifetime is null ? Task.CompletedTask : Lifetime.StartForCallerAsync(ct);

    /// <summary>Waits for the start, and then for up to the request timeout for the join.</summary>
    /// <remarks>A call itself reports that the node has not joined.</remarks>
    internal async Task AwaitJoinAsync(CancellationToken ct)
    {
        await AwaitStartAsync(ct).ConfigureAwait(false);
        await Joined.WaitAsync(_options.RequestTimeout, _setup.Time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>A host has no other client for keys, so this one waits as its clients for grains and tables do.</summary>
    KvRouter WaitingForJoin(KvRouter keys)
    {
        if (Lifetime is not null) keys.AwaitJoin = AwaitJoinAsync;
        return keys;
    }

    /// <summary>Returns the runtime behind a public client. In a host, a caller that is too early waits for the start and the join.</summary>
    GrainRuntime StartedRuntime([CallerMemberName] string member = "")
    {
        if (_started) return Runtime;
        Lifetime?.WaitSynchronously(AwaitJoinAsync);

        // The runtime creates the client for repairs last.
        return (_application?.Runtime ?? _keyspace?.Runtime) is { Repair: not null } runtime ? runtime : throw new InvalidOperationException(
            $"{nameof(ClusterNode)}.{member} is not available, because {Name} has not started. Read it where you use it instead of in a constructor, "
            + $"and after {(Lifetime is null ? nameof(StartAsync) : nameof(Joined))} has completed.");
    }

    async Task JoinedAfterStartAsync()
    {
        await AwaitStartAsync(CancellationToken.None).ConfigureAwait(false);
        await Joined.ConfigureAwait(false);
    }
}
