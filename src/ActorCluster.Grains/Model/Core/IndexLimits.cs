namespace ActorCluster.Grains.Model;

/// <summary>Defines the limits of grain indexes.</summary>
static class IndexLimits
{
    /// <summary>The maximum number of indexes that a kind declares.</summary>
    public const int IndexesPerKind = 16;

    /// <summary>The maximum number of properties in one index.</summary>
    public const int Columns = 8;

    /// <summary>The maximum size of a grain's encoded value in one index, in bytes.</summary>
    public const int ValueBytes = 1024;

    /// <summary>The maximum number of grains in one step of a build or a drop. It bounds the log entry and the time to apply it.</summary>
    public const int GrainsPerStep = 256;

    /// <summary>The size of the states, in bytes, at which a step takes no further grain.</summary>
    public const int BytesPerStep = 1024 * 1024;

    /// <summary>The maximum number of steps that a query takes to compute the values that a partition's index lacks.</summary>
    public const int StepsPerQuery = 4;
}
