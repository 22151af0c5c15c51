namespace ActorCluster.Web.Dashboard.Statistics;

// The JSON that the page reads. Times are in milliseconds since 1970, and latencies in milliseconds.

/// <summary>The requests of one slot, with rates per second.</summary>
sealed record PointView(long Time, double Rate, double FailureRate, double? P50, double? P99);

sealed record HistoryView(PointView[] Reads, PointView[] Writes, PointView[] Calls);

/// <summary>The current rate per second, and the totals and percentiles of the whole period.</summary>
sealed record CallsView(double Rate, ulong Count, ulong Failures, double? P50, double? P99);

sealed record MethodView(string Method, CallsView Calls);

/// <summary>The calls that one version of the application has run. The version is empty for nodes that do not report it.</summary>
sealed record VersionView(string Version, CallsView Calls);

/// <summary>A kind. The calls are null for plain virtual actors.</summary>
sealed record KindView(string Kind, long Loaded, long Stored, long Bytes, CallsView? Calls, MethodView[] Methods);

/// <summary>The latest of the faults with one cause. Only operators get its message and its stack trace.</summary>
sealed record FaultView(
    string Kind, string Identity, string Method, string Type, long Count, ulong FirstMs, ulong LastMs, string Node, string TraceId,
    ThrownView? Exception);

sealed record ThrownView(string Type, string Message, string StackTrace, ThrownView[] Inner);

sealed record RankedView(string Kind, string Identity, double Value, string Reminder, UnbatchedView? Unbatched = null);

/// <summary>Why the calls of a hot grain commit one by one.</summary>
sealed record UnbatchedView(string Method, string Reason);

/// <summary>The stored grains or the reminders. It is complete if every partition was read exactly once.</summary>
sealed record SurveyView(bool IsComplete, ulong? Time, long Count, long Due, long Overdue, RankedView[] Top);

/// <summary>The statistics of some kinds. The missing members did not respond, or run a version without statistics.</summary>
sealed record StatisticsView(
    long Time,
    IReadOnlyList<string> Missing,
    CallsView Calls,
    PointView[] History,
    KindView[] Kinds,
    FaultView[] Faults,
    RankedView[] Hottest,
    SurveyView Sizes,
    SurveyView Reminders,
    VersionView[] Versions);
