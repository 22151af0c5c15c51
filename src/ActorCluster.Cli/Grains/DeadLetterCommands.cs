using System.CommandLine;
using ActorCluster.Cli.Rendering;
using ActorCluster.Protocol;
using ActorCluster.Web.DeadLetters;

namespace ActorCluster.Cli.Grains;

/// <summary><c>actorctl dead-letters</c> lists, shows, retries and discards the messages and reminders whose handlers kept failing.</summary>
sealed class DeadLetterCommands
{
    const string NotFound = "NotFound";

    readonly ActorCtl _ctl;
    readonly Argument<string> _id = new("id") { Description = "id of the dead letter" };
    readonly Argument<string[]> _ids = new("ids") { Description = "ids of the dead letters", Arity = ArgumentArity.ZeroOrMore };
    readonly Option<bool> _all = new("--all") { Description = "all dead letters instead of ids, or all for the kind that --kind names" };
    readonly Option<string?> _kind = new("--kind") { Description = "only letters for this receiving kind", HelpName = "KIND" };
    readonly Option<string?> _after = new("--after") { Description = "continue after this id", HelpName = "ID" };
    readonly Option<int> _limit = new("--limit") { Description = "page size, at most 1000", HelpName = "COUNT", DefaultValueFactory = _ => 100 };

    public DeadLetterCommands(ActorCtl ctl)
    {
        _ctl = ctl;
        var show = Command("show", "shows a dead letter with its arguments and its last exception", ShowAsync, _id);
        show.Aliases.Add("inspect");
        Root = new Command("dead-letters", "messages and reminders whose handlers kept failing")
        {
            Command("list", "lists dead letters, oldest first for each sender", ListAsync, _kind, _after, _limit),
            show,
            Change(
                "retry", "delivers dead letters again as new calls, so their handlers' earlier effects may repeat", "Retried",
                (letters, id, ct) => letters.RetryAsync(id, ct), notice: "A retry is a new call, so the handler's earlier effects may repeat."),
            Change("discard", "deletes dead letters permanently", "Discarded", (letters, id, ct) => letters.DiscardAsync(id, ct)),
            Command("summary", "counts dead letters, and shows which deliveries are delayed and why", SummarizeAsync),
        };
    }

    public Command Root { get; }

    async Task<int> ListAsync(DeadLetterClient letters, ParseResult parsed, CancellationToken ct)
    {
        var page = DeadLetterPageView.Of(await letters.ListAsync(parsed.GetValue(_kind), parsed.GetValue(_after), parsed.GetValue(_limit), ct));
        return Print(parsed, page, () => DeadLetterText.Of(page, TimeZoneInfo.Local));
    }

    async Task<int> ShowAsync(DeadLetterClient letters, ParseResult parsed, CancellationToken ct)
    {
        var id = parsed.GetRequiredValue(_id);
        var letter = DeadLetterView.Of(await letters.GetAsync(id, ct) ?? throw new KeyNotFoundException(Missing(id)));
        return Print(parsed, letter, () => DeadLetterText.Of(letter, TimeZoneInfo.Local));
    }

    async Task<int> SummarizeAsync(DeadLetterClient letters, ParseResult parsed, CancellationToken ct)
    {
        var summary = DeliverySummaryView.Of(await letters.GetSummaryAsync(ct));
        return Print(parsed, summary, () => DeadLetterText.Of(summary, TimeZoneInfo.Local));
    }

    /// <summary>
    /// Creates a command that changes letters one by one, and prints each result immediately so that an interrupted run shows its progress.
    /// </summary>
    Command Change(
        string name, string description, string done, Func<DeadLetterClient, string, CancellationToken, Task<bool>> change, string? notice = null)
    {
        var command = Command(name, description, RunAsync, _ids, _all, _kind);
        command.Validators.Add(result =>
        {
            var (hasIds, all) = (result.GetResult(_ids)?.Tokens.Count > 0, result.GetValue(_all));
            if (hasIds == all) result.AddError("Specify either the ids of dead letters or --all.");
            // An empty kind, as from an unset shell variable, must not select every letter.
            else if (result.GetResult(_kind) is { } kind && (!all || kind.Tokens is [{ Value: "" }]))
                result.AddError("--kind requires --all and the name of a kind.");
        });
        return command;

        async Task<int> RunAsync(DeadLetterClient letters, ParseResult parsed, CancellationToken ct)
        {
            var ids = parsed.GetValue(_all) ? await AllIdsAsync(letters, parsed.GetValue(_kind), ct) : [.. parsed.GetRequiredValue(_ids)];
            if (ids.Count == 0) await _ctl.Errors.WriteLineAsync("There are no dead letters.");
            else if (notice is not null && !_ctl.IsJson(parsed)) await _ctl.Errors.WriteLineAsync(notice);
            var code = ActorCtl.Done;
            foreach (var id in ids)
            {
                var found = await change(letters, id, ct);
                if (_ctl.IsJson(parsed))
                    await _ctl.Output.WriteLineAsync(JsonText.Of(new DeadLetterResultView(id, found ? done : NotFound), indented: false));
                else await (found ? _ctl.Output.WriteLineAsync($"{done} {id}.") : _ctl.Errors.WriteLineAsync(Missing(id)));
                if (!found) code = ActorCtl.Failed;
            }

            return code;
        }
    }

    /// <summary>
    /// Reads all ids before any letter changes. A retried letter that fails again gets a new id, and must not be retried in a loop.
    /// </summary>
    static async Task<List<string>> AllIdsAsync(DeadLetterClient letters, string? kind, CancellationToken ct)
    {
        var ids = new List<string>();
        var after = "";
        do
        {
            var page = await letters.ListAsync(kind, after, DeadLetterClient.MaxPageSize, ct);
            ids.AddRange(page.Letters.Select(letter => letter.Id));
            after = page.Next;
        }
        while (after.Length > 0);
        return ids;
    }

    Command Command(string name, string description, Func<DeadLetterClient, ParseResult, CancellationToken, Task<int>> run, params Symbol[] parts) =>
        _ctl.Command(name, description, (client, parsed, ct) => run(client.DeadLetters, parsed, ct), parts);

    int Print<T>(ParseResult parsed, T view, Func<IEnumerable<string>> text)
    {
        foreach (var line in _ctl.IsJson(parsed) ? DeadLetterText.JsonOf(view) : text()) _ctl.Output.WriteLine(Printable.Of(line));
        return ActorCtl.Done;
    }

    static string Missing(string id) => $"No dead letter has the id {id}. It may have been retried or discarded.";
}
