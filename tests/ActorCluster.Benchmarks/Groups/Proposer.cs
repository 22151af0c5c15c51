using System.Diagnostics;
using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Benchmarks.Groups;

/// <summary>A closed loop that proposes to its groups in turn, each time after the previous proposal is committed and applied.</summary>
/// <param name="groups">All groups that the node leads.</param>
/// <param name="index">This proposer's index.</param>
/// <param name="proposers">The number of proposers. If there are fewer proposers than groups, each serves several groups.</param>
/// <param name="bytes">The size of an entry.</param>
/// <param name="committed">Called for each committed proposal.</param>
sealed class Proposer(IReadOnlyList<IReplicaGroup> groups, int index, int proposers, int bytes, Action committed)
{
    readonly ByteString _command = UnsafeByteOperations.UnsafeWrap(Enumerable.Range(index, bytes).Select(i => (byte)i).ToArray());

    public LatencyHistogram Latencies { get; } = new();

    public long Failed { get; private set; }

    public async Task RunAsync(Stopwatch clock, TimeSpan from, TimeSpan until, CancellationToken ct)
    {
        for (var next = index % groups.Count; clock.Elapsed < until; next = Next(next))
        {
            var began = clock.Elapsed;
            var result = await groups[next].ReplicateAsync(_command, ct);
            var ended = clock.Elapsed;
            if (result.Outcome != ProposalOutcome.Committed)
            {
                Failed++;
                continue;
            }

            committed();
            if (began >= from && ended <= until) Latencies.Add(ended - began);
        }
    }

    int Next(int current) => proposers >= groups.Count ? current : (current + proposers) % groups.Count;
}
