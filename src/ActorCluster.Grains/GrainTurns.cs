using System.Globalization;
using ActorCluster.Calls;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains;

/// <summary>A call of a grain, read and checked.</summary>
/// <param name="Message">What was sent; for a handler whose messages are no protobuf messages, their bytes.</param>
/// <param name="MessageType">Names the handler: the message's full name, or a method.</param>
/// <param name="Session">Under which session, or null.</param>
/// <param name="Hash">What a repeat must equal.</param>
public sealed record GrainRequest(IMessage Message, string MessageType, SessionRef? Session, ulong Hash)
{
    readonly object? _argument;

    /// <summary>What the handler gets.</summary>
    internal object Argument
    {
        get => _argument ?? Message;
        init => _argument = value;
    }

    /// <summary>Null: the grain's handler of <see cref="MessageType"/>.</summary>
    internal GrainHandler? Handler { get; init; }

    /// <summary>The envelope, if it came in one.</summary>
    internal GrainCall? Call { get; init; }
}

/// <summary>What a turn computed, before anything is committed.</summary>
/// <param name="Failure">Why it could not run, or the handler's exception: nothing is to be proposed.</param>
/// <param name="Reply">The reply, when it ran and the reply is a protobuf message.</param>
/// <param name="ReplyBytes">The reply, as bytes.</param>
/// <param name="NewState">The new state, or null when it did not change.</param>
public sealed record TurnResult(Failure? Failure, IMessage? Reply, ByteString ReplyBytes, ByteString? NewState)
{
    /// <summary>The type of the reply, as the caller is told it.</summary>
    internal string ReplyType { get; init; } = "";

    /// <summary>What is to be true together with the new state, or null.</summary>
    internal TurnEffects? Effects { get; init; }

    /// <summary>It is to be committed.</summary>
    internal bool ChangesSomething => NewState is not null || Effects is not null;
}

/// <summary>
/// The pure half of an activation: runs handlers on a copy of the applied state and says what to propose. The shell
/// (<c>Actors/ReplicatedGrainActor</c>) proposes, confirms and replies.
/// Invariant: <see cref="Version"/> is the log index of exactly the state that the next turn begins from.
/// </summary>
public sealed class GrainTurns
{
    readonly ReplicatedGrain _grain;
    readonly uint _stateVersion;
    ulong _turns;

    /// <summary>Takes a new grain into use.</summary>
    /// <exception cref="InvalidDataException">The stored state is not a message of the grain's state type.</exception>
    public GrainTurns(ReplicatedGrain grain, string kind, string identity, Epoch epoch, StoredGrain stored)
    {
        _grain = grain;
        grain.Activate(kind, identity, epoch);
        try
        {
            grain.ReadState(stored.State);
        }
        catch (InvalidDataException e)
        {
            throw new InvalidDataException($"{kind}/{identity}: {e.Message}", e);
        }

        grain.Applied = stored.State;
        grain.AppliedReminders = stored.Reminders;
        Version = stored.Version;
        _stateVersion = stored.StateVersion;
    }

    /// <summary>Log index of the last change; 0 before the first.</summary>
    public ulong Version { get; private set; }

    /// <summary>The state that it began from is not what is stored, but what <see cref="GrainKindOptions.Migrate"/> made of that.</summary>
    internal bool IsMigrated { get; set; }

    /// <summary>The grain itself.</summary>
    internal ReplicatedGrain Grain => _grain;

    /// <summary>Where the grain lives; a part of its turns' ids.</summary>
    internal uint Partition { get; init; }

    /// <summary>Reads a message or an envelope sent to the grain.</summary>
    /// <returns>The request, or why it is refused (NotExecuted).</returns>
    public (GrainRequest? Request, Failure? Failure) Read(IMessage received)
    {
        if (received is not GrainCall call)
        {
            if (RequestValidation.CheckValue("message", received.CalculateSize()) is { } large) return (null, large);
            return (new GrainRequest(received, received.Descriptor.FullName, null, 0), null);
        }

        if (call.Session is { } session && RequestValidation.CheckCall(session) is { } invalid) return (null, invalid);
        if (RequestValidation.CheckValue("message", call.Message.Length) is { } tooLarge) return (null, tooLarge);
        if (call.Headers.Count > 0 && OutgoingFilters.Check(call.Headers) is { } tooMany) return (null, tooMany);
        if (_grain.Find(call.MessageType) is not { } handler) return (null, Unhandled(call.MessageType));
        if (call.OnlyReads && !handler.IsReadOnly) return (null, NoReader(call.MessageType));
        try
        {
            var argument = handler.Read(call.Message);
            var message = argument as IMessage ?? new BytesValue { Value = call.Message };
            return (new GrainRequest(message, call.MessageType, call.Session, HashOf(call)) { Argument = argument, Call = call }, null);
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            // Whatever the format's reader throws, it is the message that is wrong.
            return (null, Failures.NotExecuted(ErrorCode.InvalidArgument, $"message is not what {call.MessageType} takes: {e.Message}"));
        }
    }

