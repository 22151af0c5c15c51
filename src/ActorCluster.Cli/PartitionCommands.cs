using System.CommandLine;
using System.Globalization;
using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Cli;

/// <summary><c>actorctl partitions</c> lists the partitions and changes them manually.</summary>
sealed class PartitionCommands
{
    readonly TextWriter _output;
    readonly Option<bool> _json;
    readonly Argument<uint> _partition = new("partition") { Description = "number of the partition" };
    readonly Option<string?> _at =
        new("--at") { Description = "first hash of the new partition, in hexadecimal digits (default: the middle)", HelpName = "HASH" };
    readonly Option<string> _to =
        new("--to") { Description = "name, cluster address or uid of the node that receives the replica", HelpName = "NODE", Required = true };
    readonly Option<string?> _from = new("--from") { Description = "node that loses its replica (default: the last one listed)", HelpName = "NODE" };
    readonly Option<string> _on =
        new("--on") { Description = "node that becomes the leader; it must have a replica", HelpName = "NODE", Required = true };

    public PartitionCommands(
        TextWriter output, Option<bool> json, ClusterCommand command, Func<ActorClusterClient, ParseResult, CancellationToken, Task<int>> show)
    {
        (_output, _json) = (output, json);
        _at.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && !TryParse(token.Value, out _))
                result.AddError("--at must be a nonzero number of up to 16 hexadecimal digits");
        });
        Root = command("partitions", "shows the partition map with leaders, sizes, load and changes in progress", show);
        Root.Subcommands.Add(command("split", "splits a partition in two while it serves requests", (client, parsed, ct) =>
            ChangeAsync(
                client, parsed, new ChangePartition { SplitAt = parsed.GetValue(_at) is { } at && TryParse(at, out var hash) ? hash : 0 }, ct),
                _partition, _at));
        Root.Subcommands.Add(command(
            "merge",
            "merges a partition with the next one while both serve requests; both must result from splits of the same partition",
            (client, parsed, ct) => ChangeAsync(client, parsed, new ChangePartition { MergeNext = true }, ct), _partition));
        Root.Subcommands.Add(command("move", "moves a replica to another node", (client, parsed, ct) =>
            ChangeAsync(client, parsed, new ChangePartition { MoveTo = parsed.GetRequiredValue(_to), MoveFrom = parsed.GetValue(_from) ?? "" }, ct),
                _partition, _to, _from));
        Root.Subcommands.Add(command("lead", "makes another replica the partition's leader from now on", (client, parsed, ct) =>
            ChangeAsync(client, parsed, new ChangePartition { LeadOn = parsed.GetRequiredValue(_on) }, ct), _partition, _on));
        Root.Subcommands.Add(command("reset-time", "sets back the time of partitions that a wrong clock has advanced", ResetTimeAsync));
    }

    public Command Root { get; }

    async Task<int> ChangeAsync(ActorClusterClient client, ParseResult parsed, ChangePartition change, CancellationToken ct)
    {
        change.Partition = parsed.GetValue(_partition);
        var changed = await client.Admin.ChangePartitionAsync(change, ct);
        await _output.WriteLineAsync(parsed.GetValue(_json)
            ? ProtobufJson.ToText(changed, indented: true)
            : change.HasLeadOn ? string.Create(CultureInfo.InvariantCulture, $"{change.LeadOn} leads partition {change.Partition}.")
            : string.Create(
                CultureInfo.InvariantCulture,
                $"Committed in version {changed.MapVersion} of the partition map. \"actorctl partitions\" shows the progress."));
        return ActorCtl.Done;
    }

    /// <summary>Retries until a pass finds all partitions correct, because leaders change and transactions carry a wrong time to others.</summary>
    async Task<int> ResetTimeAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        const int maxPasses = 10;
        var reset = new SortedSet<uint>();
        for (var pass = 1; ; pass++)
        {
            var open = (await client.Admin.PartitionsAsync(ct)).Partitions_.Select(info => info.Partition.Id).ToHashSet();
            var members = (await client.Admin.MembersAsync(ct)).Members_.Where(member => member.State is MemberState.Up or MemberState.Leaving);
            foreach (var result in await Task.WhenAll(members.Select(member => client.Admin.ResetPartitionTimeAsync(member.Address, ct))))
            {
                reset.UnionWith(result.Reset);
                open.ExceptWith(result.Correct);
            }

            if (open.Count == 0) break;
            if (pass == maxPasses)
                throw new OutcomeUnknownException(ErrorCode.NoQuorum, $"partitions {string.Join(", ", open)} have no leader or are still ahead");
        }

        await _output.WriteLineAsync(parsed.GetValue(_json)
            ? ProtobufJson.ToText(new PartitionTimeReset { Reset = { reset } }, indented: true)
            : $"All partitions have the cluster's time. Set back: {(reset.Count == 0 ? "none" : string.Join(", ", reset))}.");
        return ActorCtl.Done;
    }

    static bool TryParse(string text, out ulong hash) =>
        ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out hash) && hash > 0;
}
