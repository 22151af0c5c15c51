using System.Collections.Concurrent;
using ActorCluster.Grains;
using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using ActorCluster.Simulation.Grains;
using ActorCluster.Tables.Typed;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Engine.Tests.Grains;

/// <summary>
/// State, arguments, replies, sends, reminders and table items of ordinary C# types survive, or their turn fails before it commits.
/// </summary>
public sealed class RoundTripTests : IDisposable
{
    readonly GrainTest _test = GrainTest.Of<NotebookGrain>("a");

    INotebook Notebook => _test.Notebook("a");

    public void Dispose() => _test.Dispose();

    [Fact]
    public async Task A_get_only_list_grows_from_call_to_call()
    {
        Assert.Equal((1, 2), (await Notebook.Add("x"), await Notebook.Add("y")));
        _test.Restart();
        Assert.Equal(3, await Notebook.Add("z"));
        var state = _test.State<NotebookState>();
        Assert.Equal((3, 3, "z", 1), (state.Edits, state.Characters, state.Undo.Peek(), state.Counts["X"]));
    }

    [Fact]
    public async Task A_generated_id_is_stored_before_a_read_only_call_sees_it()
    {
        var id = await Notebook.Id();
        _test.Restart();
        await Notebook.Add("x");
        Assert.Equal(id, await Notebook.Id());
    }

