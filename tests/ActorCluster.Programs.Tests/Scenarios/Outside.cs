namespace Programs.Scenarios;

/// <summary>The systems that the steps of the running scenario call. It is static, so that it is not part of a workflow's data.</summary>
static class Outside
{
    static TimeProvider _time = TimeProvider.System;

    public static int Count { get; private set; }

    public static void Reset(TimeProvider time) => (_time, Count) = (time, 0);

    public static Task<int> CountAsync() => Task.FromResult(++Count);

    public static Task Delay(double seconds) => Task.Delay(TimeSpan.FromSeconds(seconds), _time);
}
