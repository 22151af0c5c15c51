using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;

namespace ActorCluster.Keyspace.Batching;

/// <summary>The result of applying an entry, whose commands have consecutive versions.</summary>
/// <param name="FirstVersion">The version of the first command.</param>
/// <param name="Replies">The reply to each command.</param>
sealed record AppliedCommands(ulong FirstVersion, CommandReply[] Replies) : IBatchResult
{
    int IBatchResult.Commands => Replies.Length;
}
