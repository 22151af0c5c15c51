using ActorCluster.Grains;
using ActorCluster.Sql.Tests.Fixture;

namespace ActorCluster.Sql.Tests.Edits;

public interface IRoster : IGrainWithIntegerKey
{
    Task Enroll(int seed);
}

public sealed class RosterGrain<TMember> : Grain<MemberInCents>, IRoster
    where TMember : class, IEditedState, new()
{
    readonly DurableList<TMember?> _waiting;

    public RosterGrain() => _waiting = GetList<TMember?>("waiting");

    DurableDictionary<Guid, TMember> Members => GetDictionary<Guid, TMember>("members");

    DurableQueue<Tier> Upgrades => GetQueue<Tier>("upgrades");

    DurableList<int> Today => GetList<int>($"day{TimeProvider.System.GetUtcNow().DayOfYear}");

    DurableList<int> Own => GetList<int>($"points{State.Points}");

    public Task Enroll(int seed)
    {
        var (member, next) = (new TMember(), new TMember());
        member.Write(seed);
        Members[Deployments.KeyOf(seed)] = member;
        _waiting.Add(next);
        _waiting.Add(null);
        Upgrades.Enqueue(Tier.Gold);
        Today.Add(seed);
        Own.Add(seed);
        return Task.CompletedTask;
    }
}

/// <summary>The views of collections follow the classes of their values.</summary>
[Collection(TestServers.Name)]
public class CollectionSchemaTests(TestServers servers)
{
    [Fact]
    public async Task Collections_with_constant_names_have_the_members_of_the_last_version()
    {
        await using var cluster = new Deployments(servers.NewFolder(), hasApplicationNodes: true);
        await cluster.DeployAsync(kinds => kinds.Add<RosterGrain<MemberV1>>("roster"));
        await cluster.Client.GetGrain<IRoster>(-12, "roster").Enroll(0);
        await cluster.DeployAsync(kinds => kinds.Add<RosterGrain<MemberV2>>("roster"));
        await cluster.Client.GetGrain<IRoster>(9, "roster").Enroll(1);

        var schema = Assert.Single((await cluster.BackedUpAsync()).Schemas);

        Assert.Equal(["members", "upgrades", "waiting"], schema.Collections.Select(values => values.Collection));
        foreach (var database in await servers.CreateEachAsync())
        {
            await database.CopyAsync(cluster.Archive);
            await database.ExpectAsync("SELECT identity_number, points FROM roster ORDER BY 1", "-12|0", "9|0");
            await database.ExpectAsync("SELECT points, currency, key = sponsor FROM roster__members ORDER BY key", "100|EUR|1", "1|EUR|0");
            await database.ExpectAsync("SELECT position, currency FROM roster__waiting WHERE identity_number < 0 ORDER BY 1", "0|EUR", "1|NULL");
            await database.ExpectAsync("SELECT DISTINCT value, value_name FROM roster__upgrades", "1|Gold");
            await database.ExpectAsync("SELECT sum(value) FROM roster__points0", "1");
        }
    }
}
