using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Grains;

/// <summary>Lambdas that run later than they seem to: those of Send and Remind, and deferred queries in replies.</summary>
public sealed class LambdaTests : IDisposable
{
    readonly GrainTest _test = GrainTest.Of<LambdaRelayGrain>("a");

    public void Dispose() => _test.Dispose();

    [Theory]
    [InlineData("awaits each", 3)]
    [InlineData("awaits all", 2)]
    public async Task Send_records_every_call_of_its_lambda(string how, int calls)
    {
        await _test.LambdaRelay("a").Act(how);
        _test.Deliver();
        Assert.Equal(Enumerable.Range(0, calls), await _test.LambdaRelay("b").Received());
    }

    [Theory]
    [InlineData("awaits a delay", "awaits something other than a grain call")]
    [InlineData("awaits a result", "the code after that await would not run")]
    [InlineData("throws", "as planned")]
    [InlineData("reminds twice", "exactly one call")]
    [InlineData("reminds never", "finite delay")]
    public async Task A_lambda_whose_calls_cannot_all_be_recorded_fails_the_turn(string how, string cause)
    {
        var error = await Assert.ThrowsAnyAsync<RequestFailedException>(() => _test.LambdaRelay("a").Act(how));
        Assert.Contains(cause, error.Message, StringComparison.Ordinal);
        Assert.Empty(_test.Sent);
        Assert.Empty(_test.Reminders);
    }

    [Fact]
    public async Task A_deferred_query_in_a_reply_can_read_State()
    {
        await _test.LambdaRelay("a").Note(0);
        await _test.LambdaRelay("a").Note(0);
        Assert.Equal([0, 1], await _test.LambdaRelay("a").Received());
    }
}

public interface ILambdaRelay : IGrain
{
    Task Act(string how);

    Task Note(int number);

    Task<int> NoteAndCount();

    Task<IEnumerable<int>> Received();
}

public sealed class LambdaRelayState
{
    public int Count { get; set; }
}

public sealed class LambdaRelayGrain : Grain<LambdaRelayState>, ILambdaRelay
{
    public Task Act(string how)
    {
        if (how == "reminds twice") Remind("twice", TimeSpan.FromMinutes(1), async grains => await NoteAsync(grains.LambdaRelay(Identity), 2));
        else if (how == "reminds never") Remind("never", Timeout.InfiniteTimeSpan, grains => grains.LambdaRelay(Identity).Note(0));
        else Send(async grains => await ActAsync(grains.LambdaRelay("b"), how));
        return Task.CompletedTask;
    }

    public Task Note(int number) => NoteAndCount();

    public Task<int> NoteAndCount() => Task.FromResult(++State.Count);

    public Task<IEnumerable<int>> Received() => Task.FromResult(Enumerable.Range(0, 10).Where(number => number < State.Count));

    static async Task ActAsync(ILambdaRelay other, string how)
    {
        if (how == "awaits each") await NoteAsync(other, 3);
        else if (how == "awaits all") await Task.WhenAll(other.Note(0), other.Note(1));
        else if (how == "awaits a result") await other.NoteAndCount();
        else await other.Note(0);
        if (how == "awaits a delay") await Task.Yield();
        if (how == "throws") throw new InvalidOperationException("as planned");
    }

    static async Task NoteAsync(ILambdaRelay other, int times)
    {
        for (var i = 0; i < times; i++) await other.Note(i);
    }
}
