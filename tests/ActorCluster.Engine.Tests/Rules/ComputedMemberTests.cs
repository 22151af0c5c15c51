using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Rules;

public interface IVisit : IGrain
{
    Task Begin(int noteLength);

    [ReadOnly]
    Task<DateTime> Began();

    [ReadOnly]
    Task<DateTime> FirstPageBegan();
}

/// <summary>A getter whose value changes with time is not a change of the state.</summary>
public sealed class ComputedMemberTests : RuleTest
{
    [Theory]
    [InlineData(0)]
    [InlineData(2_000)]
    public void A_read_only_method_reads_a_state_with_a_getter_that_uses_the_clock(int noteLength) => Run(AddVisit, async () =>
    {
        await Client.Visit("a").Begin(noteLength);
        Assert.Equal(DateTime.UnixEpoch, await Client.Visit("a").Began());
    });

    [Fact]
    public void A_read_only_method_reads_such_a_state_before_its_first_change() => Run(AddVisit, async () =>
        Assert.Equal(default, await Client.Visit("a").Began()));

    [Fact]
    public void A_read_only_method_reads_a_collection_value_with_such_a_getter() => Run(AddVisit, async () =>
    {
        await Client.Visit("a").Begin(0);
        Assert.Equal(DateTime.UnixEpoch, await Client.Visit("a").FirstPageBegan());
    });

    static GrainKinds AddVisit(GrainKinds kinds) => kinds.Add<VisitGrain>("visit");

    public sealed class Stay
    {
        public DateTime Began { get; set; }

        public string Note { get; set; } = "";

        public TimeSpan Age => DateTime.UtcNow - Began;
    }

    sealed class VisitGrain : Grain<Stay>, IVisit
    {
        DurableList<Stay> Pages => GetList<Stay>("pages");

        public Task Begin(int noteLength)
        {
            State = new Stay { Began = DateTime.UnixEpoch, Note = new string('x', noteLength) };
            Pages.Add(new Stay { Began = DateTime.UnixEpoch });
            return Task.CompletedTask;
        }

        public Task<DateTime> Began() => Task.FromResult(State.Began);

        public Task<DateTime> FirstPageBegan() => Task.FromResult(Pages[0].Began);
    }
}
