using ActorCluster.Workflows.Wire;

namespace ActorCluster.Workflows.Tests;

/// <summary>A journal gives the same results in the state and in its list.</summary>
public sealed class ShortJournalTests : WorkflowTest
{
    [Fact]
    public async Task A_journal_is_replayed_before_and_after_it_moves_to_its_list()
    {
        string[] names = [.. Enumerable.Range(0, 12).Select(number => $"step {number}")];
        await StartAsync(async (flow, text) =>
        {
            foreach (var name in names) text += await Note(flow, name) + (await flow.WaitForSignal<Approved>()).By;
            return text;
        });

        var places = new List<bool>();
        foreach (var _ in names)
        {
            Advance(seconds: 3);
            places.Add(await IsShortAsync());
            Test.Restart();
            await Run.SignalAsync(new Approved(","));
        }

        Assert.Equal(string.Join(',', names) + ",", await Run.GetResultAsync());
        Assert.Equal([true, false], places.Distinct());
        Assert.Equal(names, Effects);
        Assert.Equal(Enumerable.Range(1, 2 + (4 * names.Length)), (await Run.GetHistoryAsync()).Entries.Select(entry => entry.Position));
    }

    [Theory]
    [InlineData(1, 1000)]
    [InlineData(1000, 1)]
    public async Task Each_run_chooses_its_own_place(int first, int second)
    {
        var next = new string('b', second);
        await StartAsync((flow, input) => input == next ? Task.FromResult(input) : flow.ContinueAsNew(Scripted.Types, next), new string('a', first));

        Assert.Equal(next, await Run.GetResultAsync());
        Assert.Equal(second == 1, await IsShortAsync());
        Assert.Empty(History.Parser.ParseJson((await Run.GetHistoryAsync()).ToJson()).State.ShortJournal);
    }

    [Fact]
    public async Task A_request_context_stays_out_of_the_state()
    {
        RequestContext.Set("tenant", "secret");
        await ResultOfAsync(Code);
        Assert.False(await IsShortAsync());
    }

    async Task<bool> IsShortAsync() => !(await Test.Query<InstanceState>("workflow-main").SingleAsync()).State.ShortJournal.IsEmpty;
}
