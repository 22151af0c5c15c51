using System.Collections.Concurrent;
using ActorCluster.Protocol;

namespace ActorCluster.Links;

/// <summary>A call whose caller can confirm the reply.</summary>
/// <param name="Partition">Its partition.</param>
/// <param name="Number">Its number among the reads and pings of the process, or 0 if only the leader can confirm it.</param>
/// <param name="Pinged">The nodes that were pinged for it, or null.</param>
readonly record struct ReadTicket(uint Partition, ulong Number, string[]? Pinged);

/// <summary>
/// Lets a caller confirm its own reads. It pings a partition's followers while the call goes to the leader, and compares their stamps with the
/// condition of the reply. The pings and the stamps travel in the frames of other calls. This class is thread-safe.
/// </summary>
/// <param name="nodes">Sends the pings.</param>
/// <param name="time">Limits the wait for a stamp. No result depends on it.</param>
sealed class ReadVerifier(IPingedNodes nodes, TimeProvider time)
{
    /// <summary>A reply waits for one to two of these intervals, and then needs its leader's confirmation.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(50);

    /// <summary>After a condition has failed, this many calls leave the confirmation to their leaders, which saves them a second request.</summary>
    public const int CallsAfterFailure = 2048;

    /// <summary>That number doubles up to this one while no condition holds, as for a client that has no connection to a follower.</summary>
    const ulong MaxCallsAfterFailure = 128 * CallsAfterFailure;

    /// <summary>A caller does not know which calls only read. It pings ahead for a partition that had a read within this many calls.</summary>
    const int RecentCalls = 1024;

    readonly ConcurrentDictionary<uint, Followers> _partitions = new();
    ulong _lastNumber;
    ulong _suspendedUntil;

    /// <summary>Protects all fields below.</summary>
    readonly Lock _gate = new();

    readonly HeardStamps _heard = new();
    readonly List<Waiter> _waiters = [];
    ulong _suspension = CallsAfterFailure;
    ITimer? _timer;

    /// <summary>Begins a call that has been made. The result is the default value if the leader must confirm it.</summary>
    public ReadTicket Begin(uint partition)
    {
        var number = Interlocked.Increment(ref _lastNumber);
        if (number < Volatile.Read(ref _suspendedUntil)) return default;

        var pinged = _partitions.TryGetValue(partition, out var followers) && number < followers.LastRead + RecentCalls ? followers.Addresses : null;
        foreach (var address in pinged ?? []) nodes.Ping(address, number);
        return new ReadTicket(partition, number, pinged);
    }

    /// <summary>Returns whether the condition of a call's reply holds. If not, only the leader can confirm that reply.</summary>
    public ValueTask<bool> VerifyAsync(ReadTicket ticket, ReadCondition condition)
    {
        if (ticket.Number == 0) return new(false);

        var followers = _partitions.GetOrAdd(ticket.Partition, static _ => new Followers());
        lock (_gate)
        {
            followers.LastRead = Math.Max(followers.LastRead, ticket.Number);
            if (followers.Version != _heard.Version || !condition.Equals(followers.Condition))
                (followers.Condition, followers.Version, followers.Addresses) = (condition, _heard.Version, _heard.AddressesOf(condition));

            if (Decide(condition, ticket.Number) is { } holds) return new(holds);

            if (ticket.Pinged != followers.Addresses)
                foreach (var address in followers.Addresses) nodes.Ping(address, Volatile.Read(ref _lastNumber));
            _waiters.Add(new Waiter(condition, ticket.Number));
            _timer ??= StartTimer();
            return new(_waiters[^1].Task);
        }
    }

    /// <summary>Takes a node's response to a ping.</summary>
    public void Hear(string address, ulong ping, SupportStamp stamp)
    {
        lock (_gate)
        {
            _heard.Hear(address, ping, stamp);
            EndWaits();
        }
    }

    void EndWaits()
    {
        var kept = 0;
        for (var i = 0; i < _waiters.Count; i++)
        {
            var waiter = _waiters[i];
            if (Decide(waiter.Condition, waiter.Number) is { } holds) waiter.End(holds);
            else _waiters[kept++] = waiter;
        }

        _waiters.RemoveRange(kept, _waiters.Count - kept);
    }

    bool? Decide(ReadCondition condition, ulong read)
    {
        var holds = _heard.Holds(condition, read);
        if (holds == true) _suspension = CallsAfterFailure;
        // The calls that were already in flight at a failure say nothing new.
        else if (holds == false && read >= _suspendedUntil) Suspend();
        return holds;
    }

    void Suspend()
    {
        var number = Volatile.Read(ref _lastNumber);
        Volatile.Write(ref _suspendedUntil, number + _suspension);
        _suspension = Math.Min(2 * _suspension, MaxCallsAfterFailure);

        // The condition may name nodes whose addresses are not known.
        nodes.PingAll(number);
    }

    ITimer StartTimer()
    {
        // The timer must not keep the call that happens to start it alive.
        using var flow = ExecutionContext.SuppressFlow();
        return time.CreateTimer(static verifier => ((ReadVerifier)verifier!).Expire(), this, Patience, Patience);
    }

    void Expire()
    {
        lock (_gate)
        {
            foreach (var waiter in _waiters)
            {
                if (waiter.IsOld) _heard.ForgetSilent(waiter.Condition, waiter.Number);
                waiter.IsOld = true;
            }

            EndWaits();
            if (_waiters.Count > 0) return;
            _timer?.Dispose();
            _timer = null;
        }
    }

    /// <summary>Whom the calls of a partition ping. An outdated value only delays a reply.</summary>
    sealed class Followers
    {
        public ReadCondition? Condition { get; set; }

        public string[] Addresses { get; set; } = [];

        /// <summary>Gets or sets the <see cref="HeardStamps.Version"/> from which the addresses are.</summary>
        public int Version { get; set; }

        public ulong LastRead { get; set; }
    }

    sealed class Waiter(ReadCondition condition, ulong number) : TaskCompletionSource<bool>, IThreadPoolWorkItem
    {
        bool _holds;

        public ReadCondition Condition => condition;

        public ulong Number => number;

        public bool IsOld { get; set; }

        /// <summary>In the global queue, all callers that a stamp releases resume before the writer that the first of them wakes.</summary>
        public void End(bool holds)
        {
            _holds = holds;
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }

        void IThreadPoolWorkItem.Execute() => SetResult(_holds);
    }
}
