using ActorCluster.Cli;
using ActorCluster.Grains;
using ActorCluster.Protocol;

namespace ActorCluster.Sql.Tests.Edits;

public sealed class WalletInEuros : IEditedState
{
    public int Euros { get; set; }

    public void Write(int seed) => Euros += seed;

    public string Read() => $"{Euros}";
}

public sealed class WalletInCents : IEditedState
{
    public int Cents { get; set; }

    public void Write(int seed) => Cents += 100 * seed;

    public string Read() => $"{Cents / 100}";
}

/// <summary>A kind returns to its earlier state version while the later release serves calls.</summary>
public sealed class RollbackTests : IDisposable
{
    const string Kind = "wallet";
    const int Wallets = 7;

    readonly DirectoryInfo _archive = Directory.CreateTempSubdirectory("actorcluster-rollback-");

    public void Dispose() => _archive.Delete(recursive: true);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_rollback_keeps_every_payment(bool hasApplicationNodes)
    {
        await using var cluster = new Deployments(_archive.FullName, hasApplicationNodes);
        await DeployCentsAsync(cluster, cents => new() { Euros = cents.Cents / 100 });
        await PayAllAsync();
        var (migrating, rounds) = (cluster.MigrateAsync(Kind, "--to", "0"), 1);
        for (; !migrating.IsCompleted; rounds++) await cluster.Grain(Kind, 0).Write(1);
        Assert.Contains("\"isRollbackSafe\":true", (await cluster.MigrateAsync(Kind, "--to", "0", "--json")).Output, StringComparison.Ordinal);
        Assert.Equal(ActorCtl.Done, (await migrating).Code);

        // Neither a restart, a new grain nor a repair stores the later version again.
        await DeployCentsAsync(cluster, cents => new() { Euros = cents.Cents / 100 });
        await PayAllAsync();
        await cluster.Grain(Kind, Wallets).Write(5);
        var identity = (await cluster.Client.ListGrains(Kind).ToPageAsync(ct: Soon)).Items[1].Identity;
        await cluster.Client.Repair.ReplaceStateAsync(Kind, identity, """{"Cents":900}""", ifVersion: null, ct: Soon);
        await cluster.DeployAsync(kinds => kinds.Add<EditedGrain<WalletInEuros>>(Kind));
        var balances = await Task.WhenAll(Enumerable.Range(0, Wallets + 1).Select(number => cluster.Grain(Kind, number).Read()));
        Assert.Equal([$"{rounds + 1}", "9", "2", "2", "2", "2", "2", "5"], balances);

        await DeployCentsAsync(cluster, revert: null);
        Assert.Equal(ActorCtl.Done, (await cluster.MigrateAsync(Kind)).Code);
        await PayAllAsync();
        Assert.Equal(1u, (await cluster.Client.Repair.InspectAsync(Kind, identity, Soon)).StateVersion);

        Task PayAllAsync() => Task.WhenAll(Enumerable.Range(0, Wallets).Select(number => cluster.Grain(Kind, number).Write(1)));
    }

    [Fact]
    public async Task A_state_that_cannot_be_converted_back_is_reported()
    {
        await using var cluster = new Deployments(_archive.FullName, hasApplicationNodes: false);
        await DeployCentsAsync(cluster, revert: null);
        var (code, output) = await cluster.MigrateAsync(Kind, "--to", "0");
        Assert.NotEqual(ActorCtl.Done, code);
        Assert.Contains("pass the reverse function", output, StringComparison.Ordinal);
        await cluster.Grain(Kind, 0).Write(-1);

        await DeployCentsAsync(cluster, cents => cents.Cents < 0 ? throw new InvalidOperationException("overdrawn") : new());
        (code, output) = await cluster.MigrateAsync(Kind, "--to", "0", "--json");
        Assert.Equal(ActorCtl.Failed, code);
        Assert.Contains("\"isRollbackSafe\":false", output, StringComparison.Ordinal);
        var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(() => cluster.Grain(Kind, 1).Write(-1));
        Assert.Equal(ErrorCode.GrainFailed, failure.Error);
    }

    [Fact]
    public async Task A_call_never_sees_what_the_reverse_function_has_left_out()
    {
        await using var cluster = new Deployments(_archive.FullName, hasApplicationNodes: false);
        await DeployCentsAsync(cluster, cents => new() { Euros = Math.Min(cents.Cents / 100, 10) });
        Assert.Equal(ActorCtl.Done, (await cluster.MigrateAsync(Kind, "--to", "0")).Code);
        var wallet = cluster.Grain(Kind, 0);

        await wallet.Write(15);
        Assert.Equal("10", await wallet.Read());
        await wallet.Write(-1);
        Assert.Equal("9", await wallet.Read());
    }

    [Fact]
    public async Task The_dry_run_of_an_import_reports_what_the_import_does()
    {
        await using var cluster = new Deployments(_archive.FullName, hasApplicationNodes: false);
        await DeployCentsAsync(cluster, cents => new() { Euros = cents.Cents / 100 });
        await cluster.Grain(Kind, 0).Write(1);
        using var export = new MemoryStream();
        await cluster.Client.Transfer.ExportAsync(Kind, export, ct: Soon);
        Assert.Equal(ActorCtl.Done, (await cluster.MigrateAsync(Kind, "--to", "0")).Code);

        var rejected = await Assert.ThrowsAnyAsync<RequestFailedException>(() => ImportAsync(isDryRun: false));
        Assert.Contains("is stored in state version 0", rejected.Message, StringComparison.Ordinal);
        Assert.Equal(rejected.Message, (await Assert.ThrowsAnyAsync<RequestFailedException>(() => ImportAsync(isDryRun: true))).Message);

        Assert.Equal(ActorCtl.Done, (await cluster.MigrateAsync(Kind)).Code);
        Assert.Equal((1, 1), ((await ImportAsync(isDryRun: true)).Replaced, (await ImportAsync(isDryRun: false)).Replaced));

        Task<GrainImportResult> ImportAsync(bool isDryRun)
        {
            export.Position = 0;
            return cluster.Client.Transfer.ImportAsync(Kind, export, new() { Existing = ExistingGrains.Replace, DryRun = isDryRun }, Soon);
        }
    }

    static Task DeployCentsAsync(Deployments cluster, Func<WalletInCents, WalletInEuros>? revert) => cluster.DeployAsync(kinds => kinds
        .Add<EditedGrain<WalletInCents>>(Kind, new GrainKindOptions().MigrateFrom(0, euros => new() { Cents = 100 * euros.Euros }, revert)));
}
