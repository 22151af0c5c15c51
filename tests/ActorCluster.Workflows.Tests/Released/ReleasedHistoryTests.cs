namespace ActorCluster.Workflows.Tests.Released;

/// <summary>Replays histories of release 0.5.0. Never record them again.</summary>
public sealed class ReleasedHistoryTests
{
    [Theory]
    [InlineData("scalars", "2")]
    [InlineData("objects", "2")]
    [InlineData("collections", "2")]
    [InlineData("large", "2")]
    [InlineData("replaced", "17 0")]
    [InlineData("discarded", "0 0")]
    public void A_history_replays_with_its_result(string name, string expected) => Assert.Equal(expected, Replay(name, "ann", "bob"));

    [Theory]
    [InlineData("scalars")]
    [InlineData("objects")]
    [InlineData("collections")]
    [InlineData("large")]
    public void Its_hashes_still_reveal_another_order(string name) =>
        Assert.Contains("in another order", Assert.Throws<WorkflowReplayException>(() => Replay(name, "bob", "ann")).Message);

    [Fact]
    public void A_change_that_it_names_without_the_value_still_pauses() =>
        Assert.Contains("has changed 'account'", Assert.Throws<WorkflowReplayException>(() => Replay("changed")).Message);

    static string Replay(string name, params string[] people)
    {
        var history = WorkflowHistory.Parse(File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Released", $"{name}.json")));
        var result = "";
        WorkflowReplay.Verify(history, new Scripted(async (flow, input) => result = await ReleasedCode.Of(name, people)(flow, input)));
        return result;
    }
}
