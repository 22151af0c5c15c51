using ActorCluster.Calls;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Grains.Turns;

/// <summary>
/// The pure part of an activation. It runs handlers on a copy of the applied state and returns what to propose. The actor shell
/// (<c>ReplicatedGrainActor</c>) proposes, confirms and replies.
/// Invariant: <see cref="Version"/> identifies exactly the state that the next turn begins from.
/// </summary>
sealed class GrainTurns
{
    readonly ReplicatedGrain _grain;
    readonly uint _stateVersion;
    readonly KindIndexes? _indexes;
    readonly GrainFields? _fields;
    ulong _turns;
    SharedObjects? _shared;

    /// <summary>Whether a writing turn may be open, so that a concurrent read cannot tell who has changed an object.</summary>
    bool _isWriting;

    /// <summary>Initializes a new grain instance with its identity and stored state.</summary>
    /// <exception cref="InvalidDataException">The stored state is not a message of the grain's state type.</exception>
    public GrainTurns(ReplicatedGrain grain, string kind, string identity, Epoch epoch, StoredGrain stored)
    {
        _grain = grain;
        _fields = GrainFields.Of(grain, grain.TakeConstructedState());
        grain.Activate(kind, identity, epoch);
        grain.Committed = new GrainBasis(stored.State, stored.Reminders, stored.Collections ?? CollectionBasis.Unavailable);
        try
        {
            HasGeneratedState = grain.Model.Open(stored.State);
        }
        catch (InvalidDataException e)
        {
            throw new InvalidDataException($"{kind}/{identity}: {e.Message}", e);
        }

        Version = stored.Version;
        IntendedIdentity = GrainKeys.IntendedIdentity(grain, identity);
        _stateVersion = stored.StateVersion;
        KeptVersion = stored.KeptVersion < _stateVersion ? stored.KeptVersion : null;
        _indexes = KindIndexes.Of(grain.GetType(), kind, _stateVersion);
    }

    /// <summary>Gets the version of the last change, or 0 before the first change.</summary>
    public ulong Version { get; private set; }

    /// <summary>The identity of the grain's key, if its own identity is another spelling of that key, and otherwise null.</summary>
    internal string? IntendedIdentity { get; }

    /// <summary>Whether the current state is the output of <see cref="GrainKindOptions.Migrate"/> and differs from the stored state.</summary>
    internal bool IsMigrated { get; set; }

    /// <summary>Whether the kind's state version has yet to be stored.</summary>
    internal bool HasNewStateVersion { get; set; }

    /// <summary>The earlier version in which new states are stored, or null. The stored bytes then differ from those of the activation.</summary>
    uint? KeptVersion { get; }

    /// <summary>Whether initializers generate a part of the state, which the first turn must commit.</summary>
    internal bool HasGeneratedState { get; }

    /// <summary>The objects that suspended methods may refer to, or null.</summary>
    internal SharedObjects? SharedObjects => _shared;

    /// <summary>The grain instance.</summary>
    internal ReplicatedGrain Grain => _grain;

    /// <summary>The grain's partition, which is part of its turn ids.</summary>
    internal uint Partition { get; init; }

    /// <summary>The activation, once its actor has started.</summary>
    internal Activation? Activation { get; set; }

    /// <summary>Parses and validates a message or an envelope that was sent to the grain.</summary>
    /// <returns>The request, or the reason for rejecting it as <c>NotExecuted</c>.</returns>
    public (GrainRequest? Request, Failure? Failure) Read(IMessage received)
    {
        // Run reports a plain message that has no handler.
        var isUnhandled = received is not GrainCall && _grain.Find(received.Descriptor.FullName) is null;
        return isUnhandled ? (new GrainRequest(received, received.Descriptor.FullName, null, 0), null) : RequestReader.Read(this, received);
    }

