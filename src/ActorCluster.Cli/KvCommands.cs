using System.CommandLine;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using ActorCluster.Calls;
using ActorCluster.Client;
using ActorCluster.Protocol;

namespace ActorCluster.Cli;

/// <summary><c>actorctl kv …</c>: keys and values, watches, locks, leases.</summary>
sealed class KvCommands
{
    const string TokenVariable = "ACTORCLUSTER_LOCK_TOKEN";

    static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    readonly ActorCtl _ctl;
    readonly Argument<string> _key = new("key") { Description = "key, up to 1 KiB of UTF-8" };
    readonly Argument<string> _value = new("value") { Description = "value, as text; - reads raw bytes from standard input" };
    readonly Argument<string> _expected = new("expected") { Description = "the value that the key must have, as text" };
    readonly Argument<long> _amount = new("amount") { Description = "integer to add, which may be negative", DefaultValueFactory = _ => 1 };
    readonly Argument<string> _prefix = new("prefix") { Description = "key prefix (default: all keys)", DefaultValueFactory = _ => "" };
    readonly Argument<string> _name = new("name") { Description = "key of the lock; do not use it for anything else" };
    readonly Argument<string[]> _command = new(UnknownOptions.ProgramArgument)
    {
        Description = $"command to run while the lock is held, with the fencing token in {TokenVariable}; put -- before it",
        Arity = ArgumentArity.ZeroOrMore,
    };
    readonly Option<TimeSpan?> _ttl = Time("--ttl", "time to live, after which the key expires");
    readonly Option<string?> _lease = new("--lease") { Description = "instead of --ttl: delete the key when this lease ends", HelpName = "ID" };
    readonly Option<string?> _ofLease = new("--lease") { Description = "only the keys of this lease", HelpName = "ID" };
    readonly Option<TimeSpan?> _lockTtl = Time("--ttl", "time after which the lock expires if this process dies (default: 30s)");
    readonly Option<TimeSpan?> _wait = Time("--wait", "maximum time to wait for the lock (default: no limit)");
    readonly Option<bool> _ifAbsent = new("--if-absent") { Description = "only if the key does not exist" };
    readonly Option<ulong?> _ifVersion = new("--if-version") { Description = "only if the key has this version", HelpName = "VERSION" };
    readonly Option<string> _from =
        new("--from") { Description = "first key of the range (inclusive)", HelpName = "KEY", DefaultValueFactory = _ => "" };
    readonly Option<string> _to = new("--to") { Description = "end of the range (exclusive)", HelpName = "KEY", DefaultValueFactory = _ => "" };
    readonly Option<int?> _limit = new("--limit") { Description = "maximum number of keys", HelpName = "COUNT" };
    readonly Option<bool> _reverse = new("--reverse") { Description = "list in descending order" };
    readonly Option<bool> _keysOnly = new("--keys") { Description = "list keys without their values" };
    readonly Option<bool> _exact = new("--exact") { Description = "watch only this key, not all keys with this prefix" };
    readonly Option<string?> _since = new("--since") { Description = "position from which to resume, as printed with --json", HelpName = "POSITION" };

