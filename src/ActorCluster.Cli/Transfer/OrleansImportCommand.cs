using System.CommandLine;
using ActorCluster.Cli.Rendering;
using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Cli.Transfer;

/// <summary><c>actorctl grain import-orleans</c> imports the state that Orleans' ADO.NET provider stored in PostgreSQL.</summary>
sealed class OrleansImportCommand
{
    const string ConnectionVariable = "ORLEANS_CONNECTION_STRING";

    readonly ActorCtl _ctl;
    readonly ImportRunner _runner;
    readonly Option<string?> _serviceId = new("--service-id") { Description = "import only the rows of this Orleans service", HelpName = "ID" };

    readonly Option<string?> _connection =
        new("--connection") { Description = $"connection string of the database (default: {ConnectionVariable})", HelpName = "TEXT" };

    readonly Option<OrleansMapping[]> _mappings = new("--map")
    {
        Description = $"{OrleansMapping.Shape}; can be repeated. Without it, the command lists the stored types",
        HelpName = "TYPE=KIND:KEY",
    };

    readonly Option<bool> _allowUnknown =
        new("--allow-unknown") { Description = "warn instead of stopping when a stored value has no member in the ported state" };

    readonly Option<string> _omitted = new Option<string>("--omitted")
    {
        Description = "the value of a member that has an initializer but was not stored: default (0, false or null) or initial",
        DefaultValueFactory = _ => "fail",
    }.AcceptOnlyFromAmong("fail", "default", "initial");

    public OrleansImportCommand(ActorCtl ctl)
    {
        (_ctl, _runner) = (ctl, new ImportRunner(ctl) { HasLines = false });
        _mappings.CustomParser = result =>
        {
            var mappings = result.Tokens.Select(token => OrleansMapping.Parse(token.Value)).OfType<OrleansMapping>().ToArray();
            if (mappings.Length < result.Tokens.Count) result.AddError($"--map must be {OrleansMapping.Shape}");
            else if (mappings.CountBy(mapping => mapping.Kind).FirstOrDefault(kind => kind.Value > 1).Key is { } twice)
                result.AddError($"--map names kind '{twice}' twice, but a grain has only one state");
            return mappings;
        };
        const string description = "imports the state that Orleans' ADO.NET provider stored in PostgreSQL";
        Root = ctl.Command(
            "import-orleans", description, RunAsync, _connection, _mappings, _serviceId, _runner.Existing, _runner.DryRun, _allowUnknown, _omitted);
    }

    public Command Root { get; }

    async Task<int> RunAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var extracts = (parsed.GetValue(_mappings) ?? []).Select(mapping => new OrleansExtract(mapping)).ToList();
        try
        {
            await ExtractAsync(parsed, extracts, ct);
            // All kinds are checked before any of them is written.
            var options = _runner.OptionsOf(parsed) with
            {
                SinglePass = true,
                RejectsUnknown = !parsed.GetValue(_allowUnknown),
                Omitted = Enum.Parse<OmittedMembers>(parsed.GetRequiredValue(_omitted), ignoreCase: true),
            };
            foreach (var pass in new[] { options with { DryRun = true }, options }.Distinct())
            {
                foreach (var extract in extracts)
                {
                    var kind = extract.Mapping.Kind;
                    if (await _runner.RunAsync(client, kind, extract.Rewind(), pass, extract.Count, ct) is not { } result) return ActorCtl.Failed;
                    if (pass == options) _runner.Print(parsed, kind, result);
                }
            }

            return ActorCtl.Done;
        }
        catch (Exception e) when (e is System.Data.Common.DbException or System.Net.Sockets.SocketException or TimeoutException)
        {
            throw new IOException($"Cannot read the table OrleansStorage, so nothing was imported: {e.Message.Split('\n')[0]}", e);
        }
        finally
        {
            extracts.ForEach(extract => extract.Dispose());
        }
    }

    async Task ExtractAsync(ParseResult parsed, List<OrleansExtract> extracts, CancellationToken ct)
    {
        await using var database = new OrleansDatabase(parsed.GetValue(_connection) ?? _ctl.VariableOf(ConnectionVariable)
            ?? throw new FormatException($"Specify the database with {ConnectionVariable} or --connection."));
        var (wanted, unmapped) = (parsed.GetValue(_serviceId), new SortedDictionary<(string ServiceId, string Type), long>());
        await foreach (var row in database.ReadAsync(ct))
        {
            var selecting = extracts.FindAll(extract => (wanted is null || wanted == row.ServiceId) && extract.Mapping.Selects(row));
            if (selecting.Count == 0) unmapped[(row.ServiceId, row.Type)] = unmapped.GetValueOrDefault((row.ServiceId, row.Type)) + 1;
            selecting.ForEach(extract => extract.Add(row));
        }

        foreach (var ((serviceId, type), rows) in unmapped)
        {
            var text = Printable.Of($"{type}: {rows} row(s) of service '{serviceId}'");
            if (extracts.Count > 0) await _ctl.Errors.WriteLineAsync($"Not imported: {text}");
            else await _ctl.Output.WriteLineAsync(_ctl.IsJson(parsed) ? JsonText.Of(new { serviceId, type, rows }, indented: false) : text);
        }

        if (extracts.Count == 0) await _ctl.Errors.WriteLineAsync($"Nothing was imported. Add --map {OrleansMapping.Shape}.");
        if (extracts.Find(extract => extract.Count == 0) is { } empty)
            throw new FormatException($"No row has the type '{empty.Mapping.Source}'. Nothing was imported.");
        foreach (var extract in extracts.Where(extract => extract.HasDoubtfulKeys))
            await _ctl.Errors.WriteLineAsync($"Warning: all keys of '{extract.Mapping.Source}' look like strings, but are mapped as compound keys.");
        if (await database.CountRemindersAsync(ct) is > 0 and var reminders)
            await _ctl.Errors.WriteLineAsync($"Not imported: {reminders} Orleans reminder(s). The ported grains must set them again.");
    }
}
