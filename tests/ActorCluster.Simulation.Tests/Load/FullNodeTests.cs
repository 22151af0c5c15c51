using ActorCluster.Simulation.Tests.Rules;
using ActorCluster.Protocol;

namespace ActorCluster.Simulation.Tests.Load;

/// <summary>A node whose stored state fills its memory accepts the turns that free some.</summary>
public sealed class FullNodeTests : RuleTest
{
    static readonly Dictionary<string, Action<ProbeGrain>> Changes = new()
    {
        ["delete"] = me => me.DeleteState(),
        ["clear"] = me => me.Rows.Clear(),
        ["remove"] = me =>
        {
            me.Rows.Remove("first");
            me.State.Cents++;
        },
        ["shrink"] = me => me.State.Note = me.State.Note[100..],
        ["grow"] = me => me.State.Note += new string('y', 100),
        ["add"] = me => me.Rows["third"] = new(),
        ["send"] = me => me.Send(to => to.Probe("b").Add(1)),
        ["remind"] = me => me.Remind(1_000, self => self.Add(1)),
    };

    readonly MemoryBudget _memory = new(1L << 30);

    public FullNodeTests() => Options = Options with { Memory = () => _memory };

    [Theory]
    [InlineData("delete", false)]
    [InlineData("clear", false)]
    [InlineData("clear", true)]
    [InlineData("remove", false)]
    [InlineData("shrink", false)]
    public void A_turn_that_frees_memory_commits(string change, bool inTransaction) => Run(async () =>
    {
        await Fill();
        var script = Script(Changes[change]);
        await (inTransaction ? Probe("a").Transactional(script) : Probe("a").Plain(script));
        await Probe("a").Reading(Script(me => Assert.True(me.Rows.Count + me.State.Note.Length < 5_002)));
    });

    [Theory]
    [InlineData("grow")]
    [InlineData("add")]
    [InlineData("send")]
    [InlineData("remind")]
    public void A_turn_that_needs_memory_is_rejected_as_overload(string change) => Run(async () =>
    {
        await Fill();
        var rejected = await Assert.ThrowsAnyAsync<RequestFailedException>(() => Probe("a").Plain(Script(Changes[change])));
        Assert.Equal(ErrorCode.Overloaded, rejected.Cause);
        Assert.Contains("stored state", rejected.Message, StringComparison.Ordinal);
    });

    async Task Fill()
    {
        await Probe("a").Plain(Script(me =>
        {
            me.State.Note = new string('x', 5_000);
            me.Rows["first"] = new();
            me.Rows["second"] = new();
        }));
        _memory.State.Measured(_memory.State.Limit);
    }
}
