using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Batching;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Simulation.Grains;

/// <summary>Wraps a partition's real state machine and reports each command to an observer, as an entry whose index is its version.</summary>
sealed class CheckedMachine(PartitionStateMachine inner, Action<Entry, object?, PartitionStateMachine> applied) : IStateMachine
{
    public PartitionStateMachine Inner => inner;

    public ulong AppliedIndex => inner.AppliedIndex;

    public object? Apply(Entry entry)
    {
        inner.SharedCommandApplied = (command, reply) => Report(UnsafeByteOperations.UnsafeWrap(command), reply);
        var result = ((IStateMachine)inner).Apply(entry);
        if (result is not AppliedCommands commands) Report(entry.Payload, result);
        else if (commands.Replies is [var only]) Report(entry.Payload, only);
        return result;

        void Report(ByteString payload, object? reply) => applied(new Entry(entry) { Index = inner.Version, Payload = payload }, reply, inner);
    }

    public IStateSnapshot Capture() => inner.Capture();

    public Action Prepare(Stream snapshot) => inner.Prepare(snapshot);
}
