using ActorCluster.Calls;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Keyspace;

/// <summary>Replaces the stored replies of some grains with a failure. Their records stay, so a retry still does not execute again.</summary>
sealed class ReplyErasure(ErasedReplies grains, bool isDryRun)
{
    static readonly ByteString Erased = new StoredGrainReply { Failure = ErasureRules.ErasedReply() }.ToByteString();

    readonly HashSet<ulong> _subjects = [.. grains.Kinds.Select(kind => ErasureRules.SubjectOf(kind, grains.Identity))];
    readonly string[] _idEndings = [.. grains.Kinds.Select(kind => $"\n{kind}/{grains.Identity}")];
    int _count;

    /// <returns>The number of replies.</returns>
    public int Apply(SessionTable sessions, IdempotencyTable answered, NestedRecords nested)
    {
        sessions.ReplaceReplies(reply => _subjects.Contains(reply.Subject) ? Replace(reply) : null);
        answered.ReplaceReplies((id, reply) => IsOfGrains(id) ? Replace(reply) : null);
        nested.ReplaceRecords(_subjects, record =>
        {
            if (Replace(record.Reply) is not { } reply) return null;
            var reads = NestedReads.Parser.ParseFrom(record.Request.ReadReplies).Replies;
            var erased = new NestedReads { Replies = { reads.Select(_ => new NestedRead { ReplyType = ErasureRules.VoidType }) } };
            (record.Request.ReadReplies, record.Reply) = (erased.ToByteString(), reply);
            return record;
        });
        return _count;
    }

    bool IsOfGrains(string id)
    {
        foreach (var ending in _idEndings)
            if (id[0] == '\n' && id.EndsWith(ending, StringComparison.Ordinal) && id.IndexOf('\n', 1) == id.Length - ending.Length) return true;
        return false;
    }

    CommandReply? Replace(CommandReply reply)
    {
        if (reply.PartReply.Equals(Erased)) return null;
        _count++;
        return isDryRun ? null : new CommandReply(reply) { PartReply = Erased };
    }
}
