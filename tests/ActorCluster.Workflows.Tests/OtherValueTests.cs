using ActorCluster.Workflows.Tests.Patterns;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Workflows.Tests;

/// <summary>Replays the same build with other values, as after a change of a setting or a hot reload of a constant.</summary>
public sealed class OtherValueTests : WorkflowTest
{
    string _setting = "old";

    /// <summary>An hour of difference gives each step the clock time of its neighbor.</summary>
    internal static async Task<string> BookHoursAsync(WorkflowContext flow, string input)
    {
        foreach (var time in Enumerable.Range(0, 30).Select(hours => flow.Now.AddHours(hours).LocalDateTime).ToList())
            await flow.Step("book", _ => Task.FromResult(time.Hour));
        return "booked";
    }

    [Fact]
    public async Task Another_setting_is_logged_and_the_instance_completes()
    {
        using var log = new LogLines();
        Services = new ServiceCollection().AddLogging(logging => logging.AddProvider(log)).BuildServiceProvider();
        await StartAsync(async (flow, _) =>
        {
            var from = _setting;
            var sent = await flow.Step("mail", _ => NoteAsync(from));
            await flow.Delay(Day);
            return $"{sent} {from}";
        });
        Advance(60);

        _setting = "new";
        Test.Restart();

        Assert.Equal("old new", await Run.GetResultAsync());
        Assert.Single(log, line => line.Contains("'mail' with other values", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Without_the_strict_setting_a_setting_can_change_back_and_forth_during_a_loop()
    {
        Services = NodeServices.Create(isStrict: false);
        await StartAsync(async (flow, _) =>
        {
            var from = _setting;
            for (var day = 0; day < 4; day++) await flow.Step("mail", _ => SleepAsync(97 + from.Length));
            return "sent";
        });
        foreach (var setting in (string[])["new", "old", "new"])
        {
            Advance(150);
            _setting = setting;
            Test.Restart();
        }

        Assert.Equal("sent", await Run.GetResultAsync());
    }

    [Fact]
    public async Task The_class_of_a_recorded_result_can_gain_a_timestamp()
    {
        await StartAsync((flow, _) => ShipAsync(flow, new Approved("ann")));
        Advance(60);

        Deploy((flow, _) => ShipAsync(flow, new Stamped("ann")));

        Assert.Equal("shipped", await Run.GetResultAsync());

        static async Task<string> ShipAsync<T>(WorkflowContext flow, T stored)
        {
            var loaded = await flow.Step("load", _ => Task.FromResult(stored));
            await flow.Delay(Day);
            return await flow.Step("ship", _ => Task.FromResult(loaded is null ? "" : "shipped"));
        }
    }

    [Fact]
    public async Task Local_times_replay_in_another_time_zone()
    {
        await ResultOfAsync(BookHoursAsync);

        Assert.Equal(["booked"], await OtherProcess.ReplayAsync([(nameof(BookHoursAsync), await Run.GetHistoryAsync())]));
    }

    /// <summary>A changed constant in <c>First + i</c> gives the same history, so that pauses too.</summary>
    [Fact]
    public async Task Items_that_have_moved_to_their_neighbors_pause_instead_of_skipping_the_last_one()
    {
        await StartAsync(async (flow, _) =>
        {
            foreach (var invoice in Enumerable.Range(_setting == "old" ? 5 : 6, 3)) await flow.Step("pay", _ => NoteAsync($"{invoice}"));
            await flow.Delay(Day);
            return "paid";
        });
        Advance(60);

        _setting = "new";

        await AssertStopsAsync(WorkflowStatus.Paused, "in another order");
    }

    [Fact]
    public async Task Exchanged_items_pause_although_each_step_also_uses_its_index()
    {
        await StartAsync(async (flow, input) =>
        {
            foreach (var (index, person) in (_setting == "old" ? input.Split(' ').Order() : input.Split(' ').OrderDescending()).Index())
            {
                await flow.Step("pay", _ => NoteAsync($"{index} {person}"));
                await flow.Delay(Day);
            }

            return "paid";
        }, input: "ann bob");
        Advance(60);

        _setting = "new";

        await AssertStopsAsync(WorkflowStatus.Paused, "in another order");
        Assert.Equal(["0 ann"], Effects);
    }

    [Fact]
    public async Task Without_the_strict_setting_an_item_with_which_an_interrupted_step_has_run_does_not_get_a_second_step()
    {
        Services = NodeServices.Create(isStrict: false);
        await StartAsync(async (flow, _) =>
        {
            foreach (var person in _setting == "old" ? (string[])["ann", "bob"] : ["bob", "ann"])
                await flow.Step("pay", _ => Task.WhenAll(NoteAsync(person), SleepAsync(100)));
            return "paid";
        });
        foreach (var setting in (string[])["new", "old"])
        {
            Advance(30);
            _setting = setting;
            Test.Restart();
        }

        await AssertStopsAsync(WorkflowStatus.Paused, "in another order");
        Assert.Equal(["ann", "bob", "ann"], Effects);
    }

    public sealed record Stamped(string By)
    {
        public DateTime At { get; init; } = DateTime.UtcNow;
    }
}
