using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Load;

/// <summary>Work that has ended keeps no memory.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class RetentionTests : RuleTest
{
    [Fact]
    public void A_stream_that_its_reader_leaves_early_is_released()
    {
        var buffers = new List<WeakReference>();
        Run(kinds => kinds.Add("faucet", () => new Faucet(buffers)), async () =>
        {
            for (var i = 0; i < 5; i++) await Client.Faucet($"{i}").Read().FirstAsync();
            await Delay(20_000);
            GC.Collect();
            Assert.Equal((5, 0), (buffers.Count, buffers.Count(buffer => buffer.IsAlive)));
        });
    }

    [Fact]
    public async Task A_simulation_that_has_ended_is_released()
    {
        var runs = new List<WeakReference>();
        for (var i = 0; i < 3; i++)
        {
            Run(async () =>
            {
                runs.Add(new WeakReference(Cluster.Run));
                await Probe("a").Transactional(Script(me => me.Probe("b").Add(1)));
            });
        }

        await UntilAsync(() =>
        {
            GC.Collect();
            return !runs[1].IsAlive;
        });
    }

    sealed class Faucet(List<WeakReference> buffers) : Grain<Money>, IFaucet
    {
        public IAsyncEnumerable<int> Read()
        {
            var buffer = new int[10_000];
            buffers.Add(new WeakReference(buffer));
            return buffer.ToAsyncEnumerable();
        }
    }
}

[Grain("faucet")]
public interface IFaucet : IGrain
{
    [ReadOnly]
    IAsyncEnumerable<int> Read();
}
