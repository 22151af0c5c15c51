using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Features;

[Trait(Suite.Name, Suite.Full)]
public sealed class RepairedHistoryTests : RuleTest
{
    const string Kind = "todolist";
    const string NoItems = """{"Id":"00000000-0000-0000-0000-000000000001","Items":[]}""";

    [Fact]
    public void A_state_that_may_contradict_its_events_needs_the_operators_consent() => Run(kinds => kinds.Add<TodoListGrain>(Kind), async () =>
    {
        await Client.TodoList("a").Record([new TodoAdded(new TodoItem { Title = "milk" })]);

        var rejected = await Assert.ThrowsAnyAsync<RequestFailedException>(() => Cluster.Repair().ReplaceStateAsync(Kind, "a", NoItems, null));
        Assert.Contains("allow-unknown", rejected.Message, StringComparison.Ordinal);
        Assert.Single(Cluster.State<TodoState>(Kind, "a").Items);

        await Cluster.Repair().ReplaceStateAsync(Kind, "a", NoItems, null, allowUnknown: true);
        Assert.Empty(Cluster.State<TodoState>(Kind, "a").Items);
        Assert.Single(await Client.TodoList("a").Events());
    });

    [Fact]
    public void A_new_grain_has_no_events_to_contradict() => Run(kinds => kinds.Add<TodoListGrain>(Kind), async () =>
    {
        await Cluster.Repair().ReplaceStateAsync(Kind, "a", NoItems, ifVersion: 0);
        Assert.Equal(new Guid("00000000-0000-0000-0000-000000000001"), Cluster.State<TodoState>(Kind, "a").Id);
    });
}
