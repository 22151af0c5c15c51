using ActorCluster.Grains;
using Google.Protobuf;

namespace ActorCluster.Workflows;

/// <summary>
/// Enforces one limit for the whole cluster, in the order of arrival. Requests, grants and releases are messages that commit with their senders'
/// turns, so a failover loses none of them.
/// Invariant: it always has a reminder, which admits waiting steps, checks the holders, or deletes it when it is no longer used.
/// </summary>
[SharedKind]
sealed class LimitGrain : ReplicatedGrain<LimitState>
{
    public const string KindName = "workflows-limit";

    const long CheckIntervalMs = 60_000;

    readonly DurableDictionary<long, Permit> _queue;

    /// <summary>The key in the queue of each waiting permit.</summary>
    readonly DurableDictionary<string, long> _requests;
    readonly DurableDictionary<string, Permit> _holders;

    public LimitGrain()
    {
        _queue = GetDictionary<long, Permit>("queue");
        _requests = GetDictionary<string, long>("requests");
        _holders = GetDictionary<string, Permit>("holders");
        On<AcquirePermit>(Acquire);
        On<ReleasePermit>(Release);
        On<WakeLimit>(_ => Wake());
    }

    long NowMs => Now.ToUnixTimeMilliseconds();

    RateWindow Window => new(State, NowMs);

    bool HasFreePermit => State.Rule.Concurrency == 0 || _holders.Count < State.Rule.Concurrency;

    public static string IdentityOf(LimitRule rule) => rule.Key.Length == 0 ? rule.Name : $"{rule.Name}/{rule.Key}";

    void Acquire(AcquirePermit request)
    {
        InternalRequests.CallingInstance();
        if (State.Rule is null) State.CheckedMs = NowMs;
        State.Rule = request.Rule.Clone();
        var key = request.Permit.Ticket.Key;
        if (!_holders.ContainsKey(key) && _requests.TryAdd(key, ++State.LastRequest)) _queue.Add(State.LastRequest, request.Permit.Clone());
        Admit();
    }

    void Release(ReleasePermit release)
    {
        InternalRequests.CallingInstance();
        var key = release.Permit.Ticket.Key;
        _holders.Remove(key);
        if (_requests.TryGetValue(key, out var request)) _queue.Remove(request);
        _requests.Remove(key);
        if (State.Rule is null) DeleteState();
        else Admit();
    }

    void Wake()
    {
        if (_queue.Count == 0 && _holders.Count == 0 && Window.IsEmpty)
        {
            DeleteState();
            return;
        }

        if (NowMs >= State.CheckedMs + CheckIntervalMs) CheckHolders();
        Admit();
    }

    /// <summary>An instance that an operator has deleted or rewound sends no release, until it gets a grant that it does not know.</summary>
    void CheckHolders()
    {
        var holders = _holders.From(State.CheckedPermit).Take(WorkflowLimits.BatchEntries + 1).ToList();
        foreach (var (_, permit) in holders.Take(WorkflowLimits.BatchEntries)) Grant(permit);
        State.CheckedPermit = holders.Count > WorkflowLimits.BatchEntries ? holders[^1].Key : "";
        State.CheckedMs = NowMs;
    }

    void Admit()
    {
        for (var granted = 0; granted < WorkflowLimits.BatchEntries && _queue.Count > 0 && HasFreePermit && Window.TryAdd(); granted++)
        {
            var (request, permit) = _queue.First();
            _queue.Remove(request);
            _requests.Remove(permit.Ticket.Key);
            if (State.Rule.Concurrency > 0) _holders.Add(permit.Ticket.Key, permit.Clone());
            Grant(permit);
        }

        var dueMs = State.CheckedMs + CheckIntervalMs;
        if (_queue.Count > 0 && HasFreePermit) dueMs = Math.Min(dueMs, Window.NextFreeMs);
        var due = DateTimeOffset.FromUnixTimeMilliseconds(dueMs);
        if (Reminders is not [var wake] || wake.Due > due) RemindAt("wake", due, (IMessage)new WakeLimit());
    }

    void Grant(Permit permit) => Send(WorkflowType.KindOf(permit.Workflow), permit.Id, new GrantPermit { Permit = permit.Clone() });
}
