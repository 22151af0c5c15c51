namespace ActorCluster.Grains.Execution;

/// <summary>A call that the runtime retries if it ends the process, with its mark while it has a turn.</summary>
sealed class RetriedCall(RetriedWork work)
{
    CrashGuard.Running _mark;

    public RetriedWork Work => work;

    public void Mark(CrashGuard guard) => _mark = guard.Begin(work);

    /// <inheritdoc cref="CrashGuard.Running.End"/>
    public void Unmark(bool hasFinished)
    {
        _mark.End(hasFinished);
        _mark = default;
    }
}
