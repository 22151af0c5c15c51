namespace ActorCluster.Calls.Transfer;

/// <summary>Defines the limits of grain exports and imports.</summary>
static class TransferLimits
{
    /// <summary>The maximum size of a line. It fits a grain with the largest state and the largest reminders in base64.</summary>
    public const int LineBytes = 16 * 1024 * 1024;

    /// <summary>The maximum size of the grains in one request. It is below the limit of a log entry.</summary>
    public const int RequestBytes = 10 * 1024 * 1024;

    /// <summary>The size at which a batch, a page or a part of a large grain ends.</summary>
    public const int BatchBytes = 256 * 1024;

    /// <summary>The size that a grain or an item counts for in addition to its bytes. It bounds the number of rows in a log entry.</summary>
    public const int RowBytes = 128;

    /// <summary>The size of the grains that an export or an import holds in memory, over all partitions.</summary>
    public const int WindowBytes = 1024 * 1024;

    /// <summary>The maximum number of concurrent requests of one export or import.</summary>
    public const int Concurrency = 8;

    /// <summary>The maximum number of problems, and of warnings, that an import reports.</summary>
    public const int Messages = 20;

    /// <summary>The length at which the text of a problem or a warning is truncated.</summary>
    public const int MessageLength = 500;

    /// <summary>The maximum nesting of a state or a value that is written as JSON.</summary>
    public const int JsonDepth = 200;
}
