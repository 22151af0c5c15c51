using System.Diagnostics;
using System.IO.Compression;
using ActorCluster.Grains;
using ActorCluster.Sql.Tests.Fixture;
using Npgsql;

namespace ActorCluster.Sql.Tests.Edits;

/// <summary>
/// Writes the folder "archive" and four mirrors of it: "stored" has the views of stored values (format 2), and "typed" has typed views (format 3).
/// Each is a SQLite file and a dump of the PostgreSQL schema "released_mirror". The mirrors have followed two versions of the classes, and hold
/// the members 0 to 3. A later point of the archive adds member 4 and roster 5, and changes member 1.
/// From 0.8.0 on, all mirrors have format 3, hold guest 2, and have applied the erasure of guest 1. The later point erases guest 2.
/// </summary>
[Collection(TestServers.Name)]
public class WriteMirrors(TestServers servers)
{
    const string Schema = "released_mirror";

    static readonly bool HasErasures = typeof(SqlMirror).Assembly.GetName().Version >= new Version(0, 8);

    [Fact]
    public async Task Write()
    {
        var folder = servers.NewFolder();
        var archive = Directory.CreateDirectory(Path.Combine(folder, "archive")).FullName;
        var mirrors = new Dictionary<string, TestDatabase[]>();
        foreach (var name in new[] { "stored", "typed" })
            mirrors[name] = [new(TestServers.Sqlite, Path.Combine(folder, $"{name}.db")), await servers.CreateAsync(TestServers.Postgres)];

        await using (var cluster = new Deployments(archive, hasApplicationNodes: false))
        {
            await cluster.DeployAsync(AddKinds<MemberV1>);
            for (var n = 0; n < 3; n++) await cluster.Grain("member", n).Write(n);
            await cluster.Client.GetGrain<IRoster>(-12, "roster").Enroll(0);
            for (var n = 1; n <= 2 && HasErasures; n++) await cluster.Grain("guest", n).Write(987_654_320 + n);
            await FollowAsync(cluster);

            await cluster.DeployAsync(AddKinds<MemberV2>);
            await cluster.Grain("member", 3).Write(3);
            await cluster.Client.GetGrain<IRoster>(9, "roster").Enroll(1);
            await EraseAsync(cluster, guest: 1);
            await FollowAsync(cluster);

            await cluster.Grain("member", 4).Write(4);
            await cluster.Grain("member", 1).Write(50);
            await cluster.Client.GetGrain<IRoster>(5, "roster").Enroll(2);
            await EraseAsync(cluster, guest: 2);
            await cluster.BackedUpAsync();
        }

        foreach (var (name, databases) in mirrors) await DumpAsync(databases[1], Path.Combine(folder, $"{name}.sql"));
        foreach (var file in Directory.GetFiles(folder, "*.lock")) File.Delete(file);
        ZipFile.CreateFromDirectory(folder, Environment.GetEnvironmentVariable("MIRRORS_ZIP")!, CompressionLevel.SmallestSize, false);

        async Task FollowAsync(Deployments cluster)
        {
            await cluster.BackedUpAsync();
            foreach (var (name, databases) in mirrors)
            {
                foreach (var database in databases)
                    await database.CopyAsync(archive, options => { options.TypedViews = name == "typed"; options.Indexes.Add("member=left"); });
            }
        }
    }

    static void AddKinds<TMember>(GrainKinds kinds)
        where TMember : class, IEditedState, new()
    {
        kinds.Add<EditedGrain<TMember>>("member").Add<RosterGrain<TMember>>("roster");
        if (HasErasures) kinds.Add<EditedGrain<MemberV1>>("guest");
    }

    static Task EraseAsync(Deployments cluster, int guest) => HasErasures
        ? Commands.SucceedsAsync("--seeds", cluster.Seed, "--timeout", "120", "erase", $"{Deployments.KeyOf(guest):N}", "--kind", "guest")
        : Task.CompletedTask;

    static async Task DumpAsync(TestDatabase database, string file)
    {
        var to = new NpgsqlConnectionStringBuilder(database.To);
        await database.QueryAsync($"ALTER SCHEMA {to.SearchPath} RENAME TO {Schema}");
        var url = $"postgresql://{to.Username}@{to.Host}:{to.Port}/{to.Database}";
        string[] arguments = ["--schema", Schema, "--inserts", "--no-owner", "--file", file, url];
        using var dump = Process.Start("pg_dump", arguments);
        await dump.WaitForExitAsync(Soon);
        Assert.Equal(0, dump.ExitCode);
        await database.QueryAsync($"DROP SCHEMA {Schema} CASCADE");
    }
}
