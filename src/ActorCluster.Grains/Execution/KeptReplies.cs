using System.Diagnostics;
using ActorCluster.Calls;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Turns;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Grains.Execution;

/// <summary>
/// Keeps the last reply of each pure getter, which serves an equal call without a turn. It runs in the mailbox.
/// Invariant: a call gets a kept reply only if its turn would have started immediately, and would have returned the same bytes.
/// </summary>
/// <remarks>The budget keeps this object for a while after its activation has ended, so it must not refer to that activation.</remarks>
sealed class KeptReplies : BudgetedCache
{
    /// <summary>The size of an entry, apart from its arguments and its reply.</summary>
    const int EntryBytes = 192;

    /// <summary>The entries, which all belong to <see cref="_version"/>. The budget can drop them from any thread.</summary>
    volatile Entry[] _entries = [];

    ulong _version;

    /// <summary>Returns whether the reply of a concluded call can be kept. A grain that has had only one turn may never have another.</summary>
    public static bool MayKeep(Invocation call, Batch batch, CallDispatcher calls) =>
        batch is { Kind: BatchKind.Single, Work.HasPureReply: true, Changes.ChangesSomething: false }
        && call is { HasCommitted: true, Handler: { IsGetter: true, HasScalarArguments: true }, Request.Call: not null, Turn.Number: > 1 }
        && batch.Seen == calls.Turns.Version
        && calls is { Commits.Log: LocalGrainLog, Turns.Grain.Filters.Count: 0 };

    public void Keep(Invocation call, CallDispatcher calls)
    {
        var (request, result, version) = (call.Request, call.Result!, calls.Turns.Version);
        var entries = _version == version ? _entries : [];
        var index = IndexOf(entries, request);
        var entry = new Entry(request.Handler, IsForHandler(request), request.Call!.Message, result.ReplyType, result.ReplyBytes);
        if (index < 0) entries = [.. entries, entry];
        else entries[index] = entry;

        var bytes = 0;
        foreach (var kept in entries) bytes += EntryBytes + kept.Arguments.Length + kept.Reply.Length;
        (_entries, _version) = (entries, version);
        calls.Services.ReplyBudget.TryKeep(this, bytes);
    }

    /// <summary>Returns whether a call names a kept getter and its arguments. Reading such a call runs no application code.</summary>
    public bool MayHave(GrainCall call)
    {
        foreach (var entry in _entries)
            if (entry.Handler.Key == call.MessageType && entry.Arguments.Equals(call.Message)) return !call.ListsWaiters;
        return false;
    }

    /// <summary>Returns the confirmed response to a call, or null if it needs a turn, as it does if its confirmation would have to wait.</summary>
    public CallResponse? Find(GrainRequest request, CallerProof proof, CallDispatcher calls)
    {
        var entries = _entries;
        if (_version != calls.Turns.Version || IndexOf(entries, request) is not (>= 0 and var index)) return null;

        var entry = entries[index];
        if (!entry.Arguments.Equals(request.Call!.Message) || !WouldStartNow(request, calls) || IsObserved(calls)) return null;

        var log = (LocalGrainLog)calls.Commits.Log;
        var check = new VersionCheck(log, request, _version) { Proof = proof };
        if (!log.Replica.TryReadNow(check) || !check.IsCurrent) return null;

        IsInUse = true;
        var reply = new GrainReply { MessageType = entry.ReplyType, Message = entry.Reply, WroteNothing = true };
        return new CallResponse(reply, null) { Condition = check.Condition };
    }

    public override void Release() => _entries = [];

    /// <summary>Returns whether a developer would miss the turn, or may have changed its code.</summary>
    static bool IsObserved(CallDispatcher calls) =>
        GrainTracing.IsEnabled || calls.Services.CallLog.IsEnabled || Debugger.IsAttached || HotReload.Generation > 0;

    /// <summary>A calling handler gets its replies with other escapes.</summary>
    static bool IsForHandler(GrainRequest request) => request.Call!.Nested is not null;

    static int IndexOf(Entry[] entries, GrainRequest request)
    {
        for (var i = 0; i < entries.Length; i++)
            if (ReferenceEquals(entries[i].Handler, request.Handler) && entries[i].IsForHandler == IsForHandler(request)) return i;
        return -1;
    }

    static bool WouldStartNow(GrainRequest request, CallDispatcher calls) =>
        request is { Mode: CallMode.Read or CallMode.Turn, Call: { IsFirstOrdinaryAttempt: true, LateCalls.IsEmpty: true, OneWay: false } call }
        && calls.Retirement is null
        && calls.Scheduler.StartsAlone(call, request.Mode);

    sealed record Entry(GrainHandler Handler, bool IsForHandler, ByteString Arguments, string ReplyType, ByteString Reply);

    /// <summary>The read that would confirm the turn.</summary>
    sealed class VersionCheck(LocalGrainLog log, GrainRequest request, ulong version) : KeyRead(log.Replica)
    {
        public override string Key => log.Identity;

        public bool IsCurrent { get; private set; }

        protected override void Read(PartitionStateMachine machine) =>
            IsCurrent = log.ReadVersion(machine, request.Session, request.Hash) is { Stored: null } read && read.IsBetween(version, version);

        /// <summary>After a failure, the call's own turn finds and reports the cause.</summary>
        protected override void Complete(Failure? failure, Exception? error, bool mayRunInline) => IsCurrent &= failure is null && error is null;
    }
}
