using System.Collections.Concurrent;
using ActorCluster.Keyspace.Leases;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Keyspace;

/// <summary>
/// Stores the replies to requests with an idempotency key (guarantee G4), so that a retry at any node gets the first reply. An idempotency key
/// identifies one request for one key of the keyspace. Deterministic: time comes from the entries and advances by at most <see cref="MaxStepMs"/> per
/// entry, so a leader whose clock is ahead cannot expire all replies in one step.
/// </summary>
sealed class IdempotencyTable
{
    /// <summary>How long a reply is retained, in milliseconds. This is a replicated rule and must be the same on every replica.</summary>
    public const ulong KeptMs = KeyspaceLimits.IdempotencyRetentionMs;

    /// <summary>The maximum time that passes between two entries, in milliseconds.</summary>
    public const ulong MaxStepMs = 60 * 1000;

    /// <summary>The approximate size of an entry, excluding its strings.</summary>
    const int OverheadBytes = 256;

    readonly OrderedStore<AnsweredRequest> _answered = new();

    // Time never decreases between entries, so replies expire in insertion order.
    readonly Queue<AnsweredRequest> _oldest = new();

    /// <summary>The entries that hold a run. The leader looks one up for every grain call with a key, without waiting for the replica.</summary>
    readonly ConcurrentDictionary<string, KeyedRun> _runs = new(concurrencyLevel: 1, capacity: 0, StringComparer.Ordinal);

    /// <summary>Gets the milliseconds elapsed since the table became nonempty, or 0 while it is empty.</summary>
    public ulong NowMs { get; private set; }

    public int Count => _answered.Count;

    /// <summary>Gets the table's estimated memory size, in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>Returns the stored reply for a retry, a conflict if the key was used for another request, or null if the request is new.</summary>
    public CommandReply? Find(string id, ulong requestHash) => Find(id, requestHash, Principals.None);

    /// <summary>
    /// Finds a request among those of one caller. The first caller of a key has the plain id, and any other caller a bound one. A retry therefore
    /// finds its reply even if only one of the two attempts was bound, as during an upgrade.
    /// </summary>
    internal CommandReply? Find(string id, ulong requestHash, ulong principal)
    {
        if (RequestOf(id, principal) is not { } answered) return null;
        return answered.RequestHash == requestHash ? answered.Reply : new CommandReply { Failure = ReusedKey() };
    }

    internal static Failure ReusedKey() =>
        Failures.NotExecuted(ErrorCode.Conflict, "this idempotency key was used for another request: each request needs its own");

    /// <summary>Finds a sent message by its key. A reused key is not reported as a conflict, because an outbox would retry that forever.</summary>
    internal CommandReply? FindMessage(SessionRef session, ulong requestHash)
    {
        var known = Find(session.MessageKey, requestHash, session.Principal);
        if (known?.Failure is not { } reused) return known;
        return new CommandReply { Failure = Failures.NotExecuted(ErrorCode.InvalidArgument, reused.Message) };
    }

    /// <summary>Stores a caller's reply, or replaces it. A replaced reply keeps its time of expiry.</summary>
    internal void Replace(string id, ulong requestHash, ulong principal, CommandReply reply)
    {
        if (RequestOf(id, principal) is { } known)
        {
            Replace(known, reply);
            return;
        }

        id = FreeIdOf(id, principal);
        Store(new() { Id = id, Index = reply.Version, TimeMs = NowMs, RequestHash = requestHash, Reply = reply, Principal = principal });
    }

    /// <summary>Replaces the replies for which a function, which also gets their IDs, returns another one.</summary>
    internal void ReplaceReplies(Func<string, CommandReply, CommandReply?> replace)
    {
        foreach (var (id, known) in _answered.Capture().Entries())
            if (known.Reply is { } reply && replace(id, reply) is { } replacement) Replace(known, replacement);
    }

    void Replace(AnsweredRequest known, CommandReply reply)
    {
        // A snapshot may still refer to the stored object.
        var replacement = new AnsweredRequest(known) { Reply = reply };
        _answered.Set(known.Id, replacement, out _);
        Bytes += Cost(replacement) - Cost(known);
    }

    AnsweredRequest? RequestOf(string id, ulong principal)
    {
        if (principal != Principals.None && _answered.TryGet(BoundIdOf(id, principal), out var bound)) return bound;
        if (!_answered.TryGet(id, out var answered)) return null;
        return principal == Principals.None || answered.Principal == Principals.None || answered.Principal == principal ? answered : null;
    }

    /// <summary>Returns the id under which a caller's new request is stored.</summary>
    internal string FreeIdOf(string id, ulong principal) => _answered.TryGet(id, out _) ? BoundIdOf(id, principal) : id;

    /// <summary>The id of a grain call keeps its leading line feed, by which <see cref="KeyOf"/> recognizes it.</summary>
    static string BoundIdOf(string id, ulong principal) => id[0] == '\n' ? '\n' + BoundKey.Of(id[1..], principal) : BoundKey.Of(id, principal);

    /// <summary>Keeps the reply of a new request.</summary>
    public void Store(AnsweredRequest answered)
    {
        _answered.Set(answered.Id, answered, out _);
        _oldest.Enqueue(answered);
        Bytes += Cost(answered);
        if (answered.Run is { } run) _runs[answered.Id] = run;
    }

