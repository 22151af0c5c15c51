namespace Programs.Hosting;

/// <summary>One execution of a program, on identities that no other execution in the process uses.</summary>
sealed record Run(IServiceProvider Services, string Id, int Scale, bool IsRestarted)
{
    const int Calls = 10;

    /// <summary>Gets both scales. A program builds shared data for each in advance, so that no measurement includes it.</summary>
    public static int[] Scales { get; } = [1, 10];

    public IGrainCaller Grains { get; } = Services.GetRequiredService<IGrainCaller>();

    /// <summary>Gets the number of items in a program's data: 20, or 200 at ten times the size.</summary>
    public int Size => 20 * Scale;

    /// <summary>Gets the numbers from 0 to <see cref="Size"/>, exclusive.</summary>
    public IEnumerable<int> Items => Enumerable.Range(0, Size);

    /// <summary>Gets the numbers of the calls: 1 to 10 before the restart, and 11 to 20 after it.</summary>
    public IEnumerable<int> CallNumbers => Enumerable.Range(IsRestarted ? Calls + 1 : 1, Calls);

    public T Grain<T>(string suffix = "") where T : class, IGrain => Grains.GetGrain<T>(Id + suffix);
}
