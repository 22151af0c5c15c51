using System.Data.Common;
using System.Net;
using ActorCluster.Benchmarks.Systems;
using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Sql.Tests.Fixture;
using ActorCluster.Testing.Transactions;
using Npgsql;
using Xunit.Abstractions;

namespace ActorCluster.Sql.Tests;

/// <summary>
/// Moves money between purses in transactions, while nodes, followers and PostgreSQL are killed and partitions split. By default, there is one
/// node and one round of faults. MIRROR_ROUNDS sets more rounds, which run with three nodes.
/// </summary>
[Collection(TestServers.Name)]
public sealed class BankTests(TestServers servers, ITestOutputHelper output) : IDisposable
{
    const int Purses = 30;
    const int Payers = 3;
    const int SignalTerminate = 15;

    static readonly int Rounds = Sweep.Size("MIRROR_ROUNDS", usual: 1, large: 8);

    readonly string _folder = servers.NewFolder();
    readonly string _archive = servers.NewFolder();
    readonly List<ServerProcess> _processes = [];
    readonly CancellationTokenSource _stop = new();
    int _payments;
    int _audits;

    [PostgresFact]
    public async Task The_sum_of_all_balances_is_constant_in_every_query_and_the_mirror_ends_equal_to_an_export()
    {
        var seeds = Ports.TakeAddresses(Rounds > 1 ? 3 : 1);
        var nodes = seeds.Select((address, i) => Start($"n{i}", "tests/Programs/PurseNode", "PurseNode.dll",
        [
            "node", "--name", $"n{i}", "--listen", address, "--seeds", string.Join(',', seeds), "--expect", $"{seeds.Length}", "--partitions", "3",
            "--data", Path.Combine(_folder, $"n{i}"), "--backup-to", _archive, "--backup-interval", "500ms", "--request-timeout", "60s",
        ])).ToArray();
        await using var client = await ActorClusterClient.ConnectAsync(seeds, new() { RequestTimeout = WaitTimeout });
        await Task.WhenAll(Enumerable.Range(0, Purses).Select(i => client.Purse($"p{i}").Add(1)));
        await Shop.BackedUpAsync(client, _archive);
        var mirrors = await servers.CreateEachAsync();
        foreach (var mirror in mirrors) await mirror.CopyAsync(_archive);
        var followers = mirrors
            .Select((mirror, i) => Start($"f{i}", "src/ActorCluster.Cli", "actorctl.dll", ["mirror", _archive, "--to", mirror.To]))
            .ToArray();
        Task[] work = [.. Enumerable.Range(0, Payers).Select(_ => PayAsync(client)), .. mirrors.Select(AuditAsync)];

        for (var round = 0; round < Rounds; round++)
        {
            await ProgressAsync();
            await (round % 4 == 3 ? Partitions.MergeAsync(client) : Partitions.SplitAsync(client));
            await ProgressAsync();
            foreach (var follower in followers) Restart(follower);
            Restart(nodes[round % nodes.Length]);
            await ProgressAsync();
            await servers.Server.CrashAsync();
            await servers.Server.RestartAsync(Soon);
        }

        await ProgressAsync();
        await _stop.CancelAsync();
        await Task.WhenAll(work).WaitAsync(2 * WaitTimeout);

        // This transaction waits for any whose caller has timed out.
        await client.RunTransactionAsync(() => Task.WhenAll(Enumerable.Range(0, Purses).Select(i => client.Purse($"p{i}").Append(-1))));
        await CaughtUpAsync(await Shop.BackedUpAsync(client, _archive));
        foreach (var mirror in mirrors) await Exports.AssertEqualAsync(client, "purse", mirror);
        Assert.All(followers, follower => Assert.DoesNotContain(MirrorLines.FullLoad, File.ReadAllText(follower.LogFile)));

        // SIGTERM closes the database, which leaves SQLite with a single file.
        followers[0].Signal(SignalTerminate);
        await UntilAsync(() => !followers[0].IsRunning, Logs);
        Assert.False(File.Exists($"{mirrors[0].To}-wal"));
        output.WriteLine($"{_payments} payments, {_audits} audits");

        // Waits until further payments have reached both databases.
        async Task ProgressAsync()
        {
            var wanted = Volatile.Read(ref _payments) + 20;
            await UntilAsync(() => Volatile.Read(ref _payments) >= wanted || work.Any(task => task.IsCompleted), Logs);
            foreach (var failed in work.Where(task => task.IsCompleted)) await failed;
            await CaughtUpAsync((await new Client.Backups.Archive(new Client.Backups.BackupFolder(_archive)).RequireRangeAsync(Soon)).Last + 1);
        }

        async Task CaughtUpAsync(ulong point)
        {
            foreach (var mirror in mirrors)
            {
                await UntilAsync(async () =>
                {
                    foreach (var failed in work.Where(task => task.IsFaulted)) await failed;
                    await Task.Delay(250);
                    return await mirror.OneAsync($"SELECT point >= {point} FROM mirror_status") == "1";
                }, Logs);
            }
        }
    }

    public void Dispose()
    {
        _stop.Cancel();
        foreach (var process in _processes) process.Dispose();
    }

    static void Restart(ServerProcess process)
    {
        process.ThrowIfEnded();
        process.Kill();
        process.Start();
    }

    string Logs() => string.Join('\n', _processes.SelectMany(process => process.LogTail().Select(line => $"{process.Name}: {line}")));

    ServerProcess Start(string name, string project, string assembly, string[] arguments)
    {
        var path = Programs.PathOf(project, assembly);
        var log = Path.Combine(_folder, $"{name}.log");

        // These processes are too short-lived to gain from compiling their methods a second time.
        string[] command = ["DOTNET_TC_CallCountThreshold=FFFF", "DOTNET_TieredPGO=0", "dotnet", path, .. arguments];
        var process = new ServerProcess(name, new IPEndPoint(IPAddress.Loopback, 0), log, "env", command);
        _processes.Add(process);
        process.Start();
        return process;
    }

    async Task PayAsync(ActorClusterClient client)
    {
        while (!_stop.IsCancellationRequested)
        {
            var payer = Random.Shared.Next(Purses);
            var (from, to) = (client.Purse($"p{payer}"), client.Purse($"p{(payer + Random.Shared.Next(1, Purses)) % Purses}"));
            var amount = Random.Shared.Next(1, 10);
            try
            {
                await client.RunTransactionAsync(() => Task.WhenAll(from.Add(-amount), from.Append(-amount), to.Add(amount), to.Append(amount)));
                Interlocked.Increment(ref _payments);
            }
            catch (Exception e) when (e is OverdrawnException or RequestFailedException)
            {
                // Whether or not the payment has committed, the sum stays the same.
                await Task.Delay(100);
            }

            await Task.Delay(Rounds > 1 ? 5 : 100);
        }
    }

    async Task AuditAsync(TestDatabase mirror)
    {
        while (!_stop.IsCancellationRequested)
        {
            await Task.Delay(Rounds > 1 ? 100 : 500);
            try
            {
                await mirror.ExpectAsync("SELECT count(*), sum(balance) FROM purse", $"{Purses}|{Purses * (PurseState.Opening + 1)}");
                Interlocked.Increment(ref _audits);
            }
            catch (DbException e) when (e is NpgsqlException and (not PostgresException or { IsTransient: true }))
            {
                output.WriteLine($"PostgreSQL is down: {e.Message}");
            }
        }
    }
}
