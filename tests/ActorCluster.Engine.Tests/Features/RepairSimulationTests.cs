using System.Text.Json;
using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Raft;

namespace ActorCluster.Engine.Tests.Features;

[Trait(Suite.Name, Suite.Full)]
public sealed class RepairSimulationTests : FeatureTest
{
    const int Deposits = 60;
    const int Repairs = 8;
    const int Bonus = 1_000;

    int _conflicts;

    [Fact]
    public void Repairs_and_turns_never_overwrite_each_other()
    {
        var coverage = Check(time => new GrainKinds().Add(Kind, () => new ProbeGrain([DepositSlowly], time)), async () =>
        {
            await AddOnceAsync("a", 1, "first");
            await Task.WhenAll(DepositAllAsync(), RepairAllAsync());
            Assert.Equal(1 + Deposits + (Repairs * Bonus), await BalanceAsync("a"));

            await DeleteAsync();
            Assert.Equal(0, await BalanceAsync("a"));
        });
        Assert.True(coverage.Counts["repair committed"] > Seeds * Repairs);
        Assert.True(_conflicts > 0, "No turn committed between an inspection and its repair, so the runs did not test the version check.");
    }

    /// <summary>The turn stays open, so that repairs commit between its read and its write.</summary>
    static Task DepositSlowly(ProbeGrain grain)
    {
        grain.State.Cents++;
        return grain.Delay(50);
    }

    async Task DepositAllAsync()
    {
        for (var i = 0; i < Deposits; i++) await RetryAsync(() => Cluster.Client().Once($"deposit{i}").Probe("a").Plain(0));
    }

    async Task RepairAllAsync()
    {
        for (var done = 0; done < Repairs; done++)
        {
            while (!await RetryAsync(() => TryAddBonusAsync(done))) _conflicts++;
            Assert.Equal(done + 1, await BalanceAsync("a") / Bonus);
            await Delay(Cluster.Random.Next(300));
        }
    }

    async Task DeleteAsync()
    {
        var attempts = 0;
        try
        {
            await RetryAsync(() =>
            {
                attempts++;
                return Cluster.Repair(1).DeleteStateAsync(Kind, "a", ifVersion: null);
            });
        }
        catch (RequestFailedException e) when (attempts > 1)
        {
            // An attempt with an unknown outcome has deleted it.
            Assert.Equal(ErrorCode.NotFound, e.Error);
        }
    }

    async Task<bool> TryAddBonusAsync(int done)
    {
        var details = await Cluster.Repair(1).InspectAsync(Kind, "a");
        var money = JsonSerializer.Deserialize<Money>(details.StateJson);
        Assert.NotNull(money);
        // An attempt with an unknown outcome may have added it.
        if (money.Cents / Bonus > done) return true;
        money.Cents += Bonus;
        try
        {
            await Cluster.Repair(1).ReplaceStateAsync(Kind, "a", JsonSerializer.Serialize(money), details.Version);
            return true;
        }
        catch (RequestFailedException e) when (e.Error == ErrorCode.PreconditionFailed)
        {
            return false;
        }
    }
}
