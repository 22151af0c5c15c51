using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using ActorCluster.Grains.Actors;

namespace ActorCluster.Grains.Turns;

/// <summary>The open streams of one activation. Only the activation's context uses an instance.</summary>
sealed class StreamTable(ReplicatedGrain grain)
{
    // The tables are kept outside the grains, so that a grain without streams has no field for one. A node has one client.
    static readonly ConditionalWeakTable<ReplicatedGrain, StreamTable> Tables = [];
    static readonly ConditionalWeakTable<GrainClient, StrongBox<long>> BytesOfNodes = [];

    static readonly UpDownCounter<long> Open = new Meter("ActorCluster.Grains").CreateUpDownCounter<long>(
        "actorcluster.grains.streams", "{stream}", "Open streams of methods that return `IAsyncEnumerable<T>`, by `kind`");

    readonly Dictionary<string, OpenStream> _streams = new(StringComparer.Ordinal);
    readonly StrongBox<long> _nodeBytes = BytesOfNodes.GetOrCreateValue(grain.Client!);

    public ReplicatedGrain Grain => grain;

    public static StreamTable Of(ReplicatedGrain grain) => Tables.GetValue(grain, static grain => new(grain));

    public OpenStream? Find(string id) => _streams.GetValueOrDefault(id);

    /// <exception cref="GrainRefusedException">The grain or the node is at its limit.</exception>
    public void Add(OpenStream stream)
    {
        if (_streams.Count >= StreamLimits.PerGrain)
            throw new GrainRefusedException(
                $"{grain.Kind}/{grain.Identity} has reached the limit of {StreamLimits.PerGrain} open streams; dispose enumerators, or use a topic");
        Reserve(stream, StreamLimits.OverheadBytes);
        _streams.Add(stream.Id, stream);
        Open.Add(1, new KeyValuePair<string, object?>("kind", grain.Kind));
    }

    /// <summary>Sets what a stream counts toward the node's budget.</summary>
    /// <exception cref="GrainRefusedException">The stream grows although the budget is exhausted.</exception>
    public void Reserve(OpenStream stream, long bytes)
    {
        var limit = grain.Client!.StreamBytes;
        var growth = bytes - stream.ReservedBytes;
        if (growth > 0 && Volatile.Read(ref _nodeBytes.Value) >= limit)
            throw new GrainRefusedException($"the open streams of this node have reached the limit of {limit} bytes; retry later");
        Interlocked.Add(ref _nodeBytes.Value, growth);
        stream.ReservedBytes = bytes;
    }

    public void Remove(OpenStream stream)
    {
        Reserve(stream, 0);
        _streams.Remove(stream.Id);
        Open.Add(-1, new KeyValuePair<string, object?>("kind", grain.Kind));
    }
}
