using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using System.Text;
using ActorCluster.Cli.Bench;
using ActorCluster.Cli.Completion;
using ActorCluster.Cli.Dev;
using ActorCluster.Cli.Grains;
using ActorCluster.Cli.Health;
using ActorCluster.Cli.Mirrors;
using ActorCluster.Cli.Profiles;
using ActorCluster.Cli.Rendering;
using ActorCluster.Cli.Scaling;
using ActorCluster.Cli.Workflows;
using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Client.Hosting;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using ActorCluster.Tables.Typed;
using Google.Protobuf;
using Proto.Remote.GrpcNet;
using Spectre.Console;
using Spectre.Console.Rendering;
using Profile = ActorCluster.Cli.Profiles.Profile;

namespace ActorCluster.Cli;

/// <summary>
/// The command-line tool for a cluster. Exit codes: 0 for success, 1 for a failure (described on standard error), 2 for invalid usage, and 3 if the
/// cluster responds but is unhealthy.
/// </summary>
public sealed class ActorCtl
{
    public const int Done = 0;
    public const int Failed = 1;
    public const int WrongUsage = 2;

    /// <summary>The exit code of status and doctor when the cluster responds but is unhealthy.</summary>
    public const int NotWell = 3;

    /// <summary>The exit code when Ctrl+C or SIGTERM interrupts a command: 128 + SIGINT, as in shells.</summary>
    public const int Interrupted = 130;

    const double DefaultTimeoutSeconds = 10;
    const string DefaultSeed = "127.0.0.1:4050";
    const string SeedsVariable = "ACTORCLUSTER_SEEDS";
    const string ViaVariable = "ACTORCLUSTER_VIA";
    const string ProfileVariable = "ACTORCLUSTER_PROFILE";

    readonly TextWriter _output;
    readonly TextWriter _errors;
    readonly IAnsiConsole _console;
    readonly Func<string, string?> _environment;
    readonly Option<string?> _seeds = new("--seeds", "-s")
    {
        Description = $"nodes to connect to, separated by commas: {SeedSource.Allowed} (default: {SeedsVariable}, otherwise {DefaultSeed})",
        HelpName = "A,B,C",
        Recursive = true,
    };
    readonly Option<string?> _node =
        new("--node", "-n", "--target-addr") { Description = "query only this node", HelpName = "HOST:PORT", Recursive = true };
    readonly Option<bool> _json = new("--json", "-j") { Description = "print JSON instead of tables", Recursive = true };
    readonly Option<double> _timeout = new("--timeout", "-t")
    {
        Description = "request timeout in seconds; also ends a watch",
        HelpName = "SECONDS",
        Recursive = true,
        DefaultValueFactory = _ => DefaultTimeoutSeconds,
    };
    readonly Option<string?> _via = new("--via")
    {
        Description = $"replacement addresses for nodes whose advertised address is not reachable from here: {AddressPairs.Shape}",
        HelpName = "A=B",
        Recursive = true,
    };
    readonly Option<string?> _profileName = new("--profile")
    {
        Description = $"saved connection profile to use (see actorctl profile; default: {ProfileVariable})",
        HelpName = "NAME",
        Recursive = true,
    };
    readonly TlsArguments _tls;
    readonly TokenArguments _token;
    readonly Argument<string> _address = new("address") { Description = "host:port of the quarantined node" };
    readonly Argument<string> _member = new("node") { Description = "name, cluster address or uid of the node" };
    readonly Option<string> _reason =
        new("--reason") { Description = "reason, which is recorded with the decision", HelpName = "TEXT", Required = true };
    readonly Argument<string> _kind = new("kind") { Description = "kind of the grain, e.g. counter" };
    readonly Argument<string> _identity = new("identity") { Description = "identity of the grain" };
    readonly ProfileFile _profiles;
    Profile? _profile;
    bool _isConnected;

