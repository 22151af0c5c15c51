namespace ActorCluster.Tables.Tests;

/// <summary>Changes the time zone of the process until it is disposed. Windows ignores the variable, so its tests run in its own zone.</summary>
sealed class LocalZone : IDisposable
{
    public const string Berlin = "Europe/Berlin";
    public const string Newfoundland = "America/St_Johns";

    readonly string? _before = Environment.GetEnvironmentVariable("TZ");

    public LocalZone(string id)
    {
        Set(id);
        if (!OperatingSystem.IsWindows()) Assert.Equal(TimeZoneInfo.FindSystemTimeZoneById(id).BaseUtcOffset, TimeZoneInfo.Local.BaseUtcOffset);
    }

    public void Dispose() => Set(_before);

    static void Set(string? id)
    {
        Environment.SetEnvironmentVariable("TZ", id);
        TimeZoneInfo.ClearCachedData();
    }
}

[CollectionDefinition(nameof(LocalZone), DisableParallelization = true)]
public sealed class ChangesLocalZone;
