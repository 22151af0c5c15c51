using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Keyspace.Splitting;

/// <summary>
/// The initial state of a new partition, as of the split. The parent partition holds it, in its own snapshots too, until a majority of the new group
/// has it. Any node with a replica of the parent can therefore create a replica of the new partition despite failures, and all start with the same
/// bytes. A merged partition starts the same way (<see cref="Merging.UnitedState"/>). Immutable; safe to read on any thread.
/// </summary>
sealed class SplitOff
{
    readonly IEnumerable<ByteString> _chunks;

    /// <param name="state">The new partition's metadata.</param>
    /// <param name="chunks">The snapshot's chunks, which may be enumerated repeatedly.</param>
    internal SplitOff(SplitOffState state, IEnumerable<ByteString> chunks) => (State, _chunks) = (state, chunks);

    public GroupId Group => new(State.Group);

    /// <summary>Gets the metadata of the snapshot that each replica of the group starts from. It covers everything up to the split.</summary>
    public SnapshotMeta Snapshot => new() { Index = State.Index, Term = State.Term, Config = new GroupConfig { Voters = { State.Voters.Order() } } };

    internal SplitOffState State { get; }

    internal IEnumerable<ByteString> Chunks => _chunks;

    /// <summary>Gets the same state in a form that shares the parent's files on this node, or null if it has none to share.</summary>
    internal IStateInFiles? Linked { get; init; }

    /// <summary>Gets the group that was split, or the lower one of a merge, if <see cref="From"/> has named it.</summary>
    internal GroupId? Parent { get; private init; }

    /// <summary>Returns the same state with its <see cref="Parent"/>, which a state machine does not know.</summary>
    internal SplitOff From(GroupId parent) => new(State, _chunks) { Parent = parent, Linked = Linked is null ? null : new FilesOf(parent, Linked) };

    /// <summary>Writes the content of the initial snapshot.</summary>
    public void WriteTo(Stream output)
    {
        using var writer = new CodedOutputStream(output, leaveOpen: true);
        foreach (var chunk in _chunks) writer.WriteBytes(chunk); // length-prefixed
    }

    sealed class FilesOf(GroupId parent, IStateInFiles state) : IStateInFiles
    {
        public ulong AppliedIndex => state.AppliedIndex;

        public bool SharesFiles => true;

        public GroupId? Parent => parent;

        public void WriteTo(Stream output) => state.WriteTo(output);

        public void Save(Stream output, string directory) => state.Save(output, directory);
    }
}
