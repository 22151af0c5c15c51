using ActorCluster.Sql.Tests.Fixture;

namespace ActorCluster.Sql.Tests.Upgrades;

/// <summary>This build continues the databases of release 0.8.0, which have applied one erasure and are followed by another.</summary>
[Collection(TestServers.Name)]
public class ErasedMirrorTests(TestServers servers)
{
    const string Sponsored = "SELECT count(*) FROM member JOIN member AS sponsor ON sponsor.identity = member.sponsor";

    /// <summary>The zip code of the second guest.</summary>
    const string Zip = "1011987654322";

    public static IEnumerable<object[]> Databases =>
        from engine in TestServers.HasPostgres ? [TestServers.Sqlite, TestServers.Postgres] : new[] { TestServers.Sqlite }
        from views in new[] { ReleasedMirror.Stored, ReleasedMirror.Typed }
        select new object[] { engine, views };

    [Theory]
    [MemberData(nameof(Databases))]
    public async Task A_database_continues_and_loses_the_erased_grain(string engine, string views)
    {
        var (database, archive) = await ReleasedMirror.RestoreAsync(servers, engine, views, "0.8.0");
        await database.ExpectAsync("SELECT format, (SELECT count(*) FROM member) FROM mirror_state", "3|4");
        await database.ExpectAsync("SELECT identity FROM guest_grains", $"{Edits.Deployments.KeyOf(2):N}");
        if (database.IsSqlite) Assert.Contains(Zip, await File.ReadAllTextAsync(database.To, Soon), StringComparison.Ordinal);

        var log = await database.CopyAsync(archive);

        // Only the conversion to typed views needs a full load.
        Assert.Equal(views == ReleasedMirror.Stored, log.Contains(MirrorLines.FullLoad, StringComparison.Ordinal));
        await database.ExpectAsync($"SELECT ({Sponsored}), sum(points), count(currency) FROM member", "5|257|5");
        await database.ExpectAsync("SELECT identity_number, points FROM roster__members ORDER BY 1", "-12|100", "5|2", "9|1");
        await database.ExpectAsync("SELECT identity FROM guest_grains");
        if (database.IsSqlite) Assert.DoesNotContain(Zip, await File.ReadAllTextAsync(database.To, Soon), StringComparison.Ordinal);
    }
}
