using System.Net;
using ActorCluster.Client.Backups;

namespace ActorCluster.Cluster.Tests.Transfer.Rewinds;

public sealed class ConditionalImportTests(TransferKinds node) : IClassFixture<TransferKinds>
{
    [Fact]
    public async Task An_export_with_versions_replaces_only_the_grains_that_have_not_changed_since()
    {
        var kind = node.NewKind();
        await node.Client.ImportAsync(kind, Lines.Of(kind, "a", 1) + Lines.Of(kind, "b", 1));
        var edited = (await node.RunAsync(["export", kind, "--with-versions"])).Output.Replace(":1}", ":50}", StringComparison.Ordinal);
        await node.Client.Shelf("b", kind).Add(5);

        var rejection = await Assert.ThrowsAsync<GrainImportException>(() => node.Client.ImportAsync(kind, edited, Lines.Replace));
        var result = await node.Client.ImportAsync(kind, edited, new() { Existing = ExistingGrains.Skip });

        Assert.Equal(("b", 0), (Assert.Single(rejection.Problems).Identity, rejection.Written));
        Assert.Equal((1, 1, "b"), (result.Replaced, result.Skipped, Assert.Single(result.Warnings).Identity));
        Assert.Equal((50, 6), (await node.Client.Shelf("a", kind).Total(), await node.Client.Shelf("b", kind).Total()));
    }

    [Fact]
    public async Task Lists_and_queries_filter_by_writer_and_time()
    {
        var kind = node.NewKind();
        var grains = node.Client.ListGrains(kind);
        await node.Client.ImportAsync(kind, Lines.Of(kind, "a", 1) + Lines.Of(kind, "b", 2));
        var last = (await grains.ToListAsync()).Max(grain => grain.ChangedAt).GetValueOrDefault().AddMilliseconds(1);
        await UntilAsync(() => TimeProvider.System.GetUtcNow() > last, () => "The clock has not advanced.");
        await node.Client.Shelf("b", kind).Add(1);
        await node.Client.Shelf("a", kind).Add(0);

        var changed = Assert.Single(await grains.ChangedSince(last).ToListAsync());
        Assert.Equal(("b", new ActorClusterOptions().ApplicationVersion), (changed.Identity, changed.ChangedBy));
        Assert.Equal((2, 0), (await grains.ChangedBy("(import)").CountAsync(), await grains.ChangedBy("(import)").ChangedSince(last).CountAsync()));
        Assert.Equal(1, await node.Client.Query<ShelfState>(kind).Where(state => state.Total > 0).ChangedSince(last).CountAsync());
        var (_, body) = await node.KindsApiAsync($"{kind}/grains?filter={Uri.EscapeDataString($"$changedAt < {last:O}")}");
        Assert.Matches("""\[{"identity":"a",[^}]*"changedBy":"\(import\)"}]""", body);
        Assert.Equal(HttpStatusCode.BadRequest, (await node.KindsApiAsync($"{kind}/grains?filter=$changed=1")).Status);
    }

    [Fact]
    public async Task A_rewind_from_a_single_backup_needs_an_operator_and_is_audited()
    {
        await node.Client.Shelf("audited").Add(1);
        var backup = await node.Client.Backups.TakeAsync(new BackupFolder(node.PathOf("backup")));
        await node.Client.Shelf("audited").Add(1);
        var at = DateTimeOffset.FromUnixTimeMilliseconds((long)backup.TakenMs);
        string[] rewind = ["restore", "shelf", "audited", "--from", node.PathOf("backup"), "--at", $"{at:O}"];

        Assert.NotEqual(0, (await node.RunAsync(rewind, token: "limited")).Code);
        Assert.Equal((2, 0), (await node.Client.Shelf("audited").Total(), (await node.RunAsync(rewind)).Code));

        Assert.Equal(1, await node.Client.Shelf("audited").Total());
        var what = $"rewind grains of kind 'shelf' to {BackupPoint.Format(at)} ";
        await UntilAsync(() => node.Client.Access.AuditAsync(), log => log.Any(entry => entry.What.StartsWith(what, StringComparison.Ordinal)));
    }
}