    /// <summary>Refuses a caller who may only read.</summary>
    internal static Failure NoReader(string method) =>
        Failures.NotExecuted(ErrorCode.Refused, $"{method} may change something, and the caller is a reader, and not a writer");

    /// <summary>The handler of a request that was read.</summary>
    internal GrainHandler? Find(GrainRequest request) => request.Handler ?? _grain.Find(request.MessageType);

    /// <summary>Runs one turn whose handler does not wait. Must be ended by <see cref="Committed"/> or <see cref="Discard"/>.</summary>
    /// <param name="request">What is asked.</param>
    /// <param name="now">The leader's time.</param>
    public TurnResult Run(GrainRequest request, DateTimeOffset now)
    {
        if (Find(request) is not { } handler) return Fail(Unhandled(request.MessageType));
        if (handler.Run is not { } run) throw new ArgumentException($"the handler of {request.MessageType} waits", nameof(request));
        var turn = Begin(request, now, CancellationToken.None);
        object? reply;
        using (Turn.Enter(turn))
        {
            try
            {
                reply = run(request.Argument);
            }
            catch (Exception e) when (e is not Raft.InvariantViolationException)
            {
                return Failed(request, e);
            }
        }

        return End(request, turn, reply);
    }

    /// <summary>Begins a turn on a copy of the applied state, or a part of one that runs.</summary>
    internal Turn Begin(GrainRequest request, DateTimeOffset now, CancellationToken deadline, Turn? outermost = null) =>
        new(outermost is null ? WorkFor(request) : WorkWithin(outermost, request), outermost?.Number ?? ++_turns, request, IdOf, now, deadline);

    /// <summary>The entry of a reminder's turn settles it, whatever the handler does; that of a message from an outbox uses its number up.</summary>
    TurnWork WorkFor(GrainRequest request) => new(_grain, _grain.Applied)
    {
        Effects = request.Call?.Tick is { } tick ? new TurnEffects { Tick = tick } : UsesNumber(request) ? new TurnEffects() : null,
    };

    bool UsesNumber(GrainRequest request) => request.Call is { UsesNumber: true } && !Find(request)!.IsReadOnly;

    /// <summary>A part that only reads has a copy of its own: what others of the turn change meanwhile is not its doing.</summary>
    TurnWork WorkWithin(Turn outermost, GrainRequest request) => Find(request)!.IsReadOnly ? new TurnWork(_grain, outermost.Work.Save()) : outermost.Work;

    /// <summary>The handler of a turn returned: says what the turn comes to.</summary>
    internal TurnResult End(GrainRequest request, Turn turn, object? reply)
    {
        var result = EndPart(request, turn, reply);
        if (result.Failure is not null) return result;
        if (turn.Work.Spoilt is { } spoilt) return Failed(request, spoilt);
        ByteString state;
        try
        {
            state = turn.Work.Save();
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            return Failed(request, e);
        }

        if (RequestValidation.CheckValue("state", state.Length) is { } tooLarge) return Fail(tooLarge);
        result = result with
        {
            NewState = state.Span.SequenceEqual(turn.Work.Applied.Span) ? null : state,
            Effects = turn.Work.Effects is { } some && (some.CalculateSize() > 0 || UsesNumber(request)) ? some : null,
        };
        if (result.Effects is { } effects && RequestValidation.CheckValue("what the turn sends and is reminded of", effects.CalculateSize()) is { } tooMuch) return Fail(tooMuch);
        return result.ChangesSomething && Find(request)!.IsReadOnly
            ? Failed(request, new InvalidOperationException("a handler that was declared read-only changed the state or sent something"))
            : result;
    }