    public ActorCtl(TextWriter output, TextWriter errors, IAnsiConsole console, Func<string, string?> environment)
    {
        _output = output = new EscapingWriter(output, () => IsForPeople);
        _errors = errors = new EscapingWriter(errors, () => true);
        console.Pipeline.Attach(new EscapingHook(() => IsForPeople));
        _console = console;
        _profiles = ProfileFile.Of(environment);
        var given = environment;
        _environment = environment = name => _profile is { } profile && Profile.Covers(name) ? profile.Read(name) : given(name);
        _tls = new TlsArguments(environment);
        _token = new TokenArguments(environment);
        var tokens = new TokenCommands(output, errors, console, _json, Command);
        var completion = new CompletionCommands(this);
        var health = new HealthCommands(this, TimeProvider.System);
        Root = new RootCommand(
            "Inspects and manages an ActorCluster, and reads and writes its data. Exit codes: 0 success, 1 failure, 2 invalid usage, "
                + "3 the cluster is unhealthy (status, doctor).")
        {
            health.Status,
            health.Doctor,
            new SpaceCommand(this).Root,
            Command("members", "lists members with their state, incarnation and evidence", MembersAsync),
            Command("groups", "lists a node's Raft groups: role, term, leader, log", GroupsAsync),
            new PartitionCommands(output, _json, Command, PartitionsAsync).Root,
            Command("where", "shows which node hosts a grain", WhereAsync, _kind, _identity),
            Command("drain", "decommissions a node: other nodes take over its replicas, then its process exits", DrainAsync, _member),
            Command("undrain", "cancels the drain of a node", UndrainAsync, _member),
            new ScaleDownCommand(this, TimeProvider.System).Root,
            Command("why", "explains a node's state: observations, decisions with their reasons, and pending actions", WhyAsync, _member),
            Command("remove", "removes a member that is unreachable, lost or leaving", RemoveAsync, _member, _reason),
            Command("watch", "streams membership events until Ctrl+C", WatchAsync),
            new Command("quarantine", "manages the addresses that a node has quarantined (select the node with --node)")
            {
                Command("list", "lists quarantined addresses with the reason and the remaining time", QuarantineAsync),
                Command("lift", "ends a quarantine early", LiftAsync, _address),
            },
            new ApplicationCommands(this).Root,
            new KvCommands(this).Root,
            new GrainCommands(this).Root,
            new Repair.EraseCommand(this).Root,
            new DeadLetterCommands(this).Root,
            new TopicCommands(this).Root,
            new WorkflowCommands(this).Root,
            new TableCommands(this, output, errors, _json, Command).Root,
            new SecretCommand(errors).Root,
            tokens.Root,
            tokens.Audit,
            new BackupCommands(this, Command).Root,
            new MirrorCommand(this, TimeProvider.System).Root,
            new RaftCommands(output, errors, console, _json, TimeProvider.System).Root,
            new DevCommand(this, environment).Root,
            new TopCommand(this, TimeProvider.System).Root,
            new BenchCommand(this, TimeProvider.System).Root,
            new ProfileCommands(this, _profiles).Root,
            new ShellCommand(this).Root,
            completion.Script,
            completion.Complete,
        };
        foreach (var option in new Option[] { _seeds, _node, _json, _timeout, _via, _profileName, _token.File }.Concat(_tls.Options))
            Root.Options.Add(option);
        // These spellings of --help are also valid keys.
        foreach (var alias in new[] { "/h", "/?" }) Root.Options.OfType<HelpOption>().Single().Aliases.Remove(alias);
        _via.Validators.Add(result =>
        {
            if (!AddressPairs.TryRead(result.Tokens is [var token] ? token.Value : null, out _))
                result.AddError($"--via must be {AddressPairs.Shape}");
        });
        _profileName.CompletionSources.Add(_ => _profiles.Read().Select(profile => profile.Name));
        _timeout.Validators.Add(result =>
        {
            // Validate the text, because the parser already reports a value that is not a number.
            if (result.Tokens is [var token] && double.TryParse(token.Value, System.Globalization.CultureInfo.InvariantCulture, out var seconds)
                && seconds is not (> 0 and <= 3600))
                result.AddError("--timeout must be above 0 and at most 3600 seconds");
            else if (result.Tokens.Any(given => given.Value.Contains(',', StringComparison.Ordinal)))
                result.AddError("--timeout must use a decimal point, not a comma");
        });
    }

    public RootCommand Root { get; }

    /// <summary>Gets the streams from which values are read, and to which they are written, as raw bytes.</summary>
    public (Func<Stream> Input, Func<Stream> Output) Bytes { get; init; } = (System.Console.OpenStandardInput, System.Console.OpenStandardOutput);

