using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;

namespace ActorCluster.Keyspace;

/// <summary>
/// Compares the wall clocks of the members, and sets the node's time to that of their majority. A minority of clocks cannot move it in either
/// direction. This class is thread-safe.
/// </summary>
sealed class ClusterClock(NodeLinks links, KeyspaceState state, TimeProvider time)
{
    /// <summary>In a larger cluster, the members with the lowest UIDs decide.</summary>
    const int MaxClocks = 15;

    /// <summary>How long a comparison stays valid, with and without an agreement.</summary>
    const long AgreedForMs = 60_000, RetryAfterMs = 1_000;

    /// <summary>A wall clock that has moved this far against the monotonic clock was adjusted.</summary>
    const long JumpMs = 1_000;

    static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(2);

    readonly ClusterTime _time = time as ClusterTime ?? new ClusterTime(time);
    readonly Lock _gate = new();
    Task _comparing = Task.CompletedTask;
    volatile Comparison? _last;
    volatile bool _isSet;

    /// <summary>Gets the warnings about the clocks. Polling them also keeps the comparison current.</summary>
    internal NodeCondition[] Conditions =>
        [new("clock_wrong", _ => DescribeOwnClock()), new("clocks_disagree", _ => _last?.Disagreement), new("time_ahead", _ => DescribeAhead())];

    long OwnStartMs => _time.MachineMs - _time.ElapsedMs;

    Member[] Deciders => [.. state.Members.Members.Values.Where(member => member.State != MemberState.Removed).Take(MaxClocks)];

    /// <summary>Registers the handler that reports this machine's time to other nodes.</summary>
    public void Serve() => links.Handlers.Answer(
        LinkMessage.ContentOneofCase.AskTime,
        (_, _) => ValueTask.FromResult(new LinkMessage { TimeTold = new TimeTold { NowMs = (ulong)_time.MachineMs } }));

    /// <summary>Returns the Unix time in milliseconds for deleting data by date, or null while no majority of the clocks agrees.</summary>
    public async ValueTask<ulong?> NowMsAsync(CancellationToken ct)
    {
        await RefreshAsync().WaitAsync(ct).ConfigureAwait(false);
        return _last is { IsAgreed: true } ? (ulong)_time.GetUtcNow().ToUnixTimeMilliseconds() : null;
    }

    /// <summary>Returns the offset for a node that has never seen an agreement. It is never positive, because partition time cannot fall.</summary>
    /// <param name="others">The offsets of the other clocks from the local one.</param>
    public static long OffsetOf(IEnumerable<long> others)
    {
        long[] all = [0, .. others];
        Array.Sort(all);
        return Math.Min(0, all[(all.Length - 1) / 2]);
    }

    /// <summary>
    /// Returns whether a leader may date its entries. If not, it starts the comparison after which it may, whatever the result: the voters that have
    /// elected it are running, so waiting longer would not help.
    /// </summary>
    internal bool EnsureSet()
    {
        if (_isSet) return true;
        lock (_gate)
        {
            if (_comparing.IsCompleted) _comparing = CompareAsync(isFinal: true);
        }

        return _isSet;
    }

    /// <summary>Compares the clocks again if the last result is old, the members have changed or this machine's clock has jumped.</summary>
    internal Task RefreshAsync()
    {
        lock (_gate)
        {
            if (_comparing.IsCompleted && !IsCurrent()) _comparing = CompareAsync(isFinal: false);
            return _comparing;
        }
    }

    bool IsCurrent() => _last is { } last
        && _time.ElapsedMs - last.AtMs < (last.IsAgreed && ClockAgreement.Agree(ErrorMs(), 0) ? AgreedForMs : RetryAfterMs)
        && Math.Abs(last.OwnStartMs - OwnStartMs) < JumpMs
        && last.Clocks == Deciders.Length;