    /// <summary>Runs one turn with a synchronous handler. The caller must then call <see cref="Committed"/> or <see cref="Discard"/>.</summary>
    /// <param name="request">The request.</param>
    /// <param name="now">The leader's time.</param>
    public TurnResult Run(GrainRequest request, DateTimeOffset now)
    {
        var handler = request.Call is null ? _grain.Find(request.MessageType) : request.Handler;
        if (handler is null) return TurnResult.Of(RequestReader.Unhandled(_grain, request.MessageType));
        if (handler.Run is null)
            throw new ArgumentException(
                $"the handler of {request.MessageType} is asynchronous; Run supports only synchronous handlers", nameof(request));

        var turn = NewTurn(request with { Handler = handler }, tokens: null);
        var work = BeginWork(_grain.Committed, handler.IsReadOnly);
        Consume(turn.Request, work);
        turn.Now = now;
        turn.Bind(work);
        return Complete(work, request.MessageType, ReplyOf(turn, HandlerOutcome.OfSynchronous(turn)), request);
    }

    internal Turn NewTurn(GrainRequest request, ITurnTokens? tokens) => new(++_turns, request, this, tokens);

    /// <summary>Begins the work of a turn. A writing turn continues with the objects that suspended methods refer to.</summary>
    internal UnitOfWork BeginWork(GrainBasis basis, bool isReadOnly = false)
    {
        var work = new UnitOfWork(_grain, basis, isReadOnly);
        _fields?.BeginTurn(isReadOnly, isAlone: !isReadOnly || !_isWriting);
        if (isReadOnly) return work;
        _isWriting = true;
        if (_shared?.IsClaimed() == false) _shared = null;
        _shared?.LendTo(work);
        return work;
    }

    /// <summary>Makes a turn's entry settle the tick, or consume the sequence number or the key of its call, whatever the handler does.</summary>
    internal static void Consume(GrainRequest request, UnitOfWork work)
    {
        if (request.Call?.Tick is { } tick) work.Effects.Settle(tick);
        work.IsAlwaysLogged |= request.Call is { IsAlwaysLogged: true };

        // Only a stored reply lets a retry succeed.
        work.IsAlwaysLogged |= request.Handler.Traits.IsAtMostOnce && request.Session is not null;
    }

    /// <summary>Serializes what a handler has returned, or converts what it has thrown.</summary>
    internal TurnResult ReplyOf(Turn turn, HandlerOutcome outcome)
    {
        var method = turn.Request.MessageType;
        if (turn.Nested is { IsOvertaken: true, Divergence: { } overtaken }) return Overtaken(overtaken);
        if (turn.Nested?.Divergence is { } divergence) return RanDifferently(turn, divergence.Message, divergence.EarlierCall);
        if (outcome.Error is { } error)
        {
            var failed = Failed(method, error);
            turn.Nested?.Describe(failed.Failure!);
            return failed;
        }

        if (turn.ComparedCalls?.CheckLateCalls() is { } omission) return RanDifferently(turn, omission, ByteString.Empty);
        if (turn.Nested?.CompareRuns()?.Conflict is { } conflict) return RanDifferently(turn, conflict, ByteString.Empty);
        if (turn.Work is { DeletesState: true } && BatchHandlers.IsDivisible(turn.Request))
            return TurnResult.Of(Failures.NotExecuted(ErrorCode.Refused, "DeleteState would also discard the later events of the batch"));
        try
        {
            var reply = outcome.Reply ?? throw new InvalidOperationException($"the handler of {method} returned null");
            // A reply can be a deferred query that reads State when it is enumerated.
            using Turn.Scope? current = turn.Request.Handler.HasScalarReply ? null : Turn.Enter(turn);
            using var stored = WrittenObjects.Use(turn.Work?.Written);
            var written = turn.Request.Handler.Write(reply);
            if (turn.Request.Call is { Nested: not null }) written = written.ForHandler();
            if (RequestValidation.CheckValue("reply", written.Bytes.Length) is { } tooLarge) return TurnResult.Of(tooLarge);
            return new TurnResult(null, reply as IMessage, written.Bytes, null)
            {
                ReplyType = written.Type,
                WroteNothing = !turn.Requests.MayHaveWritten,
            };
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            return Failed(method, e);
        }
    }

