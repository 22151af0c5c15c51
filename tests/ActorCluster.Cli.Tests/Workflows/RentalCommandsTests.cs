using System.Text.Json;
using System.Text.RegularExpressions;
using ActorCluster.Cli.Tests.Inputs;
using ActorCluster.Workflows;

namespace ActorCluster.Cli.Tests.Workflows;

/// <summary>Tests the commands that query, update, find and repair instances.</summary>
public sealed class RentalCommandsTests(Rentals cluster) : IClassFixture<Rentals>
{
    CommandLine _line = new(cluster.Address) { Variables = { ["ACTORCLUSTER_TOKEN"] = cluster.TokenOf("writer") } };

    [Fact]
    public async Task Only_a_completed_update_succeeds_and_a_reader_changes_nothing()
    {
        await DoneAsync("start", "rental", "updated", "\"ann\"");
        var extended = await RunAsync("update", "rental", "updated", "Extend", """{"Days":2}""");
        Assert.Equal("3\n", extended.Succeeded());
        (await RunAsync("update", "rental", "updated", "Extend", """{"Days":0}""")).FailedWith(ActorCtl.Failed, "was rejected: An extension");
        (await RunAsync("update", "rental", "updated", "Extend", """{"Days":13}""", "--update-id", "13")).FailedWith(ActorCtl.Failed, "has failed");
        (await RunAsync("update-result", "rental", "updated", "13")).FailedWith(ActorCtl.Failed, "No car is free");

        _line.Variables["ACTORCLUSTER_TOKEN"] = cluster.TokenOf("reader");
        Assert.Equal("30\n", await DoneAsync("query", "rental", "updated", "GetPrice"));
        Assert.Contains("\"result\":3", await DoneAsync("update-result", "rental", "updated", extended.Errors.Trim().Split(' ')[^1], "--json"));
        (await RunAsync("update-result", "rental", "updated", "13")).FailedWith(ActorCtl.Failed, "has failed: The text is hidden");
        (await RunAsync("update-result", "rental", "updated", "14")).FailedWith(ActorCtl.Failed, "was not submitted");
        Assert.Contains("""Custom:   {"Customer":"ann","Days":3}""", await DoneAsync("show", "rental", "updated"));
        Assert.Matches("Update  Extend  ID 13", await DoneAsync("history", "rental", "updated"));
        await DoneAsync("inspect", "rental", "updated");
        foreach (var command in new[] { "update rental updated Extend", "remove-signal rental updated 1", "retry rental updated" })
            (await RunAsync(command.Split(' '))).FailedWith(ActorCtl.Failed, "Refused");
        (await RunAsync("cancel", "rental", "--all")).FailedWith(ActorCtl.Failed, "updated: Refused", "0 succeeded");
    }

    [Fact]
    public async Task A_signal_that_may_stay_buffered_has_a_warning_and_can_be_removed()
    {
        Assert.Contains("has not started", await WarningAsync("Returnd"));
        await DoneAsync("start", "rental", "warned", "\"ann\"");
        await DoneAsync("update", "rental", "warned", "Extend", """{"Days":1}""");
        await UntilInspectedAsync("rental", "warned", "Signal  Returned  key car/1");
        Assert.Matches("not known to wait for 'Retruned'.*Returned", await WarningAsync("Retruned"));
        Assert.Equal("", await WarningAsync("returned", "--key", "bike"));

        await DoneAsync("remove-signal", "rental", "warned", "1");
        var inspection = await DoneAsync("inspect", "rental", "warned");
        Assert.Matches("""Buffered signals: 2\n  \d+ .*Retruned.*\n  \d+ .*returned  key bike  {"By":"a"}""", inspection);
        Assert.Equal("", await WarningAsync("Returned", "--key", "car/1"));
        await cluster.UntilStatusAsync("rental", "warned", WorkflowStatus.Completed);
        Assert.Contains("2 unconsumed", await DoneAsync("show", "rental", "warned"));
        Assert.Matches("(?s)SignalRemoved +Returnd.*Ended .*2 unconsumed", await DoneAsync("history", "rental", "warned"));

        async Task<string> WarningAsync(string signal, params string[] options)
        {
            var result = await RunAsync(["signal", "rental", "warned", signal, """{"By":"a"}""", .. options]);
            result.Succeeded();
            return result.Errors;
        }
    }

