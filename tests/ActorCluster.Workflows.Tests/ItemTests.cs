namespace ActorCluster.Workflows.Tests;

/// <summary>Enumerates in another order after a restart, as a hash table does in another process.</summary>
public sealed class ItemTests : WorkflowTest
{
    List<int> _order = [.. Enumerable.Range(1, 6)];

    public enum Shape { Steps, ParallelSteps, Calls, Children, Helper }

    [Theory]
    [InlineData(Shape.Steps)]
    [InlineData(Shape.ParallelSteps)]
    [InlineData(Shape.Calls)]
    [InlineData(Shape.Children)]
    [InlineData(Shape.Helper)]
    public async Task A_replay_in_another_order_pauses_before_anyone_is_paid_twice(Shape shape)
    {
        ChildCode = (flow, person) => Note(flow, person);
        await StartAsync(async (flow, _) =>
        {
            foreach (var people in _order.Select(number => new Person($"p{number}")).Chunk(3))
            {
                if (shape == Shape.ParallelSteps) await Task.WhenAll(people.Select(person => PayAsync(flow, person, shape)));
                else foreach (var person in people) await PayAsync(flow, person, shape);
                await flow.Delay(Day);
            }

            return "paid";
        });
        Advance(60);

        _order = [2, 5, 6, 1, 3, 4];
        Test.Restart();

        await AssertStopsAsync(WorkflowStatus.Paused, "in another order");
        Assert.Equal(["p1", "p2", "p3"], shape == Shape.Calls ? await Test.Ledger("paid").Lines() : Effects.Order());
    }

    [Theory]
    [InlineData(new[] { 3, 1, 2, 4, 5, 6 }, "in another order")]
    [InlineData(new[] { 4, 5, 6, 1, 2, 3 }, "cannot verify")]
    public async Task Another_order_is_also_found_after_a_deployment(int[] order, string reason)
    {
        await StartAsync((flow, _) => PayAllAsync(flow, name => flow.Step("pay", _ => NoteAsync(name))));
        Advance(60);

        _order = [.. order];
        Deploy((flow, _) => PayAllAsync(flow, name => flow.Step("pay", async _ => await NoteAsync(name))));

        await AssertStopsAsync(WorkflowStatus.Paused, reason);
        Assert.Equal(["p1", "p2", "p3"], Effects);
    }

    [Theory]
    [InlineData(new[] { 3, 1, 2, 4, 5, 6 }, "in another order")]
    [InlineData(new[] { 4, 5, 6, 1, 2, 3 }, "cannot verify")]
    [InlineData(new[] { 1, 2, 3, 4, 5, 6 }, null)]
    public async Task The_order_is_checked_if_the_deployment_also_captures_more(int[] order, string? reason)
    {
        await StartAsync((flow, _) => PayAllAsync(flow, name => flow.Step("pay", _ => NoteAsync(name))), input: "p1 p2 p3 p4 p5 p6");
        Advance(60);

        _order = [.. order];
        Deploy((flow, people) => PayAllAsync(flow, name => flow.Step("pay", _ => NoteAsync(people.Length > 0 ? name : ""))));

        if (reason is not null) await AssertStopsAsync(WorkflowStatus.Paused, reason);
        else await Run.GetResultAsync();
        Assert.Equal(Enumerable.Range(1, reason is null ? 6 : 3).Select(number => $"p{number}"), Effects);
    }

    [Fact]
    public async Task A_deployment_that_changes_the_items_needs_one_confirmation()
    {
        await StartAsync((flow, _) => PayAllAsync(flow, name => flow.Step("pay", _ => NoteAsync(name))));
        Advance(60);

        Deploy((flow, _) => PayAllAsync(flow, name => Pay(flow, name.ToUpperInvariant())));

        await ConfirmOrderAsync();
        await Run.GetResultAsync();
        Assert.Equal(["p1", "p2", "p3", "P4", "P5", "P6"], Effects);

        Task Pay(WorkflowContext flow, string name) => flow.Step("pay", _ => NoteAsync(name));
    }

