using System.Globalization;
using ActorCluster.Calls;
using ActorCluster.Grains.Collections;
using ActorCluster.Grains.Indexes;
using ActorCluster.Grains.Observers;
using ActorCluster.Grains.Transactions;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains;

/// <summary>A grain call that has been parsed and validated.</summary>
/// <param name="Message">The message, or its bytes if the handler does not take protobuf messages.</param>
/// <param name="MessageType">The key of the handler, which is the message's full name or a method.</param>
/// <param name="Session">The call's session, or null.</param>
/// <param name="Hash">The request hash that a retry must match.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record GrainRequest(IMessage Message, string MessageType, SessionRef? Session, ulong Hash)
{
    readonly object? _argument;

    /// <summary>The argument that the handler receives.</summary>
    internal object Argument
    {
        get => _argument ?? Message;
        init => _argument = value;
    }

    /// <summary>The handler to run, or null for the grain's handler of <see cref="MessageType"/>.</summary>
    internal GrainHandler? Handler { get; init; }

    /// <summary>The envelope, if the message arrived in one.</summary>
    internal GrainCall? Call { get; init; }
}

/// <summary>The result of a turn, before anything is committed.</summary>
/// <param name="Failure">The reason why the turn could not run, or the handler's exception. If it is set, nothing is proposed.</param>
/// <param name="Reply">The reply, if the turn ran and the reply is a protobuf message.</param>
/// <param name="ReplyBytes">The serialized reply.</param>
/// <param name="NewState">The new state, or null if the state did not change.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TurnResult(Failure? Failure, IMessage? Reply, ByteString ReplyBytes, ByteString? NewState)
{
    /// <summary>The type of the reply, as it is reported to the caller.</summary>
    internal string ReplyType { get; init; } = "";

    /// <summary>The effects that commit atomically with the new state, or null.</summary>
    internal TurnEffects? Effects { get; init; }

    /// <summary>The collections that the turn leaves, or null if it has not changed them. <see cref="Effects"/> has the changes.</summary>
    internal CollectionBasis? Collections { get; init; }

    /// <summary>The values of the kind's indexes, if the turn writes a state or creates the grain.</summary>
    internal ByteString? IndexValues { get; init; }

    /// <summary>The calls of observers, which are sent after the commit or the confirmation, or null.</summary>
    internal TurnNotifications? Notifications { get; init; }

    /// <summary>The exception that failed the turn, for the log and the trace.</summary>
    internal Exception? Error { get; init; }

    /// <summary>Whether neither the turn nor any request that its handler made has changed anything.</summary>
    internal bool WroteNothing { get; init; }

    /// <summary>Whether the turn must be committed.</summary>
    internal bool ChangesSomething => NewState is not null || Effects is not null;

    internal static TurnResult Of(Failure failure) => new(failure, null, ByteString.Empty, null);
}