    /// <summary>Gets the reader of the lines that a user types, or null if standard input is a file or a pipe.</summary>
    public TextReader? Input { get; init; }

    /// <summary>Gets a value that indicates whether the output is read by a user rather than by a program.</summary>
    public bool IsForPeople { get; init; } = !System.Console.IsOutputRedirected;

    /// <summary>Gets or sets whether <c>actorctl shell</c> is reading its commands from standard input.</summary>
    internal bool IsInShell { get; set; }

    /// <summary>Gets whether standard input and standard error are a terminal, so that a command can prompt for a confirmation.</summary>
    internal bool CanPrompt { get; init; }

    internal TextWriter Output => _output;

    internal TextWriter Errors => _errors;

    internal IAnsiConsole Console => _console;

    /// <summary>
    /// Gets the standard error terminal, which shows progress while data flows through standard input or output, or null if there is none.
    /// </summary>
    internal IAnsiConsole? ProgressConsole { get; init; }

    /// <summary>Gets the standard error terminal even if no data is redirected, or null if standard error is not a terminal.</summary>
    internal IAnsiConsole? ErrorConsole { get; init; }

    internal string? VariableOf(string name) => _environment(name);

    internal bool IsJson(ParseResult parsed) => parsed.GetValue(_json);

    internal TimeSpan TimeoutOf(ParseResult parsed) => TimeSpan.FromSeconds(parsed.GetValue(_timeout));

    internal TlsFiles? TlsOf(ParseResult parsed) => _tls.FilesOf(parsed);

    internal Dictionary<string, string> ViaOf(ParseResult parsed) =>
        AddressPairs.TryRead(parsed.GetValue(_via) ?? _environment(ViaVariable), out var pairs)
        ? pairs
        : throw new ArgumentException($"{ViaVariable} must be {AddressPairs.Shape}");

    /// <summary>Returns the token source that ends a watch: on the caller's token, or after --timeout if it is specified.</summary>
    internal CancellationTokenSource EndOf(ParseResult parsed, CancellationToken ct)
    {
        var end = CancellationTokenSource.CreateLinkedTokenSource(ct);
        if (parsed.GetResult(_timeout) is { Implicit: false }) end.CancelAfter(TimeSpan.FromSeconds(parsed.GetValue(_timeout)));
        return end;
    }

    /// <summary>Opens standard input for a value or an import.</summary>
    /// <exception cref="IOException">The shell uses it, and may already have buffered the data.</exception>
    internal Stream OpenInput() => IsInShell
        ? throw new IOException("The shell reads its commands from standard input, so a command cannot read data from it. Run it outside the shell.")
        : Bytes.Input();

    /// <summary>
    /// Reads a value from the text, or from standard input if the text is -. Returns null, without buffering the rest, if it is too long.
    /// </summary>
    internal async Task<byte[]?> ReadValueAsync(string text, CancellationToken ct)
    {
        var value = Encoding.UTF8.GetBytes(text);
        if (text == "-")
        {
            await using var input = OpenInput();
            var buffer = new byte[Limits.MaxValueBytes + 1];
            value = buffer[..await input.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, ct)];
        }

