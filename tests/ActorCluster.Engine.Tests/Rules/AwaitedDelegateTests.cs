using ActorCluster.Engine.Tests.Grains;
using ActorCluster.Engine.Tests.Topics;
using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Rules;

/// <summary>The runtime awaits a handler that returns a <see cref="ValueTask"/>, and observes the task of a lambda that records calls.</summary>
public sealed class AwaitedDelegateTests : RuleTest
{
    static readonly KeyedTopic Topic = new("sales") { Shards = 1 };

    [Theory]
    [InlineData("event")]
    [InlineData("batch")]
    [InlineData("message")]
    [InlineData("timer")]
    [InlineData("timer with a token")]
    public void A_handler_that_returns_a_ValueTask_is_awaited(string trigger) => Run(kinds => kinds.Add<BookingGrain>("booking"), async () =>
    {
        await Client.SubscribeAsync("sales", "booking", "a");
        await (trigger switch
        {
            "event" => Client.PublishAsync("sales", new Posting("test", 1)),
            "batch" => Client.PublishAsync(Topic, "a", new Posting("test", 1)),
            "message" => Client.PublishAsync("sales", new Expire()),
            _ => Client.Booking("a").Act(trigger),
        });
        await Delay(5_000);

        Assert.Equal(1, Cluster.State<Money>("booking", "a").Cents);
    });

    [Fact]
    public void The_other_base_classes_await_a_ValueTask_too()
    {
        using var test = GrainTest.Of<ProtobufBookingGrain>();
        test.Call<Google.Protobuf.WellKnownTypes.Empty>(new Expire());
        Assert.Equal(1, test.State<Total>().Price);

        using var inMemory = GrainTest.Of<FailingInMemoryGrain>();
        var failure = Assert.ThrowsAny<RequestFailedException>(() => inMemory.Call<Google.Protobuf.WellKnownTypes.Empty>(new Expire()));
        Assert.Contains("as planned", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Send_publishes_all_events_of_a_large_batch() => Run(kinds => kinds.Add("view", () => new ViewGrain(Topic)), async () =>
    {
        var events = Enumerable.Range(0, 600).Select(number => new KeyedEvent("a", new Posting("test", number, new string('x', 200))));
        await Probe("a").Plain(Script(me => me.Send(to => to.PublishAsync(Topic, events))));
        await Delay(10_000);

        Assert.Equal(Enumerable.Range(0, 600), Cluster.State<ViewState>("view", "a").Postings.Select(posting => posting.Number));
    });

    [Theory]
    [MemberData(nameof(RecordersAndFaults))]
    public async Task A_helper_whose_calls_cannot_all_be_recorded_fails_the_turn(string recorder, string fault)
    {
        using var test = GrainTest.Of<BookingGrain>("a");
        var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(() => test.Booking("a").Record(recorder, fault));

        Assert.Contains(fault, failure.Message, StringComparison.Ordinal);
        Assert.Empty(test.Sent);
        Assert.Empty(test.Reminders);
    }

    public static IEnumerable<object[]> RecordersAndFaults() =>
        from recorder in (string[])["Send", "Send with an action", "Remind", "RemindAt", "RemindEvery", "RemindByCalendar", "StartTimer"]
        from fault in (string[])["as planned", "awaits something other"]
        select new object[] { recorder, fault };

    sealed class BookingGrain : Grain<Money>, IBooking
    {
        static readonly TimeSpan Soon = TimeSpan.FromSeconds(1);

        public BookingGrain()
        {
            OnEvent<Posting>(_ => BookAsync());
            OnEvents<Posting>(Topic, _ => BookAsync());
            On<Expire>(_ => BookAsync());
        }

        public Task Act(string how)
        {
            if (how == "timer") StartTimer(Soon, Timeout.InfiniteTimeSpan, () => BookAsync());
            if (how == "timer with a token") StartTimer(Soon, Timeout.InfiniteTimeSpan, _ => BookAsync());
            return Task.CompletedTask;
        }

        public Task Record(string recorder, string fault)
        {
            if (recorder == "Send") Send(to => CallAndFailAsync(to, fault));
#pragma warning disable ACTOR070, MA0147 // In a program that was compiled against release 0.4.0, an async lambda is an action.
            if (recorder == "Send with an action") Send(async void (to) => await CallAndFailAsync(to, fault));
#pragma warning restore ACTOR070, MA0147
            if (recorder == "Remind") Remind("a", Soon, me => CallAndFailAsync(me, fault));
            if (recorder == "RemindAt") RemindAt("a", Now + Soon, me => CallAndFailAsync(me, fault));
            if (recorder == "RemindEvery") RemindEvery("a", Soon, me => CallAndFailAsync(me, fault));
            if (recorder == "RemindByCalendar") RemindByCalendar("a", "0 0 * * *", "", me => CallAndFailAsync(me, fault));
            if (recorder == "StartTimer") StartTimer(Soon, Soon, me => CallAndFailAsync(me, fault));
            return Task.CompletedTask;
        }

        async Task CallAndFailAsync(IGrainCaller to, string fault)
        {
            await to.Booking(Identity).Act("nothing");
            if (fault == "as planned") throw new InvalidOperationException(fault);
            await Task.Yield();
        }

        async ValueTask BookAsync()
        {
            await Grains.Probe("audit").Add(1);
            State.Cents++;
        }
    }

    sealed class ProtobufBookingGrain : ReplicatedGrain<Total>
    {
        public ProtobufBookingGrain() => On<Expire>(_ => BookAsync());

        async ValueTask BookAsync()
        {
            await Task.Yield();
            State.Price++;
        }
    }

    sealed class FailingInMemoryGrain : InMemoryGrain
    {
        public FailingInMemoryGrain() => On<Expire>(_ => FailAsync());

        static async ValueTask FailAsync()
        {
            await Task.Yield();
            throw new InvalidOperationException("as planned");
        }
    }
}

public interface IBooking : IGrain
{
    Task Act(string how);

    Task Record(string recorder, string fault);
}