    /// <summary>The run has sent no request, so a transient failure lets the caller's next attempt replace it and read the record again.</summary>
    TurnResult Overtaken(Failure reason)
    {
        // Another run would repeat the handler's changes to an in-memory grain, so its caller must decide.
        var failure = _grain.Form == GrainForm.InMemory
            ? new Failure(reason)
            : Failures.NotExecuted(ErrorCode.DeadlineExceeded, "an earlier call with its idempotency key was still ending");
        failure.WouldRepeat = true;
        return TurnResult.Of(failure);
    }

    TurnResult RanDifferently(Turn turn, string difference, ByteString earlierCall)
    {
        var failure = Failures.Unknown(
            ErrorCode.GrainFailed, $"{_grain.Kind}/{_grain.Identity} ran {turn.Request.MessageType} again, with a different result: {difference}");
        failure.WouldRepeat = turn.Nested is not null;

        // A caller that recognizes the earlier call runs this handler once more, which would repeat its changes to an in-memory grain.
        if (_grain.Form != GrainForm.InMemory) failure.EarlierCall = earlierCall;
        return TurnResult.Of(failure);
    }

    /// <summary>Ends a turn, and returns its reply together with its changes, or the failure that discards both.</summary>
    internal TurnResult Complete(UnitOfWork work, string method, TurnResult reply, GrainRequest? request = null)
    {
        work.Seal();
        var result = reply.Failure is null ? AddChanges(work, method, reply) : reply;
        // Keeping a part of a batch of events would skip the rest.
        if (request is not null && BatchHandlers.IsDivisible(request)) request = null;
        // A run that differs from an earlier one was stopped by the runtime. If it kept changes, its message would count as delivered.
        if (result.Failure is { WouldRepeat: false } failure && request is not null && work.TryReturnToKept())
            result = AddChanges(work, method, CommittedFailure.ReplyOf(failure, request.Origin) with { Error = result.Error });
        if (result.Failure is not null)
        {
            _shared?.Undo(work);
            WatchDroppedCopies(work);
        }

        EndWork(work);

        // A delivery is retried anyway, and must become a dead letter if its own handler takes all memory.
        var isHarmless = request is { Handler.OnlyReads: true } && !request.Origin.IsDelivery();
        return isHarmless && result.Error is { } error && MemoryShortage.Caused(error)
            ? result with { Failure = MemoryShortage.FailureOf($"run {method} of {_grain.Kind}/{_grain.Identity}") }
            : result;
    }

    /// <summary>Notes the end of a turn that has completed or was skipped.</summary>
    internal void EndWork(UnitOfWork work)
    {
        if (work.IsReadOnly) return;
        _isWriting = false;
        _fields?.EndWrite();
    }

    /// <summary>Ends one call of a transaction. Its next call then finds no object that this one has shared with other code.</summary>
    /// <returns>The reply, or the failure that aborts the transaction.</returns>
    internal TurnResult EndCallOfTransaction(UnitOfWork work, string method, TurnResult reply)
    {
        if (!work.HasCopies || work.Fault is not null || work.HasEnded) return reply;
        try
        {
            work.Save();
            CheckKeptObjects(work);
            if (work.SharesCopies) _shared?.DetachInTurn(work);
            else work.ReleaseCopies();
            _fields?.BeginTurn(work.IsReadOnly, isAlone: false);
            return reply;
        }
        catch (NotSupportedException)
        {
            return reply; // A later call may repair the value. Otherwise, the transaction fails with this exception.
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            work.Fault = e;
            return reply.Failure is null ? Failed(method, e) : reply;
        }
    }

