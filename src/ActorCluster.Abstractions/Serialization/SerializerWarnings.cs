namespace ActorCluster.Serialization;

/// <summary>The warnings about the stored types of this process, each of which is reported once. This class is thread-safe.</summary>
static class SerializerWarnings
{
    /// <summary>A warning names only types and members, so the application bounds their number.</summary>
    static readonly HashSet<string> Found = [];

    static Action<string>? _report;

    /// <summary>Passes each warning to a function, including the earlier ones. Only the first function counts.</summary>
    public static void ReportTo(Action<string> report)
    {
        lock (Found)
        {
            if (_report is not null) return;
            _report = report;
            foreach (var problem in Found) report(problem);
        }
    }

    public static void Add(string problem)
    {
        lock (Found)
        {
            if (Found.Add(problem)) _report?.Invoke(problem);
        }
    }
}
