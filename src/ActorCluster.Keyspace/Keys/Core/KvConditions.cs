using System.Security.Cryptography;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Keyspace;

/// <summary>Evaluates a request's preconditions on the version and value of its key.</summary>
static class KvConditions
{
    /// <summary>Returns the rejection for a write whose condition fails, or null.</summary>
    /// <param name="condition">The write's condition, or null if it is unconditional.</param>
    /// <param name="key">The key to write.</param>
    /// <param name="entry">The key's current entry, or null if it does not exist.</param>
    internal static CommandReply? Check(KvCondition? condition, string key, KvEntry? entry)
    {
        if (condition is null) return null;
        var version = entry?.Version ?? 0;
        if (condition.Match is { } match && !Names(match, version)) return Refused("and not one of those asked for");
        if (condition.NoneMatch is { } none && Names(none, version)) return Refused("one of those ruled out");
        return condition.ValueSha256.IsEmpty || (entry is { } found && HasHash(found, condition.ValueSha256.Span))
            ? null
            : Refused("and another value than the one asked for");

        CommandReply Refused(string why)
        {
            var failure = Failures.NotExecuted(
                ErrorCode.PreconditionFailed,
                version == 0 ? $"key \"{key}\" does not exist" : $"key \"{key}\" has version {version}, {why}");
            failure.KeyVersion = version;
            return new CommandReply { Version = version, Failure = failure };
        }
    }

    /// <summary>Returns whether a version is among those listed. Version 0, which means that the key does not exist, never matches.</summary>
    public static bool Names(KvVersions versions, ulong version) => version != 0 && (versions.Any || versions.Versions.Contains(version));

    static bool HasHash(in KvEntry entry, ReadOnlySpan<byte> hash)
    {
        Span<byte> own = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(entry.Value.Span, own);
        return own.SequenceEqual(hash);
    }
}