    [Theory]
    [InlineData("p1 p2 p3 p4 p5 p6")]
    [InlineData("The history shows no name.")]
    public async Task A_deployment_can_add_a_value_that_all_steps_of_a_loop_share(string input)
    {
        await StartAsync((flow, _) => PayAllAsync(flow, name => flow.Step("pay", _ => NoteAsync(name))), input);
        Advance(60);

        Deploy((flow, people) => PayAllAsync(flow, name => flow.Step("pay", _ => NoteAsync(people.Length > 0 ? name : ""))));

        await Run.GetResultAsync();
        Assert.Equal(["p1", "p2", "p3", "p4", "p5", "p6"], Effects);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_single_recorded_operation_with_other_values_pauses_or_is_logged(bool isStrict)
    {
        using var log = new LogLines();
        Services = NodeServices.Create(isStrict, log);
        _order = [1];
        await StartAsync((flow, _) => PayDailyAsync(flow, cents => flow.Step("pay", _ => NoteAsync($"{cents}"))));
        Advance(60);

        _order = [2, 1];
        Deploy((flow, unit) => PayDailyAsync(flow, cents => flow.Step("pay", _ => NoteAsync($"{cents}{unit}"))));

        if (isStrict) await ConfirmOrderAsync();
        await Run.GetResultAsync();
        Assert.Single(log, line => line.Contains("cannot verify", StringComparison.Ordinal));

        async Task<string> PayDailyAsync(WorkflowContext flow, Func<int, Task> pay)
        {
            foreach (var cents in _order) await Task.WhenAll(pay(cents), flow.Delay(Day));
            return "paid";
        }
    }

    [Fact]
    public async Task A_deployment_can_number_the_same_items_differently()
    {
        await StartAsync((flow, _) => PayAllAsync(flow, name => Pay(flow, name, name[1] - '1')));
        Advance(60);

        Deploy((flow, _) => PayAllAsync(flow, name => PayLater(flow, name, name[1] - '0')));

        await ConfirmOrderAsync();
        await Run.GetResultAsync();
        Assert.Equal(["0", "1", "2", "4", "5", "6"], Effects);

        Task Pay(WorkflowContext flow, string name, int number) => flow.Step("pay", _ => NoteAsync(name.Length > 0 ? $"{number}" : ""));

        Task PayLater(WorkflowContext flow, string name, int number) => flow.Step("pay", _ => NoteAsync(name.Length > 1 ? $"{number}" : ""));
    }

    [Fact]
    public async Task A_step_can_use_a_whole_set_whose_order_differs()
    {
        await StartAsync(async (flow, _) =>
        {
            var all = _order.ToHashSet();
            var sum = await flow.Step("sum", _ => Task.FromResult(all.Sum()));
            await flow.Delay(Day);
            return $"{sum}";
        });
        Advance(60);

        _order.Reverse();

        Assert.Equal("21", await Run.GetResultAsync());
    }

    async Task ConfirmOrderAsync()
    {
        await AssertStopsAsync(WorkflowStatus.Paused, "cannot verify");
        await Run.ResumeAsync();
    }

    async Task<string> PayAllAsync(WorkflowContext flow, Func<string, Task> pay)
    {
        foreach (var numbers in _order.Chunk(3))
        {
            foreach (var number in numbers) await pay($"p{number}");
            await flow.Delay(Day);
        }

        return "paid";
    }

    Task PayAsync(WorkflowContext flow, Person person, Shape shape) => shape switch
    {
        Shape.Calls => flow.Call("pay", grains => grains.Ledger("paid").Add(person.Name)),
        Shape.Children => flow.Child<ScriptedChild>().RunAsync(person.Name),
        Shape.Helper => LoggedAsync(flow, () => NoteAsync(person.Name)),
        _ => flow.Step("pay", _ => NoteAsync(person.Name)),
    };

    static Task LoggedAsync(WorkflowContext flow, Func<Task> work) => flow.Step("pay", async _ => await work());

    sealed record Person(string Name);
}