        if (value.Length <= Limits.MaxValueBytes) return value;
        await _errors.WriteLineAsync($"the value is longer than the limit of {Limits.MaxValueBytes} bytes");
        return null;
    }

    /// <summary>Returns a client for the HTTP API of the command's cluster.</summary>
    internal NodeHttp HttpOf(ActorClusterClient client, ParseResult parsed) =>
        new(client, TlsOf(parsed), _token.Of(parsed), ViaOf(parsed), TimeSpan.FromSeconds(parsed.GetValue(_timeout)));

    public async Task<int> RunAsync(string[] args, CancellationToken ct)
    {
        // In a shell, one command's profile must not select the cluster for the next command.
        (_profile, _isConnected) = (null, false);
        if (ArgumentText.IndexOfInvalid(args) is var invalid and >= 0)
        {
            await _errors.WriteLineAsync($"Argument {invalid + 1} has an unpaired surrogate, so it is not valid Unicode.");
            return WrongUsage;
        }

        var parsed = Root.Parse(args, ArgumentText.Literal);
        if (parsed.Errors.Count > 0)
        {
            // The parser's error output also suggests the intended command.
            if (parsed.Action is ParseErrorAction wrong) wrong.ShowHelp = false;
            await parsed.InvokeAsync(new InvocationConfiguration { Output = _errors, Error = _errors }, ct);
            await _errors.WriteLineAsync("See actorctl --help.");
            return WrongUsage;
        }

        if (UnknownOptions.Find(parsed, args) is { } unknown)
        {
            await _errors.WriteLineAsync($"Unrecognized option '{unknown}'. If it is a value, put -- before it. Add --help to list the options.");
            return WrongUsage;
        }

        try
        {
            if ((parsed.GetValue(_profileName) ?? _environment(ProfileVariable)) is { Length: > 0 } name) _profile = _profiles.Find(name);
            var configuration = new InvocationConfiguration { Output = _output, Error = _errors, EnableDefaultExceptionHandler = false };
            // After Ctrl+C, these commands need time to stop nodes and delete keys.
            if (parsed.CommandResult.Command.Name is DevCommand.Name or BenchCommand.Name)
                configuration.ProcessTerminationTimeout = DevCommand.StopTime + BenchCommand.CleanTime;
            return await parsed.InvokeAsync(configuration, ct);
        }
        catch (Exception e) when (e is OperationCanceledException || (e is RequestFailedException && ct.IsCancellationRequested))
        {
            // Commands that run until Ctrl+C handle the cancellation themselves.
            await _errors.WriteLineAsync("interrupted; the command may have partially completed");
            return Interrupted;
        }
        catch (RequestFailedException e)
        {
            var outcome = e.Outcome == OutcomeKind.Unknown ? "it may have been executed" : "it was not executed";
            await _errors.WriteLineAsync($"{e.Error} ({outcome}): {Printable.Of(e.Message)}");
            if (!_isConnected && e.Error is not (ErrorCode.UnknownCaller or ErrorCode.Refused))
                await _errors.WriteLineAsync(
                    $"Specify the cluster with --seeds HOST:PORT or {SeedsVariable}; actorctl dev starts one on this machine.");
            return Failed;
        }
        catch (SeedException e)
        {
            await _errors.WriteLineAsync(e.Message);
            await _errors.WriteLineAsync("See actorctl --help.");
            return WrongUsage;
        }
        catch (TlsFilesException e)
        {
            await _errors.WriteLineAsync(e.Message);
            return WrongUsage;
        }
        catch (DecoderFallbackException e)
        {
            await _errors.WriteLineAsync($"The input cannot be decoded; save it as UTF-8. {e.Message}");
            return Failed;
        }
        catch (Exception e) when (e is BackupException or WriteRefusedException or FormatException or KeyNotFoundException or IOException
            or UnauthorizedAccessException or InvalidDataException
            or ArgumentException or System.ComponentModel.Win32Exception)
        {
            await _errors.WriteLineAsync(Printable.Of(e.Message));
            return Failed;
        }
    }

    /// <summary>Returns the nodes to connect to. The order of precedence is --node, --seeds, the environment variable, and the default.</summary>
    public IReadOnlyList<string> SeedsOf(ParseResult parsed)
    {
        var text = parsed.GetValue(_node) ?? parsed.GetValue(_seeds) ?? (_environment(SeedsVariable) is { Length: > 0 } given ? given : DefaultSeed);
        return SeedSource.Split(text);
    }

    async Task<int> MembersAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct) =>
        Show(parsed, await client.Admin.MembersAsync(ct), Reports.Of);

    async Task<int> GroupsAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct) =>
        Show(parsed, await client.Admin.GroupsAsync(parsed.GetValue(_node), ct), Reports.Of);

    async Task<int> PartitionsAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct) =>
        Show(parsed, await client.Admin.PartitionsAsync(ct), Reports.Of);

    async Task<int> WhereAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var asked = new Where { Kind = parsed.GetRequiredValue(_kind), Identity = parsed.GetRequiredValue(_identity) };
        var reply = await client.Admin.WhereAsync(asked.Kind, asked.Identity, ct);
        if (reply.Located?.Failure is { Code: not ErrorCode.None } failure)
        {
            await _errors.WriteLineAsync($"{failure.Code}: {failure.Message}");
            return Failed;
        }

        return Show(parsed, reply, r => Reports.Of(asked, r));
    }

    async Task<int> DrainAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var drained = await client.Admin.DrainAsync(parsed.GetRequiredValue(_member), ct: ct);
        if (drained.IsApplicationNode)
            return Say(parsed, drained, $"{drained.Name} gives its work to other nodes, until it restarts or \"actorctl undrain\" is run.");
        return Say(
            parsed, drained,
            $"{drained.Name} is leaving. \"actorctl members\" shows the progress, and \"actorctl undrain {drained.Name}\" cancels the drain.");
    }

    async Task<int> UndrainAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var drained = await client.Admin.DrainAsync(parsed.GetRequiredValue(_member), stay: true, ct);
        return Say(parsed, drained, drained.IsApplicationNode ? $"{drained.Name} takes work again." : $"{drained.Name} remains a member.");
    }

    async Task<int> WhyAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var reply = await client.Admin.WhyAsync(parsed.GetRequiredValue(_member), ct);
        if (!parsed.GetValue(_json)) await _output.WriteAsync(Explanations.Of(reply));
        return Show(parsed, reply, r => Reports.Of(r, TimeZoneInfo.Local));
    }

    async Task<int> RemoveAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var removed = await client.Admin.RemoveAsync(parsed.GetRequiredValue(_member), parsed.GetRequiredValue(_reason), ct);
        return Say(parsed, removed, $"{removed.Name} is Removed.");
    }

    async Task<int> WatchAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        using var end = EndOf(parsed, ct);
        try
        {
            await foreach (var change in client.Admin.WatchEventsAsync(end.Token))
            {
                await _output.WriteLineAsync(parsed.GetValue(_json) ? ProtobufJson.ToText(change) : Reports.LineOf(change, TimeZoneInfo.Local));
                await _output.FlushAsync(ct);
            }
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            return Done;
        }

        return Done;
    }

    async Task<int> QuarantineAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct) =>
        Show(parsed, await client.Admin.QuarantineAsync(parsed.GetValue(_node), ct), Reports.Of);

    async Task<int> LiftAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var address = parsed.GetRequiredValue(_address);
        var lifted = await client.Admin.LiftQuarantineAsync(address, parsed.GetValue(_node), ct);
        Say(
            parsed,
            lifted,
            lifted.WasThere ? $"{lifted.AnsweredBy} lifted the quarantine of {address}" : $"{address} is not in quarantine on {lifted.AnsweredBy}");
        return lifted.WasThere ? Done : Failed;
    }

    internal int Say(ParseResult parsed, string done)
    {
        _output.WriteLine(parsed.GetValue(_json) ? JsonText.Of(new { result = done }, indented: false) : done);
        return Done;
    }

    int Say(ParseResult parsed, IMessage reply, string text)
    {
        _output.WriteLine(parsed.GetValue(_json) ? ProtobufJson.ToText(reply, indented: true) : text);
        return Done;
    }

    int Show<T>(ParseResult parsed, T reply, Func<T, IRenderable> table) where T : IMessage
    {
        if (parsed.GetValue(_json)) _output.WriteLine(ProtobufJson.ToText(reply, indented: true));
        else _console.Write(table(reply));
        return Done;
    }

    internal Command Command(
        string name, string description, Func<ActorClusterClient, ParseResult, CancellationToken, Task<int>> run, params Symbol[] parts)
    {
        var command = new Command(name, description);
        foreach (var argument in parts.OfType<Argument>()) command.Arguments.Add(argument);
        foreach (var option in parts.OfType<Option>()) command.Options.Add(option);
        command.SetAction(async (parsed, ct) =>
        {
            // A watch's timeout starts once it is connected. Connecting gets at least the default timeout.
            var seconds = name is "watch" or TopCommand.Name ? Math.Max(parsed.GetValue(_timeout), DefaultTimeoutSeconds) : parsed.GetValue(_timeout);
            var timeout = TimeSpan.FromSeconds(seconds);
            var options = new ActorClusterClientOptions
            {
                RequestTimeout = timeout,
                Label = "actorctl",
                ConnectsDuringUpgrade = true,
                Tls = _tls.FilesOf(parsed),
                Via = ViaOf(parsed),
                Token = _token.Of(parsed),
            };
            await using var client = await ActorClusterClient.ConnectAsync(SeedsOf(parsed), options, ct);
            _isConnected = true;
            return await run(client, parsed, ct);
        });
        return command;
    }
}
