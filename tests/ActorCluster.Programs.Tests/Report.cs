namespace Programs;

/// <summary>The measurements of all programs, from two processes that use the same data directory one after the other.</summary>
sealed class Report(ILookup<string, Measurement> first, ILookup<string, Measurement> restarted)
{
    static readonly Lazy<Task<Report>> OfThisBuild = new(() => MeasureAsync());

    public static Task<Report> Current => OfThisBuild.Value;

    public static async Task<Report> MeasureAsync(string? program = null)
    {
        using var process = new ProgramProcess(program);
        return new(await ReadAsync(Phase.First), await ReadAsync(Phase.Restarted));

        async Task<ILookup<string, Measurement>> ReadAsync(Phase phase) =>
            (await process.RunAsync<Measurement>(phase)).ToLookup(measurement => measurement.Program);
    }

    public string[] Errors(string program) => [.. Of(program).Select(run => run.Error).OfType<string>()];

    public string[] Warnings(string program) => [.. Of(program).SelectMany(run => run.Warnings).Distinct()];

    /// <summary>Adds the allocations before and after the restart. Taking the minimum omits the round for warm-up.</summary>
    public long Kibibytes(string program, int scale) =>
        new[] { first, restarted }.Sum(process => process[program].Where(run => run.Scale == scale).Min(run => run.Bytes)) / 1024;

    IEnumerable<Measurement> Of(string program) => first[program].Concat(restarted[program]);
}
