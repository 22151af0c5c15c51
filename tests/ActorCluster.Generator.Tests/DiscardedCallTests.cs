namespace ActorCluster.Generator.Tests;

/// <summary>Tests the diagnostic for a grain call whose task is discarded before an await.</summary>
public sealed class DiscardedCallTests
{
    [Theory]
    [InlineData("_ = Grains.Buyer(\"ann\").Add(); await Work();")]
    [InlineData("buyer.Add(); await Work();")]
    [InlineData("_ = buyer?.Add(); await Work();")]
    [InlineData("_ = buyer.Count().AsTask().ContinueWith(t => { }); await Work();")]
    [InlineData("_ = Grains.CallAsync<Empty>(\"buyer\", \"ann\", new Empty()); await Work();")]
    [InlineData("_ = Grains.Account(\"ann\").DepositAsync(new()); await Work();")]
    [InlineData("if (flag) _ = buyer.Add(); await buyer.Count();")]
    [InlineData("while (flag) { await Work(); _ = buyer.Add(); }")]
    [InlineData("while (flag) { _ = buyer.Add(); break; } await Work();")]
    [InlineData("await foreach (var item in buyer.Items()) _ = buyer.Add();")]
    [InlineData("try { _ = buyer.Add(); return; } finally { await Work(); }")]
    [InlineData("await using var file = new System.IO.MemoryStream(); _ = buyer.Add();")]
    [InlineData("OnEvent<string>(async text => { _ = buyer.Add(); await Work(); });")]
    [InlineData("Task Local() { _ = buyer.Add(); return buyer.Add(); }")]
    [InlineData("Notify(3); await Work();")]
    [InlineData("void Local() => buyer.Add(); Local(); await Work();")]
    public Task A_call_that_is_discarded_before_an_await_is_reported(string body) =>
        MisuseBuild.AssertErrorAsync(GrainWith(body), "ACTOR050", "make it with Send, or mark its interface method with [OneWay]");

    [Theory]
    [InlineData("await Work(); _ = buyer.Add();")]
    [InlineData("await Work(); Notify(3);")]
    [InlineData("_ = await buyer.Count(); await Work();")]
    [InlineData("var added = buyer.Add(); await Work(); await added;")]
    [InlineData("_ = buyer.Ping(); await Work();")]
    [InlineData("_ = Work(); await Work();")]
    [InlineData("_ = buyer.Add(); await Task.CompletedTask;")]
    [InlineData("Send(to => to.Buyer(\"ann\").Add()); await Work();")]
    [InlineData("Send(async to => { _ = to.Buyer(\"ann\").Add(); await to.Buyer(\"bob\").Add(); });")]
    [InlineData("if (flag) _ = buyer.Add(); else await Work();")]
    [InlineData("if (flag) { _ = buyer.Add(); return; } await Work();")]
    [InlineData("switch (flag) { case true: _ = buyer.Add(); break; default: await Work(); break; }")]
    [InlineData("while (flag) { await Work(); _ = buyer.Add(); break; }")]
    [InlineData("foreach (var item in new int[await buyer.Count()]) _ = buyer.Add();")]
    [InlineData("_ = buyer.Add(); async Task Unused() => await Work();")]
    [InlineData("Task Local() { _ = buyer.Add(); return Task.CompletedTask; } await Local();")]
    [InlineData("\n#pragma warning disable ACTOR050\n_ = buyer.Add(); await Work();")]
    public async Task Other_calls_are_not_reported(string body) => Assert.Empty(await MisuseBuild.RunAsync(GrainWith(body)));

    [Fact]
    public async Task A_client_can_discard_a_call() => Assert.Empty(await MisuseBuild.RunAsync(
        GrainWith("") + "class Page { async Task Open(IBuyer buyer) { _ = buyer.Add(); await Task.Delay(1); } }"));

    static string GrainWith(string body) => $$"""
        using ActorCluster.Cluster.Tests.Typed;
        using Google.Protobuf.WellKnownTypes;
        public interface IBuyer : IGrain { Task Add(); ValueTask<int> Count(); [OneWay] Task Ping(); IAsyncEnumerable<int> Items(); }
        class Pricing(IBuyer buyer) : InMemoryGrain
        {
            Task Work() => Task.Delay(1);
            void Notify(int times) { _ = buyer.Add(); if (times > 0) Notify(times - 1); }
            async Task Price(bool flag) { {{body}} }
        }
        """;
}
