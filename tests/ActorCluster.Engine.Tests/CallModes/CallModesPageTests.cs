using ActorCluster.Grains.Model;
using ActorCluster.Testing.Pages;

namespace ActorCluster.Engine.Tests.CallModes;

/// <summary>Generates the manual's page about call modes from <see cref="CallRules"/>.</summary>
public sealed class CallModesPageTests
{
    const string Page = "docs/reference/call-modes.md";
    const string Command = "REWRITE=1 dotnet test tests/ActorCluster.Engine.Tests --filter CallModesPage";

    static readonly Dictionary<MethodForm, string> Methods = new()
    {
        [MethodForm.Plain] = "No attribute",
        [MethodForm.Reentrant] = "`[Reentrant]`",
        [MethodForm.ReadOnly] = "`[ReadOnly]`",
        [MethodForm.Transaction] = "`[Transaction]`",
        [MethodForm.TransactionCreate] = "`Create`",
        [MethodForm.TransactionJoin] = "`Join`",
    };

    static readonly Dictionary<GrainForm, string> Grains = new()
    {
        [GrainForm.Durable] = "Durable grains",
        [GrainForm.InMemory] = "In-memory grains",
        [GrainForm.Worker] = "Stateless workers",
    };

    static readonly Dictionary<CallOrigin, string[]> Origins = new()
    {
        [CallOrigin.Call] = ["call", "A client, a node or a grain awaits the method.", "The caller"],
        [CallOrigin.KeyedCall] = ["keyed call", "The call has an idempotency key from `Once`.", "The caller"],
        [CallOrigin.OneWay] = ["one-way call", "The interface method has `[OneWay]`.", "The caller's log"],
        [CallOrigin.Message] = ["message", "A grain uses `Send`, or a topic delivers an event.", "A [dead letter](../guides/dead-letters.md)"],
        [CallOrigin.Reminder] = ["reminder", "A reminder of the grain is due.", "A dead letter"],
        [CallOrigin.Timer] = ["timer", "A timer from `StartTimer` is due.", "The node's log"],
        [CallOrigin.ActorMessage] = ["actor message", "Proto.Actor code sends a protobuf message to the grain's PID.", "The sender"],
        [CallOrigin.InTransaction] = ["call in a transaction", "A transactional method or block awaits the method.", "The caller"],
    };

    static readonly Dictionary<CallMode, string[]> Modes = new()
    {
        [CallMode.Turn] = ["turn", "The call waits for the current turn. No other writing call runs on the activation until it ends."],
        [CallMode.Read] = ["read", "The call runs while a writing call awaits, and does not block one. `State` is the committed state."],
        [CallMode.Interleaved] = ["interleaved", "Other calls run while it awaits. The code between two awaits is a turn."],
        [CallMode.InterleavedUntilChange] =
            ["late turn", "The call is one turn. If reentrant calls are in progress, other calls can run until its first change."],
        [CallMode.StartsTransaction] = ["starts", "The call runs in a new [transaction](../guides/transactions.md)."],
        [CallMode.JoinsTransaction] = ["joins", "The call commits or aborts with its caller's transaction."],
    };

    /// <summary>The errors in the order of their first use, which gives them their numbers.</summary>
    readonly List<string> _errors = [];

    [Fact]
    public void The_page_matches_the_rules()
    {
        var text = Write().ReplaceLineEndings("\n");
        if (Environment.GetEnvironmentVariable("REWRITE") == "1") File.WriteAllText(Path.Combine(SourceTree.Root, Page), text);
        else Assert.True(SourceTree.Read(Page) == text, $"{Page} is out of date. {Command} regenerates it.");
    }

    string Write() => $"""
        # Call modes

        <!-- Made from the code: {Command} -->

        The type of a grain, the attribute of a method and the [origin](#origins) of a call decide the [mode](#modes) in which the call runs, or
        the [error](#errors) that rejects it. `Create` and `Join` stand for `[Transaction]` with that `TransactionOption`. If a method has several
        attributes, the rightmost column applies.

        {string.Join('\n', Enum.GetValues<GrainForm>().Select(Section))}
        ## Modes

        {Markdown.Table(["Mode", "Behavior"], Modes.Values)}
        - A [callback](../guides/rules.md#callbacks) joins the turn that waits for it.
        - With the kind option `ExclusiveReads`, a read is a turn.
        - `[Reentrant]` does not apply to a synchronous handler or a stream.
        - `OnActivateAsync` is always a turn.

        ## Origins

        {Markdown.Table(["Origin", "Meaning", "Receiver of an error"], Origins.Values)}
        ## Errors

        A rejected call does not run its method.

        {Markdown.Table(["Error", "Reason"], _errors.Select((error, i) => new[] { $"{i + 1}", $"The method {Escape(error)}." }))}
        """;

    static string Escape(string text) => text.Replace("<", "\\<", StringComparison.Ordinal);

    /// <summary>Origins with the same modes share a row. The origins that only the runtime uses have none.</summary>
    string Section(GrainForm grain)
    {
        var methods = Enum.GetValues<MethodForm>();
        var rows = Enum.GetValues<CallOrigin>()
            .Except([CallOrigin.OwnTransaction, CallOrigin.Lifecycle])
            .Select(origin => (Name: Origins[origin][0], Cells: Array.ConvertAll(methods, m => NameOf(CallRules.Decide(grain, m, origin)))))
            .GroupBy(row => string.Join('|', row.Cells))
            .Select(same => same.First().Cells.Prepend(string.Join(", ", same.Select(row => row.Name))));
        return $"## {Grains[grain]}\n\n{Markdown.Table(["Origin", .. methods.Select(method => Methods[method])], rows)}";
    }

    string NameOf(CallRule rule)
    {
        if (rule.Error is not { } error) return Modes[rule.Mode][0];
        if (!_errors.Contains(error)) _errors.Add(error);
        return $"error {_errors.IndexOf(error) + 1}";
    }
}