    async Task CompareAsync(bool isFinal)
    {
        // A node without a map does not know yet that it has peers.
        if (state.Map is null) return;
        var members = Deciders;
        var ownStartMs = OwnStartMs;
        var readings = new List<Reading>();
        var pending = members.Select(ReadAsync).ToList();
        long? agreed = null;
        while (agreed is null && pending.Count > 0)
        {
            var done = await Task.WhenAny(pending).ConfigureAwait(false);
            pending.Remove(done);
            if (await done.ConfigureAwait(false) is { } reading) readings.Add(reading);
            agreed = ClockAgreement.Find(readings.Select(read => read.StartMs), members.Length);
        }

        if (members is [var only] && only.Uid == state.Self) _time.AgreedStartMs = null;
        else if (agreed is not null) _time.AgreedStartMs = agreed;
        else if (!_isSet) _time.AgreedStartMs = BestGuessOf([ownStartMs, .. OthersIn(readings).Select(read => read.StartMs)]);
        _last = new Comparison(_time.ElapsedMs, ownStartMs, members.Length, agreed is not null, agreed is null ? DisagreementOf(readings) : null);
        if (isFinal || agreed is not null) _isSet = true;
    }

    async Task<Reading?> ReadAsync(Member member)
    {
        if (member.Uid == state.Self) return new Reading(member, OwnStartMs);
        if (state.AddressOf(member.Uid) is not { } address) return null;
        var sentMs = _time.ElapsedMs;
        var request = new LinkMessage { AskTime = new AskTime() };
        var response = await links.AskAsync(address, request, ResponseTimeout, CancellationToken.None, LinkLane.Urgent).ConfigureAwait(false);
        var tripMs = _time.ElapsedMs - sentMs;
        if (response.Message?.TimeTold is not { } told || tripMs > ResponseTimeout.TotalMilliseconds) return null;
        return new Reading(member, (long)told.NowMs - sentMs - (tripMs / 2));
    }

    /// <summary>Chooses among clocks that disagree, the node's own being the first. One that is behind the stored data has lost time.</summary>
    long BestGuessOf(long[] startsMs)
    {
        var storedMs = state.Replicas.Select(replica => (long)replica.TimeMs).DefaultIfEmpty().Max();
        var plausible = Array.FindAll(startsMs, startMs => startMs + _time.ElapsedMs + ClockAgreement.ToleranceMs >= storedMs);
        var candidates = plausible.Length > 0 ? plausible : startsMs;
        return candidates[0] + OffsetOf(candidates.Skip(1).Select(startMs => startMs - candidates[0]));
    }

    IEnumerable<Reading> OthersIn(List<Reading> readings) => readings.Where(reading => reading.Member.Uid != state.Self);

    long ErrorMs() => OwnStartMs - _time.AgreedStartMs ?? 0;

    /// <summary>Members that do not respond have warnings of their own.</summary>
    string? DisagreementOf(List<Reading> readings)
    {
        if (readings.All(reading => ClockAgreement.Agree(reading.StartMs, readings[0].StartMs))) return null;
        var dates = readings.Select(read => $"{read.Member.Name} has {DateOf(read.StartMs + _time.ElapsedMs)}");
        return $"no majority of the clocks agrees, so nothing is deleted by date: {string.Join(", ", dates)}";
    }

    string? DescribeOwnClock()
    {
        _ = RefreshAsync();
        if (_last is not { IsAgreed: true } last || ClockAgreement.Agree(last.OwnStartMs, _time.AgreedStartMs ?? last.OwnStartMs)) return null;
        return $"this machine's clock shows {DateOf(_time.MachineMs)}; the node uses the time of the other members, {_time.GetUtcNow():u}";
    }

    string? DescribeAhead()
    {
        if (_last is not { IsAgreed: true }) return null;
        var nowMs = (ulong)_time.GetUtcNow().ToUnixTimeMilliseconds();
        if (state.Replicas.FirstOrDefault(replica => PartitionTime.IsAhead(replica.TimeMs, nowMs)) is not { } ahead) return null;
        return $"partition {ahead.Partition.Id} has the time {DateOf((long)ahead.TimeMs)}, so its data does not expire and reminders wait; "
            + "if the clocks are right now, run 'actorctl partitions reset-time'";
    }

    static string DateOf(long ms) => $"{DateTimeOffset.FromUnixTimeMilliseconds(ms):u}";

    sealed record Reading(Member Member, long StartMs);

    sealed record Comparison(long AtMs, long OwnStartMs, int Clocks, bool IsAgreed, string? Disagreement);
}
