namespace ActorCluster.Sql.Values;

/// <summary>Converts stored times.</summary>
static class Times
{
    static readonly ulong LastMs = (ulong)DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    /// <summary>Converts milliseconds since 1970. An imported grain can have a time beyond the year 9999, which must not stop the mirror.</summary>
    public static DateTimeOffset Of(ulong unixMs) => DateTimeOffset.FromUnixTimeMilliseconds((long)Math.Min(unixMs, LastMs));
}
