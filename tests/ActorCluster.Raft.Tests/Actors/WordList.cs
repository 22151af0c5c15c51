using System.Text;
using ActorCluster.Protocol.Raft;

namespace ActorCluster.Raft.Tests.Actors;

/// <summary>A state machine that stores every applied command in order, and returns the number of commands as the result.</summary>
sealed class WordList : IStateMachine
{
    List<string> _words = [];

    public ulong AppliedIndex { get; private set; }
    public IReadOnlyList<string> Words => _words;

    /// <summary>Gets a function that corrupts each word on this replica, to simulate divergence.</summary>
    public Func<string, string>? Flaw { get; init; }

    public object? Apply(Entry entry)
    {
        Assert.Equal(AppliedIndex + 1, entry.Index);
        AppliedIndex = entry.Index;
        if (entry.Kind != EntryKind.Command) return null;
        var word = entry.Payload.ToStringUtf8();
        _words.Add(Flaw?.Invoke(word) ?? word);
        return _words.Count;
    }

    /// <summary>Gets a callback that runs on the reading thread before a snapshot is read.</summary>
    public Action Reading { get; init; } = static () => { };

    /// <summary>Gets a callback that runs on the writing thread before a captured state is saved or hashed.</summary>
    public Action Writing { get; init; } = static () => { };

    public IStateSnapshot Capture() => new Captured(AppliedIndex, [.. _words], Writing);

    public Action Prepare(Stream snapshot)
    {
        Reading();
        using var reader = new BinaryReader(snapshot, Encoding.UTF8, leaveOpen: true);
        var applied = reader.ReadUInt64();
        var count = reader.ReadInt32();
        var words = new List<string>(count);
        for (var i = 0; i < count; i++) words.Add(reader.ReadString());
        return () => (AppliedIndex, _words) = (applied, words);
    }

    sealed class Captured(ulong appliedIndex, string[] words, Action writing) : IStateSnapshot
    {
        public ulong AppliedIndex => appliedIndex;

        public void WriteTo(Stream output)
        {
            writing();
            using var writer = new BinaryWriter(output, Encoding.UTF8, leaveOpen: true);
            writer.Write(appliedIndex);
            writer.Write(words.Length);
            foreach (var word in words) writer.Write(word);
        }
    }
}
