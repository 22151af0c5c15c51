namespace ActorCluster.Workflows.Tests;

/// <summary>Tests signals and exceptions whose types share a name.</summary>
public sealed class NamesakeTests : WorkflowTest
{
    [Fact]
    public async Task A_wait_leaves_a_signal_of_another_type_with_the_same_name_to_a_later_one()
    {
        await Run.SignalAsync(new Users.Deleted("user"));
        await Run.SignalAsync(new Orders.Deleted("order"));

        var result = await ResultOfAsync(async (flow, _) =>
            $"{(await flow.WaitForSignal<Orders.Deleted>()).Id} {(await flow.WaitForSignal<Users.Deleted>()).Id}");

        Assert.Equal("order user", result);
        var received = await EntriesAsync(WorkflowEntryType.OperationCompleted);
        Assert.Equal(["""{"Id":"order"}""", """{"Id":"user"}"""], received.Select(entry => entry.Value));
    }

    [Fact]
    public async Task Of_two_open_waits_the_one_for_the_type_of_the_signal_gets_it()
    {
        await StartAsync(async (flow, _) =>
        {
            var order = flow.WaitForSignal<Orders.Deleted>();
            return await Task.WhenAny(order, flow.WaitForSignal<Users.Deleted>()) == order ? "order" : "user";
        });

        await Run.SignalAsync(new Orders.Deleted("1"));

        Assert.Equal("order", await Run.GetResultAsync());
    }

    [Fact]
    public async Task Generic_signals_differ_by_their_type_arguments()
    {
        await Run.SignalAsync(new Batch<int, Users.Deleted[]>(1, [new("user")]));
        await Run.SignalAsync(new Batch<int, Orders.Deleted[]>(2, [new("order")]));

        Assert.Equal("order", await ResultOfAsync(async (flow, _) => (await flow.WaitForSignal<Batch<int, Orders.Deleted[]>>()).Items[0].Id));
    }

    [Fact]
    public async Task Types_with_one_wire_name_are_one_signal()
    {
        await Run.SignalAsync(new Users.Closed("user"));

        Assert.Equal("user", await ResultOfAsync(async (flow, _) => (await flow.WaitForSignal<Orders.Closed>()).Id));
    }

    [Fact]
    public async Task Types_that_were_copied_with_their_workflow_are_one_signal_and_one_exception()
    {
        await Run.SignalAsync(new CopiedAgain.Paid("copy"));

        var result = await ResultOfAsync(async (flow, _) =>
        {
            var error = await FailAsync(flow, new CopiedAgain.DeclinedException());
            return $"{(await flow.WaitForSignal<Copied.Paid>()).Id} {error.Is<Copied.DeclinedException>()}";
        });

        Assert.Equal("copy True", result);
    }

    [Fact]
    public async Task The_discriminator_does_not_count_toward_the_size_of_a_signal()
    {
        var largest = (256 * 1024) - """{"Id":""}""".Length;
        await Run.SignalAsync(new Orders.Deleted(new string('x', largest)));

        Assert.Equal($"{largest}", await ResultOfAsync(async (flow, _) => $"{(await flow.WaitForSignal<Orders.Deleted>()).Id.Length}"));
    }

    [Fact]
    public async Task An_error_is_not_of_another_class_with_the_same_name_also_in_a_replay()
    {
        await StartAsync(async (flow, _) =>
        {
            var plain = await FailAsync(flow, new TimeoutException());
            var generic = await FailAsync(flow, new MissingException<Users.Deleted>());
            await flow.WaitForSignal<Approved>();
            return $"{plain.Is<TimeoutException>()} {plain.Is<Orders.TimeoutException>()} "
                + $"{generic.Is<MissingException<Users.Deleted>>()} {generic.Is<MissingException<Orders.Deleted>>()}";
        });
        Advance(1);
        Test.Restart();
        await Run.SignalAsync(new Approved("ann"));

        Assert.Equal("True False True False", await Run.GetResultAsync());
    }

    [Fact]
    public async Task An_error_whose_class_has_moved_replays_as_before()
    {
        await ResultOfAsync(async (flow, _) =>
        {
            var error = await FailAsync(flow, new Orders.TimeoutException());
            return await Note(flow, $"matches: {error.Is<Orders.TimeoutException>()}");
        });
        var json = (await Run.GetHistoryAsync()).ToJson();
        Assert.Contains("Orders+TimeoutException", json, StringComparison.Ordinal);

        var beforeMove = WorkflowHistory.Parse(json.Replace("Orders+TimeoutException", "Former+TimeoutException", StringComparison.Ordinal));

        Assert.Null(Record.Exception(() => WorkflowReplay.Verify(beforeMove, new Scripted(Code))));
    }

    static async Task<WorkflowError> FailAsync(WorkflowContext flow, Exception thrown)
    {
        try
        {
            await flow.Step("fail", _ => Task.FromException(thrown), NoRetries);
        }
        catch (WorkflowOperationException e)
        {
            return e.Error;
        }

        throw new InvalidOperationException("The step has not failed.");
    }

    public static class Orders
    {
        public sealed record Deleted(string Id);

        [WireName("Closed")]
        public sealed record Closed(string Id);

        public sealed class TimeoutException : Exception;
    }

    public static class Users
    {
        public sealed record Deleted(string Id);

        [WireName("Closed")]
        public sealed record Closed(string Id);
    }

    public sealed record Batch<TKey, TItems>(TKey Key, TItems Items);

    public sealed class MissingException<T> : Exception;

    [Workflow("copied")]
    public sealed class Copied(Script script) : Scripted(script)
    {
        public sealed record Paid(string Id);

        public sealed class DeclinedException : Exception;
    }

    [Workflow("copied", Version = 2)]
    public sealed class CopiedAgain(Script script) : Scripted(script)
    {
        public sealed record Paid(string Id);

        public sealed class DeclinedException : Exception;
    }
}
