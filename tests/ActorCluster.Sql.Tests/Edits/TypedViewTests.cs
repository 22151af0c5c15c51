using ActorCluster.Cli;
using ActorCluster.Grains;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Sql.Tests.Fixture;

namespace ActorCluster.Sql.Tests.Edits;

/// <summary>Nodes publish their schemas with the backup, and the views follow them.</summary>
[Collection(TestServers.Name)]
public class TypedViewTests(TestServers servers)
{
    const string Sponsored = "SELECT count(*) FROM member JOIN member AS sponsor ON sponsor.identity = member.sponsor";

    [Fact]
    public async Task With_default_settings_a_Guid_joins_the_grain_that_has_it_as_its_key()
    {
        await using var cluster = await StartAsync(hasApplicationNodes: false, grains: 3);
        foreach (var database in await servers.CreateEachAsync())
        {
            await database.CopyAsync(cluster.Archive);
            await database.ExpectAsync(Sponsored, "3");
        }

        foreach (var database in await servers.CreateEachAsync())
        {
            await Commands.SucceedsAsync(["mirror", cluster.Archive, "--to", database.To, "--at", "0s ago"]);
            await database.ExpectAsync(Sponsored, "3");
        }
    }

    [Fact]
    public async Task The_first_schema_of_a_kind_also_waits_until_no_view_of_a_user_is_in_its_way()
    {
        const string key = "0123456789abcdef0123456789abcdef", sale = """{"Customer":"01234567-89ab-cdef-0123-456789abcdef"}""";
        const string joined = "SELECT count(*) FROM sale JOIN customer ON customer.identity = sale.customer";
        foreach (var database in await servers.CreateEachAsync())
        {
            var archive = new ScriptedArchive(servers.NewFolder()) { Schemas = { new() { Kind = "sale", Key = SchemaKey.Guid } } };
            await archive.AddAsync(ScriptedArchive.State("customer", key, "{}"), ScriptedArchive.State("sale", key, sale));
            await database.CopyAsync(archive.Folder);
            await database.QueryAsync($"CREATE VIEW best AS SELECT 1 AS one FROM customer WHERE identity = '{key}'");
            archive.Schemas.Add(new() { Kind = "customer", Key = SchemaKey.Guid });
            await archive.AddPointAsync();

            var error = await Assert.ThrowsAsync<SqlMirrorException>(() => database.CopyAsync(archive.Folder));

            Assert.Contains("wrong results: best. ", error.Message);
            await database.ExpectAsync("SELECT one FROM best", "1");
            await database.QueryAsync("DROP VIEW best");
            await database.CopyAsync(archive.Folder);
            await database.ExpectAsync(joined, "1");
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_views_follow_the_classes(bool hasApplicationNodes)
    {
        await using var cluster = await StartAsync(hasApplicationNodes, grains: 3);
        var databases = await servers.CreateEachAsync();
        foreach (var database in databases)
        {
            await database.CopyAsync(cluster.Archive);
            await database.QueryAsync("CREATE VIEW report AS SELECT identity, points, tier, zip FROM member");
        }

        await cluster.DeployAsync(kinds => kinds.Add<EditedGrain<MemberV2>>("member"));
        await cluster.Grain("member", 3).Write(1);
        await cluster.BackedUpAsync();
        var added = await servers.CreateEachAsync();
        foreach (var database in databases.Concat(added))
        {
            await database.CopyAsync(cluster.Archive);
            await database.ExpectAsync(Sponsored, "4");
            await database.ExpectAsync("SELECT count(*), sum(points) FROM member WHERE NOT is_blocked AND currency = 'EUR'", "4|301");
            await database.ExpectAsync("SELECT zip, tier FROM member WHERE tier_name = 'Gold'", "10111|1");
            await database.ExpectAsync("SELECT count(token), sum(wealth_number), sum(quoted_number), min(roles ->> 0) FROM member", "1|0|28|a");
            await database.ExpectAsync("SELECT count(*) FROM member JOIN member_grains AS stored ON stored.identity = identity_text", "4");
            await database.ExpectAsync("SELECT kind FROM mirror_kinds WHERE notes LIKE '%points%'");
            if (!database.IsSqlite) await database.ExpectAsync("SELECT DISTINCT \"left\"::text FROM member", "-infinity");
        }

        foreach (var database in databases) await database.ExpectAsync("SELECT sum(points), max(zip) FROM report", "301|10112");
        await added[0].ExpectAsync(
            "SELECT group_concat(name, ' ') FROM pragma_table_info('member')",
            "identity changed_at state_version sponsor tier left zip is_blocked currency token friend wealth_number wealth_text roles points "
                + "tier_name friend_identity identity_text quoted_number quoted_text");
    }

    [Fact]
    public async Task The_schema_is_that_of_the_last_deployment_and_outlasts_its_nodes()
    {
        await using var cluster = await StartAsync(hasApplicationNodes: true, grains: 1);
        var first = Assert.Single((await cluster.BackedUpAsync()).Schemas);

        // No grain changes, so only the schema causes these points.
        await using (await cluster.AttachAsync(kinds => kinds.Add<EditedGrain<MemberWithCallback>>("member")))
        {
            var canary = await UntilAsync(cluster.BackedUpAsync, point => !point.Schemas.Contains(first));
            Assert.Equal([("Points", ""), ("Bonus", "")], canary.Schemas[0].State.Members.Select(member => (member.Name, member.InitialJson)));
        }

        await UntilAsync(cluster.BackedUpAsync, point => point.Schemas.Contains(first));
        await cluster.DeployAsync(kinds => kinds.Add<EditedGrain<MemberV2>>("other"));
        Assert.Equal(first, (await cluster.BackedUpAsync()).Schemas[0]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task States_of_an_older_version_are_null_until_the_command_has_stored_their_migrations(bool hasApplicationNodes)
    {
        const string query = "SELECT count(*), count(points), sum(points) FROM member";
        await using var cluster = await StartAsync(hasApplicationNodes, grains: 40);
        if (hasApplicationNodes)
        {
            await using var canary = await cluster.AttachAsync(kinds => AddCents(kinds, "none"));
            Assert.Contains("finish the deployment", (await cluster.MigrateAsync("member")).Output);
        }

        await cluster.DeployAsync(kinds => AddCents(kinds, failsFor: "10117"));
        await cluster.Grain("member", 0).Write(5);
        await cluster.BackedUpAsync();
        var databases = await servers.CreateEachAsync();
        foreach (var database in databases)
        {
            Assert.Contains("actorctl grain migrate", await database.CopyAsync(cluster.Archive));
            await database.ExpectAsync(query, "40|1|5");
        }

        // This grain is active with a migrated state that it has not stored.
        Assert.Equal("10000", await cluster.Grain("member", 1).Read());
        var (code, output) = await cluster.MigrateAsync("member", "--rate", "1000");
        Assert.Equal(ActorCtl.Failed, code);
        Assert.Contains($"member/{Deployments.KeyOf(7):N}: invalid state of kind 'member': no such zip", output);
        Assert.Contains("Migrated 38 of 40 grains. 1 cannot be migrated.", output);
        Assert.Equal("10000", await cluster.Grain("member", 1).Read());

        await cluster.DeployAsync(kinds => AddCents(kinds, "none"));
        (code, output) = await cluster.MigrateAsync("member");
        Assert.True(code == ActorCtl.Done && output.Contains("Migrated 1 of 40 grains.", StringComparison.Ordinal), output);
        await cluster.BackedUpAsync();
        foreach (var database in databases)
        {
            await database.CopyAsync(cluster.Archive);
            await database.ExpectAsync(query, "40|40|390005");
            await database.ExpectAsync("SELECT notes FROM mirror_kinds WHERE kind = 'member'", "");
        }

        static void AddCents(GrainKinds kinds, string failsFor) => kinds.Add<EditedGrain<MemberInCents>>(
            "member",
            new GrainKindOptions().MigrateFrom<MemberV1, MemberInCents>(
                0, old => old.Zip == failsFor ? throw new FormatException("no such zip") : new() { Points = old.Points * 100 }));
    }

    async Task<Deployments> StartAsync(bool hasApplicationNodes, int grains)
    {
        var cluster = new Deployments(servers.NewFolder(), hasApplicationNodes);
        await cluster.DeployAsync(kinds => kinds.Add<EditedGrain<MemberV1>>("member"));
        await Task.WhenAll(Enumerable.Range(0, grains).Select(n => cluster.Grain("member", n).Write(n)));
        await cluster.BackedUpAsync();
        return cluster;
    }
}
