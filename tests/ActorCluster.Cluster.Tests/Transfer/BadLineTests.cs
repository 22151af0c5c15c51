using ActorCluster.Calls.Transfer;

namespace ActorCluster.Cluster.Tests.Transfer;

/// <summary>The inputs use apostrophes for quotation marks.</summary>
public sealed class BadLineTests(TransferKinds node) : IClassFixture<TransferKinds>
{
    const string Reminder = "'name':'r','method':'/IShelf/Clear','due':'2100-01-01T00:00:00Z'";

    [Theory]
    [InlineData("identity,state", "expected a JSON object")]
    [InlineData("{'identity':'b','state':{'Total':1}", "invalid JSON, detected on line 3")]
    [InlineData("{'identity':'b','identity':'d'}", "invalid JSON")]
    [InlineData("{'identity':'\\ud800'}", "invalid JSON")]
    [InlineData("{'state':{}}", "'identity'")]
    [InlineData("{'identity':'a'}", "line 1 has the same identity")]
    [InlineData("{'identity':'b','Total':1}", "unknown property 'Total'")]
    [InlineData("{'identity':'b','kind':'order'}", "for kind 'order'")]
    [InlineData("{'identity':'b','state':null}", "state is null")]
    [InlineData("{'identity':'b','view':{}}", "'view' is not imported")]
    [InlineData("{'identity':'b','state':{'Total':'many'}}", "ShelfState.Total")]
    [InlineData("{'identity':'b','state':{'Label':'HUGE'}}", "1048576")]
    [InlineData("{'identity':'b','state':{},'stateBase64':''}", "only one of")]
    [InlineData("{'identity':'b','stateVersion':1}", "versions up to 0")]
    [InlineData("{'identity':'b','orleansState':{'Label':{'$ref':'9'}}}", "no object for")]
    [InlineData("{'identity':'b','orleansState':{'X':{'$id':'1','$values':[{'$ref':'1'}]}}}", "contains itself")]
    [InlineData("{'identity':'b','reminders':[{'name':'r','method':'m','due':'2100-01-01T00:00:00'}]}", "with an offset")]
    [InlineData("{'identity':'b','reminders':[{" + Reminder + ",'periodMs':0}]}", "at least 1000")]
    [InlineData("{'identity':'b','reminders':[{" + Reminder + ",'cron':'often'}]}", "not a valid expression")]
    [InlineData("{'identity':'b','reminders':[{" + Reminder + "},{" + Reminder + "}]}", "occurs twice")]
    [InlineData("{'identity':'b','collections':[{'name':'c','items':[{'key':'k','value':1}]}]}", "needs 'keyType'")]
    [InlineData("{'identity':'b','collections':[{'name':'c','items':[{'value':'HUGE'}]}]}", "smaller than")]
    [InlineData("{'identity':'b','collections':[{'name':'$import/c','items':[{'value':1}]}]}", "reserved")]
    [InlineData("{'identity':'b','collections':[{'name':'c','keyType':'Guid','items':[{'key':'k','value':1}]}]}", "not a valid Guid")]
    [InlineData("{'identity':'b','collections':[{'name':'c','keyType':'integer','items':[{'key':1,'value':1},{'key':'01','value':2}]}]}", "twice")]
    public async Task A_bad_line_is_named_and_nothing_is_written(string line, string reason)
    {
        var kind = node.NewKind();
        var bad = line.Replace('\'', '"').Replace("HUGE", new string('x', 1 << 20), StringComparison.Ordinal);

        var error = await Assert.ThrowsAsync<GrainImportException>(
            () => node.Client.ImportAsync(kind, $"{Lines.Of(kind, "a", 1)}{bad}\n{Lines.Of(kind, "c", 3)}"));

        Assert.Equal(2, Assert.Single(error.Problems).Line);
        Assert.Contains(reason, error.Message);
        Assert.Empty(await node.Client.ExportAsync(kind));
    }

    [Fact]
    public void Duplicates_are_found_among_more_names_than_fit_in_memory()
    {
        using var names = new DuplicateFinder(perShare: 20_000);
        for (var line = 1; line <= 90_010; line++) names.Add($"{line % 90_000}", line);
        Assert.Equal(Enumerable.Range(1, 10).Select(first => (90_000L + first, (long)first)), names.Find().Order());
    }
}
