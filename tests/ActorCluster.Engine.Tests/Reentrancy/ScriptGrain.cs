using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Reentrancy;

/// <summary>Runs the code that a test has stored in <see cref="Scripts"/>.</summary>
public interface IScripted : IGrain
{
    [Reentrant]
    Task<int> Interleaved(int script);

    Task<int> Exclusive(int script);

    Task<int> Cancelable(int script, CancellationToken ct);

    [Reentrant]
    [Transaction]
    Task<int> Transactional(int script);

    /// <summary>Never awaits, so it runs in batches.</summary>
    Task<int> Append(string line);
}

public sealed class Notes
{
    public List<string> Lines { get; set; } = [];

    public Dictionary<string, Tally> Tallies { get; set; } = [];

    public Opaque Opaque { get; set; } = new();
}

public sealed class Tally
{
    public int Count { get; set; }
}

/// <summary>A value whose serialized form only its converter knows.</summary>
[JsonConverter(typeof(Converter))]
public sealed class Opaque
{
    public Tally Inner { get; } = new();

    public sealed class Converter : JsonConverter<Opaque>
    {
        public override Opaque Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) =>
            new() { Inner = { Count = reader.GetInt32() } };

        public override void Write(Utf8JsonWriter writer, Opaque value, JsonSerializerOptions options) => writer.WriteNumberValue(value.Inner.Count);
    }
}

public sealed class Scripts
{
    readonly List<Func<ScriptGrain, Task>> _all = [];

    public int Add(Func<ScriptGrain, Task> script)
    {
        _all.Add(script);
        return _all.Count - 1;
    }

    public Task Run(int script, ScriptGrain grain) => _all[script](grain);
}

/// <summary>Each method returns the number of lines that its script leaves.</summary>
public sealed class ScriptGrain(Scripts scripts, TimeProvider time) : Grain<Notes>, IScripted
{
    public const string KindName = "scripted";

    public Notes Notes
    {
        get => State;
        set => State = value;
    }

    public DurableDictionary<string, Tally> Rows => GetDictionary<string, Tally>("rows");

    public IGrainCaller Caller => Grains;

    public void Write(string line) => State.Lines.Add(line);

    public Task Delay(int ms) => Task.Delay(TimeSpan.FromMilliseconds(ms), time);

    public IScripted Other(string identity) => Grains.Scripted(identity);

    public void Tell(Action<IGrainCaller> call) => Send(call);

    public void RemindNow(int script) => Remind("script", TimeSpan.Zero, me => me.Scripted(Identity).Interleaved(script));

    public void TickNow(int script) => StartTimer(TimeSpan.Zero, Timeout.InfiniteTimeSpan, me => me.Scripted(Identity).Interleaved(script));

    public void Delete() => DeleteState();

    public async Task<int> Exclusive(int script)
    {
        await scripts.Run(script, this);
        return State.Lines.Count;
    }

    public Task<int> Interleaved(int script) => Exclusive(script);

    [Reentrant]
    public Task<int> Cancelable(int script, CancellationToken ct) => Exclusive(script);

    public Task<int> Transactional(int script) => Exclusive(script);

    public Task<int> Append(string line)
    {
        Write(line);
        return Task.FromResult(State.Lines.Count);
    }
}
