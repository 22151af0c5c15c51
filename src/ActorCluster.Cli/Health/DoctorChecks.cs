using System.Globalization;

namespace ActorCluster.Cli.Health;

/// <summary>A certificate's owner and expiration time.</summary>
readonly record struct CertificateLife(string Who, DateTimeOffset Ends);

/// <summary>
/// Checks for conditions that slow a cluster down or break it later. A check yields one finding if it passes, or one for each node that fails it. The
/// functions are pure.
/// </summary>
static class DoctorChecks
{
    /// <summary>The clock skew that counts as a problem. TTLs, reminders and certificates depend on the clocks of different nodes.</summary>
    static readonly TimeSpan MaxClockSkew = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// The sync time that counts as slow. Every write waits for a sync, and etcd has the same disk requirement (docs/guides/monitoring.md, warnings).
    /// </summary>
    static readonly TimeSpan SlowSync = TimeSpan.FromMilliseconds(10);

    static readonly TimeSpan ExpiryWarningPeriod = TimeSpan.FromDays(14);

    /// <summary>The minimum open-file limit. The HTTP API alone accepts this many connections.</summary>
    const ulong FewFiles = 10_000;

    /// <param name="nodes">The nodes' reports.</param>
    /// <param name="own">This command's certificate, if it has one.</param>
    /// <param name="now">The current time on this machine.</param>
    public static IReadOnlyList<Finding> Of(IReadOnlyList<NodeReport> nodes, CertificateLife? own, DateTimeOffset now)
    {
        var answered = nodes.Where(n => n.Vitals is not null).ToArray();
        var checks = new[] { Ports(nodes), Versions(nodes) };
        return answered.Length == 0
            ? [.. checks.SelectMany(c => c)]
            : [.. checks.Concat([Clocks(answered), Disks(answered), Files(answered), Certificates(answered, own, now)]).SelectMany(c => c)];
    }

    /// <summary>Leaves out each passed check whose subject has a warning on some node, because a check covers only a part of its subject.</summary>
    public static IEnumerable<Finding> WithoutContradicted(IEnumerable<Finding> checks, IReadOnlyList<NodeReport> nodes)
    {
        var warned = nodes.SelectMany(node => node.Vitals?.Warnings ?? []).Select(warning => SubjectOf(warning.Condition)).ToHashSet();
        return checks.Where(check => check.IsProblem || check.Advice is not null || !warned.Contains(check.About));
    }

    static string? SubjectOf(string condition) => condition switch
    {
        "backup_behind" or "backup_slow" or "backup_unreachable" or "restore_required" => "backups",
        "disk_full" or "disk_nearly_full" or "disk_slow" or "snapshot_failing" or "suspect" => "disks",
        "clock_wrong" or "clocks_disagree" or "time_ahead" => "clocks",
        "certificate_expiring" or "tls_files_invalid" => "certificates",
        "peer_unreachable" or "udp_unavailable" => "ports",
        "open_files" => "open files",
        _ => null,
    };

    static IEnumerable<Finding> Ports(IReadOnlyList<NodeReport> nodes) => Or(
        new("ports", Text($"{nodes.Count} nodes are reachable from here")),
        nodes.Where(n => n.Silence.Length > 0).Select(n => new Finding(
                n.Member.Name,
                $"does not respond at {n.Member.Address}: {n.Silence}",
                $"open that port to this machine, or specify another address: --via {n.Member.Address}=HOST:PORT"))
            .Concat(nodes.Where(n => n.HttpTrouble.Length > 0).Select(n => new Finding(
                n.Member.Name,
                $"does not serve HTTP at {n.Member.HttpAddress}: {n.HttpTrouble}",
                $"open that port to this machine, or specify another address: --via {n.Member.HttpAddress}=HOST:PORT"))));

    static IEnumerable<Finding> Versions(IReadOnlyList<NodeReport> nodes)
    {
        var versions = nodes.GroupBy(n => n.Member.Version, StringComparer.Ordinal).OrderBy(v => v.Key, StringComparer.Ordinal).ToArray();
        return versions.Length <= 1
            ? [new("versions", versions.Length == 0 ? "no node is Up" : $"all nodes run {versions[0].Key}")]
            : [new(
                "versions",
                string.Join(", ", versions.Select(v => $"{v.Key} on {string.Join(", ", v.Select(n => n.Member.Name))}")),
                "finish the upgrade, one node at a time: new features work once all nodes are upgraded")];
    }

    static IEnumerable<Finding> Clocks(NodeReport[] nodes)
    {
        var (first, last) = (nodes.MinBy(n => n.Ahead)!, nodes.MaxBy(n => n.Ahead)!);
        var apart = last.Ahead - first.Ahead;
        return apart - first.Unsure - last.Unsure < MaxClockSkew
            ? [new("clocks", Text($"at most {Math.Max(apart.TotalMilliseconds, 0):0} ms apart"))]
            : [new(
                "clocks",
                Text($"{last.Member.Name} is {apart.TotalSeconds:0.0} s ahead of {first.Member.Name}"),
                "synchronize each machine's clock with a time server: timedatectl set-ntp true")];
    }

    static IEnumerable<Finding> Disks(NodeReport[] nodes) => Or(
        new("disks", Text($"a sync takes at most {nodes.Max(n => n.Vitals!.SyncUs) / 1000.0:0.0} ms")),
        nodes.Where(n => n.Vitals!.SyncUs > SlowSync.TotalMicroseconds).Select(n => new Finding(
            n.Member.Name,
            Text($"a sync of its disk takes {n.Vitals!.SyncUs / 1000.0:0} ms, and every write waits for one"),
            Text($"use a disk that syncs within {SlowSync.TotalMilliseconds:0} ms, or a dedicated disk"))));

    static IEnumerable<Finding> Files(NodeReport[] nodes) => Or(
        new("open files", Text($"at most {nodes.Max(n => n.Vitals!.OpenFiles)}")),
        nodes.Where(n => n.Vitals! is { MaxOpenFiles: > 0 } v && (v.MaxOpenFiles < FewFiles || v.OpenFiles > v.MaxOpenFiles / 5 * 4)).Select(
            n => new Finding(
            n.Member.Name,
            Text($"has {n.Vitals!.OpenFiles} files and connections open, and its limit is {n.Vitals.MaxOpenFiles}"),
            "raise the limit: LimitNOFILE=65536 in its systemd unit, or ulimit -n 65536 before it starts")));

    static IEnumerable<Finding> Certificates(NodeReport[] nodes, CertificateLife? own, DateTimeOffset now)
    {
        var lives = nodes.Where(n => n.Vitals!.CertificateEndsMs > 0)
            .Select(n => new CertificateLife(n.Member.Name, DateTimeOffset.FromUnixTimeMilliseconds((long)n.Vitals!.CertificateEndsMs)))
            .Concat(own is { } mine ? [mine] : []).ToArray();
        return Or(
            new("certificates", lives.Length == 0 ? "none that can expire" : $"the first expires at {Time(lives.Min(l => l.Ends))}"),
            lives.Where(l => l.Ends - now < ExpiryWarningPeriod).Select(l =>
                new Finding(
                    l.Who,
                    l.Ends <= now ? $"its certificate expired at {Time(l.Ends)}" : $"its certificate expires at {Time(l.Ends)}",
                    "renew it: the files are reloaded without a restart")));
    }

    static IEnumerable<Finding> Or(Finding well, IEnumerable<Finding> problems) => problems.DefaultIfEmpty(well);

    static string Time(DateTimeOffset at) => PointInTime.Format(at);

    static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
