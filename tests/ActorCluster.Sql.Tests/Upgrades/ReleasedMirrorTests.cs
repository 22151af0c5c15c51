using ActorCluster.Sql.Tests.Fixture;

namespace ActorCluster.Sql.Tests.Upgrades;

/// <summary>This build continues the databases of releases 0.7.0 and 0.8.0.</summary>
[Collection(TestServers.Name)]
public class ReleasedMirrorTests(TestServers servers)
{
    const string Sponsored = "SELECT count(*) FROM member JOIN member AS sponsor ON sponsor.identity = member.sponsor";

    public static TheoryData<string> Engines => TestServers.Engines;

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task A_database_with_typed_views_continues_without_a_full_load(string engine)
    {
        var (database, archive) = await ReleasedMirror.RestoreAsync(servers, engine, ReleasedMirror.Typed);
        await database.ExpectAsync($"SELECT format, ({Sponsored}), (SELECT sum(points) FROM member) FROM mirror_state", "3|4|303");

        var log = await database.CopyAsync(archive);

        Assert.DoesNotContain(MirrorLines.FullLoad, log);
        await database.ExpectAsync($"SELECT ({Sponsored}), sum(points), count(currency) FROM member", "5|257|5");
        await database.ExpectAsync("SELECT identity_number, points FROM roster__members ORDER BY 1", "-12|100", "5|2", "9|1");
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task A_database_that_release_0_8_wrote_without_typed_views_is_converted(string engine)
    {
        var (database, archive) = await ReleasedMirror.RestoreAsync(servers, engine, ReleasedMirror.Stored);
        await database.ExpectAsync($"SELECT format, ({Sponsored}), (SELECT count(*) FROM member) FROM mirror_state", "2|0|4");

        // That release kept the tables and the views of format 2, and marked them like this.
        await database.QueryAsync(
            "UPDATE mirror_state SET format = 3, settings = '04ed25f53fb5b300d26872a52750234a395854958b85934f8cd5e9a9a127ee7d'");

        var log = await database.CopyAsync(archive);

        Assert.Contains(MirrorLines.FullLoad, log);
        await database.ExpectAsync($"SELECT ({Sponsored}), sum(points), count(currency) FROM member", "5|257|5");
        await database.ExpectAsync("SELECT identity_number, points FROM roster__members ORDER BY 1", "-12|100", "5|2", "9|1");
    }
}