    [Fact]
    public async Task An_inspection_shows_items_limits_and_checkpoints()
    {
        await DoneAsync("start", "wash", "queued", "\"north red blue\"");
        var text = await UntilInspectedAsync("wash", "queued", "is soaped");
        Assert.True(Regex.IsMatch(text, "#2 Step  wash  item .*blue"), text);
        Assert.Contains("waits for limit bay/north, 1 at a time", text);
        await DoneAsync("terminate", "wash", "queued");
        Assert.Matches("(?s)PermitRequested .*PermitGranted .*limit bay/north", await DoneAsync("history", "wash", "queued"));
    }

    [Fact]
    public async Task A_retry_reports_an_instance_that_has_compensated()
    {
        foreach (var (id, compensates) in new[] { ("r1", false), ("r2", true), ("r3", false) })
        {
            await DoneAsync("start", "refund", id, JsonSerializer.Serialize(new Refund("retried", compensates)));
            await cluster.UntilStatusAsync("refund", id, WorkflowStatus.Failed);
        }

        Assert.Contains("Inner:    System.TimeoutException: No reply.", await DoneAsync("show", "refund", "r1"));
        Assert.Equal("r1\nr2\nr3\n", await DoneAsync("retry", "refund", "--business-key", "retried", "--dry-run"));
        await DoneAsync("retry", "refund", "r1");
        (await RunAsync("retry", "refund", "r2")).FailedWith(ActorCtl.Failed, "is Failed after the retry");
        (await RunAsync("retry", "refund", "--started-since", "1h ago")).FailedWith(ActorCtl.Failed, "r2: ", "1 succeeded, and 1 failed");
        foreach (var id in new[] { "r1", "r3" }) await cluster.UntilStatusAsync("refund", id, WorkflowStatus.Completed);
        Assert.Matches(@"(?s)OperationFailed +\(discarded\).*---> System.TimeoutException.*Retried", await DoneAsync("history", "refund", "r1"));
    }

    [Fact]
    public async Task A_filtered_set_is_terminated_and_an_ended_ID_starts_again()
    {
        foreach (var id in new[] { "s1", "s2" }) await DoneAsync("start", "rental", id, "\"ann\"", "--business-key", "set");
        await DoneAsync("start", "rental", "s3", "\"ann\"", "--business-key", "other");
        var lines = (await DoneAsync("terminate", "rental", "--business-key", "set", "--reason", "Recalled.", "--json")).TrimEnd().Split('\n');
        Assert.Equal(["s1", "s2"], lines.Select(line => JsonElement.Parse(line).GetProperty("id").GetString()).Order(StringComparer.Ordinal));
        await DoneAsync("start", "rental", "s1", "\"bob\"", "--reuse-id", "--business-key", "other");
        Assert.Matches("^s2  Terminated .*key set.*Recalled.\n$", await DoneAsync("list", "rental", "--business-key", "set"));
        Assert.Contains("rental: 2 Running\n", await DoneAsync("list", "--business-key", "other", "--started-since", "1h"));
    }