    /// <exception cref="InvalidOperationException">The turn has changed a copy of an earlier turn.</exception>
    void CheckKeptObjects(UnitOfWork work)
    {
        _fields?.Check(work, isAlone: !work.IsReadOnly || !_isWriting);
        if (work.Delegates is not { } delegates) return;
        var current = TurnParts.Of(work);
        foreach (var captured in delegates) captured.Check(current, work.SharesCopies);
    }

    /// <summary>Fields and timers outlive a failed turn, and so do the copies that they have kept from it.</summary>
    void WatchDroppedCopies(UnitOfWork work)
    {
        if (_fields is null && work.Delegates is null) return;
        var dropped = TurnParts.OfFailed(work);
        _fields?.AfterFailure(dropped, isAlone: !work.IsReadOnly || !_isWriting);
        foreach (var captured in work.Delegates ?? []) captured.AfterFailure(dropped);
    }

    TurnResult AddChanges(UnitOfWork work, string method, TurnResult reply)
    {
        if (work.Fault is { } fault) return Failed(method, fault);
        try
        {
            var state = work.Save().State;
            CheckKeptObjects(work);
            if (work.IsReadOnly)
            {
                if (work.UsedState is { } copy) _grain.Live?.Return(copy);
                return reply;
            }

            _grain.CheckState(work, state);
            var result = Write(work, state, reply);
            if (result.Failure is not null) return result;
            if (work.WroteAfterDeletion(state))
            {
                throw new InvalidOperationException(
                    "State or a reminder was changed after DeleteState, which discards both. To start over, assign a new State and cancel the "
                    + "reminders instead of calling DeleteState.");
            }

            if (work.Claims is not null) _shared ??= new SharedObjects(_grain, _fields);
            _shared?.KeepFrom(work, work.Basis.After(result));
            if (_shared?.IsClaimed() == false) _shared = null;
            return result;
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            return Failed(method, e);
        }
    }

    TurnResult Write(UnitOfWork work, ByteString state, TurnResult reply)
    {
        if (RequestValidation.CheckValue("state", state.Length) is { } tooLarge)
            return TurnResult.Of(Failures.NotExecuted(tooLarge.Code, $"{tooLarge.Message}; move data that grows to a durable collection"));
        var collections = work.WriteCollections();
        var effectBytes = work.RecordedEffects?.CalculateSize() ?? 0;
        var what = collections is null ? "the batch of messages and reminders of the turn" : "the batch of messages and changed rows of the turn";
        if (RequestValidation.CheckValue(what, effectBytes) is { } tooMuch) return TurnResult.Of(tooMuch);

        var effects = effectBytes > 0 || work.IsAlwaysLogged ? work.Effects.Recorded : null;
        var createsGrain = Version == 0 && effects is not null;
        // The state version is stored with the state, but it also describes the collections, and a new grain that so far has only effects.
        var storesState = !state.Equals(work.Basis.State) || (HasNewStateVersion && (collections is not null || createsGrain));
        if (work.UsesReserve && (storesState || effects is not null)) (effects ??= new TurnEffects()).UsesReserve = true;
        var hasOnlyReply = !storesState && effects is null && collections is null && work.Notifications is null;
        if (hasOnlyReply) return reply;
        var reverted = storesState && !work.DeletesState && KeptVersion is { } kept ? _grain.Options.Revert(state, kept, _grain) : null;
        if (reverted is not null && RequestValidation.CheckValue("state", reverted.Length) is { } grown) return TurnResult.Of(grown);

        // Later turns and the indexes get what is stored, which may be less than the turn has written.
        if (reverted is not null)
        {
            var stored = _grain.Options.Read(new(reverted, Epoch.None, 1) { StateVersion = KeptVersion!.Value }, _grain).State;
            if (!stored.Equals(state)) state = stored;
        }

        return reply with
        {
            NewState = storesState ? state : null,
            RevertedState = reverted,
            Collections = collections,
            IndexValues = (storesState || createsGrain) && !work.DeletesState ? _indexes?.ValuesOf(_grain.Model.Show(state)) : null,
            Effects = effects,
            Notifications = work.Notifications,
            WroteNothing = reply.WroteNothing && !storesState && effects is null,
        };
    }

