using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Rules;

public interface ITodoEvent;

public sealed record TodoAdded(TodoItem Item) : ITodoEvent;

public sealed record TodoDone(int Index) : ITodoEvent;

public sealed class TodoItem
{
    public string Title { get; set; } = "";

    public bool IsDone { get; set; }
}

public sealed class TodoState
{
    public Guid Id { get; set; } = Guid.NewGuid();

    public List<TodoItem> Items { get; set; } = [];
}

public interface ITodoList : IGrain
{
    Task Record(ITodoEvent[] events);

    Task RecordAndCheat(ITodoEvent[] events);

    [ReadOnly]
    Task<PastEvent<ITodoEvent>[]> Events();

    [ReadOnly]
    Task<List<TodoItem>> ItemsAt(int position);
}

/// <summary>Behaves like the grain of Microsoft's JournaledTodoList sample, which can show the list as it was after any event.</summary>
public sealed class TodoListGrain : EventSourcedGrain<TodoState, ITodoEvent>, ITodoList
{
    public Task Record(ITodoEvent[] events)
    {
        Raise(events);
        return Task.CompletedTask;
    }

    public Task RecordAndCheat(ITodoEvent[] events)
    {
        Raise(events);
        State.Items.Add(new TodoItem());
        return Task.CompletedTask;
    }

    public Task<PastEvent<ITodoEvent>[]> Events() => Task.FromResult(History.ToArray());

    public Task<List<TodoItem>> ItemsAt(int position) =>
        Task.FromResult(History.Take(position).Aggregate(new TodoState(), (state, past) => Apply(state, past.Event)).Items);

    protected override TodoState Apply(TodoState state, ITodoEvent raised)
    {
        if (raised is TodoAdded added) state.Items.Add(added.Item);
        if (raised is TodoDone done) state.Items[done.Index].IsDone = true;
        return state;
    }
}

public sealed class RecordEventSourcingTests : IDisposable
{
    static readonly ITodoEvent[] Shopping = [new TodoAdded(new() { Title = "milk" }), new TodoDone(0)];

    readonly GrainTest _test = GrainTest.Of<TodoListGrain>();

    ITodoList List => _test.TodoList(_test.Identity);

    public void Dispose() => _test.Dispose();

    [Fact]
    public async Task The_state_and_every_earlier_one_survive_a_restart()
    {
        await List.Record(Shopping);
        _test.Advance(TimeSpan.FromHours(1));
        await List.Record([new TodoAdded(new() { Title = "bread" })]);
        _test.Restart();

        var events = await List.Events();
        Assert.Equal([1, 2, 3], events.Select(past => past.Position));
        Assert.Equal((new TodoDone(0), 1), (events[1].Event, (int)(events[2].At - events[1].At).TotalHours));
        Assert.False(Assert.Single(await List.ItemsAt(1)).IsDone);
        Assert.Equal([true, false], _test.State<TodoState>().Items.Select(item => item.IsDone));
    }

    [Fact]
    public async Task A_change_without_an_event_and_a_failed_event_commit_nothing()
    {
        await Assert.ThrowsAsync<GrainCallException>(() => List.Record([.. Shopping, new TodoDone(7)]));
        foreach (var events in new[] { Shopping, [] })
        {
            var failed = await Assert.ThrowsAsync<GrainCallException>(() => List.RecordAndCheat(events));
            Assert.Contains("without an event", failed.Message, StringComparison.Ordinal);
        }

        Assert.Empty(await List.Events());
    }

    [Fact]
    public async Task An_aborted_transaction_leaves_no_event()
    {
        await Assert.ThrowsAsync<TimeoutException>(() => _test.RunTransactionAsync(async () =>
        {
            await List.Record(Shopping);
            throw new TimeoutException();
        }));
        await _test.RunTransactionAsync(() => Task.WhenAll(List.Record(Shopping), List.Record(Shopping)));

        Assert.Equal(4, (await List.Events()).Length);
    }
}
