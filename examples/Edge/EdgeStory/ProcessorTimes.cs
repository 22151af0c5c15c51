using System.Globalization;

namespace EdgeStory;

/// <summary>The machine's CPU times in ticks, from the first line of /proc/stat (proc_stat(5)).</summary>
/// <param name="All">The total time.</param>
/// <param name="Idle">The time spent idle or waiting for I/O.</param>
/// <param name="Stolen">The steal time, during which this virtual machine had work but its host ran other guests.</param>
sealed record ProcessorTimes(long All, long Idle, long Stolen)
{
    /// <returns>The times, or null if the operating system is not Linux.</returns>
    public static ProcessorTimes? Read()
    {
        if (!OperatingSystem.IsLinux()) return null;
        var fields = File.ReadLines("/proc/stat").First().Split(' ', StringSplitOptions.RemoveEmptyEntries)[1..9];
        var ticks = Array.ConvertAll(fields, field => long.Parse(field, CultureInfo.InvariantCulture));
        return new ProcessorTimes(ticks.Sum(), ticks[3] + ticks[4], ticks[7]);
    }

    public FormattableString Since(ProcessorTimes before)
    {
        var percent = 100.0 / (All - before.All);
        var (idle, stolen) = ((Idle - before.Idle) * percent, (Stolen - before.Stolen) * percent);
        return $"CPU during the run: {idle:0} % idle, {stolen:0.0} % stolen by other virtual machines";
    }
}