    /// <summary>Converts any exception from application code into the turn's failure. The turn's changes are discarded.</summary>
    internal TurnResult Failed(string method, Exception e)
    {
        if (e is GrainRefusedException refused) return TurnResult.Of(refused.ToFailure());
        if (e is StartedBeforeException started) return TurnResult.Of(started.ToFailure()) with { Error = e };
        if (e is RetryLaterException later) return TurnResult.Of(later.ToFailure());
        var failure = Failures.OfHandler(_grain.Kind, _grain.Identity, method, e).CausedBy(e);
        failure.AwaitsDeployment |= e is Actors.GrainCallException { Failure.AwaitsDeployment: true };
        if (RequestFailedException.Find(e) is Actors.GrainCallException own) failure.FullBacklogs.Add(own.Failure.FullBacklogs);
        return TurnResult.Of(failure) with { Error = e };
    }

    /// <summary>Creates the log entry of a turn that changed something.</summary>
    public GrainCommand Command(GrainRequest request, TurnResult turn) => Command(turn);

    /// <summary>Creates the log entry of a turn or a batch that changed something.</summary>
    internal GrainCommand Command(TurnResult turn) => new()
    {
        Kind = _grain.Kind,
        Identity = _grain.Identity,
        Epoch = _grain.Epoch.ToMessage(),
        HasState = turn.ChangesSomething ? turn.NewState is not null : throw new ArgumentException("the turn changed nothing", nameof(turn)),
        State = turn.RevertedState ?? turn.NewState ?? ByteString.Empty,
        IndexValues = turn.IndexValues ?? ByteString.Empty,
        StateVersion = turn.NewState is null ? 0 : KeptVersion ?? _stateVersion,
        ReplyType = turn.ReplyType,
        Reply = turn.ReplyBytes,
        BaseVersion = Version,
        Effects = turn.Effects,
    };

    /// <summary>If the new state only appends to the applied state, reduces the entry to the appended bytes.</summary>
    internal void Shorten(GrainCommand command)
    {
        if (KeptVersion is not null) return;
        var applied = _grain.Applied.Span;
        if (!_grain.Model.IsEventSourced || IsMigrated || !command.HasState || applied.IsEmpty || !command.State.Span.StartsWith(applied)) return;
        command.State = ByteString.CopyFrom(command.State.Span[applied.Length..]);
        command.Appends = true;
    }

    /// <summary>If a large state has changed only in parts, reduces the entry to a delta.</summary>
    internal void ToDelta(GrainCommand command)
    {
        if (!IsMigrated && KeptVersion is null && command is { Appends: false, State.Length: >= GrainLimits.LargeStateBytes })
            StateDelta.Shorten(command, _grain.Applied.Span);
    }

    /// <summary>Records that the turn's entry was applied. The next turn begins from its state.</summary>
    public void Committed(TurnResult turn, ulong version)
    {
        Raft.Invariant.Check(version > Version, $"{_grain.Kind}/{_grain.Identity}: version {version} after {Version}");
        _grain.Committed = _grain.Committed.After(turn);
        _grain.Committed.Collections.Trim();
        _grain.Live?.Spare?.ReleaseEarlier(_grain.Applied);
        if (turn.NewState is not null) (IsMigrated, HasNewStateVersion) = (false, false);
        Version = version;
        _grain.OnCommitted();
        _grain.Commits.Set(_grain.Committed);
    }

    /// <summary>Ends a turn that changed nothing or is abandoned. Its copy of the state is dropped.</summary>
    public void Discard()
    {
    }
}
