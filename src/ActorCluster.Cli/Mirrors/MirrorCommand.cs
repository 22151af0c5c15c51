using System.CommandLine;
using ActorCluster.Cli.Rendering;
using ActorCluster.Client.Backups;
using ActorCluster.Sql;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace ActorCluster.Cli.Mirrors;

/// <summary><c>actorctl mirror</c> follows a continuous backup into a SQL database, or writes one of its points.</summary>
sealed class MirrorCommand
{
    const string ToVariable = "ACTORCTL_MIRROR_TO";

    static readonly TimeSpan StatusInterval = TimeSpan.FromMilliseconds(100);

    readonly ActorCtl _ctl;
    readonly TimeProvider _time;
    readonly BackupPlaces _places;
    readonly Argument<string> _place = new("place") { Description = $"the continuous backup: {BackupPlaces.Description}" };
    readonly Option<string> _to = new("--to")
    {
        Description = $"a SQLite file, or a PostgreSQL URL or connection string (default: {ToVariable})",
        HelpName = "DATABASE",
    };
    readonly Option<string> _at = new("--at")
    {
        Description = $"write the last point at or before {PointInTime.Description}, and end",
        HelpName = "TIME",
    };
    readonly Option<string[]> _kinds = new("--kind") { Description = "mirror only this kind; can be repeated", HelpName = "KIND" };
    readonly Option<string[]> _indexes = new("--index")
    {
        Description = "index a column of a view, or several that commas separate; can be repeated",
        HelpName = "VIEW=COLUMN",
    };
    readonly Option<bool> _payloads = new("--workflow-payloads") { Description = "include workflows' histories, with their inputs and results" };
    readonly Option<string> _descriptors = new("--descriptors")
    {
        Description = "the protobuf messages, from protoc --include_imports --descriptor_set_out",
        HelpName = "FILE",
    };
    readonly Option<string[]> _types = new("--type")
    {
        Description = "the protobuf message of a state (KIND=MESSAGE, or KIND=events:MESSAGE if it is event-sourced) or of a collection's values "
            + "(KIND/COLLECTION=MESSAGE); can be repeated",
        HelpName = "KIND=MESSAGE",
    };
    readonly Option<string> _http = new("--http") { Description = "serve /health and /metrics while following", HelpName = "IP:PORT" };

    public MirrorCommand(ActorCtl ctl, TimeProvider time)
    {
        (_ctl, _time, _places) = (ctl, time, new BackupPlaces(ctl));
        Root = new Command("mirror", "copies the grains of a continuous backup into SQLite or PostgreSQL, and follows it until Ctrl+C")
        {
            _place, _places.Key, _to, _at, _indexes, _kinds, _payloads, _descriptors, _types, _http,
        };
        Root.SetAction(RunAsync);
    }

    public Command Root { get; }

    async Task<int> RunAsync(ParseResult parsed, CancellationToken ct)
    {
        if ((parsed.GetValue(_to) ?? _ctl.VariableOf(ToVariable)) is not { Length: > 0 } database)
        {
            await _ctl.Errors.WriteLineAsync($"Specify the database with --to or {ToVariable}, such as --to shop.db.");
            return ActorCtl.WrongUsage;
        }

        var options = await OptionsOfAsync(parsed, database, ct);
        DateTimeOffset? at = parsed.GetValue(_at) is { } text ? PointInTime.Parse(text, _time.GetUtcNow()) : null;
        var place = _places.Open(parsed.GetRequiredValue(_place), parsed);
        using var connections = place as IDisposable;
        try
        {
            using var mirror = new SqlMirror(options, new MirrorLogger(_ctl, _time), place, _time);
            return at is null ? await FollowAsync(mirror, parsed.GetValue(_http), ct) : await CopyAsync(mirror, at.Value, parsed, ct);
        }
        catch (SqlMirrorException e)
        {
            await _ctl.Errors.WriteLineAsync(Protocol.Printable.Of(e.Message));
            return ActorCtl.Failed;
        }
    }

    async Task<int> CopyAsync(SqlMirror mirror, DateTimeOffset at, ParseResult parsed, CancellationToken ct)
    {
        var status = await ShowProgressAsync(progress => mirror.CopyAsync(at, progress, ct));
        var time = PointInTime.Format(status.PointTime!.Value);
        await _ctl.Output.WriteLineAsync(_ctl.IsJson(parsed)
            ? JsonText.Of(new { point = status.Point, time, rejectedRows = status.RejectedRows }, indented: false)
            : $"The database has point {status.Point}, of {time}.");
        if (status.RejectedRows == 0) return ActorCtl.Done;
        await _ctl.Errors.WriteLineAsync($"The copy lacks {status.RejectedRows} row(s); the table mirror_rejected has the reasons.");
        return ActorCtl.Failed;
    }

    async Task<int> FollowAsync(SqlMirror mirror, string? http, CancellationToken ct)
    {
        await using var endpoint = http is null ? null : await MirrorEndpoint.StartAsync(http, mirror, ct);
        try
        {
            var following = await ShowProgressAsync(async progress =>
            {
                var running = mirror.RunAsync(progress, ct);
                while (!running.IsCompleted && mirror.Status.Point == 0)
                    await Task.WhenAny(running, Task.Delay(StatusInterval, _time, CancellationToken.None));
                return running;
            });
            await following;
            return ActorCtl.Done;
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            return ActorCtl.Done;
        }
    }

    Task<T> ShowProgressAsync<T>(Func<IProgress<BackupProgress>?, Task<T>> run) =>
        _ctl.ErrorConsole is { } terminal ? ProgressBars.ShowAsync(terminal, run) : run(null);

    async Task<SqlMirrorOptions> OptionsOfAsync(ParseResult parsed, string database, CancellationToken ct)
    {
        var options = new SqlMirrorOptions { To = database, WorkflowPayloads = parsed.GetValue(_payloads) };
        foreach (var index in parsed.GetValue(_indexes) ?? []) options.Indexes.Add(index);
        foreach (var kind in parsed.GetValue(_kinds) ?? []) options.Kinds.Add(kind);
        foreach (var type in parsed.GetValue(_types) ?? [])
        {
            var equals = type.LastIndexOf('=');
            if (equals <= 0 || !options.ProtobufTypes.TryAdd(type[..equals], type[(equals + 1)..]))
                throw new FormatException($"--type '{type}' is invalid; expected KIND=MESSAGE, once for each kind or collection");
        }

        if (parsed.GetValue(_descriptors) is not { } path) return options;
        try
        {
            var set = FileDescriptorSet.Parser.ParseFrom(await File.ReadAllBytesAsync(path, ct));
            foreach (var file in FileDescriptor.BuildFromByteStrings(set.File.Select(file => file.ToByteString()))) options.ProtobufFiles.Add(file);
            return options;
        }
        catch (Exception e) when (e is InvalidProtocolBufferException or ArgumentException or DescriptorValidationException)
        {
            throw new FormatException($"{path} is not the output of protoc --include_imports --descriptor_set_out: {e.Message}", e);
        }
    }
}
