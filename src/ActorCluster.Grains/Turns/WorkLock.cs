namespace ActorCluster.Grains.Turns;

/// <summary>
/// Gives one thread the use of a turn's work. A handler can await parallel code, so everything that changes the work on its behalf, and the runtime
/// whenever that code may be running, holds this lock. The lock is reentrant.
/// </summary>
readonly ref struct WorkLock
{
    readonly ReplicatedGrain _grain;
    readonly UnitOfWork? _locked;

    /// <param name="grain">The grain.</param>
    /// <param name="work">Its running work, or null outside a turn.</param>
    public WorkLock(ReplicatedGrain grain, UnitOfWork? work)
    {
        _grain = grain;
        _locked = work;
        if (work is not null) Monitor.Enter(work);
    }

    /// <summary>Gets the work, or null outside a turn. The turn can have ended while this thread waited for the lock.</summary>
    public UnitOfWork? Work => _locked is { IsSealed: false } ? _locked : null;

    /// <exception cref="InvalidOperationException">No turn is running.</exception>
    public UnitOfWork WorkForEffects => OpenWork(GrainMember.Effect);

    /// <inheritdoc cref="WorkForEffects"/>
    public EffectsOfTurn Effects => WorkForEffects.Effects;

    /// <exception cref="InvalidOperationException">No turn is running, or the grain cannot use collections.</exception>
    public CollectionsOfTurn Collections => (Work ?? _grain.StrayCode.Use(GrainMember.Collection)).Collections;

    /// <summary>Returns the work of a turn that accepts changes, or else what <see cref="StrayCode"/> provides.</summary>
    public UnitOfWork OpenWork(GrainMember member) => Work is { HasEnded: false } work ? work : _grain.StrayCode.Use(member);

    public void Dispose()
    {
        if (_locked is not null) Monitor.Exit(_locked);
    }
}
