namespace ActorCluster.Raft.Core;

/// <summary>Determines when this replica starts an election, and when a leader starts to check that a quorum is still responding.</summary>
sealed class ElectionTimer(RaftConfig config, IRandomSource random, Priorities priorities)
{
    /// <summary>
    /// On a follower or candidate, the ticks since it last heard from the leader, granted a vote or started an election. On a leader, the ticks since
    /// it was elected or woke up.
    /// </summary>
    long _elapsed;

    /// <summary>The current randomized election timeout.</summary>
    long _timeout;

    /// <summary>Gets a value that indicates whether the replica would start an election if its lease promise did not prevent it.</summary>
    public bool WaitsForLease { get; private set; }

    /// <summary>Gets a value that indicates whether less than the minimum election timeout has elapsed.</summary>
    public bool IsYoung => _elapsed < config.ElectionTicks;

    /// <summary>Advances the timer by one tick.</summary>
    /// <returns>Whether the election timeout has expired.</returns>
    public bool Tick() => ++_elapsed >= _timeout;

    /// <summary>Advances a leader's timer by one tick.</summary>
    /// <returns>Whether the replica has led for the minimum election timeout, by which time a quorum must have responded.</returns>
    public bool TickLeader() => ++_elapsed >= config.ElectionTicks;

    /// <summary>Resets the elapsed time and keeps the current timeout.</summary>
    public void StartOver() => _elapsed = 0;

    /// <summary>Resets the timer after a message from the leader.</summary>
    public void Rest()
    {
        _elapsed = 0;
        WaitsForLease = false;
    }

    /// <summary>Resets the timer and chooses a new random timeout.</summary>
    public void Restart()
    {
        Rest();
        _timeout = config.ElectionTicks + random.Next(config.ElectionTicks) + (priorities.HoldsBack ? config.ElectionTicks : 0);
    }

    /// <summary>Restarts the timer as if the minimum election timeout had already elapsed, so that only its random part remains.</summary>
    public void RestartAfterSilence()
    {
        Restart();
        _elapsed = config.ElectionTicks;

        // The other nodes notice the silence on their own ticks. A replica that a vote request wakes before that would reject the request.
        _timeout += 2;
    }

    /// <summary>Makes the timer expire after the given number of ticks.</summary>
    /// <returns>Whether the timer has already expired.</returns>
    public bool EndIn(int ticks)
    {
        _elapsed = _timeout - ticks;
        return _elapsed >= _timeout;
    }

    /// <summary>Makes the timer expire after at most the given number of ticks.</summary>
    public void EndWithin(int ticks) => _timeout = Math.Min(_timeout, _elapsed + ticks);

    /// <summary>Postpones the election to the next tick, because a lease promise prevents it.</summary>
    public void WaitForLease()
    {
        WaitsForLease = true;
        EndIn(1);
    }

    /// <summary>Schedules the election for this replica's turn after its lease promise has expired. All turns are delayed by one tick.</summary>
    public void TakeTurnAfterLease(int turn)
    {
        WaitsForLease = false;
        EndIn(1 + turn);
    }
}
