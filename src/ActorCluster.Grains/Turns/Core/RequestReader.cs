using ActorCluster.Calls;
using ActorCluster.Grains.Model;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Grains.Turns;

/// <summary>Validates and deserializes what is sent to a grain, and applies <see cref="CallRules"/> to it.</summary>
static class RequestReader
{
    /// <returns>The request, or the reason for rejecting it as <c>NotExecuted</c>.</returns>
    public static (GrainRequest? Request, Failure? Failure) Read(GrainTurns turns, IMessage received, bool isTimer = false)
    {
        var grain = turns.Grain;
        var call = received as GrainCall;
        if (Validate(received, call) is { } invalid) return (null, invalid);
        var name = call?.MessageType ?? received.Descriptor.FullName;
        if (HandlerOf(turns, call, name) is not { } handler) return (null, Unhandled(grain, name));
        if (call is { OnlyReads: true } && !handler.IsReadOnly) return (null, ReadOnlyViolation(name));
        if (CheckTypeArguments(grain, call, handler) is { } conflict) return (null, Failures.NotExecuted(ErrorCode.InvalidArgument, conflict));

        var origin = isTimer ? CallOrigin.Timer : call is null ? CallOrigin.ActorMessage : CallOrigins.Of(call);
        if (CheckSpelling(turns, call, origin) is { } misspelled) return (null, misspelled);
        var (mode, rejection) = ModeOf(grain, handler, origin);
        if (rejection is not null) return (null, rejection);
        if (call is null) return (new GrainRequest(received, name, null, 0) { Handler = handler, Origin = origin, Mode = mode }, null);
        try
        {
            var argument = handler.Read(CallSignature.MessageOf(call));
            handler = handler.Select?.Invoke(argument) ?? handler;
            if (handler.Traits.IsAtMostOnce)
            {
                if (AtMostOnceHandler.Check(handler, mode) is { } impossible) return (null, impossible);
                handler = AtMostOnceHandler.Wrap(handler);
            }

            var hash = HashOf(grain.Kind, grain.Identity, call);
            if (call.KeyedRun is { } first && first.RequestHash != hash) return (null, OtherArguments(call, first));

            // Without a message, the request derives one from the call.
            var request = new GrainRequest((argument as IMessage)!, name, call.Session, hash)
            {
                Argument = argument,
                Handler = handler,
                Call = call,
                Origin = origin,
                Mode = handler.IsLongPoll ? CallMode.Read : mode,
            };
            return (request, null);
        }
        catch (NotDeployedException e)
        {
            return (null, DeploymentFailures.Of(ErrorCode.InvalidArgument, $"{name} cannot run on this node: {e.Message}"));
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            return (null, Unreadable(name, e));
        }
    }

    /// <summary>Returns the failure for an exception of the deserializer.</summary>
    public static Failure Unreadable(string name, Exception error) => MemoryShortage.Caused(error)
        ? MemoryShortage.FailureOf($"read the message for {name}")
        : Failures.NotExecuted(ErrorCode.InvalidArgument, $"invalid message for {name}: {error.Message}");

    /// <summary>Returns the ticks of a timer that runs a delegate.</summary>
    /// <param name="declared">The application's delegate, whose attributes apply.</param>
    /// <param name="run">Runs that delegate.</param>
    /// <param name="captured">What the delegate has captured, or null if that needs no check.</param>
    /// <exception cref="ArgumentException">The delegate declares a transaction.</exception>
    public static TimerTick TickOf(Delegate declared, Func<CancellationToken, Task> run, CapturedObjects? captured = null)
    {
        var traits = MethodTraits.Of(declared);
        if (traits.Transaction is not null)
            throw new ArgumentException("A timer's delegate cannot have [Transaction]. Call RunTransactionAsync in it.", nameof(declared));
        var request = HandlerDelegates.RequestOf("a timer", run);
        var handler = request.Handler with { Traits = traits, NeverAwaits = declared is Action };
        request = request with { Origin = CallOrigin.Timer, Handler = handler, Captured = captured };
        return turns =>
        {
            var (mode, rejection) = ModeOf(turns.Grain, request.Handler, CallOrigin.Timer);
            return (rejection is null ? request with { Mode = mode } : null, rejection);
        };
    }

    public static MethodForm FormOf(ReplicatedGrain grain, GrainHandler handler) => handler.Traits.Transaction switch
    {
        TransactionOption.Join => MethodForm.TransactionJoin,
        TransactionOption.Create => MethodForm.TransactionCreate,
        not null => MethodForm.Transaction,
        _ when handler.IsReadOnly => MethodForm.ReadOnly,
        // A stream lets other calls run between its pulls in any case.
        _ when !handler.MayAwait || handler.Shape?.IsStream == true => MethodForm.Plain,
        _ => handler.Traits.IsReentrant || grain.Methods.Traits.IsReentrant ? MethodForm.Reentrant : MethodForm.Plain,
    };