    public KvCommands(ActorCtl ctl)
    {
        _ctl = ctl;
        var put = ctl.Command("put", "writes a value", PutAsync, _key, _value, _ttl, _lease, _ifAbsent, _ifVersion);
        put.Aliases.Add("set");
        put.Validators.Add(result =>
        {
            if (result.GetResult(_ifAbsent) is { Implicit: false } && result.GetResult(_ifVersion) is { Implicit: false })
                result.AddError("--if-absent and --if-version cannot be combined");
        });
        _limit.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: ['-', ..] }]) result.AddError("--limit must not be negative");
        });
        Root = new Command("kv", "reads, writes, watches and locks keys")
        {
            ctl.Command("list", "lists keys in order, with their values", ListAsync, _prefix, _from, _to, _limit, _reverse, _keysOnly, _ofLease),
            ctl.Command("get", "reads a value", GetAsync, _key),
            put,
            ctl.Command("delete", "deletes a key", DeleteAsync, _key, _ifVersion),
            ctl.Command("incr", "adds to an integer value", AddAsync, _key, _amount),
            ctl.Command("cas", "writes a value if the key has the expected value (compare-and-set)", CompareAndSetAsync, _key, _expected, _value),
            ctl.Command("extend", "sets a key's time to live (without --ttl, the key never expires)", ExtendAsync, _key, _ttl),
            ctl.Command("watch", "streams changes to keys until Ctrl+C", WatchAsync, _prefix, _exact, _since),
            ctl.Command("lock", "acquires a lock and holds it until Ctrl+C, or while a command runs", LockAsync, _name, _command, _lockTtl, _wait),
            new LeaseCommands(ctl, Say).Root,
        };
    }

    public Command Root { get; }

    async Task<int> ListAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var (left, keysOnly) = (parsed.GetValue(_limit) ?? int.MaxValue, parsed.GetValue(_keysOnly));
        var query = new KeyQuery
        {
            Prefix = parsed.GetRequiredValue(_prefix),
            From = parsed.GetRequiredValue(_from),
            To = parsed.GetRequiredValue(_to),
            Backwards = parsed.GetValue(_reverse),
            KeysOnly = keysOnly,
            Lease = parsed.GetValue(_ofLease),
            Limit = Math.Clamp(left, 1, 1000),
        };
        await foreach (var item in client.Kv.ScanAsync(query, ct))
        {
            if (left-- <= 0) break;
            if (_ctl.IsJson(parsed))
                Write(new Row(item.Key, item.Version, keysOnly ? null : item.Value)
                {
                    ContentType = Filled(item.ContentType),
                    TtlMs = Ms(item.TimeLeft),
                });
            else await _ctl.Output.WriteLineAsync(keysOnly ? Printable.Of(item.Key) : $"{Printable.Of(item.Key)}\t{Shown(item.Value)}");
        }

        return ActorCtl.Done;
    }

    async Task<int> GetAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var key = parsed.GetRequiredValue(_key);
        if (await client.Kv.GetAsync(key, ct) is not { } value) return await NoneAsync(key);
        if (_ctl.IsJson(parsed))
            return Write(new Row(key, value.Version, value.Bytes)
            {
                ContentType = Filled(value.ContentType),
                TtlMs = Ms(value.TimeLeft),
                Lease = value.Lease,
            });

        if (_ctl.IsForPeople)
        {
            await _ctl.Output.WriteLineAsync(Utf8.IsValid(value.Bytes.Span)
                ? Encoding.UTF8.GetString(value.Bytes.Span)
                : $"({value.Bytes.Length} bytes of binary data; redirect the output, or use --json for Base64)");
            return ActorCtl.Done;
        }

        // A file or a pipe receives exactly the stored bytes.
        await using var output = _ctl.Bytes.Output();
        await output.WriteAsync(value.Bytes, ct);
        return ActorCtl.Done;
    }

    async Task<int> PutAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        if (await _ctl.ReadValueAsync(parsed.GetRequiredValue(_value), ct) is not { } value) return ActorCtl.Failed;
        var key = parsed.GetRequiredValue(_key);
        var condition = parsed.GetValue(_ifAbsent)
            ? KeyCondition.Absent
            : parsed.GetValue(_ifVersion) is { } expected ? KeyCondition.HasVersion(expected) : null;
        if (condition is null && parsed.GetValue(_ttl) is null && parsed.GetValue(_lease) is null)
        {
            var written = await client.Kv.PutAsync(key, value, ct);
            return Say(parsed, new { key, written.Partition, written.Version }, $"partition {written.Partition}, version {written.Version}");
        }

        var version = await client.Kv.WriteAsync(
            new KeyWrite(key, value) { Ttl = parsed.GetValue(_ttl), Lease = parsed.GetValue(_lease), If = condition },
            ct);
        return Say(parsed, new { key, version }, $"version {version}");
    }

    async Task<int> DeleteAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var key = parsed.GetRequiredValue(_key);
        var existed = parsed.GetValue(_ifVersion) is { } version
            ? await client.Kv.DeleteIfAsync(key, KeyCondition.HasVersion(version), ct)
            : (await client.Kv.DeleteAsync(key, ct)).Existed;
        return Say(
            parsed,
            new { key, existed },
            existed ? "deleted" : parsed.GetValue(_ifVersion) is null ? "the key did not exist" : "the key does not exist with this version");
    }

    async Task<int> AddAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var key = parsed.GetRequiredValue(_key);
        var value = await client.Kv.AddAsync(key, parsed.GetValue(_amount), ct);
        return Say(parsed, new { key, value }, $"{value}");
    }

    async Task<int> CompareAndSetAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        if (await _ctl.ReadValueAsync(parsed.GetRequiredValue(_value), ct) is not { } value) return ActorCtl.Failed;
        var key = parsed.GetRequiredValue(_key);
        var isSet = await client.Kv.CompareAndSetAsync(key, Encoding.UTF8.GetBytes(parsed.GetRequiredValue(_expected)), value, ct);
        Say(parsed, new { key, set = isSet }, isSet ? "set" : "not set: the key has a different value or does not exist");
        return isSet ? ActorCtl.Done : ActorCtl.Failed;
    }

    async Task<int> ExtendAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var (key, ttl) = (parsed.GetRequiredValue(_key), parsed.GetValue(_ttl));
        if (!await client.Kv.ExtendAsync(key, ttl, ct)) return await NoneAsync(key);
        return Say(parsed, new { key, ttlMs = Ms(ttl) }, ttl is null ? "the key does not expire" : $"the key expires in {ttl}");
    }

    async Task<int> WatchAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        using var end = _ctl.EndOf(parsed, ct);
        var (keys, since) = (parsed.GetRequiredValue(_prefix), parsed.GetValue(_since));
        var watch = parsed.GetValue(_exact) ? client.Kv.WatchKey(keys, since) : client.Kv.Watch(keys, since);
        try
        {
            await foreach (var change in watch.WithCancellation(end.Token))
            {
                var isPut = change.Kind == KeyEventKind.Put;
                if (_ctl.IsJson(parsed))
                    Write(new Row(change.Key, change.Version, isPut ? change.Value : null)
                    {
                        Type = change.Kind.ToString().ToLowerInvariant(),
                        Position = watch.Position,
                    });
                else
                    await _ctl.Output.WriteLineAsync(isPut
                        ? $"{Printable.Of(change.Key)}\t{Shown(change.Value)}"
                        : $"{Printable.Of(change.Key)}\t({change.Kind.ToString().ToLowerInvariant()})");
                await _ctl.Output.FlushAsync(ct);
            }
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            return ActorCtl.Done;
        }

        return ActorCtl.Done;
    }

    async Task<int> LockAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var (name, ttl) = (parsed.GetRequiredValue(_name), parsed.GetValue(_lockTtl) ?? TimeSpan.FromSeconds(30));
        var holder = $"actorctl of {Environment.UserName} at {Environment.MachineName}, process {Environment.ProcessId}";
        await using var held = await client.Kv.TryLockAsync(name, ttl, parsed.GetValue(_wait) ?? Timeout.InfiniteTimeSpan, holder, ct);
        if (held is null)
        {
            await _ctl.Errors.WriteLineAsync($"the lock \"{Printable.Of(name)}\" is held by another client; actorctl kv get shows the holder");
            return ActorCtl.Failed;
        }

        var holding = new Holding(
            _ctl, $"the lock \"{Printable.Of(name)}\" was lost: the cluster did not respond in time, or another client deleted it", held.Lost);
        if (parsed.GetValue(_command) is { Length: > 0 } command)
            return await holding.RunAsync(command, TokenVariable, held.Token.ToString(CultureInfo.InvariantCulture));
        Say(parsed, new { name, token = held.Token }, string.Create(CultureInfo.InvariantCulture, $"token {held.Token}; held until Ctrl+C"));
        return await holding.WaitAsync(ct);
    }

    async Task<int> NoneAsync(string key)
    {
        await _ctl.Errors.WriteLineAsync($"key \"{Printable.Of(key)}\" not found");
        return ActorCtl.Failed;
    }

    int Say<T>(ParseResult parsed, T answer, string text)
    {
        if (_ctl.IsJson(parsed)) return Write(answer);
        _ctl.Output.WriteLine(text);
        return ActorCtl.Done;
    }

    int Write<T>(T line)
    {
        _ctl.Output.WriteLine(JsonSerializer.Serialize(line, Json));
        return ActorCtl.Done;
    }

    static string Shown(ReadOnlyMemory<byte> value) => Utf8.IsValid(value.Span)
        ? Printable.Of(Encoding.UTF8.GetString(value.Span))
        : $"({value.Length} bytes)";

    static string? Filled(string text) => text.Length > 0 ? text : null;

    static long? Ms(TimeSpan? time) => time is { } known ? (long)known.TotalMilliseconds : null;

    internal static Option<TimeSpan?> Time(string name, string description) => new(name)
    {
        Description = description,
        HelpName = "TIME",
        CustomParser = result =>
        {
            if (TimeText.TryRead(result.Tokens[0].Value, out var time) && time > TimeSpan.Zero) return time;
            result.AddError($"{name} must be {TimeText.ShapeFor(result.Tokens[0].Value)}");
            return null;
        },
    };

    /// <summary>A key as a line of JSON. The value is text if it is valid UTF-8, and Base64 otherwise.</summary>
    sealed record Row(string Key, ulong Version, [property: JsonIgnore] ReadOnlyMemory<byte>? Bytes)
    {
        public string? Type { get; init; }

        public string? Value => Bytes is { } bytes && Utf8.IsValid(bytes.Span) ? Encoding.UTF8.GetString(bytes.Span) : null;

        public string? Base64 => Bytes is { } bytes && !Utf8.IsValid(bytes.Span) ? Convert.ToBase64String(bytes.Span) : null;

        public string? ContentType { get; init; }

        public long? TtlMs { get; init; }

        public string? Lease { get; init; }

        public string? Position { get; init; }
    }
}
