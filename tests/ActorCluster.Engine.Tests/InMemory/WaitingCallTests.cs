using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.InMemory;

public interface ILatch : IGrain
{
    [Reentrant]
    Task<int> Wait();

    Task<string> Touch();

    Task Open();
}

/// <summary>A call that waits is retried by its caller, while the replies to later calls displace one another.</summary>
public sealed class WaitingCallTests : RuleTest
{
    [Theory]
    [InlineData("in-memory", 2_000, 1)]
    [InlineData("in-memory", 20, 100_000)]
    [InlineData("durable", 20, 100_000)]
    public void A_call_that_still_runs_gets_its_reply_however_many_others_have_returned(string kind, int calls, int replyLength) => Run(
        kinds => kinds.Add("in-memory", () => new InMemoryLatch(new(replyLength))).Add("durable", () => new DurableLatch(new(replyLength))),
        async () =>
        {
            var latch = Client.GetGrain<ILatch>("a", kind);
            var waiting = latch.Wait();
            for (var i = 0; i < calls / 20; i++) await InParallel(20, _ => latch.Touch());
            await Delay(2_500);
            await latch.Open();
            Assert.Equal(1, await waiting);
        });

    sealed class Latch(int replyLength)
    {
        readonly TaskCompletionSource _opened = new();
        int _runs;

        public async Task<int> Wait()
        {
            _runs++;
            await _opened.Task;
            return _runs;
        }

        public Task<string> Touch() => Task.FromResult(new string('x', replyLength));

        public Task Open() => Task.FromResult(_opened.TrySetResult());
    }

    sealed class InMemoryLatch(Latch latch) : InMemoryGrain, ILatch
    {
        public Task<int> Wait() => latch.Wait();

        public Task<string> Touch() => latch.Touch();

        public Task Open() => latch.Open();
    }

    sealed class DurableLatch(Latch latch) : Grain<Money>, ILatch
    {
        public Task<int> Wait() => latch.Wait();

        public Task<string> Touch()
        {
            State.Cents++;
            return latch.Touch();
        }

        public Task Open() => latch.Open();
    }
}
