using ActorCluster.Links.Access;
using ActorCluster.Raft;

namespace ActorCluster.Access;

/// <summary>The health warnings about a node's protection.</summary>
static class AccessWarnings
{
    public static NodeCondition[] Of(ActorClusterOptions options, AccessGuard? guard)
    {
        var readable = options.ClusterSecret is [_, ..] path && EverybodyCanRead(path)
            ? $"every user of its machine can read the cluster's secret in {path}, which gives full access"
            : null;
        return [new("insecure", _ => options.Insecure ? Insecure(guard) : null), new("secret_readable", _ => readable)];
    }

    static string Insecure(AccessGuard? guard)
    {
        const string Open = "Insecure is set, so it serves every caller that reaches it";
        if (guard is null) return Open;
        if (guard.IsClosed) return "Insecure is set, but has no effect until all members have it";
        var callers = guard.Anonymous.Recent() is [_, ..] recent ? string.Join(", ", recent) : "none";
        return FormattableString.Invariant($"{Open}; anonymous callers in the last {AnonymousCallers.Memory.TotalMinutes} minutes: {callers}");
    }

    /// <summary>A directory that others cannot enter protects the file too.</summary>
    static bool EverybodyCanRead(string path)
    {
        if (OperatingSystem.IsWindows() || !File.GetUnixFileMode(path).HasFlag(UnixFileMode.OtherRead)) return false;
        for (var directory = new FileInfo(path).Directory; directory is not null; directory = directory.Parent)
            if (!File.GetUnixFileMode(directory.FullName).HasFlag(UnixFileMode.OtherExecute)) return false;
        return true;
    }
}