    [Fact]
    public async Task A_read_only_call_may_fill_a_private_cache_but_not_change_a_public_member()
    {
        using var test = GrainTest.Of<GlossaryGrain>("a");
        var glossary = test.Glossary("a");
        await glossary.Add("term");
        Assert.True(await glossary.Contains("term"));
        await glossary.Add("other");
        Assert.True(await glossary.Contains("other"));
        var error = await Assert.ThrowsAnyAsync<Protocol.RequestFailedException>(() => glossary.AddWhileReading("third"));
        Assert.Contains("read-only", error.Message, StringComparison.Ordinal);
        var derived = await Assert.ThrowsAnyAsync<Protocol.RequestFailedException>(glossary.SpendWhileReading);
        Assert.Contains("read-only", derived.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_concurrent_dictionary_does_not_make_a_read_only_call_look_like_a_write()
    {
        for (var i = 0; i < 40; i++)
        {
            await Notebook.Add($"line {i}");
            Assert.NotEqual(Guid.Empty, await Notebook.Id());
        }
    }

    [Fact]
    public async Task Tuples_and_derived_types_survive_in_calls_sends_and_reminders()
    {
        var mark = new Highlight { Range = (1, 2), Color = "red" };
        await Notebook.Forward("b", mark);
        _test.Deliver();
        _test.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal((true, mark), await _test.Notebook("b").LastMark());
        Assert.Equal((true, mark), await Notebook.LastMark());
    }

    [Theory]
    [InlineData("state", "NotebookState.Attachment")]
    [InlineData("reply", "Highlight")]
    [InlineData("send", "Mark.Color")]
    [InlineData("reminder", "Mark.Color")]
    public async Task A_value_that_cannot_survive_fails_its_turn_before_anything_commits(string where, string path)
    {
        await Notebook.Add("x");
        var failure = await Assert.ThrowsAnyAsync<Exception>(() => Notebook.Spoil(where));
        Assert.Contains(path, failure.Message, StringComparison.Ordinal);
        Assert.Equal((0, 0), (_test.Sent.Count, _test.Reminders.Count));
        Assert.Equal(2, await Notebook.Add("y"));
    }

    [Fact]
    public async Task A_reference_that_a_handler_keeps_cannot_change_the_next_turn()
    {
        await Notebook.Add("x");
        var failure = await Assert.ThrowsAnyAsync<Exception>(Notebook.ChangeLastTurnsState);
        Assert.Contains("NotebookGrain._kept", failure.Message, StringComparison.Ordinal);
        Assert.Equal(2, await Notebook.Add("y"));
    }

    [Theory]
    [InlineData("list", "_lines")]
    [InlineData("index", "_index")]
    public void A_change_through_a_field_that_kept_a_part_of_the_state_fails_its_turn(string command, string field)
    {
        using var test = GrainTest.Of<KeepingGrain>();
        Run("read");
        Assert.Equal(1, test.State<KeepingState>().Seen);
        Assert.Contains(field, Assert.ThrowsAny<Exception>(() => Run(command)).Message, StringComparison.Ordinal);
        Assert.Contains(field, Assert.ThrowsAny<Exception>(() => Run(command)).Message, StringComparison.Ordinal);
        Run("read");
        Assert.Empty(test.State<KeepingState>().Lines);

        void Run(string text) => test.Call<Empty>(new StringValue { Value = text });
    }

    [Fact]
    public void A_kept_object_that_is_assigned_back_to_the_state_is_stored()
    {
        using var test = GrainTest.Of<KeepingGrain>();
        for (var i = 0; i < 3; i++) test.Call<Empty>(new StringValue { Value = "assign" });
        Assert.Equal(3, test.State<KeepingState>().Lines.Count);
    }

    [Theory]
    [InlineData("""{"~type":"Highlight","Colour":"red"}""", true)]
    [InlineData("""{"~type":"Highlight","Colour":null}""", false)]
    [InlineData("""{"~type":"Highlight","Color":"red","Added":null}""", false)]
    [InlineData("""{"~type":"Highlight"}""", false)]
    public void A_call_whose_argument_has_a_renamed_property_waits_for_a_deployment(string json, bool waits)
    {
        var format = GrainArguments.Format<Mark>(typeof(INotebook), nameof(INotebook.Put));
        var failure = Record.Exception(() => format.Read(Google.Protobuf.ByteString.CopyFromUtf8(json)));
        Assert.Equal(waits ? "NotDeployedException" : null, failure?.GetType().Name);
        if (waits) Assert.Contains("'Colour', and 'Color' is missing", failure!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rolled_back_version_preserves_what_the_newer_one_stored()
    {
        await Notebook.Add("x");
        var newer = GrainFormat.Json<NotebookState>();
        var stored = new StoredGrain(newer.Write(_test.State<NotebookState>()), new Epoch(1, 1, 0), 1);
        var turns = new GrainTurns(new OlderNotebookGrain(), "notebook", "a", new Epoch(1, 1, 1), stored);
        var written = turns.Run(turns.Read(new Empty()).Request!, DateTimeOffset.UnixEpoch).NewState!;
        var state = newer.Read(written);
        Assert.Equal((2, "x", await Notebook.Id()), (state.Edits, Assert.Single(state.Lines), state.Id));
    }

    [Fact]
    public void An_older_class_preserves_the_attributes_of_the_item_that_it_replaces()
    {
        var newer = _test.Tables.Of("rows", new TableShape<NewerRow>(row => row.Name, row => row.Number));
        var older = _test.Tables.Of<OlderRow>("rows");
        var rows = _test.Run(async () =>
        {
            await newer.PutAsync(new("ann", 1, 1, ["red"]));
            var row = (await older["ann", 1].GetAsync())!;
            await older.PutAllAsync([row with { Count = 2 }, row with { Number = 2 }]);
            return await newer.QueryAsync("ann").ToListAsync();
        });
        Assert.Equal([(2, "red"), (1, "")], rows.Select(row => (row.Count, string.Concat(row.Colors))));
    }

    [Fact]
    public void The_simulator_fails_the_same_turn() => GrainSimulation.Run(
        seed: 1,
        (_, _) => new GrainKinds().Add<NotebookGrain>("notebook"),
        async cluster =>
        {
            var notebook = cluster.Client().Notebook("a");
            await notebook.Add("x");
            var failure = await Assert.ThrowsAnyAsync<Exception>(() => notebook.Spoil("state"));
            Assert.Contains("NotebookState.Attachment", failure.Message, StringComparison.Ordinal);
            Assert.Equal(2, await notebook.Add("y"));
        },
        new GrainSimulationOptions { Faults = [] });

    [Fact]
    public async Task A_send_whose_turn_keeps_failing_becomes_a_dead_letter()
    {
        await Notebook.Spoil("receiver");
        _test.Deliver();
        Assert.Contains("NotebookState.Attachment", Assert.Single(_test.DeadLetters).ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_protobuf_state_that_could_not_be_read_again_is_not_committed()
    {
        using var test = GrainTest.Of<NestingGrain>();
        test.Call<Empty>(new Int32Value { Value = 10 });
        Assert.Contains("nested too deeply", Assert.ThrowsAny<Exception>(
            () => test.Call<Empty>(new Int32Value { Value = 60 })).Message, StringComparison.Ordinal);
        test.Restart();
        test.Call<Empty>(new Int32Value { Value = 1 });
    }

    sealed class KeepingState
    {
        public List<string> Lines { get; set; } = [];

        public List<List<int>> Rows { get; } = [[1]];

        public int Seen { get; set; }
    }

    sealed class KeepingGrain : Grain<KeepingState>
    {
        readonly Dictionary<string, List<int>> _index = [];
        List<string> _lines = [];

        public KeepingGrain() => On<StringValue>(command =>
        {
            if (command.Value is "list" or "assign") _lines.Add("x");
            if (command.Value == "assign") State.Lines = _lines;
            if (command.Value == "index") _index["first"].Add(2);
            if (command.Value == "read") State.Seen = _index["first"].Count;
        });

        protected override Task OnActivateAsync(CancellationToken ct)
        {
            (_lines, _index["first"]) = (State.Lines, State.Rows[0]);
            return Task.CompletedTask;
        }
    }

    sealed class NestingGrain : ReplicatedGrain<ListValue>
    {
        public NestingGrain() => On<Int32Value>(depth =>
        {
            State.Values.Add(Enumerable.Range(0, depth.Value).Aggregate(Value.ForNull(), (inner, _) => Value.ForList(inner)));
        });
    }

    sealed record OlderRow(string Name, int Number, int Count);

    sealed record NewerRow(string Name, int Number, int Count, HashSet<string> Colors);

    sealed record OlderNotebook
    {
        public int Edits { get; init; }
    }

    sealed class OlderNotebookGrain : Grain<OlderNotebook>
    {
        public OlderNotebookGrain() => On<Empty>(_ => { State = State with { Edits = State.Edits + 1 }; });
    }
}

public interface INotebook : IGrain
{
    Task<int> Add(string line);

    [ReadOnly]
    Task<Guid> Id();

    Task Put(Mark mark);

    Task Forward(string to, Mark mark);

    Task<(bool Found, Mark? Mark)> LastMark();

    Task<object?> Spoil(string where);

    Task ChangeLastTurnsState();
}

public abstract record Mark
{
    public (int From, int To) Range;
}

public sealed record Highlight : Mark
{
    public string Color { get; init; } = "";
}

public sealed class NotebookState
{
    public int Characters;

    public Guid Id { get; } = Guid.NewGuid();

    public List<string> Lines { get; } = [];

    public int Edits { get; private set; }

    public Stack<string> Undo { get; } = [];

    public ConcurrentDictionary<string, int> Counts { get; } = new(StringComparer.OrdinalIgnoreCase);

    public Mark? Mark { get; set; }

    public object? Attachment { get; set; }

    public int Add(string line)
    {
        Lines.Add(line);
        Undo.Push(line);
        (Counts[line], Edits, Characters) = (Counts.GetValueOrDefault(line) + 1, Edits + 1, Characters + line.Length);
        return Lines.Count;
    }
}

public sealed class NotebookGrain : Grain<NotebookState>, INotebook
{
    NotebookState? _kept;

    public Task<int> Add(string line) => Task.FromResult((_kept = State).Add(line));

    public Task<Guid> Id() => Task.FromResult(State.Id);

    public Task Put(Mark mark) => Task.FromResult(State.Mark = mark);

    public Task Forward(string to, Mark mark)
    {
        Send(grains => grains.Notebook(to).Put(mark));
        Remind("put", TimeSpan.FromMinutes(1), grains => grains.Notebook(Identity).Put(mark));
        return Task.CompletedTask;
    }

    public Task<(bool Found, Mark? Mark)> LastMark() => Task.FromResult((State.Mark is not null, State.Mark));

    public Task<object?> Spoil(string where)
    {
        var broken = new Highlight { Color = "\uD800" };
        State.Add("spoiled");
        if (where == "state") State.Attachment = new Highlight();
        if (where == "receiver") Send(grains => grains.Notebook("b").Spoil("state"));
        if (where == "send") Send(grains => grains.Notebook("b").Put(broken));
        if (where == "reminder") Remind("put", TimeSpan.FromMinutes(1), grains => grains.Notebook(Identity).Put(broken));
        return Task.FromResult<object?>(where == "reply" ? new Highlight() : null);
    }

    public Task ChangeLastTurnsState() => Task.FromResult(_kept!.Add("stale") + State.Edits);
}