    /// <summary>Returns the ID under which the run of a grain call with a key is stored. No caller's key contains a tab.</summary>
    internal static string RunIdOf(SessionRef keyed) => $"\nrun\t{Math.Max(keyed.Principal, Principals.Node):x}\t{keyed.IdempotencyKey.AsSpan(1)}";

    /// <summary>Gets whether <see cref="FindRun"/> can find anything. Any thread may read this property.</summary>
    internal bool HasRuns => !_runs.IsEmpty;

    /// <summary>Returns the run that a grain call with a key continues, or null. Any thread may call this method.</summary>
    internal KeyedRun? FindRun(SessionRef keyed) => HasRuns ? _runs.GetValueOrDefault(RunIdOf(keyed)) : null;

    /// <summary>Stores a run, and begins its time again. A handler that has not seen what is stored could repeat or omit a call.</summary>
    internal CommandReply Record(RecordRun record, ulong version)
    {
        if (_answered.TryGet(record.Id, out var known))
        {
            if (known.Run?.Name != record.Run.Name || (!record.HasFailed && !known.Run.LateCalls.Equals(record.Run.LateCalls)))
                return new CommandReply { Failure = Failures.NotExecuted(ErrorCode.Conflict, "another call with its idempotency key has run") };
            Bytes -= Cost(known);
        }

        Store(new AnsweredRequest { Id = record.Id, Index = version, TimeMs = NowMs, Run = record.Run });
        return new CommandReply();
    }

    /// <summary>Advances time and removes replies older than <see cref="KeptMs"/>.</summary>
    public void Pass(ulong ms)
    {
        if (_oldest.Count == 0) return;
        NowMs += Math.Min(ms, MaxStepMs);
        while (_oldest.TryPeek(out var oldest) && oldest.TimeMs + KeptMs <= NowMs) Remove(_oldest.Dequeue());
        if (_oldest.Count == 0) NowMs = 0;
    }

    /// <summary>Returns the ID of a request for a key. An idempotency key contains no newline, so IDs are unambiguous.</summary>
    public static string IdOf(string idempotencyKey, string key) => $"{idempotencyKey}\n{key}";

    /// <summary>Returns the ID of a command with an idempotency key. As with keys, the idempotency key is scoped to one lease or prefix.</summary>
    internal static string IdOf(PartitionCommand command) => command.Lease is { } lease
        ? IdOf($"{command.IdempotencyKey}\0{StableHash.Of(LeaseRules.SubjectOf(lease)):x}", LeaseIds.Home)
        : IdOf(command.IdempotencyKey, command.Put?.Key ?? command.Delete?.Key ?? command.Add?.Key ?? command.Extend.Key);

    /// <summary>Returns the key or grain identity that a request ID refers to.</summary>
    public static string KeyOf(string id)
    {
        if (id[0] != '\n') return id[(id.IndexOf('\n', StringComparison.Ordinal) + 1)..];
        var grain = id[(id.IndexOf('\n', 1) + 1)..];
        return grain[(grain.IndexOf('/', StringComparison.Ordinal) + 1)..];
    }

    /// <summary>Captures the replies for the keys and grains in a range, in the order of their IDs. Any thread may enumerate them later.</summary>
    internal IEnumerable<AnsweredRequest> CaptureFor(HashRange range)
    {
        var captured = _answered.Capture();
        return Enumerate();

        IEnumerable<AnsweredRequest> Enumerate()
        {
            foreach (var (id, request) in captured.Entries())
                if (range.IsAll || IsNeededIn(range, id)) yield return request;
        }
    }

    /// <summary>Removes the replies for the keys and grains that a split has moved away.</summary>
    internal void Keep(HashRange kept)
    {
        for (var left = _oldest.Count; left > 0; left--)
        {
            var request = _oldest.Dequeue();
            if (IsNeededIn(kept, request.Id)) _oldest.Enqueue(request);
            else Remove(request);
        }

        if (_oldest.Count == 0) NowMs = 0;
    }

    /// <summary>The caller builds the ID of a grain call. If that names no grain, either half may get its retry.</summary>
    static bool IsNeededIn(HashRange range, string id) => id.LastIndexOf('\n') <= 0 || range.Contains(KeyOf(id));

    /// <summary>The queue holds a request as it was first stored, and its reply may have been replaced since.</summary>
    void Remove(AnsweredRequest request)
    {
        // A run that was stored again has a later place in the queue.
        if (request.Run is not null)
        {
            if (!_answered.TryGet(request.Id, out var stored) || !ReferenceEquals(stored, request)) return;
            _runs.TryRemove(request.Id, out _);
        }

        _answered.Remove(request.Id, out var latest);
        Bytes -= Cost(latest ?? request);
    }

    /// <summary>Restores the table from a snapshot.</summary>
    internal void Restore(IEnumerable<AnsweredRequest> answered, ulong nowMs)
    {
        NowMs = nowMs;
        foreach (var one in answered.OrderBy(a => a.TimeMs).ThenBy(a => a.Index)) Store(one); // after a merge, the indexes come from two logs
    }

    static long Cost(AnsweredRequest answered) =>
        OverheadBytes + (2L * answered.Id.Length) + (answered.Reply?.PartReply.Length ?? (OverheadBytes + answered.Run?.CalculateSize()) ?? 0);
}
