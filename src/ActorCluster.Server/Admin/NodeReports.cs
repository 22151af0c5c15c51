using System.Globalization;
using ActorCluster.Membership;
using ActorCluster.Protocol.Admin;

namespace ActorCluster.Admin;

/// <summary>Reports a node's local health indicators: its process, its disk and its certificate.</summary>
static class NodeReports
{
    /// <summary>The label of the open-files row in /proc/self/limits. The effective limit follows it (proc_pid_limits(5)).</summary>
    const string FilesRow = "Max open files";

    public static NodeVitals Vitals(string name, MembershipHost member, Groups groups, (DateTimeOffset? Ends, bool Https) tls, TimeProvider time)
    {
        var (open, most) = OpenFiles();
        var vitals = new NodeVitals
        {
            Node = name,
            UnixMs = (ulong)time.GetUtcNow().ToUnixTimeMilliseconds(),
            SyncUs = (ulong)member.SyncTime.TotalMicroseconds,
            CertificateEndsMs = (ulong)(tls.Ends?.ToUnixTimeMilliseconds() ?? 0),
            OpenFiles = open,
            MaxOpenFiles = most,
            Https = tls.Https,
        };
        foreach (var (condition, reason) in member.Warnings!.ActiveByName)
            vitals.Warnings.Add(new NodeWarning { Condition = condition, Text = reason });
        foreach (var group in groups.Groups_)
        {
            if (group.Divergence.Length > 0)
                vitals.Warnings.Add(new NodeWarning { Condition = "diverged", Text = $"replicas of {group.Name} have diverged: {group.Divergence}" });
        }

        return vitals;
    }

    /// <summary>Returns this process's open files and connections and their limit, or zeros if the system does not report them.</summary>
    public static (ulong Open, ulong Most) OpenFiles()
    {
        try
        {
            return OperatingSystem.IsLinux()
                ? ((ulong)Directory.EnumerateFileSystemEntries("/proc/self/fd").LongCount(), MostOf(File.ReadLines("/proc/self/limits")))
                : default;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return default; // a sandbox without /proc
        }
    }

    internal static ulong MostOf(IEnumerable<string> limits)
    {
        var row = limits.FirstOrDefault(line => line.StartsWith(FilesRow, StringComparison.Ordinal));
        return ulong.TryParse(row?[FilesRow.Length..].TrimStart().Split(' ')[0], CultureInfo.InvariantCulture, out var most) ? most : 0;
    }
}