    /// <summary>The handler of a call within a turn returned: its reply leaves at once, what it changed is the turn's.</summary>
    internal TurnResult EndPart(GrainRequest request, Turn turn, object? reply)
    {
        try
        {
            if (reply is null) throw new InvalidOperationException($"the handler of {request.MessageType} returned null");
            var written = Find(request)!.Write(reply);
            return RequestValidation.CheckValue("reply", written.Bytes.Length) is { } tooLarge
                ? Fail(tooLarge)
                : new TurnResult(null, reply as IMessage, written.Bytes, null) { ReplyType = written.Type };
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            return Failed(request, e);
        }
    }

    /// <summary>The user's code threw: whatever it is, it is the answer, and what the turn changed is thrown away.</summary>
    internal TurnResult Failed(GrainRequest request, Exception e) => e is GrainRefusedException refused
        ? Fail(Failures.NotExecuted(ErrorCode.Refused, refused.Message))
        : Fail(Failures.OfHandler(_grain.Kind, _grain.Identity, request.MessageType, e));

    /// <summary>Why a call is refused whose chain names a turn that is over.</summary>
    internal Failure Ended() => Failures.NotExecuted(ErrorCode.TurnEnded, $"the turn of {_grain.Kind}/{_grain.Identity} that waited for this call is over");

    /// <summary>The log entry of a turn that changed something.</summary>
    public GrainCommand Command(GrainRequest request, TurnResult turn) => new()
    {
        Kind = _grain.Kind,
        Identity = _grain.Identity,
        Epoch = _grain.Epoch.ToMessage(),
        HasState = turn.ChangesSomething ? turn.NewState is not null : throw new ArgumentException("the turn changed nothing", nameof(turn)),
        State = turn.NewState ?? ByteString.Empty,
        StateVersion = turn.NewState is null ? 0 : _stateVersion,
        ReplyType = turn.ReplyType,
        Reply = turn.ReplyBytes,
        BaseVersion = Version,
        Effects = turn.Effects,
    };

    /// <summary>Has an entry carry only what the new state adds to the applied one, if that is all that it does.</summary>
    internal void Shorten(GrainCommand command)
    {
        var applied = _grain.Applied.Span;
        if (!_grain.Appends || IsMigrated || !command.HasState || applied.IsEmpty || !command.State.Span.StartsWith(applied)) return;
        command.State = ByteString.CopyFrom(command.State.Span[applied.Length..]);
        command.Appends = true;
    }

    /// <summary>The turn's entry was applied: its state is what the next turn begins from.</summary>
    public void Committed(TurnResult turn, ulong version)
    {
        Raft.Invariant.Check(version > Version, $"{_grain.Kind}/{_grain.Identity}: version {version} after {Version}");
        _grain.Applied = turn.NewState ?? _grain.Applied;
        if (turn.NewState is not null) IsMigrated = false;
        if (turn.Effects is { } effects) _grain.AppliedReminders = _grain.AppliedReminders.After(effects);
        Version = version;
        _grain.OnCommitted();
    }

    /// <summary>The turn changed nothing, or is thrown away: its copy of the state is nobody's.</summary>
    public void Discard()
    {
    }

    string IdOf(Turn turn, GrainRequest request) => request switch
    {
        { Session: { } session } => string.Create(CultureInfo.InvariantCulture, $"{Partition}/{session.SessionId}/{session.Sequence}"),
        { Call.Tick: { } tick } => string.Create(CultureInfo.InvariantCulture, $"{_grain.Kind}/{_grain.Identity}/{tick.Name}/{tick.DueMs}"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{_grain.Kind}/{_grain.Identity}@{_grain.Epoch}/{turn.Number}"),
    };

    /// <summary>What a repeat of a call must equal: what was asked, not what it gave.</summary>
    ulong HashOf(GrainCall call)
    {
        var hash = new RequestHash(100);
        hash.Add(_grain.Kind);
        hash.Add(_grain.Identity);
        hash.Add(call.MessageType);
        hash.Add(call.Message.Span);
        return hash.Value;
    }

    static TurnResult Fail(Failure failure) => new(failure, null, ByteString.Empty, null);

    Failure Unhandled(string messageType) =>
        Failures.NotExecuted(ErrorCode.InvalidArgument, $"kind '{_grain.Kind}' does not handle {(messageType.Length == 0 ? "a message without a type" : messageType)}");
}
