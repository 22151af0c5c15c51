namespace ActorCluster.Benchmarks.Calls;

/// <summary>The resources that one or more processes have used.</summary>
/// <param name="CpuMicros">The CPU time in user and kernel mode.</param>
/// <param name="AllocatedBytes">The bytes allocated on the managed heap.</param>
/// <param name="LogBytes">The bytes appended to the write-ahead log.</param>
/// <param name="SentBytes">The bytes sent over TCP, to other servers and to clients.</param>
/// <param name="ReceivedBytes">The bytes received over TCP.</param>
readonly record struct Usage(double CpuMicros, double AllocatedBytes = 0, double LogBytes = 0, double SentBytes = 0, double ReceivedBytes = 0)
{
    public static Usage OfThisProcess() => new(Environment.CpuUsage.TotalTime.TotalMicroseconds, GC.GetTotalAllocatedBytes());

    public static Usage operator +(Usage a, Usage b) => new(
        a.CpuMicros + b.CpuMicros, a.AllocatedBytes + b.AllocatedBytes, a.LogBytes + b.LogBytes, a.SentBytes + b.SentBytes,
        a.ReceivedBytes + b.ReceivedBytes);

    public static Usage operator -(Usage a, Usage b) => a + (b / -1);

    public static Usage operator /(Usage a, double calls) =>
        new(a.CpuMicros / calls, a.AllocatedBytes / calls, a.LogBytes / calls, a.SentBytes / calls, a.ReceivedBytes / calls);
}
