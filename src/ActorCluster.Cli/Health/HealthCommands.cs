using System.CommandLine;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using ActorCluster.Cli.Rendering;
using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Deployments;
using UpgradeGate = ActorCluster.Membership.UpgradeGate;

namespace ActorCluster.Cli.Health;

/// <summary><c>actorctl status</c> and <c>actorctl doctor</c> report whether a cluster is healthy and suggest remedies.</summary>
sealed class HealthCommands
{
    static readonly TimeSpan ConnectTime = TimeSpan.FromSeconds(3);

    readonly ActorCtl _ctl;
    readonly TimeProvider _time;

    public HealthCommands(ActorCtl ctl, TimeProvider time)
    {
        (_ctl, _time) = (ctl, time);
        Status = ctl.Command("status", "checks the cluster's health and suggests remedies", StatusAsync);
        Doctor = ctl.Command(
            "doctor", "runs the status checks, and also checks clocks, disks, ports, versions, certificates, limits, zones and backups", DoctorAsync);
    }

    public Command Status { get; }

    public Command Doctor { get; }

    async Task<int> StatusAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var (members, partitions, nodes) = await LookAsync(client, ct);
        if (!_ctl.IsJson(parsed)) _ctl.Console.Write(Reports.Short(members));
        var deployment = await ReadDeploymentAsync(client, members, nodes, ct);
        if (!_ctl.IsJson(parsed) && deployment.Nodes.Where(node => node.IsApplicationNode).ToList() is [_, ..] applicationNodes)
            _ctl.Console.Write(ApplicationNodeTable.Of(applicationNodes));
        return Tell(parsed, members, deployment, await FindAsync(client, members, partitions, nodes, deployment, ct));
    }

    async Task<int> DoctorAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var (members, partitions, nodes) = await LookAsync(client, ct);
        var via = _ctl.ViaOf(parsed);
        await Parallel.ForAsync(
            0, nodes.Length, ct, async (i, stop) => nodes[i] = nodes[i] with { HttpTrouble = await TryHttpAsync(nodes[i].Member, via, stop) });
        var deployment = await ReadDeploymentAsync(client, members, nodes, ct);
        var findings = await FindAsync(client, members, partitions, nodes, deployment, ct);
        var checks = DoctorChecks.Of(nodes, OwnCertificate(parsed), _time.GetUtcNow());
        Finding[] risks = members.Formed ? [.. ZoneFindings.Of(members, partitions), BackupFinding.Of(members)] : [];
        var results = DoctorChecks.WithoutContradicted([.. checks, .. risks], nodes);
        return Tell(parsed, members, deployment, [.. findings, .. DeploymentFindings.Details(deployment), .. results]);
    }

    /// <summary>Returns an empty report if no node provides one or the token has limits. The nodes' warnings then show unserved work.</summary>
    static async Task<DeploymentReport> ReadDeploymentAsync(ActorClusterClient client, Members members, NodeReport[] nodes, CancellationToken ct)
    {
        if (UpgradeGate.IsClosedAt(members.Capability) || Array.Find(nodes, n => n.Vitals is not null) is not { } node) return new();
        try
        {
            return await client.Admin.DeploymentAsync(node.Member.Address, ct);
        }
        catch (RequestFailedException) when (!ct.IsCancellationRequested)
        {
            return new DeploymentReport();
        }
    }

    static async Task<IReadOnlyList<Finding>> FindAsync(
        ActorClusterClient client, Members members, Partitions partitions, NodeReport[] nodes, DeploymentReport deployment, CancellationToken ct)
    {
        var findings = await FindAsync(client, members, partitions, nodes, ct);
        // The totals of the cluster replace the warnings of the individual leaders.
        var others = findings.Where(finding => deployment.Unserved.Count == 0 || finding.Remedy != DeploymentFindings.Remedy);
        return [.. DeploymentFindings.Unserved(deployment), .. others, .. DeploymentFindings.Versions(deployment)];
    }

    /// <summary>Node warnings lag by a second or two, so a cluster that looks healthy is confirmed with the leaders of its partitions.</summary>
    static async Task<IReadOnlyList<Finding>> FindAsync(
        ActorClusterClient client, Members members, Partitions partitions, NodeReport[] nodes, CancellationToken ct)
    {
        var findings = ClusterFindings.Of(members, partitions, nodes);
        var canConfirm = members.Formed && Array.TrueForAll(nodes, node => node.Vitals is not null);
        if (!canConfirm || findings.Any(f => f.IsProblem)) return findings;
        try
        {
            return ClusterFindings.Of(members, partitions, nodes, ClusterFindings.Of(await client.DeadLetters.GetSummaryAsync(ct)));
        }
        catch (RequestFailedException e) when (!ct.IsCancellationRequested)
        {
            return ClusterFindings.Of(
                members, partitions, nodes, new Finding("dead letters", $"could not be counted: {e.Message}", "run the command again"));
        }
    }

    async Task<(Members Members, Partitions Partitions, NodeReport[] Nodes)> LookAsync(ActorClusterClient client, CancellationToken ct)
    {
        var members = await client.Admin.MembersAsync(ct);
        return (members, await client.Admin.PartitionsAsync(ct), await NodeReport.AskAsync(client, members, _time, ct));
    }

    int Tell(ParseResult parsed, Members members, DeploymentReport deployment, IReadOnlyList<Finding> findings)
    {
        var problems = findings.Count(f => f.IsProblem);
        if (_ctl.IsJson(parsed))
        {
            var (status, applications) = (problems == 0 ? "Well" : "NotWell", ApplicationJson.Of(deployment));
            _ctl.Output.WriteLine(JsonText.Of(new { status, cluster = members.ClusterId, toldBy = members.AnsweredBy, findings, applications }));
        }
        else
        {
            _ctl.Console.Write(FindingsGrid.Of(findings));
            _ctl.Output.WriteLine(
                problems switch { 0 => "No problems found.", 1 => "1 problem needs attention.", _ => $"{problems} problems need attention." });
        }

        return problems == 0 ? ActorCtl.Done : ActorCtl.NotWell;
    }

    /// <summary>
    /// Returns why a node's HTTP port is unreachable, or an empty string if it is reachable or is meant only for the node's own machine.
    /// </summary>
    async Task<string> TryHttpAsync(Member node, Dictionary<string, string> via, CancellationToken ct)
    {
        if (!HostPort.TryParse(via.GetValueOrDefault(node.HttpAddress, node.HttpAddress), out var http) || http.IsAnyAddress) return "";
        if (IsLoopback(http) && !(HostPort.TryParse(via.GetValueOrDefault(node.Address, node.Address), out var address) && IsLoopback(address)))
            return "";
        using var patience = new CancellationTokenSource(ConnectTime, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, ct);
        try
        {
            await using var connection = await Proto.Remote.HostConnector.ConnectAsync(http.Host, http.Port, _time, either.Token);
            return "";
        }
        catch (SocketException e)
        {
            return e.Message;
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return $"no connection within {ConnectTime.TotalSeconds:0} s";
        }
    }

    CertificateLife? OwnCertificate(ParseResult parsed)
    {
        if (_ctl.TlsOf(parsed) is not { } files) return null;
        using var certificate = X509CertificateLoader.LoadCertificateFromFile(files.Certificate);
        return new CertificateLife("actorctl", certificate.NotAfter);
    }

    static bool IsLoopback(HostPort place) =>
        place.Host is "localhost" || (System.Net.IPAddress.TryParse(place.Host, out var ip) && System.Net.IPAddress.IsLoopback(ip));
}
