using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using ActorCluster.Cli.Rendering;
using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Web.Repair;

namespace ActorCluster.Cli.Repair;

/// <summary>The subcommands of <c>actorctl grain</c> that inspect and repair one grain.</summary>
sealed class RepairCommands(ActorCtl ctl)
{
    readonly Argument<string> _kind = new("kind") { Description = "kind of the grain, e.g. counter" };
    readonly Argument<string> _identity = new("identity") { Description = "identity of the grain" };
    readonly Argument<string> _collection = new("collection") { Description = "name of the durable collection" };
    readonly Argument<string> _reminder = new("reminder") { Description = "name of the reminder" };
    readonly Argument<string> _state = new("json") { Description = "the whole state as JSON; - reads it from standard input" };
    readonly Option<string?> _after = new("--after") { Description = "continue at the position that the last page printed", HelpName = "POSITION" };
    readonly Option<int> _limit = new("--limit") { Description = "page size, at most 1000", HelpName = "COUNT", DefaultValueFactory = _ => 100 };
    readonly Option<bool> _allowUnknown =
        new("--allow-unknown") { Description = "store properties that the type lacks, and discard stored data that JSON does not show" };
    readonly Option<string> _version = new("--if-version")
    {
        Description = "the version that the grain must have (0: nothing is stored), or any",
        HelpName = "VERSION",
        Required = true,
        Validators = { CheckVersion },
    };

    public IEnumerable<Command> All =>
    [
        Command("inspect", "shows a grain's state, collections, reminders, sends, dead letters and last exception", InspectAsync),
        Command("state", "prints a grain's state as JSON, and its version on standard error", StateAsync),
        Command("items", "lists the items of a grain's durable collection", ItemsAsync, _collection, _after, _limit),
        Command("replace", "validates a state against its type and stores it", ReplaceAsync, _state, _version, _allowUnknown),
        Command("delete", "deletes a grain's state, collections and reminders", DeleteAsync, _version),
        Command("cancel-reminder", "removes a reminder", CancelAsync, _reminder),
        Command("fire-reminder", "fires a reminder now; a repeating one keeps its schedule", FireAsync, _reminder),
        Command("deactivate", "ends a grain's activation", DeactivateAsync),
    ];

    async Task<int> InspectAsync(Target grain, ParseResult parsed, CancellationToken ct)
    {
        var view = GrainDetailsView.Of(await grain.Repair.InspectAsync(grain.Kind, grain.Identity, ct));
        return Print(parsed, view, RepairText.Of(view, TimeZoneInfo.Local));
    }

    async Task<int> StateAsync(Target grain, ParseResult parsed, CancellationToken ct)
    {
        var details = await grain.Repair.InspectAsync(grain.Kind, grain.Identity, ct);
        if (details.Version == 0) throw new KeyNotFoundException($"Nothing is stored for {grain}.");
        await ctl.Errors.WriteLineAsync($"version {details.Version}");
        if (details.StateError.Length > 0) await ctl.Errors.WriteLineAsync(Printable.Of(details.StateError));
        if (details.StateJson.Length == 0) return ActorCtl.Failed;
        var lines = GrainDetailsView.Of(details).State is { } state ? DeadLetterText.JsonOf(state) : [details.StateJson];
        foreach (var line in lines) await ctl.Output.WriteLineAsync(line);
        return ActorCtl.Done;
    }

    async Task<int> ItemsAsync(Target grain, ParseResult parsed, CancellationToken ct)
    {
        var page = CollectionPageView.Of(await grain.Repair.ReadCollectionAsync(
            grain.Kind, grain.Identity, parsed.GetRequiredValue(_collection), parsed.GetValue(_after), parsed.GetValue(_limit), ct));
        return Print(parsed, page, RepairText.Of(page));
    }

    async Task<int> ReplaceAsync(Target grain, ParseResult parsed, CancellationToken ct)
    {
        var json = await TextInput.ReadArgumentAsync(ctl, parsed.GetRequiredValue(_state), ct);
        var result = await grain.Repair.ReplaceStateAsync(grain.Kind, grain.Identity, json, VersionOf(parsed), parsed.GetValue(_allowUnknown), ct);
        return Report(parsed, result, $"Replaced the state of {grain}. Its version is {result.Version}.");
    }

    async Task<int> DeleteAsync(Target grain, ParseResult parsed, CancellationToken ct) =>
        Report(parsed, await grain.Repair.DeleteStateAsync(grain.Kind, grain.Identity, VersionOf(parsed), ct), $"Deleted {grain}.");

    async Task<int> CancelAsync(Target grain, ParseResult parsed, CancellationToken ct) => Report(
        parsed, await grain.Repair.CancelReminderAsync(grain.Kind, grain.Identity, parsed.GetRequiredValue(_reminder), ct), "Canceled the reminder.");

    async Task<int> FireAsync(Target grain, ParseResult parsed, CancellationToken ct) => Report(
        parsed, await grain.Repair.FireReminderAsync(grain.Kind, grain.Identity, parsed.GetRequiredValue(_reminder), ct), "The reminder fires now.");

    async Task<int> DeactivateAsync(Target grain, ParseResult parsed, CancellationToken ct)
    {
        var result = await grain.Repair.DeactivateAsync(grain.Kind, grain.Identity, ct);
        return Report(parsed, result, result.WasActive ? $"Deactivated {grain}." : $"{grain} was not active.");
    }

    Command Command(string name, string description, Func<Target, ParseResult, CancellationToken, Task<int>> run, params Symbol[] parts)
    {
        return ctl.Command(name, description, RunAsync, [_kind, _identity, .. parts]);

        Task<int> RunAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct) =>
            run(new Target(client.Repair, parsed.GetRequiredValue(_kind), parsed.GetRequiredValue(_identity)), parsed, ct);
    }

    static void CheckVersion(OptionResult option)
    {
        if (option.Tokens is [{ Value: not "any" and var text }] && !ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out _))
            option.AddError("--if-version must be the version that actorctl grain inspect shows, or any");
    }

    ulong? VersionOf(ParseResult parsed) =>
        parsed.GetRequiredValue(_version) is not "any" and var text ? ulong.Parse(text, CultureInfo.InvariantCulture) : null;

    int Report(ParseResult parsed, RepairResult result, string text) => Print(parsed, RepairResultView.Of(result), [text]);

    int Print<T>(ParseResult parsed, T view, IEnumerable<string> text)
    {
        foreach (var line in ctl.IsJson(parsed) ? DeadLetterText.JsonOf(view) : text) ctl.Output.WriteLine(Printable.Of(line));
        return ActorCtl.Done;
    }

    sealed record Target(GrainRepairClient Repair, string Kind, string Identity)
    {
        public override string ToString() => $"{Kind}/{Identity}";
    }
}