/// <summary>
/// The pure part of an activation. It runs handlers on a copy of the applied state and returns what to propose. The actor shell
/// (<c>ReplicatedGrainActor</c>) proposes, confirms and replies.
/// Invariant: <see cref="Version"/> identifies exactly the state that the next turn begins from.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class GrainTurns
{
    readonly ReplicatedGrain _grain;
    readonly uint _stateVersion;
    ulong _turns;

    /// <summary>Initializes a new grain instance with its identity and stored state.</summary>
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

        grain.Committed = new GrainBasis(stored.State, stored.Reminders, stored.Collections ?? CollectionBasis.Unavailable);
        Version = stored.Version;
        _stateVersion = stored.StateVersion;
    }

    /// <summary>Gets the version of the last change, or 0 before the first change.</summary>
    public ulong Version { get; private set; }

    /// <summary>Whether the current state is the output of <see cref="GrainKindOptions.Migrate"/> and differs from the stored state.</summary>
    internal bool IsMigrated { get; set; }

    /// <summary>Whether the kind's state version has yet to be stored.</summary>
    internal bool HasNewStateVersion { get; set; }

    /// <summary>The grain instance.</summary>
    internal ReplicatedGrain Grain => _grain;

    /// <summary>The grain's partition, which is part of its turn ids.</summary>
    internal uint Partition { get; init; }

    /// <summary>Parses and validates a message or an envelope that was sent to the grain.</summary>
    /// <returns>The request, or the reason for rejecting it as <c>NotExecuted</c>.</returns>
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
        if (call.OnlyReads && !handler.IsReadOnly) return (null, ReadOnlyViolation(call.MessageType));
        if (TransactionRules.Check(handler, call) is { } misplaced) return (null, misplaced);
        try
        {
            var argument = handler.Read(CallSignature.MessageOf(call));
            handler = handler.Select?.Invoke(argument) ?? handler;
            var message = argument as IMessage ?? new BytesValue { Value = call.Message };
            return (new(message, call.MessageType, call.Session, HashOf(call)) { Argument = argument, Handler = handler, Call = call }, null);
        }
        catch (NotDeployedException e)
        {
            return (null, DeploymentFailures.Of(ErrorCode.InvalidArgument, $"{call.MessageType} cannot run on this node: {e.Message}"));
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            // Any exception from the deserializer means that the message is invalid.
            return (null, Failures.NotExecuted(ErrorCode.InvalidArgument, $"invalid message for {call.MessageType}: {e.Message}"));
        }
    }

    /// <summary>Returns the failure for a read-only caller that calls a method that may write.</summary>
    internal static Failure ReadOnlyViolation(string method) =>
        Failures.NotExecuted(ErrorCode.Refused, $"{method} is not read-only, and the caller has only read access");

    /// <summary>Returns the handler of a parsed request.</summary>
    internal GrainHandler? Find(GrainRequest request) => request.Handler ?? _grain.Find(request.MessageType);

    /// <summary>Runs one turn with a synchronous handler. The caller must then call <see cref="Committed"/> or <see cref="Discard"/>.</summary>
    /// <param name="request">The request.</param>
    /// <param name="now">The leader's time.</param>
    public TurnResult Run(GrainRequest request, DateTimeOffset now)
    {
        if (Find(request) is not { } handler) return TurnResult.Of(Unhandled(request.MessageType));
        if (handler.Run is not { } run)
            throw new ArgumentException(
                $"the handler of {request.MessageType} is asynchronous; Run supports only synchronous handlers",
                nameof(request));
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

    /// <summary>Begins a turn on a copy of the applied state, or begins a reentrant part of a running turn.</summary>
    internal Turn Begin(GrainRequest request, DateTimeOffset now, CancellationToken deadline, Turn? outermost = null) =>
        new(outermost is null ? WorkFor(request) : WorkWithin(outermost, request), outermost?.Number ?? ++_turns, request, this, now, deadline);

    /// <summary>
    /// Creates the work of a new turn. The entry of a reminder's turn settles the tick, and the entry of an outbox message consumes its sequence
    /// number, whatever the handler does.
    /// </summary>
    TurnWork WorkFor(GrainRequest request) => new(_grain, _grain.Committed, Find(request)!.IsReadOnly)
    {
        Method = Find(request)!.Key,
        Effects = request.Call?.Tick is { } tick ? new TurnEffects { Tick = tick } : UsesNumber(request) ? new TurnEffects() : null,
    };

    bool UsesNumber(GrainRequest request) => request.Call is { UsesNumber: true } && !Find(request)!.IsReadOnly;

    /// <summary>A read-only part has its own copy of the state, which it takes from the turn when its handler starts.</summary>
    TurnWork WorkWithin(Turn outermost, GrainRequest request) =>
        Find(request)!.IsReadOnly ? new TurnWork(_grain, outermost.Work.Basis, isReadOnly: true) : outermost.Work;

    /// <summary>Computes the result of a turn after its handler has returned.</summary>
    internal TurnResult End(GrainRequest request, Turn turn, object? reply)
    {
        var unwritten = TryWriteReply(request, turn, reply, out var written);
        turn.Work.Seal();
        if (unwritten is not null) return unwritten;
        if (turn.Work.Fault is { } fault) return Failed(request, fault);
        ByteString state;
        CollectionBasis? collections;
        try
        {
            state = turn.Work.Save();
            collections = turn.Work.CompleteCollections();
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            return Failed(request, e);
        }

        if (RequestValidation.CheckValue("state", state.Length) is { } tooLarge)
            return TurnResult.Of(Failures.NotExecuted(tooLarge.Code, $"{tooLarge.Message}; move data that grows to a durable collection"));
        if (turn.Work.WroteAfterDeletion(state))
            _grain.FaultLog?.ChangeDiscarded(_grain.Kind, _grain.Identity, $"{request.MessageType} after DeleteState");
        var isUnchanged = state.Equals(turn.Work.Applied)
            || (Find(request)!.IsReadOnly && _grain.LooksTheSame(turn.Work.Applied, state));
        var effects = turn.Work.Effects is { } some && (some.CalculateSize() > 0 || UsesNumber(request)) ? some : null;
        // The version is stored with the state, but it also describes the collections, and a new grain that so far has only effects.
        var storesState = !isUnchanged || (HasNewStateVersion && (collections is not null || (Version == 0 && effects is not null)));
        var what = collections is null ? "the batch of messages and reminders of the turn" : "the batch of messages and changed rows of the turn";
        if (effects is not null && RequestValidation.CheckValue(what, effects.CalculateSize()) is { } tooMuch) return TurnResult.Of(tooMuch);
        var changesSomething = storesState || effects is not null;
        if (changesSomething && Find(request)!.IsReadOnly) return Failed(request, new InvalidOperationException(ReadOnlyChange(turn.Work)));
        ByteString? indexValues;
        try
        {
            indexValues = storesState || (changesSomething && Version == 0) ? KindIndexes.ValuesOf(turn.Work, state, _stateVersion) : null;
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            return Failed(request, e);
        }

        return new TurnResult(null, reply as IMessage, written.Bytes, storesState ? state : null)
        {
            ReplyType = written.Type,
            Collections = collections,
            IndexValues = indexValues,
            Effects = effects,
            Notifications = turn.Work.Notifications,
            WroteNothing = !changesSomething && !turn.Requests.MayHaveWritten,
        };
    }

    /// <summary>
    /// Computes the result of a call within a turn after its handler has returned. Its reply is sent immediately, and its changes belong to the turn.
    /// </summary>
    internal TurnResult EndPart(GrainRequest request, Turn turn, object? reply) => TryWriteReply(request, turn, reply, out var written)
        ?? new TurnResult(null, reply as IMessage, written.Bytes, null) { ReplyType = written.Type };

    /// <returns>The failure, or null if the reply was serialized.</returns>
    TurnResult? TryWriteReply(GrainRequest request, Turn turn, object? reply, out WrittenReply written)
    {
        written = default;
        try
        {
            if (reply is null) throw new InvalidOperationException($"the handler of {request.MessageType} returned null");
            // A reply can be a deferred query that reads State when it is enumerated.
            using var current = Turn.Enter(turn);
            written = Find(request)!.Write(reply);
            return RequestValidation.CheckValue("reply", written.Bytes.Length) is { } tooLarge ? TurnResult.Of(tooLarge) : null;
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            return Failed(request, e);
        }
    }

    static string ReadOnlyChange(TurnWork work) => "a handler that was declared read-only changed the state or sent something"
        + (work.SharesState ? ". Reads share a large state, so it may have been an earlier read; the Development environment finds it" : "");

    /// <summary>Converts any exception from application code into the turn's failure. The turn's changes are discarded.</summary>
    internal TurnResult Failed(GrainRequest request, Exception e)
    {
        if (e is GrainRefusedException refused) return TurnResult.Of(Failures.NotExecuted(ErrorCode.Refused, refused.Message));
        var failure = Failures.OfHandler(_grain.Kind, _grain.Identity, request.MessageType, e).CausedBy(e);
        failure.AwaitsDeployment |= e is Actors.GrainCallException { Failure.AwaitsDeployment: true };
        return TurnResult.Of(failure) with { Error = e };
    }

    /// <summary>Returns the failure for a call whose chain names a turn that has ended.</summary>
    internal Failure Ended() =>
        Failures.NotExecuted(ErrorCode.TurnEnded, $"the turn of {_grain.Kind}/{_grain.Identity} that waited for this call has ended");

    /// <summary>Creates the log entry of a turn that changed something.</summary>
    public GrainCommand Command(GrainRequest request, TurnResult turn) => Command(turn);

    /// <summary>Creates the log entry of a turn or a batch that changed something.</summary>
    internal GrainCommand Command(TurnResult turn) => new()
    {
        Kind = _grain.Kind,
        Identity = _grain.Identity,
        Epoch = _grain.Epoch.ToMessage(),
        HasState = turn.ChangesSomething ? turn.NewState is not null : throw new ArgumentException("the turn changed nothing", nameof(turn)),
        State = turn.NewState ?? ByteString.Empty,
        IndexValues = turn.IndexValues ?? ByteString.Empty,
        StateVersion = turn.NewState is null ? 0 : _stateVersion,
        ReplyType = turn.ReplyType,
        Reply = turn.ReplyBytes,
        BaseVersion = Version,
        Effects = turn.Effects,
    };

    /// <summary>If the new state only appends to the applied state, reduces the entry to the appended bytes.</summary>
    internal void Shorten(GrainCommand command)
    {
        var applied = _grain.Applied.Span;
        if (!_grain.Appends || IsMigrated || !command.HasState || applied.IsEmpty || !command.State.Span.StartsWith(applied)) return;
        command.State = ByteString.CopyFrom(command.State.Span[applied.Length..]);
        command.Appends = true;
    }

    /// <summary>If a large state has changed only in parts, reduces the entry to a delta.</summary>
    internal void ToDelta(GrainCommand command)
    {
        if (!IsMigrated && command is { Appends: false, State.Length: >= GrainLimits.LargeStateBytes })
            StateDelta.Shorten(command, _grain.Applied.Span);
    }

    /// <summary>Records that the turn's entry was applied. The next turn begins from its state.</summary>
    public void Committed(TurnResult turn, ulong version)
    {
        Raft.Invariant.Check(version > Version, $"{_grain.Kind}/{_grain.Identity}: version {version} after {Version}");
        _grain.Committed = _grain.Committed.After(turn);
        _grain.Committed.Collections.Trim();
        if (turn.NewState is not null) (IsMigrated, HasNewStateVersion) = (false, false);
        Version = version;
        _grain.OnCommitted();
        turn.Notifications?.Release();
    }

    /// <summary>Ends a turn that changed nothing or is abandoned. Its copy of the state is dropped.</summary>
    public void Discard()
    {
    }

    /// <summary>Computes <see cref="Turn.Id"/>.</summary>
    internal string IdOf(Turn turn, GrainRequest request) => request switch
    {
        // Handlers use the id as an idempotency key, so one caller must not be able to produce another's.
        { Session: { Principal: > Principals.Node } bound } =>
            string.Create(CultureInfo.InvariantCulture, $"{Partition}/{bound.SessionId}/{bound.Sequence}/{bound.Principal:x}"),
        { Session: { } session } => string.Create(CultureInfo.InvariantCulture, $"{Partition}/{session.SessionId}/{session.Sequence}"),
        { Call.Tick: { } tick } => string.Create(CultureInfo.InvariantCulture, $"{_grain.Kind}/{_grain.Identity}/{tick.Name}/{tick.DueMs}"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{_grain.Kind}/{_grain.Identity}@{_grain.Epoch}/{turn.Number}"),
    };

    /// <summary>Returns the hash that a retry of a call must match. It covers the request, not the result.</summary>
    ulong HashOf(GrainCall call) => HashOf(_grain.Kind, _grain.Identity, call);

    internal static ulong HashOf(string kind, string identity, GrainCall call)
    {
        var hash = new RequestHash(100);
        hash.Add(kind);
        hash.Add(identity);
        hash.Add(call.MessageType);
        hash.Add(call.Message.Span);
        return hash.Value;
    }

    Failure Unhandled(string messageType) => messageType.Length == 0
        ? Failures.NotExecuted(ErrorCode.InvalidArgument, $"kind '{_grain.Kind}' does not handle a message without a type")
        : DeploymentFailures.Of(ErrorCode.InvalidArgument, $"kind '{_grain.Kind}' does not handle {messageType}");
}