    [Fact]
    public async Task At_a_terminal_only_the_confirmed_instances_are_changed()
    {
        foreach (var id in new[] { "t1", "t2" }) await StartAsync(id);
        var declined = await PromptAsync("terminate", () => Task.FromResult("no"));
        declined.FailedWith(ActorCtl.Failed, "  t1\n  t2\nType 'yes' to terminate these 2 instance(s)", "Nothing was changed.");

        var terminated = await PromptAsync("terminate", async () =>
        {
            await DoneAsync("terminate", "rental", "t2");
            foreach (var id in new[] { "t2", "t3" }) await StartAsync(id);
            return "yes";
        });
        terminated.FailedWith(ActorCtl.Failed, "t2: It was skipped, because its ID has started again", "1 succeeded, and 1 failed");
        Assert.Equal("t2\nt3\n", await DoneAsync("terminate", "rental", "--business-key", "typed", "--dry-run"));

        var purged = await PromptAsync("purge", async () =>
        {
            (await PromptAsync("terminate", () => throw new InvalidOperationException("The command has prompted."), "--yes")).Succeeded();
            return "yes";
        });
        Assert.Equal("t1: Purged the instance.\n", purged.Succeeded());

        Task StartAsync(string id) => DoneAsync("start", "rental", id, "\"ann\"", "--business-key", "typed", "--reuse-id");

        Task<CommandResult> PromptAsync(string action, Func<Task<string>> user, params string[] more) =>
            (_line with { AtPrompt = () => user().GetAwaiter().GetResult() })
                .RunAsync(["--timeout", "120", "workflow", action, "rental", "--business-key", "typed", .. more]);
    }

    [Fact]
    public async Task The_text_of_users_stays_text_in_a_terminal()
    {
        const string text = "[red]\u202eforged";
        _line = _line with { IsTerminal = true };
        await DoneAsync("start", "rental", text, JsonSerializer.Serialize("\u001b[2J\nforged"), "--business-key", text);
        await DoneAsync("signal", "rental", text, text, JsonSerializer.Serialize(text), "--key", text);
        string[][] commands =
        [
            ["update", "rental", text, "Extend", """{"Days":13}""", "--update-id", text], ["update-result", "rental", text, text],
            ["list", "rental", "--business-key", text], ["show", "rental", text], ["inspect", "rental", text], ["history", "rental", text],
            ["cancel", "rental", "--business-key", text, "--dry-run"],
        ];
        foreach (var command in commands.SelectMany(command => new[] { command, [.. command, "--json"] }))
        {
            var result = await RunAsync(command);
            Assert.Contains(@"\u202eforged", result.Output + result.Errors);
            Assert.DoesNotMatch("\u001b|\u202e|\nforged", result.Output + result.Errors);
        }
    }

    [Theory]
    [InlineData("cancel rental", ActorCtl.WrongUsage, "either an ID")]
    [InlineData("cancel rental x --status running", ActorCtl.WrongUsage, "either an ID")]
    [InlineData("cancel rental --all --version 1", ActorCtl.WrongUsage, "either an ID")]
    [InlineData("terminate rental x --dry-run", ActorCtl.WrongUsage, "needs a filter")]
    [InlineData("terminate rental --status ", ActorCtl.WrongUsage, "--status is empty")]
    [InlineData("terminate rental --business-key ", ActorCtl.WrongUsage, "--business-key is empty")]
    [InlineData("terminate rental ", ActorCtl.Failed, "identity")]
    [InlineData("signal rental x Granted {} --key ", ActorCtl.WrongUsage, "--key is empty")]
    [InlineData("resume rental --status failed", ActorCtl.Failed, "expected Paused")]
    [InlineData("list rental --started-before 2026-03-01T14:05", ActorCtl.Failed, "a time with a zone")]
    [InlineData("inspect rental x", ActorCtl.Failed, "has not started")]
    [InlineData("query rental x GetPrice", ActorCtl.Failed, "has not started")]
    public async Task An_invalid_command_names_its_fault(string command, int code, string text) =>
        (await RunAsync(command.Split(' '))).FailedWith(code, text);

    Task<string> UntilInspectedAsync(string name, string id, string text) =>
        UntilAsync(() => DoneAsync("inspect", name, id), output => output.Contains(text, StringComparison.Ordinal));

    Task<CommandResult> RunAsync(params string[] args) => _line.RunAsync(["--timeout", "120", "workflow", .. args]);

    async Task<string> DoneAsync(params string[] args) => (await RunAsync(args)).Succeeded();
}