    /// <summary>Returns the hash that a retry of a call must match. It covers the request, not the result.</summary>
    public static ulong HashOf(string kind, string identity, GrainCall call)
    {
        var hash = new RequestHash(100);
        hash.Add(kind);
        hash.Add(identity);
        hash.Add(call.MessageType);
        hash.Add(call.Message.Span);
        return hash.Value;
    }

    /// <summary>Returns the failure for a read-only caller that calls a method that may write.</summary>
    public static Failure ReadOnlyViolation(string method) => Failures.NotExecuted(
        ErrorCode.Refused,
        $"{method} is not read-only, and the caller has only read access; use a writer's token, or add [ReadOnly] if the method changes nothing");

    public static Failure Misspelled(string kind, string identity, string intended) => Failures.NotExecuted(
        ErrorCode.InvalidArgument,
        $"'{Printable.Of(identity)}' is another spelling of a key of kind '{kind}'; use the identity '{Printable.Of(intended)}'");

    public static Failure Unhandled(ReplicatedGrain grain, string messageType) => messageType.Length == 0
        ? Failures.NotExecuted(ErrorCode.InvalidArgument, $"kind '{grain.Kind}' does not handle a message without a type")
        : DeploymentFailures.Of(ErrorCode.InvalidArgument, $"kind '{grain.Kind}' does not handle {messageType}");

    static (CallMode Mode, Failure? Rejection) ModeOf(ReplicatedGrain grain, GrainHandler handler, CallOrigin origin)
    {
        var (mode, error) = CallRules.Decide(grain.Form, FormOf(grain, handler), origin);
        return mode switch
        {
            CallMode.Rejected => (mode, Failures.NotExecuted(ErrorCode.InvalidArgument, $"{handler.Key} {error}")),
            CallMode.StartsTransaction => (mode, NeedsTransaction()),
            CallMode.Read when grain.Options.ExclusiveReads => (CallMode.Turn, null),
            _ => (mode, null),
        };
    }

    static GrainHandler? HandlerOf(GrainTurns turns, GrainCall? call, string name)
    {
        if (call is null) return turns.Grain.Find(name);
        return TopicSubscriptions.HandlerOf(turns, call) ?? turns.Grain.Find(call);
    }

    /// <summary>A stored grain stays reachable. Stored messages and reminders keep their targets, also if they start a transaction.</summary>
    static Failure? CheckSpelling(GrainTurns turns, GrainCall? call, CallOrigin origin) =>
        turns is { IntendedIdentity: { } intended, Version: 0 } && call is { UsesNumber: false, Tick: null }
        && origin is not (CallOrigin.Timer or CallOrigin.OwnTransaction)
            ? Misspelled(turns.Grain.Kind, turns.Grain.Identity, intended)
            : null;

    static string? CheckTypeArguments(ReplicatedGrain grain, GrainCall? call, GrainHandler handler) =>
        call is { TypeArguments.Length: > 0 } && handler.Shape?.Contract is { IsGenericType: true } served
            ? GenericContracts.Conflict(grain.Kind, served, call.TypeArguments)
            : null;

    static Failure? Validate(IMessage received, GrainCall? call)
    {
        if (call is null) return RequestValidation.CheckValue("message", received.CalculateSize());
        return (call.Session is null ? null : RequestValidation.CheckCall(call.Session))
            ?? RequestValidation.CheckValue("message", call.Message.Length)
            ?? RequestContext.Check(call.Context)
            ?? (call.Headers.Count > 0 ? OutgoingFilters.Check(call.Headers) : null);
    }

    static Failure NeedsTransaction() => new()
    {
        Outcome = OutcomeKind.NotExecuted,
        Code = ErrorCode.InvalidArgument,
        Message = "an actor message cannot start a transaction; use a grain reference",
        NeedsTransaction = true,
    };

    /// <summary>If an earlier run of the calling handler has used the key, that handler must fail as it does for any value that differs.</summary>
    static Failure OtherArguments(GrainCall call, KeyedRun first) => call.Nested is { Slot: not 0 } nested && nested.Slot == first.Slot
        ? CallPath.Rejection("with other values under the same key. Use Send, Turn.NewGuid() and Turn.RequestedAt", effect: "may have taken effect")
        : IdempotencyTable.ReusedKey();
}
