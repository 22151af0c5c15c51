using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Tests.Collections;

sealed record Product
{
    public int Stock { get; set; }

    public List<string> Tags { get; init; } = [];
}

/// <summary>A grain whose handlers a test supplies.</summary>
sealed class ScriptGrain : ReplicatedGrain<Int64Value>
{
    public ScriptGrain()
    {
        On<Empty>(_ => { });
        OnRead<BoolValue>(_ => new Empty());
    }

    public object? Kept { get; set; }

    public long Number
    {
        get => State.Value;
        set => State.Value = value;
    }

    public DurableDictionary<string, Product> Products => Map<string, Product>("products");

    public DurableDictionary<int, string> Texts => Map<int, string>("texts");

    public DurableList<int> Numbers => GetList<int>("numbers");

    public DurableQueue<StringValue> Jobs => GetQueue<StringValue>("jobs");

    public DurableDictionary<TKey, TValue> Map<TKey, TValue>(string name) where TKey : notnull => GetDictionary<TKey, TValue>(name);

    public void Delete() => DeleteState();
}

/// <summary>Runs the turns of one grain over a real state part. A test decides when their results are committed, and in which batches.</summary>
sealed class CollectionRig
{
    static long _numbers;

    readonly Func<ReplicatedGrain> _create;
    readonly List<TurnResult> _uncommitted = [];

    public CollectionRig(GrainStatePart? part = null, string identity = "a", Func<ReplicatedGrain>? create = null)
    {
        (Part, Identity, _create) = (part ?? new GrainStatePart(new MemoryRowStore()), identity, create ?? (() => new ScriptGrain()));
        Activate();
    }

    public GrainStatePart Part { get; }

    public string Identity { get; }

    public GrainTurns Turns { get; private set; } = null!;

    /// <summary>Gets the data that the next writing turn begins from.</summary>
    public GrainBasis Newest { get; private set; }

    public int Uncommitted => _uncommitted.Count;

    public int LastEntryBytes { get; private set; }

    ScriptGrain Grain => (ScriptGrain)Turns.Grain;

    /// <summary>Returns the context of the next log entry. Indexes and epochs rise across all rigs.</summary>
    public static ApplyContext NextEntry() => new((ulong)Interlocked.Increment(ref _numbers), 1, 0);

    /// <summary>Starts a new activation. Uncommitted turns are lost.</summary>
    /// <param name="hasCollections">Whether it can use collections. Otherwise it stores what a grain of release 0.2.0 has stored.</param>
    public void Activate(bool hasCollections = true)
    {
        var stored = hasCollections ? Part.Open("kind", Identity) : Part.Find("kind", Identity);
        Turns = new GrainTurns(_create(), "kind", Identity, new Epoch(1, 1, NextEntry().Index), stored);
        Discard();
    }

    public void Discard()
    {
        _uncommitted.Clear();
        Newest = Turns.Grain.Committed;
    }

    /// <summary>Runs a writing turn without committing it.</summary>
    public TurnResult Try(Action<ScriptGrain> script) => Try(new Empty(), _ => Scripted(script));

    /// <summary>Runs the grain's own handler, and commits the turn if it has changed something.</summary>
    public TurnResult Call(IMessage message)
    {
        var result = Try(message, request => request.Handler.Run!(request.Argument));
        Commit();
        return result;
    }

    public void Write(Action<ScriptGrain> script)
    {
        Succeeded(Try(script));
        Commit();
    }

    /// <summary>Begins a read-only turn on the committed data, and returns the function that runs its handler.</summary>
    public Func<Action<ScriptGrain>, TurnResult> BeginRead()
    {
        var (turns, request) = (Turns, Turns.Read(new BoolValue()).Request!);
        var work = turns.BeginWork(turns.Grain.Committed, isReadOnly: true);
        return script => Run(turns, request, work, _ =>
        {
            script((ScriptGrain)turns.Grain);
            return new Empty();
        });
    }

    public void Read(Action<ScriptGrain> script) => Succeeded(BeginRead()(script));

    /// <summary>Commits the oldest uncommitted turns as one entry.</summary>
    /// <param name="count">The number of turns.</param>
    /// <param name="whenApplied">Runs after the entry was applied and before the activation learns of it.</param>
    public void Commit(int count = int.MaxValue, Action? whenApplied = null)
    {
        count = Math.Min(count, _uncommitted.Count);
        if (count == 0) return;
        var batch = new TurnBatch(Turns.Grain.Committed);
        foreach (var result in _uncommitted[..count]) batch.Add(result);
        _uncommitted.RemoveRange(0, count);
        var (entry, context) = (Turns.Command(batch.Combined).ToByteString(), NextEntry());
        LastEntryBytes = entry.Length;
        Assert.Null(Part.Apply(entry, context).Failure);
        whenApplied?.Invoke();
        Turns.Committed(batch.Combined, context.Index);
    }

    public static void Succeeded(TurnResult result)
    {
        if (result.Error is { } error) System.Runtime.ExceptionServices.ExceptionDispatchInfo.Throw(error);
        Assert.Null(result.Failure);
    }

    public static void Failed(TurnResult result, string message)
    {
        Assert.Equal(OutcomeKind.NotExecuted, result.Failure?.Outcome);
        Assert.Contains(message, result.Failure!.Message, StringComparison.Ordinal);
    }

    Empty Scripted(Action<ScriptGrain> script)
    {
        script(Grain);
        return new Empty();
    }

    TurnResult Try(IMessage message, Func<GrainRequest, object?> handler)
    {
        var request = Turns.Read(message).Request!;
        var result = Run(Turns, request, Turns.BeginWork(Newest, request.Handler.IsReadOnly), handler);
        if (!result.ChangesSomething) return result;
        _uncommitted.Add(result);
        Newest = Newest.After(result);
        return result;
    }

    static TurnResult Run(GrainTurns turns, GrainRequest request, UnitOfWork work, Func<GrainRequest, object?> handler)
    {
        var turn = turns.NewTurn(request, tokens: null);
        turn.Now = DateTimeOffset.UnixEpoch;
        turn.Bind(work);
        object? reply;
        try
        {
            using var current = Turn.Enter(turn);
            reply = handler(request);
        }
        catch (Exception e) when (e is not Xunit.Sdk.XunitException)
        {
            work.Seal();
            return turns.Failed(request.MessageType, e);
        }

        return turns.Complete(work, request.MessageType, turns.ReplyOf(turn, new HandlerOutcome(reply, null)));
    }
}
