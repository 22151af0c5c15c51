namespace ActorCluster.Generator.Tests.Contracts;

public sealed class EventContractTests
{
    const string Events = "enum Means { Cash, Card } abstract record Change; record Paid(int Cents, Means Means) : Change; class S; ";

    [Theory]
    [InlineData("Publish(\"t\", new Paid(1, 0))")]
    [InlineData("Publish(topic, \"k\", (Change)null!)")]
    [InlineData("Grains.PublishAsync(\"t\", new Paid(1, 0))")]
    [InlineData("Grains.PublishAsync(topic, [new(\"k\", new Paid(1, 0))])")]
    [InlineData("new KeyedEvent(1, new Paid(1, 0))")]
    [InlineData("OnEvent<Change>(_ => { })")]
    [InlineData("OnEvent((Paid paid) => { })")]
    [InlineData("OnEvents<Paid>(topic, _ => { })")]
    [InlineData("Grains.ReadTopicAsync<Paid>(\"t\")")]
    public void The_event_of_a_topic_is_protected_even_after_its_last_use_is_removed(string use)
    {
        var source = SourceWith(use);
        var file = ContractBuild.Record(source);
        AssertProtected(source, file);
        Assert.Empty(ContractBuild.Run(SourceWith(""), file).Diagnostics);
        AssertProtected(SourceWith(""), file);
    }

    [Theory]
    [InlineData("WireName", "event Paid: Shop.Settled")]
    [InlineData("WireAlias", "event Settled: Shop.Settled alias=Paid")]
    public void An_attribute_permits_a_rename(string attribute, string line)
    {
        var source = SourceWith("OnEvent<Change>(_ => { })");
        var renamed = "namespace Shop; " + source.Replace("record Paid", $"[{attribute}(\"Paid\")] record Settled");
        Assert.Contains(line, ContractBuild.Record(renamed, ContractBuild.Record(source)));
    }

    [Fact]
    public void The_history_of_a_grain_is_protected()
    {
        const string Source = Events + "class G : EventSourcedGrain<S, Change> { protected override S Apply(S state, Change raised) => state; }";
        AssertProtected(Source, ContractBuild.Record(Source));
    }

    [Fact]
    public void A_method_of_the_application_publishes_no_event() =>
        Assert.DoesNotContain("Paid", ContractBuild.Record(SourceWith("void Publish(object value) { } Publish(new Paid(1, 0))")));

    static string SourceWith(string use) => $"{Events} class G : Grain<S> {{ void Run(KeyedTopic topic) {{ {use}; }} }}";

    static void AssertProtected(string source, string file)
    {
        Assert.Contains("Paid", ContractBuild.Error(source.Replace("Paid", "Settled"), file));
        Assert.Contains("Paid.Cents was removed or renamed", ContractBuild.Error(source.Replace("Cents", "Amount"), file));
        Assert.Contains("Card = 1", ContractBuild.Error(source.Replace("Cash, Card", "Cash, Check, Card"), file));
    }
}
