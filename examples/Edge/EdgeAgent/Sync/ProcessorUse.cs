namespace EdgeAgent.Sync;

/// <summary>Measures the agent's CPU usage.</summary>
public sealed class ProcessorUse(TimeProvider time)
{
    (long At, TimeSpan Used) _last = (time.GetTimestamp(), Environment.CpuUsage.TotalTime);

    /// <summary>Returns the usage since the previous call, as a percentage of all processors.</summary>
    public double Percent()
    {
        var (now, used) = (time.GetTimestamp(), Environment.CpuUsage.TotalTime);
        var passed = time.GetElapsedTime(_last.At, now) * Environment.ProcessorCount;
        var percent = passed > TimeSpan.Zero ? 100 * (used - _last.Used) / passed : 0;
        _last = (now, used);
        return Math.Round(Math.Clamp(percent, 0, 100), 1);
    }
}
